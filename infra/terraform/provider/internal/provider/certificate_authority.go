package provider

import (
	"context"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

const certificateAuthorities = "certificate-authorities"

type certificateAuthority struct {
	object
	loginPolicy
	Certificate  string       `tfsdk:"certificate"`
	Verification types.String `tfsdk:"verification_wo"`
	UsernameFrom string       `tfsdk:"username_from"`
}

type certificateAuthorityAnswer struct {
	loginPolicyAnswer
	Certificate  string `json:"certificate"`
	UsernameFrom string `json:"username_from"`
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
	var answer certificateAuthorityAnswer
	etag, err := op.client.Get(ctx, c.pathIn(certificateAuthorities), &answer)
	// Of a file with a chain or with comments, the API keeps only the authority's certificate.
	if !strings.Contains(withoutSpace(c.Certificate), withoutSpace(answer.Certificate)) {
		c.Certificate = answer.Certificate
	}
	c.UsernameFrom, c.loginPolicy = answer.UsernameFrom, answer.loginPolicy()
	return etag, err
}

func withoutSpace(text string) string { return strings.Join(strings.Fields(text), "") }

func (c *certificateAuthority) create(ctx context.Context, op operation) error {
	return c.update(ctx, op, *c, "")
}

func (c *certificateAuthority) update(ctx context.Context, op operation, _ certificateAuthority, etag string) error {
	var verification *string
	op.diagnostics.Append(op.config.GetAttribute(ctx, path.Root("verification_wo"), &verification)...)
	body := api.Object{"certificate": c.Certificate, "verification": verification, "username_from": c.UsernameFrom}
	return c.put(ctx, op, certificateAuthorities, c.withPolicy(body), etag, nil)
}

func (c *certificateAuthority) delete(ctx context.Context, op operation) error {
	return op.delete(ctx, c.pathIn(certificateAuthorities))
}
