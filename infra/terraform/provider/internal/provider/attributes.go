package provider

import (
	"regexp"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

// generated is an attribute that the server sets once.
func generated(description string) schema.StringAttribute {
	return schema.StringAttribute{
		Description:   description,
		Computed:      true,
		PlanModifiers: []planmodifier.String{stringplanmodifier.UseStateForUnknown()},
	}
}

func generatedSecret(description string) schema.StringAttribute {
	attribute := generated(description + " Null after an import.")
	attribute.Sensitive = true
	return attribute
}

// secretValue is null if the response has no secret.
func secretValue(secret tessera.Secret) types.String {
	return types.StringPointerValue(nilIfZero(string(secret)))
}

// immutable is an argument that the API cannot change.
func immutable(description string) schema.StringAttribute {
	return schema.StringAttribute{
		Description:   description + " A change replaces the resource.",
		Required:      true,
		PlanModifiers: []planmodifier.String{stringplanmodifier.RequiresReplace()},
	}
}

// reference is the id of another resource. A slug is refused, because two names for one resource would look like a
// change, and the change would delete data.
func reference(prefix, description string) schema.StringAttribute {
	attribute := immutable(description)
	attribute.Validators = []validator.String{
		stringvalidator.RegexMatches(regexp.MustCompile("^"+prefix), "must be an id that begins with "+prefix),
	}
	return attribute
}

func tenantReference() schema.StringAttribute {
	return reference("ten_", "The id of the tenant.")
}

func organizationReference() schema.StringAttribute {
	return reference("org_", "The id of the organization.")
}

// sibling is an attribute of the same resource or nested object.
func sibling(name string) path.Expression { return path.MatchRelative().AtParent().AtName(name) }

func optional(attribute schema.StringAttribute) schema.StringAttribute {
	attribute.Required, attribute.Optional = false, true
	return attribute
}

func optionalText(description string) schema.StringAttribute {
	return schema.StringAttribute{Description: description, Optional: true}
}

// textWithDefault needs the default that the API has, or each plan would show a change.
func textWithDefault(description, value string) schema.StringAttribute {
	return schema.StringAttribute{
		Description: description + " Default: " + value + ".",
		Optional:    true,
		Computed:    true,
		Default:     stringdefault.StaticString(value),
	}
}

func textSet(values []string) types.Set {
	elements := make([]attr.Value, len(values))
	for i, value := range values {
		elements[i] = types.StringValue(value)
	}
	return types.SetValueMust(types.StringType, elements)
}

func setWithDefault(description string, values ...string) schema.SetAttribute {
	return schema.SetAttribute{
		Description: description,
		ElementType: types.StringType,
		Optional:    true,
		Computed:    true,
		Default:     setdefault.StaticValue(textSet(values)),
	}
}

// asSet returns a list of the API without repetitions, which Terraform refuses in a set.
func asSet[T ~string](list []T) []T {
	set := append([]T{}, list...)
	slices.Sort(set)
	return slices.Compact(set)
}

// nilIfZero returns a value of the API as an optional attribute has it.
func nilIfZero[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

// mergePatch returns the JSON merge patch that turns one map into another.
func mergePatch[V any](before, after map[string]V) map[string]*V {
	patch := map[string]*V{}
	for name := range before {
		patch[name] = nil
	}
	for name, value := range after {
		patch[name] = &value
	}
	return patch
}
