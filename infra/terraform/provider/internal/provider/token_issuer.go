package provider

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"

	"github.com/hashicorp/terraform-plugin-framework-validators/boolvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"

	"terraform-provider-tessera/internal/api"
)

const tokenIssuers = "token-issuers"

type tokenIssuer struct {
	object
	tokenRules
	loginPolicy
	Keys        *string `tfsdk:"keys"`
	AnyAudience *bool   `tfsdk:"any_audience"`
}

// tokenRules are the attributes that have the same form in Terraform and in the API.
type tokenRules struct {
	Issuer        string   `tfsdk:"issuer" json:"issuer"`
	Audience      *string  `tfsdk:"audience" json:"audience"`
	KeysURL       *string  `tfsdk:"keys_url" json:"keys_url"`
	Algorithms    []string `tfsdk:"algorithms" json:"algorithms"`
	UsernameClaim string   `tfsdk:"username_claim" json:"username_claim"`
	ClientIDClaim *string  `tfsdk:"client_id_claim" json:"client_id_claim"`
	PolicyClaim   *string  `tfsdk:"policy_claim" json:"policy_claim"`
}

type tokenIssuerAnswer struct {
	tokenRules
	loginPolicyAnswer
	Keys        api.Object `json:"keys"`
	AnyAudience *bool      `json:"any_audience"`
	Warnings    []string   `json:"warnings"`
}

func (*tokenIssuer) schema() schema.Schema {
	algorithms := setWithDefault("The algorithms that tokens may use. Default: RS256 and ES256.", "RS256", "ES256")
	algorithms.Validators = []validator.Set{setvalidator.SizeAtLeast(1)}
	return objectSchema("Who issues tokens (JWT) for devices.", loginPolicyAttributes, attributes{
		"issuer":   schema.StringAttribute{Description: "What the claim iss must be.", Required: true},
		"audience": optionalText("What the claim aud must be or contain."),
		"any_audience": schema.BoolAttribute{
			Description: "Whether tokens for any application may log in. Default: false with keys_url, true with keys.",
			Optional:    true,
			Validators:  []validator.Bool{boolvalidator.ConflictsWith(path.MatchRoot("audience"))},
		},
		"keys": schema.StringAttribute{
			Description: "The keys that sign tokens, as a JSON Web Key Set: jsonencode({ keys = [ … ] }).",
			Optional:    true,
			Sensitive:   true,
			Validators:  []validator.String{stringvalidator.ExactlyOneOf(path.MatchRoot("keys_url"))},
		},
		"keys_url":        optionalText("The address of that key set, in place of keys."),
		"algorithms":      algorithms,
		"username_claim":  textWithDefault("The claim that is the device's user name.", "sub"),
		"client_id_claim": optionalText("The claim that the client identifier must be equal to."),
		"policy_claim":    optionalText("The claim with the statements of a further policy."),
	})
}

func (t *tokenIssuer) read(ctx context.Context, op operation) (string, error) {
	var answer tokenIssuerAnswer
	etag, err := op.client.Get(ctx, t.pathIn(tokenIssuers), &answer)
	if err != nil {
		return "", err
	}
	t.tokenRules, t.loginPolicy = answer.tokenRules, answer.loginPolicy()
	t.Algorithms = asSet(t.Algorithms)
	// With keys_url the API shows its default, which is no change of an argument that is left out.
	isDefault := answer.KeysURL != nil && answer.AnyAudience != nil && !*answer.AnyAudience
	if t.AnyAudience != nil || !isDefault {
		t.AnyAudience = answer.AnyAudience
	}
	for _, warning := range answer.Warnings {
		op.diagnostics.AddWarning("The token issuer "+t.Name+" is not safe", warning)
	}
	if answer.Keys == nil {
		t.Keys = nil
	} else if t.Keys == nil || !reflect.DeepEqual(withoutSecrets(*t.Keys), answer.Keys) {
		text, err := json.Marshal(answer.Keys)
		t.Keys = new(string(text))
		return etag, err
	}
	return etag, nil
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
	return t.update(ctx, op, *t, "")
}

func (t *tokenIssuer) update(ctx context.Context, op operation, _ tokenIssuer, etag string) error {
	body := t.withPolicy(api.Object{
		"issuer":          t.Issuer,
		"audience":        t.Audience,
		"keys_url":        t.KeysURL,
		"algorithms":      t.Algorithms,
		"username_claim":  t.UsernameClaim,
		"client_id_claim": t.ClientIDClaim,
		"policy_claim":    t.PolicyClaim,
	})
	if t.AnyAudience != nil {
		body["any_audience"] = t.AnyAudience
	}
	if t.Keys != nil {
		if !json.Valid([]byte(*t.Keys)) {
			return errors.New("keys must be JSON: use jsonencode({ keys = [ … ] }) or file()")
		}
		body["keys"] = json.RawMessage(*t.Keys)
	}
	return t.put(ctx, op, tokenIssuers, body, etag, nil)
}

func (t *tokenIssuer) delete(ctx context.Context, op operation) error {
	return op.delete(ctx, t.pathIn(tokenIssuers))
}
