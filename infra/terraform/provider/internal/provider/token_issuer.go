package provider

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"

	"github.com/hashicorp/terraform-plugin-framework-validators/boolvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
)

// templateAudience is what the API shows for the issuer of a template that has no audience of its own.
const templateAudience = "tessera:{tenant}"

type tokenIssuer struct {
	object
	issuerTerms
	AnyAudience *bool `tfsdk:"any_audience"`
}

// issuerTerms is what the issuers of tenants and of templates share. Those of templates cannot accept any audience.
type issuerTerms struct {
	loginPolicy
	Issuer         string                   `tfsdk:"issuer"`
	Audience       *string                  `tfsdk:"audience"`
	AudienceClaim  *string                  `tfsdk:"audience_claim"`
	TenantClaim    *string                  `tfsdk:"tenant_claim"`
	Keys           *string                  `tfsdk:"keys"`
	KeysURL        *string                  `tfsdk:"keys_url"`
	Algorithms     []tessera.TokenAlgorithm `tfsdk:"algorithms"`
	UsernameClaim  string                   `tfsdk:"username_claim"`
	ClientIDClaim  *string                  `tfsdk:"client_id_claim"`
	PolicyClaim    *string                  `tfsdk:"policy_claim"`
	VariableClaims []string                 `tfsdk:"variable_claims"`
}

func (*tokenIssuer) schema() schema.Schema {
	return objectSchema("Who issues tokens (JWT) for devices.", loginPolicyAttributes, issuerAttributes(), attributes{
		"any_audience": schema.BoolAttribute{
			Description: "Whether tokens for any application may log in. Default: false.",
			Optional:    true,
			Validators:  []validator.Bool{boolvalidator.ConflictsWith(sibling("audience"))},
		},
	})
}

func issuerAttributes() attributes {
	algorithms := setWithDefault("The algorithms that tokens may use. Default: RS256 and ES256.", "RS256", "ES256")
	algorithms.Validators = []validator.Set{setvalidator.SizeAtLeast(1)}
	return attributes{
		"issuer":         schema.StringAttribute{Description: "What the claim iss must be. Empty: the tokens have none.", Required: true},
		"audience":       optionalText("What the claim aud must be or contain. In a template, it needs tenant_claim."),
		"audience_claim": optionalText("The claim that has the audience. Default: aud."),
		"tenant_claim":   optionalText("The claim that must be the tenant's slug."),
		"keys": schema.StringAttribute{
			Description: "The keys that sign tokens, as a JSON Web Key Set: jsonencode({ keys = [ … ] }).",
			Optional:    true,
			Sensitive:   true,
			Validators:  []validator.String{stringvalidator.ExactlyOneOf(sibling("keys_url"))},
		},
		"keys_url":        optionalText("The address of that key set, in place of keys."),
		"algorithms":      algorithms,
		"username_claim":  textWithDefault("The claim that is the device's user name.", "sub"),
		"client_id_claim": optionalText("The claim that the client identifier must be equal to."),
		"policy_claim":    optionalText("The claim with the statements of a further policy."),
		"variable_claims": setWithDefault("At most 8 claims that the policy can use as {claim.NAME}, each as NAME or NAME=CLAIM."),
	}
}

func (t *tokenIssuer) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetTokenIssuer(ctx, t.TenantID, t.Name)
	if err != nil {
		return "", err
	}
	// The API shows its default, which is no change of an argument that is left out.
	isDefault := found.AnyAudience != nil && !*found.AnyAudience
	if t.AnyAudience != nil || !isDefault {
		t.AnyAudience = found.AnyAudience
	}
	for _, warning := range found.Warnings {
		op.diagnostics.AddWarning("The token issuer "+t.Name+" needs attention", warning)
	}
	return found.ETag, t.refresh(found)
}

