package provider

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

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

	"tessera.internal/tessera"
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

func (*credential) schema() schema.Schema {
	fingerprint := stringvalidator.RegexMatches(regexp.MustCompile("^[0-9a-f]{64}$"), "must be 64 of 0-9 and a-f")
	return schema.Schema{
		Description: "The login of a device. Without a secret, password or certificate, it gives its policy to whoever proves its name in another way.",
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
				Description: "Change it to send password_wo again. That ends the former password.",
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
			"everything":  loginPolicyAttributes["everything"],
		},
	}
}

func (c *credential) identify(ctx context.Context, op operation, id string) error {
	tenantID, name, err := splitImportID(ctx, op.client, id)
	c.TenantID, c.ID = tenantID, types.StringValue(name)
	return err
}

func (c *credential) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetCredential(ctx, c.TenantID, c.ID.ValueString())
	if err != nil {
		return "", err
	}
	known := c.PasswordSetAt
	c.setComputed(found)
	// Somebody else has changed the password. Without a version in the state, the next apply sets it again.
	if !known.IsUnknown() && !known.Equal(c.PasswordSetAt) {
		c.PasswordVersion = types.Int64Null()
	}
	c.Username, c.GenerateSecret = found.Username, acceptsSecret(found, c.Secret)
	c.Fingerprints = []string{}
	for _, certificate := range found.Certificates {
		c.Fingerprints = append(c.Fingerprints, certificate.Fingerprint)
	}
	c.loginPolicy = c.refreshed(found.PolicyName, found.Policy)
	return found.ETag, nil
}

// acceptsSecret reports whether a generated secret is still valid. Null stands for any secret.
func acceptsSecret(found *tessera.Credential, secret types.String) bool {
	return slices.ContainsFunc(found.Secrets, func(valid tessera.LiveSecret) bool {
		return secret.IsNull() || strings.HasPrefix(secret.ValueString(), "tsd_"+valid.KeyID)
	})
}

func (c *credential) setComputed(found *tessera.Credential) {
	var passwordSetAt time.Time
	if len(found.Passwords) > 0 {
		passwordSetAt = found.Passwords[0].CreatedAt
	}
	c.ID, c.MQTTUsername = types.StringValue(found.ID), types.StringValue(found.MQTTUsername)
	c.PasswordSetAt = types.StringPointerValue(timeText(passwordSetAt, c.PasswordSetAt.ValueStringPointer()))
}

// configuredPassword is nil without password_wo.
func configuredPassword(ctx context.Context, op operation) (password *tessera.Secret) {
	op.diagnostics.Append(op.config.GetAttribute(ctx, path.Root("password_wo"), &password)...)
	return password
}

func (c *credential) create(ctx context.Context, op operation) error {
	created, err := op.client.CreateCredential(ctx, c.TenantID, tessera.CredentialCreate{
		Username:     c.Username,
		Secret:       &c.GenerateSecret,
		Password:     configuredPassword(ctx, op),
		Certificates: c.Fingerprints,
		PolicyName:   c.PolicyName,
		Policy:       c.ownPolicy(),
		Everything:   c.Everything,
	}, op.write("")...)
	if err != nil {
		return err
	}
	c.setComputed(&created.Credential)
	c.Secret = secretValue(created.Secret)
	return nil
}

func (c *credential) update(ctx context.Context, op operation, before credential, etag string) error {
	if err := c.checkChange(before.loginPolicy); err != nil {
		return err
	}
	patch := tessera.CredentialPatch{Certificates: c.Fingerprints, PolicyName: c.PolicyName, Everything: c.Everything}
	if own := c.ownPolicy(); own != nil {
		patch.Policy = tessera.Set(*own)
	}
	if !c.PasswordVersion.Equal(before.PasswordVersion) {
		patch.Password = tessera.SetOrNull(configuredPassword(ctx, op))
	}
	updated, err := op.client.PatchCredential(ctx, c.TenantID, before.ID.ValueString(), patch, op.write(etag)...)
	if err != nil {
		return err
	}
	c.setComputed(updated)
	return nil
}

func (c *credential) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteCredential(ctx, c.TenantID, c.ID.ValueString(), op.write("")...))
}
