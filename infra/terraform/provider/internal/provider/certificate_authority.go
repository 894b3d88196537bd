package provider

import (
	"context"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

type certificateAuthority struct {
	object
	loginPolicy
	Certificate  string                   `tfsdk:"certificate"`
	Verification types.String             `tfsdk:"verification_wo"`
	UsernameFrom tessera.CertificateField `tfsdk:"username_from"`
}

func (*certificateAuthority) schema() schema.Schema {
	return objectSchema("Who issues certificates for devices.", loginPolicyAttributes, attributes{
		"certificate": schema.StringAttribute{Description: "Its own certificate (PEM).", Required: true},
		// Write-only, because the code changes every week, and that is no change of the authority.
		"verification_wo": schema.StringAttribute{
			Description: "A certificate that it has issued for a tessera_verification_code (PEM). Needed when certificate is new.",
			Optional:    true,
			WriteOnly:   true,
		},
		"username_from": textWithDefault("What in a device's certificate is its user name.", "common_name"),
	})
}

func (c *certificateAuthority) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetCertificateAuthority(ctx, c.TenantID, c.Name)
	if err != nil {
		return "", err
	}
	// Of a file with a chain or with comments, the API keeps only the authority's certificate.
	if !strings.Contains(withoutSpace(c.Certificate), withoutSpace(found.Certificate)) {
		c.Certificate = found.Certificate
	}
	// The API may give no rights to an authority that names none. That is no difference from the configuration.
	if !c.isLimited() && !c.allowsEverything() && found.Policy != nil && len(found.Policy.Statements) == 0 {
		found.Policy = nil
	}
	c.UsernameFrom, c.loginPolicy = found.UsernameFrom, c.refreshed(found.PolicyName, found.Policy)
	return found.ETag, nil
}

func withoutSpace(text string) string { return strings.Join(strings.Fields(text), "") }

func (c *certificateAuthority) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, c.Name, c)
}

func (c *certificateAuthority) update(ctx context.Context, op operation, before certificateAuthority, etag string) error {
	if err := c.checkChange(before.loginPolicy); err != nil {
		return err
	}
	body := tessera.CertificateAuthorityPut{
		Certificate:  c.Certificate,
		UsernameFrom: c.UsernameFrom,
		PolicyName:   c.PolicyName,
		Policy:       c.ownPolicy(),
		Everything:   c.Everything,
	}
	op.diagnostics.Append(op.config.GetAttribute(ctx, path.Root("verification_wo"), &body.Verification)...)
	return errorOf(op.client.PutCertificateAuthority(ctx, c.TenantID, c.Name, body, op.write(etag)...))
}

func (c *certificateAuthority) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteCertificateAuthority(ctx, c.TenantID, c.Name, op.write("")...))
}
