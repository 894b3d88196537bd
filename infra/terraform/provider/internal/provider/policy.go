package provider

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

type policy struct {
	object
	Statements []statement `tfsdk:"statements"`
}

// statement has the fields of tessera.PolicyStatement in their order, so that each converts to the other.
type statement struct {
	Actions []tessera.PolicyAction `tfsdk:"actions"`
	Effect  tessera.PolicyEffect   `tfsdk:"effect"`
	Topics  []string               `tfsdk:"topics"`
}

// statementsOf returns them as the schema has them: no topics are null, not an empty set.
func statementsOf(found []tessera.PolicyStatement) []statement {
	statements := make([]statement, len(found))
	for i, one := range found {
		if len(one.Topics) == 0 {
			one.Topics = nil
		}
		statements[i] = statement(one)
	}
	return statements
}

func statementsForAPI(statements []statement) []tessera.PolicyStatement {
	converted := make([]tessera.PolicyStatement, len(statements))
	for i, one := range statements {
		converted[i] = tessera.PolicyStatement(one)
	}
	return converted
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
			Description: "Topic filters. A level may be {username}, {client_id}, {label.NAME} or {claim.NAME}. Leave it out for connect.",
			ElementType: types.StringType,
			Optional:    true,
			Validators:  []validator.Set{setvalidator.SizeAtLeast(1)},
		},
	},
}

var policyStatements = schema.SetNestedAttribute{
	Description:  "What devices may do. What no statement allows is denied.",
	NestedObject: statementSchema,
	Required:     true,
}

func (*policy) schema() schema.Schema {
	return objectSchema("A policy that logins share.", attributes{
		"name":       schema.StringAttribute{Description: "Its name in the tenant. After a change, the same logins use it.", Required: true},
		"statements": policyStatements,
	})
}

func (p *policy) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetPolicy(ctx, p.TenantID, p.Name)
	if err != nil {
		return "", err
	}
	p.Statements = statementsOf(found.Statements)
	return found.ETag, nil
}

func (p *policy) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, p.Name, p)
}

// update renames last: after an error, the state still has the name under which the policy is found.
func (p *policy) update(ctx context.Context, op operation, before policy, etag string) error {
	body := tessera.PolicyPut{Statements: statementsForAPI(p.Statements)}
	if _, err := op.client.PutPolicy(ctx, p.TenantID, before.Name, body, op.write(etag)...); err != nil || p.Name == before.Name {
		return err
	}
	return errorOf(op.client.RenamePolicy(ctx, p.TenantID, before.Name, tessera.PolicyRename{Name: p.Name}, op.write("")...))
}

func (p *policy) delete(ctx context.Context, op operation) error {
	_, err := op.client.DeletePolicy(ctx, p.TenantID, p.Name, op.write("")...)
	if errors.Is(err, tessera.ErrPolicyInUse) {
		return fmt.Errorf("%w. Terraform moves logins to another policy first only if this one has create_before_destroy", err)
	}
	return err
}

// loginPolicy is the policy of a credential, a token issuer, a certificate authority or a login webhook.
type loginPolicy struct {
	PolicyName *string     `tfsdk:"policy_name"`
	Statements []statement `tfsdk:"statements"`
}

func loginPolicyOf(name string, own *tessera.Policy) loginPolicy {
	if name != "" || own == nil {
		return loginPolicy{PolicyName: nilIfZero(name)}
	}
	return loginPolicy{Statements: statementsOf(own.Statements)}
}

var loginPolicyAttributes = attributes{
	"policy_name": schema.StringAttribute{Description: "The name of a shared policy.", Optional: true},
	"statements": schema.SetNestedAttribute{
		Description:  "A policy of its own. Without this and policy_name, its devices may do everything in their tenant.",
		NestedObject: statementSchema,
		Optional:     true,
		Validators:   []validator.Set{setvalidator.ConflictsWith(sibling("policy_name"))},
	},
}

// ownPolicy is nil if the login has a shared policy, or none.
func (l loginPolicy) ownPolicy() *tessera.Policy {
	if l.Statements == nil {
		return nil
	}
	return &tessera.Policy{Statements: statementsForAPI(l.Statements)}
}
