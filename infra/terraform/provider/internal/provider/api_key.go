package provider

import (
	"context"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

type apiKey struct {
	ID        types.String `tfsdk:"id"`
	TenantID  *string      `tfsdk:"tenant_id"`
	Name      string       `tfsdk:"name"`
	Role      tessera.Role `tfsdk:"role"`
	Scopes    []string     `tfsdk:"scopes"`
	ExpiresAt *string      `tfsdk:"expires_at"`
	Secret    types.String `tfsdk:"secret"`
}

func (*apiKey) schema() schema.Schema {
	expiry := optionalTime("From when it is refused. Another time replaces the resource.")
	expiry.PlanModifiers = []planmodifier.String{replaceForAnotherTime()}
	return schema.Schema{
		Description: "An API key of a tenant or, without tenant_id, of the platform.",
		Attributes: map[string]schema.Attribute{
			"id":         generated("Its id."),
			"tenant_id":  optional(tenantReference()),
			"name":       immutable("Its name for people."),
			"role":       immutable("tenant-admin, tenant-viewer, platform-admin or platform-viewer."),
			"secret":     generatedSecret("The bearer token."),
			"expires_at": expiry,
			"scopes": schema.SetAttribute{
				Description:   "Its only scopes. Default: all of its role. A change replaces the resource.",
				ElementType:   types.StringType,
				Optional:      true,
				Validators:    []validator.Set{setvalidator.SizeAtLeast(1)},
				PlanModifiers: []planmodifier.Set{setplanmodifier.RequiresReplace()},
			},
		},
	}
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

func (k *apiKey) read(ctx context.Context, op operation) (etag string, err error) {
	var key *tessera.APIKey
	if k.TenantID == nil {
		key, err = op.client.GetPlatformAPIKey(ctx, k.ID.ValueString())
	} else {
		key, err = op.client.GetAPIKey(ctx, *k.TenantID, k.ID.ValueString())
	}
	if err != nil {
		return "", err
	}
	k.Name, k.Role, k.Scopes, k.ExpiresAt = key.Name, key.Role, key.Scopes, timeText(key.ExpiresAt, k.ExpiresAt)
	return key.ETag, nil
}

func (k *apiKey) create(ctx context.Context, op operation) error {
	expiresAt, err := parseTime(k.ExpiresAt)
	if err != nil {
		return err
	}
	body := tessera.APIKeyCreate{Name: k.Name, Role: k.Role, Scopes: k.Scopes, ExpiresAt: expiresAt}
	var key *tessera.APIKeyWithSecret
	if k.TenantID == nil {
		key, err = op.client.CreatePlatformAPIKey(ctx, tessera.PlatformKeyCreate(body), op.write("")...)
	} else {
		key, err = op.client.CreateAPIKey(ctx, *k.TenantID, body, op.write("")...)
	}
	if err != nil {
		return err
	}
	k.ID, k.Secret = types.StringValue(key.ID), secretValue(key.Secret)
	return nil
}

// update has nothing to send: every change of an argument replaces the key, but for another spelling of its expiry.
func (*apiKey) update(context.Context, operation, apiKey, string) error { return nil }

func (k *apiKey) delete(ctx context.Context, op operation) error {
	if k.TenantID == nil {
		return op.client.DeletePlatformAPIKey(ctx, k.ID.ValueString(), op.write("")...)
	}
	return op.client.DeleteAPIKey(ctx, *k.TenantID, k.ID.ValueString(), op.write("")...)
}
