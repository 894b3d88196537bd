package provider

import (
	"context"
	"fmt"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64default"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

const (
	eventWebhooks = "event-webhooks"
	loginWebhooks = "login-webhooks"
)

// webhook is what both types of webhook share.
type webhook struct {
	object
	URL           string       `tfsdk:"url"`
	Secret        types.String `tfsdk:"secret"`
	SecretVersion types.Int64  `tfsdk:"secret_version"`
	Overlap       *int64       `tfsdk:"secret_overlap_seconds"`
}

type webhookAnswer struct {
	loginPolicyAnswer
	URL          string   `json:"url"`
	Secret       *string  `json:"secret"`
	Events       []string `json:"events"`
	CacheSeconds int64    `json:"cache_seconds"`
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

// write puts the webhook, and gets a new secret if the plan expects one.
func (w *webhook) write(ctx context.Context, op operation, list string, body api.Object, etag string) error {
	body["url"] = w.URL
	var answer webhookAnswer
	if err := w.put(ctx, op, list, body, etag, &answer); err != nil || !w.Secret.IsUnknown() {
		return err
	}
	// Only the answer that creates a webhook has its secret. If that answer was lost, nobody knows the secret.
	if answer.Secret == nil {
		rotation := api.Request{Method: http.MethodPost, Path: w.pathIn(list) + "/rotate"}
		if w.Overlap != nil {
			rotation.Query = fmt.Sprint("overlap_seconds=", *w.Overlap)
		}
		if err := op.write(ctx, rotation, &answer); err != nil {
			return err
		}
	}
	w.Secret = types.StringPointerValue(answer.Secret)
	return nil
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
	var answer webhookAnswer
	etag, err := op.client.Get(ctx, w.pathIn(eventWebhooks), &answer)
	w.URL, w.Events = answer.URL, asSet(answer.Events)
	return etag, err
}

func (w *eventWebhook) create(ctx context.Context, op operation) error {
	return w.update(ctx, op, *w, "")
}

func (w *eventWebhook) update(ctx context.Context, op operation, _ eventWebhook, etag string) error {
	return w.write(ctx, op, eventWebhooks, api.Object{"events": w.Events}, etag)
}

func (w *eventWebhook) delete(ctx context.Context, op operation) error {
	return op.delete(ctx, w.pathIn(eventWebhooks))
}

type loginWebhook struct {
	webhook
	loginPolicy
	CacheSeconds int64 `tfsdk:"cache_seconds"`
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
	var answer webhookAnswer
	etag, err := op.client.Get(ctx, w.pathIn(loginWebhooks), &answer)
	w.URL, w.CacheSeconds, w.loginPolicy = answer.URL, answer.CacheSeconds, answer.loginPolicy()
	return etag, err
}

func (w *loginWebhook) create(ctx context.Context, op operation) error {
	return w.update(ctx, op, *w, "")
}

func (w *loginWebhook) update(ctx context.Context, op operation, _ loginWebhook, etag string) error {
	return w.write(ctx, op, loginWebhooks, w.withPolicy(api.Object{"cache_seconds": w.CacheSeconds}), etag)
}

func (w *loginWebhook) delete(ctx context.Context, op operation) error {
	return op.delete(ctx, w.pathIn(loginWebhooks))
}
