package provider

import (
	"cmp"
	"context"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework-validators/mapvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64default"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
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
	owner := req.Path.ParentPath()
	// An entry of a template can be new although the resource is not.
	if len(owner.Steps()) > 0 {
		var entry types.Object
		if resp.Diagnostics.Append(req.State.GetAttribute(ctx, owner, &entry)...); entry.IsNull() {
			return
		}
	}
	var before, planned types.Int64
	resp.Diagnostics.Append(req.State.GetAttribute(ctx, owner.AtName("secret_version"), &before)...)
	resp.Diagnostics.Append(req.Plan.GetAttribute(ctx, owner.AtName("secret_version"), &planned)...)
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
	Events         []string              `tfsdk:"events"`
	Format         tessera.WebhookFormat `tfsdk:"format"`
	Headers        map[string]string     `tfsdk:"headers_wo"`
	HeadersVersion types.Int64           `tfsdk:"headers_wo_version"`
	HeaderNames    types.Set             `tfsdk:"header_names"`
}

var eventAttributes = attributes{
	"events": setWithDefault("The types of events that it gets. Default: all."),
	"format": textWithDefault("With batch, a request has a list of events. With single, it has one event.", "batch"),
}

func (*eventWebhook) schema() schema.Schema {
	return objectSchema("A web service that gets the tenant's events.", webhookAttributes(), eventAttributes, attributes{
		"headers_wo": schema.MapAttribute{
			Description: "Headers for each request, such as Authorization. They are not stored in the state.",
			ElementType: types.StringType,
			Optional:    true,
			Sensitive:   true,
			WriteOnly:   true,
			Validators:  []validator.Map{mapvalidator.AlsoRequires(path.MatchRoot("headers_wo_version"))},
		},
		"headers_wo_version": schema.Int64Attribute{
			Description: "Change it to send headers_wo again.",
			Optional:    true,
			Validators:  []validator.Int64{int64validator.AlsoRequires(path.MatchRoot("headers_wo"))},
		},
		"header_names": schema.SetAttribute{Description: "The names of its headers.", ElementType: types.StringType, Computed: true},
	})
}

func (w *eventWebhook) identify(ctx context.Context, op operation, id string) error {
	// The state takes no set without a type of elements.
	w.HeaderNames = textSet(nil)
	return w.object.identify(ctx, op, id)
}

func (w *eventWebhook) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetEventWebhook(ctx, w.TenantID, w.Name)
	if err != nil {
		return "", err
	}
	w.URL, w.Events = found.URL, asSet(found.Events)
	w.Format = cmp.Or(found.Format, tessera.WebhookFormatBatch)
	names := textSet(found.HeaderNames)
	// Somebody else has changed the headers. Without a version in the state, the next apply sets them again.
	if !w.HeaderNames.IsUnknown() && !w.HeaderNames.Equal(names) {
		w.HeadersVersion = types.Int64Null()
	}
	w.HeaderNames = names
	return found.ETag, nil
}

// body leaves the headers alone if the configuration has never had any, since it could not restore them.
func (w *eventWebhook) body(ctx context.Context, op operation, before eventWebhook) tessera.EventWebhookPut {
	body := tessera.EventWebhookPut{URL: w.URL, Events: w.Events, Format: w.Format}
	op.diagnostics.Append(op.config.GetAttribute(ctx, path.Root("headers_wo"), &body.Headers)...)
	if body.Headers == nil && !before.HeadersVersion.IsNull() {
		body.Headers = map[string]tessera.Secret{}
	}
	return body
}

func (w *eventWebhook) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, w.Name, w)
}

func (w *eventWebhook) update(ctx context.Context, op operation, before eventWebhook, etag string) error {
	stored, err := op.client.PutEventWebhook(ctx, w.TenantID, w.Name, w.body(ctx, op, before), op.write(etag)...)
	if err != nil {
		return err
	}
	w.HeaderNames = textSet(stored.HeaderNames)
	if !w.keepSecret(stored.Secret) {
		return nil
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
	w.URL, w.CacheSeconds, w.loginPolicy = found.URL, found.CacheSeconds, w.refreshed(found.PolicyName, found.Policy)
	return found.ETag, nil
}

func (w *loginWebhook) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, w.Name, w)
}

func (w *loginWebhook) update(ctx context.Context, op operation, before loginWebhook, etag string) error {
	if err := w.checkChange(before.loginPolicy); err != nil {
		return err
	}
	body := tessera.LoginWebhookPut{URL: w.URL, CacheSeconds: new(int(*w.CacheSeconds)), PolicyName: w.PolicyName, Policy: w.ownPolicy()}
	body.Everything = w.Everything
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
