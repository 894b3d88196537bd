package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64default"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

// webhook is what both types of webhook share.
type webhook struct {
	object
	URL           string       `tfsdk:"url"`
	Secret        types.String `tfsdk:"secret"`
	SecretVersion types.Int64  `tfsdk:"secret_version"`
	Overlap       *int64       `tfsdk:"secret_overlap_seconds"`
}

func webhookAttributes() attributes {
	secret := generatedSecret("The secret with which requests are signed.")
	secret.PlanModifiers = []planmodifier.String{keepUntilRotation{}}
	return attributes{
		"url":            schema.StringAttribute{Description: "Its address.", Required: true},
		"secret":         secret,
		"secret_version": schema.Int64Attribute{Description: "Change it to rotate the secret.", Optional: true},
		"secret_overlap_seconds": schema.Int64Attribute{
			Description: "How long requests are also signed with the former secret after a rotation. Default: a day.",
			Optional:    true,
		},
	}
}

// keepUntilRotation plans the secret of the state, unless secret_version changes.
type keepUntilRotation struct{}

func (keepUntilRotation) Description(context.Context) string {
	return "It changes with secret_version."
}

func (k keepUntilRotation) MarkdownDescription(ctx context.Context) string { return k.Description(ctx) }

func (keepUntilRotation) PlanModifyString(ctx context.Context, req planmodifier.StringRequest, resp *planmodifier.StringResponse) {
	if req.State.Raw.IsNull() {
		return
	}
	var before, planned types.Int64
	resp.Diagnostics.Append(req.State.GetAttribute(ctx, path.Root("secret_version"), &before)...)
	resp.Diagnostics.Append(req.Plan.GetAttribute(ctx, path.Root("secret_version"), &planned)...)
	if planned.Equal(before) {
		resp.PlanValue = req.StateValue
	}
}

// keepSecret stores the secret of a response if the plan expects a new one, and reports whether one is still missing.
// Only the response that creates a webhook has its secret. If that response was lost, nobody knows the secret.
func (w *webhook) keepSecret(secret tessera.Secret) (needsRotation bool) {
	if w.Secret.IsUnknown() && secret != "" {
		w.Secret = secretValue(secret)
	}
	return w.Secret.IsUnknown()
}

type eventWebhook struct {
	webhook
	Events []string `tfsdk:"events"`
}

func (*eventWebhook) schema() schema.Schema {
	return objectSchema("A web service that gets the tenant's events.", webhookAttributes(), attributes{
		"events": setWithDefault("The types of events that it gets. Default: all."),
	})
}

func (w *eventWebhook) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetEventWebhook(ctx, w.TenantID, w.Name)
	if err != nil {
		return "", err
	}
	w.URL, w.Events = found.URL, asSet(found.Events)
	return found.ETag, nil
}

func (w *eventWebhook) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, w.Name, w)
}

func (w *eventWebhook) update(ctx context.Context, op operation, _ eventWebhook, etag string) error {
	body := tessera.EventWebhookPut{URL: w.URL, Events: w.Events}
	stored, err := op.client.PutEventWebhook(ctx, w.TenantID, w.Name, body, op.write(etag)...)
	if err != nil || !w.keepSecret(stored.Secret) {
		return err
	}
	options := append(op.write(""), tessera.RotateEventWebhookParams{OverlapSeconds: w.Overlap})
	if stored, err = op.client.RotateEventWebhook(ctx, w.TenantID, w.Name, options...); err == nil {
		w.Secret = secretValue(stored.Secret)
	}
	return err
}

func (w *eventWebhook) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteEventWebhook(ctx, w.TenantID, w.Name, op.write("")...))
}

type loginWebhook struct {
	webhook
	loginPolicy
	CacheSeconds *int64 `tfsdk:"cache_seconds"`
}

func (*loginWebhook) schema() schema.Schema {
	return objectSchema("A web service that decides who may connect.", webhookAttributes(), loginPolicyAttributes, attributes{
		"cache_seconds": schema.Int64Attribute{
			Description: "How long an answer holds that allows a login. Default: 60.",
			Optional:    true,
			Computed:    true,
			Default:     int64default.StaticInt64(60),
		},
	})
}

func (w *loginWebhook) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetLoginWebhook(ctx, w.TenantID, w.Name)
	if err != nil {
		return "", err
	}
	w.URL, w.CacheSeconds, w.loginPolicy = found.URL, found.CacheSeconds, loginPolicyOf(found.PolicyName, found.Policy)
	return found.ETag, nil
}

func (w *loginWebhook) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, w.Name, w)
}

func (w *loginWebhook) update(ctx context.Context, op operation, _ loginWebhook, etag string) error {
	body := tessera.LoginWebhookPut{URL: w.URL, CacheSeconds: new(int(*w.CacheSeconds)), PolicyName: w.PolicyName, Policy: w.ownPolicy()}
	stored, err := op.client.PutLoginWebhook(ctx, w.TenantID, w.Name, body, op.write(etag)...)
	if err != nil || !w.keepSecret(stored.Secret) {
		return err
	}
	options := append(op.write(""), tessera.RotateLoginWebhookParams{OverlapSeconds: w.Overlap})
	if stored, err = op.client.RotateLoginWebhook(ctx, w.TenantID, w.Name, options...); err == nil {
		w.Secret = secretValue(stored.Secret)
	}
	return err
}

func (w *loginWebhook) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteLoginWebhook(ctx, w.TenantID, w.Name, op.write("")...))
}
