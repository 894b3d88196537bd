package provider

import (
	"context"
	"fmt"
	"maps"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

type plan struct {
	Slug    string      `tfsdk:"slug"`
	Limits  limits      `tfsdk:"limits"`
	Version types.Int64 `tfsdk:"version"`
}

type planAnswer struct {
	Slug    string        `json:"slug"`
	Version int64         `json:"version"`
	Limits  []limitAnswer `json:"limits"`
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
	var answer planAnswer
	etag, err := op.client.Get(ctx, api.Path("plans", p.Slug), &answer)
	current := limitsByName(answer.Limits)
	// After an import there are no names yet, and all limits are taken.
	if p.Limits != nil {
		maps.DeleteFunc(current, func(name string, _ *int64) bool {
			_, isNamed := p.Limits[name]
			return !isNamed
		})
	}
	p.Limits, p.Version = current, types.Int64Value(answer.Version)
	return etag, err
}

func (p *plan) create(ctx context.Context, op operation) error {
	if err := op.requireAbsent(ctx, api.Path("plans", p.Slug), p.Slug); err != nil {
		return err
	}
	return p.update(ctx, op, plan{}, "")
}

func (p *plan) update(ctx context.Context, op operation, _ plan, _ string) error {
	path := api.Path("platform", "plans", p.Slug, "versions")
	request := api.Request{Method: http.MethodPost, Path: path, Body: api.Object{"quotas": quotasOf(p.Limits)}}
	var answer planAnswer
	err := op.write(ctx, request, &answer)
	p.Version = types.Int64Value(answer.Version)
	return err
}

func (p *plan) delete(_ context.Context, op operation) error {
	op.diagnostics.AddWarning("The plan still exists",
		fmt.Sprintf("The API cannot delete plans. To change %q again, import it.", p.Slug))
	return nil
}
