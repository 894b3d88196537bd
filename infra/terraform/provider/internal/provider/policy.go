package provider

import (
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

type policy struct {
	TenantID   string      `tfsdk:"tenant_id"`
	Name       string      `tfsdk:"name"`
	Statements []statement `tfsdk:"statements"`
}

type statement struct {
	Effect  string   `tfsdk:"effect" json:"effect"`
	Actions []string `tfsdk:"actions" json:"actions"`
	Topics  []string `tfsdk:"topics" json:"topics,omitempty"`
}

type policyAnswer struct {
	Name       string      `json:"name"`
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
	return schema.Schema{
		Description: "A policy that credentials share.",
		Attributes: map[string]schema.Attribute{
			"tenant_id": tenantReference(),
			"name":      immutable("Its name in the tenant."),
			"statements": schema.SetNestedAttribute{
				Description:  "What devices may do. What no statement allows is denied.",
				NestedObject: statementSchema,
				Required:     true,
			},
		},
	}
}

func (p *policy) path() string { return api.Path("tenants", p.TenantID, "policies", p.Name) }

func (p *policy) identify(ctx context.Context, op operation, id string) (err error) {
	p.TenantID, p.Name, err = splitImportID(ctx, op.client, id)
	return err
}

func (p *policy) read(ctx context.Context, op operation) (string, error) {
	var answer policyAnswer
	etag, err := op.client.Get(ctx, p.path(), &answer)
	p.Name, p.Statements = answer.Name, answer.statements()
	return etag, err
}

func (p *policy) create(ctx context.Context, op operation) error {
	// PUT alone would overwrite a policy that devices already use.
	_, err := op.client.Get(ctx, p.path(), nil)
	if err == nil {
		return fmt.Errorf("the policy %q exists: import it", p.Name)
	}
	if !api.IsNotFound(err) {
		return err
	}
	return p.update(ctx, op, policy{}, "")
}

func (p *policy) update(ctx context.Context, op operation, _ policy, etag string) error {
	body := api.Object{"statements": p.Statements}
	return op.write(ctx, api.Request{Method: http.MethodPut, Path: p.path(), Body: body, IfMatch: etag}, nil)
}

func (p *policy) delete(ctx context.Context, op operation) error { return op.delete(ctx, p.path()) }
