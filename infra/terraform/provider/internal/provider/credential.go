package provider

import (
	"context"
	"net/http"
	"regexp"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-validators/int64validator"
	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/booldefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/boolplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/setdefault"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

type credential struct {
	ID              types.String `tfsdk:"id"`
	TenantID        string       `tfsdk:"tenant_id"`
	Username        string       `tfsdk:"username"`
	MQTTUsername    types.String `tfsdk:"mqtt_username"`
	GenerateSecret  bool         `tfsdk:"generate_secret"`
	Secret          types.String `tfsdk:"secret"`
	Password        types.String `tfsdk:"password_wo"`
	PasswordVersion types.Int64  `tfsdk:"password_wo_version"`
	PasswordSetAt   types.String `tfsdk:"password_set_at"`
	Fingerprints    []string     `tfsdk:"certificate_fingerprints"`
	loginPolicy
}

type credentialAnswer struct {
	ID           string  `json:"id"`
	Username     string  `json:"username"`
	MQTTUsername string  `json:"mqtt_username"`
	Secret       *string `json:"secret"`
	loginPolicyAnswer
	Secrets []struct {
		KeyID string `json:"key_id"`
	} `json:"secrets"`
	Passwords []struct {
		CreatedAt string `json:"created_at"`
	} `json:"passwords"`
	Certificates []struct {
		Fingerprint string `json:"fingerprint"`
	} `json:"certificates"`
}

func (a credentialAnswer) passwordSetAt() types.String {
	if len(a.Passwords) == 0 {
		return types.StringNull()
	}
	return types.StringValue(a.Passwords[0].CreatedAt)
}

// accepts reports whether a generated secret is still valid. Null stands for any secret.
func (a credentialAnswer) accepts(secret types.String) bool {
	for _, valid := range a.Secrets {
		if secret.IsNull() || strings.HasPrefix(secret.ValueString(), "tsd_"+valid.KeyID) {
			return true
		}
	}
	return false
}

func (*credential) schema() schema.Schema {
	fingerprint := stringvalidator.RegexMatches(regexp.MustCompile("^[0-9a-f]{64}$"), "must be 64 of 0-9 and a-f")
	return schema.Schema{
		Description: "The login of a device. Without policy_name and statements, it may do everything in its tenant.",
		Attributes: map[string]schema.Attribute{
			"id":            generated("Its id."),
			"tenant_id":     tenantReference(),
			"username":      immutable("Its name in the tenant."),
			"mqtt_username": generated("What the device sends as user name."),
			"generate_secret": schema.BoolAttribute{
				Description:   "Whether it has a generated secret. A change replaces the resource.",
				Optional:      true,
				Computed:      true,
				Default:       booldefault.StaticBool(false),
				PlanModifiers: []planmodifier.Bool{boolplanmodifier.RequiresReplace()},
			},
			"secret": generatedSecret("The generated secret, which the device sends as password."),
			"password_wo": schema.StringAttribute{
				Description: "A password of your choice. It is not stored in the state.",
				Optional:    true,
				Sensitive:   true,
				WriteOnly:   true,
				Validators:  []validator.String{stringvalidator.AlsoRequires(path.MatchRoot("password_wo_version"))},
			},
			"password_wo_version": schema.Int64Attribute{
				Description: "Change it to send password_wo again. The password before stays valid until the next change.",
				Optional:    true,
				Validators:  []validator.Int64{int64validator.AlsoRequires(path.MatchRoot("password_wo"))},
			},
			"password_set_at": schema.StringAttribute{Description: "When its newest password was set.", Computed: true},
			"certificate_fingerprints": schema.SetAttribute{
				Description: "The SHA-256 fingerprints of the client certificates that it accepts.",
				ElementType: types.StringType,
				Optional:    true,
				Computed:    true,
				Default:     setdefault.StaticValue(types.SetValueMust(types.StringType, nil)),
				Validators:  []validator.Set{setvalidator.ValueStringsAre(fingerprint)},
			},
			"policy_name": loginPolicyAttributes["policy_name"],
			"statements":  loginPolicyAttributes["statements"],
		},
	}
}

func (c *credential) path() string {
	return api.Path("tenants", c.TenantID, "credentials", c.ID.ValueString())
}

func (c *credential) identify(ctx context.Context, op operation, id string) error {
	tenantID, name, err := splitImportID(ctx, op.client, id)
	c.TenantID, c.ID = tenantID, types.StringValue(name)
	return err
}

func (c *credential) read(ctx context.Context, op operation) (string, error) {
	var answer credentialAnswer
	etag, err := op.client.Get(ctx, c.path(), &answer)
	// Somebody else has changed the password. Without a version in the state, the next apply sets it again.
	if !c.PasswordSetAt.IsUnknown() && !c.PasswordSetAt.Equal(answer.passwordSetAt()) {
		c.PasswordVersion = types.Int64Null()
	}
	c.setComputed(answer)
	c.Username, c.GenerateSecret = answer.Username, answer.accepts(c.Secret)
	c.Fingerprints = []string{}
	for _, certificate := range answer.Certificates {
		c.Fingerprints = append(c.Fingerprints, certificate.Fingerprint)
	}
	c.loginPolicy = answer.loginPolicy()
	return etag, err
}

func (c *credential) setComputed(answer credentialAnswer) {
	c.ID, c.MQTTUsername = types.StringValue(answer.ID), types.StringValue(answer.MQTTUsername)
	c.PasswordSetAt = answer.passwordSetAt()
}

// body returns what both create and update send.
func (c *credential) body(ctx context.Context, op operation, before credential) api.Object {
	body := c.withPolicy(api.Object{"certificates": c.Fingerprints})
	if !c.PasswordVersion.Equal(before.PasswordVersion) {
		var password *string
		op.diagnostics.Append(op.config.GetAttribute(ctx, path.Root("password_wo"), &password)...)
		body["password"] = password
	}
	return body
}

func (c *credential) create(ctx context.Context, op operation) error {
	body := c.body(ctx, op, credential{})
	body["username"], body["secret"] = c.Username, c.GenerateSecret
	request := api.Request{Method: http.MethodPost, Path: api.Path("tenants", c.TenantID, "credentials"), Body: body}
	var answer credentialAnswer
	err := op.write(ctx, request, &answer)
	c.setComputed(answer)
	c.Secret = types.StringPointerValue(answer.Secret)
	return err
}

func (c *credential) update(ctx context.Context, op operation, before credential, etag string) error {
	request := api.Request{Method: http.MethodPatch, Path: before.path(), Body: c.body(ctx, op, before), IfMatch: etag}
	var answer credentialAnswer
	err := op.write(ctx, request, &answer)
	c.setComputed(answer)
	return err
}

func (c *credential) delete(ctx context.Context, op operation) error { return op.delete(ctx, c.path()) }
