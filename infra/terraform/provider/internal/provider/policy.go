package provider

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework-validators/boolvalidator"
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
			Description: "Topic filters. A level may be {username}, {client_id}, {label.NAME} or {claim.NAME}. For connect, they are client identifiers; leave it out for all.",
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
	Everything *bool       `tfsdk:"everything"`
}

// refreshed is the policy that was found. Only the state knows whether everything was asked for.
func (l loginPolicy) refreshed(name string, own *tessera.Policy) loginPolicy {
	found := loginPolicy{PolicyName: nilIfZero(name), Everything: l.Everything}
	if name == "" && own != nil {
		found.Statements = statementsOf(own.Statements)
	}
	if found.isLimited() && l.allowsEverything() {
		found.Everything = nil
	}
	return found
}

func (l loginPolicy) isLimited() bool { return l.PolicyName != nil || l.Statements != nil }

func (l loginPolicy) allowsEverything() bool { return l.Everything != nil && *l.Everything }

// checkChange refuses a plan that only leaves out the policy. The API would keep it, and the state would be wrong.
func (l loginPolicy) checkChange(before loginPolicy) error {
	if before.isLimited() && !l.isLimited() && !l.allowsEverything() {
		return errors.New("it has a policy: give policy_name or statements, or lift it with everything = true")
	}
	return nil
}

var loginPolicyAttributes = attributes{
	"policy_name": schema.StringAttribute{Description: "The name of a shared policy.", Optional: true},
	"statements": schema.SetNestedAttribute{
		Description:  "A policy of its own.",
		NestedObject: statementSchema,
		Optional:     true,
		Validators:   []validator.Set{setvalidator.ConflictsWith(sibling("policy_name"))},
	},
	"everything": schema.BoolAttribute{
		Description: "Its devices may do everything in their tenant. Once that has a policy, a new login without this, policy_name or statements is refused or gets no rights.",
		Optional:    true,
		Validators:  []validator.Bool{boolvalidator.ConflictsWith(sibling("policy_name"), sibling("statements"))},
	},
}

// ownPolicy is nil if the login has a shared policy, or none.
func (l loginPolicy) ownPolicy() *tessera.Policy {
	if l.Statements == nil {
		return nil
	}
	return &tessera.Policy{Statements: statementsForAPI(l.Statements)}
}
