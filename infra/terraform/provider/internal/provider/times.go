package provider

import (
	"context"
	"fmt"
	"regexp"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
)

// optionalTime is an argument in the form of RFC 3339. It has whole seconds, because the API may drop a fraction.
func optionalTime(description string) schema.StringAttribute {
	form := regexp.MustCompile(`^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(Z|[+-]\d\d:\d\d)$`)
	attribute := optionalText(description)
	attribute.Validators = []validator.String{stringvalidator.RegexMatches(form, "must be a time such as 2027-01-01T00:00:00Z")}
	return attribute
}

// replaceForAnotherTime replaces the resource unless only the time zone changes.
func replaceForAnotherTime() planmodifier.String {
	const description = "Another time replaces the resource."
	return stringplanmodifier.RequiresReplaceIf(
		func(_ context.Context, req planmodifier.StringRequest, resp *stringplanmodifier.RequiresReplaceIfFuncResponse) {
			before, err := parseTime(req.StateValue.ValueStringPointer())
			resp.RequiresReplace = err != nil || !isTime(req.PlanValue.ValueStringPointer(), before)
		}, description, description)
}

// parseTime returns the zero time for nil.
func parseTime(text *string) (time.Time, error) {
	if text == nil {
		return time.Time{}, nil
	}
	instant, err := time.Parse(time.RFC3339, *text)
	// The SDK would leave it out, and that means never.
	if err == nil && instant.IsZero() {
		return instant, fmt.Errorf("the time %s is too early", *text)
	}
	return instant, err
}

func isTime(text *string, instant time.Time) bool {
	parsed, err := parseTime(text)
	return err == nil && parsed.Equal(instant)
}

// timeText returns a time of the API as an attribute. The same time keeps its known text, so that a time zone is no change.
func timeText(instant time.Time, known *string) *string {
	switch {
	case isTime(known, instant):
		return known
	case instant.IsZero():
		return nil
	default:
		return new(instant.Format(time.RFC3339Nano))
	}
}
