package provider

import (
	"context"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
)

// object is what policies, token issuers, certificate authorities and webhooks share: each has a name in its tenant,
// and PUT creates or replaces it.
type object struct {
	TenantID string `tfsdk:"tenant_id"`
	Name     string `tfsdk:"name"`
}

type attributes = map[string]schema.Attribute

// objectSchema has tenant_id, name and the attributes of all groups.
func objectSchema(description string, groups ...attributes) schema.Schema {
	own := attributes{"tenant_id": tenantReference(), "name": immutable("Its name in the tenant.")}
	return schema.Schema{Description: description, Attributes: merged(append([]attributes{own}, groups...)...)}
}

// merged has the attributes of all groups. A later one replaces an earlier one of the same name.
func merged(groups ...attributes) attributes {
	result := attributes{}
	for _, group := range groups {
		maps.Copy(result, group)
	}
	return result
}

func (o *object) identify(ctx context.Context, op operation, id string) (err error) {
	o.TenantID, o.Name, err = splitImportID(ctx, op.client, id)
	return err
}
