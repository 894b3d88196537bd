package provider

import (
	"context"
	"fmt"
	"maps"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

type plan struct {
	Slug    string      `tfsdk:"slug"`
	Limits  limits      `tfsdk:"limits"`
	Version types.Int64 `tfsdk:"version"`
}

func limitsOfPlan(found *tessera.Plan) limits {
	byName := limits{}
	for _, row := range found.Limits {
		byName[row.Name] = row.Limit
	}
	return byName
}

func (*plan) schema() schema.Schema {
	return schema.Schema{
		Description: "A plan. Each change adds a version; tenants keep theirs until they are moved. The API cannot delete a plan.",
		Attributes: map[string]schema.Attribute{
			"slug": immutable("Its name."),
			"limits": schema.MapAttribute{
				Description: "Limits by name. Null is unlimited. Others keep their values; in a new plan they are as in dev.",
				ElementType: types.Int64Type,
				Required:    true,
			},
			"version": schema.Int64Attribute{Description: "Its newest version, which new tenants get.", Computed: true},
		},
	}
}

func (p *plan) identify(_ context.Context, _ operation, id string) error {
	p.Slug = id
	return nil
}

func (p *plan) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetPlan(ctx, p.Slug)
	if err != nil {
		return "", err
	}
	current := limitsOfPlan(found)
	// After an import there are no names yet, and all limits are taken.
	if p.Limits != nil {
		maps.DeleteFunc(current, func(name string, _ *int64) bool {
			_, isNamed := p.Limits[name]
			return !isNamed
		})
	}
	p.Limits, p.Version = current, types.Int64PointerValue(found.Version)
	return "", nil
}

func (p *plan) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, p.Slug, p)
}

func (p *plan) update(ctx context.Context, op operation, _ plan, _ string) error {
	quotas := tessera.PlanQuotas{}
	for name, limit := range p.Limits {
		quotas[name] = tessera.PlanQuota{Limit: limit}
	}
	created, err := op.client.CreatePlanVersion(ctx, p.Slug, tessera.PlanChange{Quotas: quotas}, op.write("")...)
	if err != nil {
		return err
	}
	p.Version = types.Int64PointerValue(created.Version)
	return nil
}

func (p *plan) delete(_ context.Context, op operation) error {
	op.diagnostics.AddWarning("The plan still exists",
		fmt.Sprintf("The API cannot delete plans. To change %q again, import it.", p.Slug))
	return nil
}
