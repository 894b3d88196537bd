package provider

import (
	"regexp"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"

	"terraform-provider-tessera/internal/api"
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

func optional(attribute schema.StringAttribute) schema.StringAttribute {
	attribute.Required, attribute.Optional = false, true
	return attribute
}

// mergePatch returns the JSON merge patch that turns one map into another.
func mergePatch[V any](before, after map[string]V) api.Object {
	patch := api.Object{}
	for name := range before {
		patch[name] = nil
	}
	for name, value := range after {
		patch[name] = value
	}
	return patch
}