func (t *issuerTerms) refresh(found *tessera.TokenIssuer) error {
	t.Issuer, t.KeysURL = found.Issuer, nilIfZero(found.KeysURL)
	if t.Audience != nil || found.Audience != templateAudience {
		t.Audience = nilIfZero(found.Audience)
	}
	t.AudienceClaim, t.TenantClaim = nilIfZero(found.AudienceClaim), nilIfZero(found.TenantClaim)
	t.UsernameClaim, t.ClientIDClaim, t.PolicyClaim = found.UsernameClaim, nilIfZero(found.ClientIDClaim), nilIfZero(found.PolicyClaim)
	t.Algorithms, t.loginPolicy = asSet(found.Algorithms), t.refreshed(found.PolicyName, found.Policy)
	t.VariableClaims = asSet(found.VariableClaims)
	if keys := withoutSecrets(string(found.Keys)); keys == nil {
		t.Keys = nil
	} else if t.Keys == nil || !reflect.DeepEqual(withoutSecrets(*t.Keys), keys) {
		text, err := json.Marshal(keys)
		t.Keys = new(string(text))
		return err
	}
	return nil
}

// withoutSecrets returns a key set as the API shows it: without the values of secret keys.
func withoutSecrets(keySet string) api.Object {
	var decoded api.Object
	// Text that is no key set differs from every answer.
	_ = json.Unmarshal([]byte(keySet), &decoded)
	keys, _ := decoded["keys"].([]any)
	for _, key := range keys {
		if members, isObject := key.(api.Object); isObject {
			delete(members, "k")
		}
	}
	return decoded
}

func (t *tokenIssuer) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, t.Name, t)
}

func (t *tokenIssuer) update(ctx context.Context, op operation, before tokenIssuer, etag string) error {
	body, err := t.request(before.issuerTerms)
	if err != nil {
		return err
	}
	body.AnyAudience = t.AnyAudience
	if t.AnyAudience == nil && before.AnyAudience != nil {
		body.AnyAudience = new(false)
	}
	written, err := op.client.PutTokenIssuer(ctx, t.TenantID, t.Name, body, op.write(etag)...)
	if err == nil && written.NeedsServerName {
		op.diagnostics.AddWarning("Another organization has registered the token issuer "+t.Name+" earlier",
			"Its devices must connect to the tenant's server name, or send TENANT.NAME as their user name.")
	}
	return err
}

// givenOrRemoved is the empty text if the plan removes a text. The API keeps what a request leaves out.
func givenOrRemoved(planned, before *string) *string {
	if planned == nil && before != nil {
		return new("")
	}
	return planned
}

func (t issuerTerms) request(before issuerTerms) (tessera.TokenIssuerPut, error) {
	if err := t.checkChange(before.loginPolicy); err != nil {
		return tessera.TokenIssuerPut{}, err
	}
	body := tessera.TokenIssuerPut{
		Issuer:         t.Issuer,
		Audience:       givenOrRemoved(t.Audience, before.Audience),
		AudienceClaim:  givenOrRemoved(t.AudienceClaim, before.AudienceClaim),
		TenantClaim:    givenOrRemoved(t.TenantClaim, before.TenantClaim),
		KeysURL:        t.KeysURL,
		Algorithms:     t.Algorithms,
		UsernameClaim:  &t.UsernameClaim,
		ClientIDClaim:  givenOrRemoved(t.ClientIDClaim, before.ClientIDClaim),
		PolicyClaim:    givenOrRemoved(t.PolicyClaim, before.PolicyClaim),
		PolicyName:     t.PolicyName,
		Policy:         t.ownPolicy(),
		Everything:     t.Everything,
		VariableClaims: t.VariableClaims,
	}
	if t.Keys != nil {
		if body.Keys = json.RawMessage(*t.Keys); !json.Valid(body.Keys) {
			return body, errors.New("keys must be JSON: use jsonencode({ keys = [ … ] }) or file()")
		}
	}
	return body, nil
}

func (t *tokenIssuer) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteTokenIssuer(ctx, t.TenantID, t.Name, op.write("")...))
}
