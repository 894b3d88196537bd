package provider

import (
	"context"
	"net/http"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

type apiKey struct {
	ID       types.String `tfsdk:"id"`
	TenantID *string      `tfsdk:"tenant_id"`
	Name     string       `tfsdk:"name"`
	Role     string       `tfsdk:"role"`
	Secret   types.String `tfsdk:"secret"`
}

type apiKeyAnswer struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Role   string `json:"role"`
	Secret string `json:"secret"`
}

func (*apiKey) schema() schema.Schema {
	return schema.Schema{
		Description: "An API key of a tenant or, without tenant_id, of the platform.",
		Attributes: map[string]schema.Attribute{
			"id":        generated("Its id."),
			"tenant_id": optional(tenantReference()),
			"name":      immutable("Its name for people."),
			"role":      immutable("tenant-admin, tenant-viewer, platform-admin or platform-viewer."),
			"secret":    generatedSecret("The bearer token."),
		},
	}
}

// path returns the path of one key or, without an id, of the list.
func (k *apiKey) path(id ...string) string {
	list := []string{"platform", "api-keys"}
	if k.TenantID != nil {
		list = []string{"tenants", *k.TenantID, "api-keys"}
	}
	return api.Path(append(list, id...)...)
}

func (k *apiKey) identify(ctx context.Context, op operation, id string) error {
	if !strings.Contains(id, "/") {
		k.ID = types.StringValue(id)
		return nil
	}
	tenantID, id, err := splitImportID(ctx, op.client, id)
	k.TenantID, k.ID = &tenantID, types.StringValue(id)
	return err
}

func (k *apiKey) read(ctx context.Context, op operation) (string, error) {
	var answer apiKeyAnswer
	etag, err := op.client.Get(ctx, k.path(k.ID.ValueString()), &answer)
	k.Name, k.Role = answer.Name, answer.Role
	return etag, err
}

func (k *apiKey) create(ctx context.Context, op operation) error {
	body := api.Object{"name": k.Name, "role": k.Role}
	var answer apiKeyAnswer
	err := op.write(ctx, api.Request{Method: http.MethodPost, Path: k.path(), Body: body}, &answer)
	k.ID, k.Secret = types.StringValue(answer.ID), types.StringValue(answer.Secret)
	return err
}

// update has nothing to send, because every change of an argument replaces the key.
func (*apiKey) update(context.Context, operation, apiKey, string) error { return nil }

func (k *apiKey) delete(ctx context.Context, op operation) error {
	return op.delete(ctx, k.path(k.ID.ValueString()))
}
