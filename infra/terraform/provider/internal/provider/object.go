package provider

import (
	"context"
	"maps"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"terraform-provider-tessera/internal/api"
)

// object is what policies, token issuers, certificate authorities and webhooks share: each has a name in its tenant,
// and PUT creates it or replaces it whole.
type object struct {
	TenantID string `tfsdk:"tenant_id"`
	Name     string `tfsdk:"name"`
}

type attributes = map[string]schema.Attribute

// objectSchema has tenant_id, name and the attributes of all groups.
func objectSchema(description string, groups ...attributes) schema.Schema {
	merged := attributes{"tenant_id": tenantReference(), "name": immutable("Its name in the tenant.")}
	for _, group := range groups {
		maps.Copy(merged, group)
	}
	return schema.Schema{Description: description, Attributes: merged}
}

// pathIn returns its path in one of the tenant's lists.
func (o *object) pathIn(list string) string { return api.Path("tenants", o.TenantID, list, o.Name) }

func (o *object) identify(ctx context.Context, op operation, id string) (err error) {
	o.TenantID, o.Name, err = splitImportID(ctx, op.client, id)
	return err
}

// put creates the object if etag is empty, and else replaces that revision.
func (o *object) put(ctx context.Context, op operation, list string, body api.Object, etag string, answer any) error {
	if etag == "" {
		if err := op.requireAbsent(ctx, o.pathIn(list), o.Name); err != nil {
			return err
		}
	}
	return op.write(ctx, api.Request{Method: http.MethodPut, Path: o.pathIn(list), Body: body, IfMatch: etag}, answer)
}
