package provider

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

const policies = "policies"

type policy struct {
	object
	Statements []statement `tfsdk:"statements"`
}

type statement struct {
	Effect  string   `tfsdk:"effect" json:"effect"`
	Actions []string `tfsdk:"actions" json:"actions"`
	Topics  []string `tfsdk:"topics" json:"topics,omitempty"`
}

type policyAnswer struct {
	Statements []statement `json:"statements"`
}

// statements returns them as the schema has them: no topics are null, not an empty set.
func (a policyAnswer) statements() []statement {
	statements := slices.Clone(a.Statements)
	for i := range statements {
		if len(statements[i].Topics) == 0 {
			statements[i].Topics = nil
		}
	}
	return statements
}

var statementSchema = schema.NestedAttributeObject{
	Attributes: map[string]schema.Attribute{
		"effect": schema.StringAttribute{Description: "allow or deny.", Required: true},
		"actions": schema.SetAttribute{
			Description: "publish, publish_retained, will, subscribe, subscribe_shared, or connect alone.",
			ElementType: types.StringType,
			Required:    true,
		},
		"topics": schema.SetAttribute{
			Description: "Topic filters. A level may be {username} or {client_id}. Leave it out for connect.",
			ElementType: types.StringType,
			Optional:    true,
			Validators:  []validator.Set{setvalidator.SizeAtLeast(1)},
		},
	},
}

func (*policy) schema() schema.Schema {
	return objectSchema("A policy that logins share.", attributes{
		"name": schema.StringAttribute{Description: "Its name in the tenant. After a change, the same logins use it.", Required: true},
		"statements": schema.SetNestedAttribute{
			Description:  "What devices may do. What no statement allows is denied.",
			NestedObject: statementSchema,
			Required:     true,
		},
	})
}

func (p *policy) read(ctx context.Context, op operation) (string, error) {
	var answer policyAnswer
	etag, err := op.client.Get(ctx, p.pathIn(policies), &answer)
	p.Statements = answer.statements()
	return etag, err
}

func (p *policy) create(ctx context.Context, op operation) error { return p.update(ctx, op, *p, "") }

// update renames last: after an error, the state still has the name under which the policy is found.
func (p *policy) update(ctx context.Context, op operation, before policy, etag string) error {
	err := before.put(ctx, op, policies, api.Object{"statements": p.Statements}, etag, nil)
	if err != nil || p.Name == before.Name {
		return err
	}
	body := api.Object{"name": p.Name}
	return op.write(ctx, api.Request{Method: http.MethodPost, Path: before.pathIn(policies) + "/rename", Body: body}, nil)
}

func (p *policy) delete(ctx context.Context, op operation) error {
	err := op.delete(ctx, p.pathIn(policies))
	if api.IsPolicyInUse(err) {
		return fmt.Errorf("%w. Terraform moves logins to another policy first only if this one has create_before_destroy", err)
	}
	return err
}

// loginPolicy is the policy of a credential, a token issuer, a certificate authority or a login webhook.
type loginPolicy struct {
	PolicyName *string     `tfsdk:"policy_name"`
	Statements []statement `tfsdk:"statements"`
}

type loginPolicyAnswer struct {
	PolicyName *string      `json:"policy_name"`
	Policy     policyAnswer `json:"policy"`
}

func (a loginPolicyAnswer) loginPolicy() loginPolicy {
	if a.PolicyName != nil {
		return loginPolicy{PolicyName: a.PolicyName}
	}
	return loginPolicy{Statements: a.Policy.statements()}
}

var loginPolicyAttributes = attributes{
	"policy_name": schema.StringAttribute{Description: "The name of a shared policy.", Optional: true},
	"statements": schema.SetNestedAttribute{
		Description:  "A policy of its own. Without this and policy_name, its devices may do everything in their tenant.",
		NestedObject: statementSchema,
		Optional:     true,
		Validators:   []validator.Set{setvalidator.ConflictsWith(path.MatchRoot("policy_name"))},
	},
}

// withPolicy adds the policy to the body of a request.
func (l loginPolicy) withPolicy(body api.Object) api.Object {
	switch {
	case l.PolicyName != nil:
		body["policy_name"] = l.PolicyName
	case l.Statements != nil:
		body["policy"] = api.Object{"statements": l.Statements}
	default:
		body["policy"] = nil
	}
	return body
}
