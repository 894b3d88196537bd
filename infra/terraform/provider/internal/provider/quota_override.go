package provider

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

type quotaOverride struct {
	TenantID string  `tfsdk:"tenant_id"`
	Limits   limits  `tfsdk:"limits"`
	Reason   *string `tfsdk:"reason"`
}

// limits has a value for each name; nil is unlimited. Only the server knows which names there are.
type limits = map[string]*int64

type limitAnswer struct {
	Name   string  `json:"name"`
	Limit  *int64  `json:"limit"`
	Source string  `json:"source"`
	Reason *string `json:"reason"`
}

type quotasAnswer struct {
	Data []limitAnswer `json:"data"`
}

func limitsByName(rows []limitAnswer) limits {
	byName := limits{}
	for _, row := range rows {
		byName[row.Name] = row.Limit
	}
	return byName
}

// quotasOf returns limits in the form that requests have.
func quotasOf(byName limits) api.Object {
	quotas := api.Object{}
	for name, limit := range byName {
		quotas[name] = api.Object{"limit": limit}
	}
	return quotas
}

func (*quotaOverride) schema() schema.Schema {
	return schema.Schema{
		Description: "All limits in which a tenant differs from its plan. Use at most one for a tenant.",
		Attributes: map[string]schema.Attribute{
			"tenant_id": tenantReference(),
			"limits": schema.MapAttribute{
				Description: "The limits by name. Null is unlimited.",
				ElementType: types.Int64Type,
				Required:    true,
			},
			"reason": schema.StringAttribute{Description: "Why the tenant has them.", Optional: true},
		},
	}
}

func (q *quotaOverride) path() string { return api.Path("platform", "tenants", q.TenantID, "quotas") }

func (q *quotaOverride) identify(ctx context.Context, op operation, id string) error {
	owner, _, err := getTenant(ctx, op.client, id)
	q.TenantID = owner.ID
	return err
}

func (q *quotaOverride) read(ctx context.Context, op operation) (string, error) {
	var answer quotasAnswer
	etag, err := op.client.Get(ctx, q.path(), &answer)
	overrides := slices.DeleteFunc(answer.Data, func(row limitAnswer) bool { return row.Source != "override" })
	q.Limits = limitsByName(overrides)
	if len(overrides) > 0 {
		q.Reason = overrides[0].Reason
	}
	return etag, err
}

func (q *quotaOverride) create(ctx context.Context, op operation) error {
	current := quotaOverride{TenantID: q.TenantID}
	etag, err := current.read(ctx, op)
	if err != nil {
		return err
	}
	// They would be removed although the plan has not shown them.
	if len(current.Limits) > 0 {
		return errors.New("the tenant has overrides: import them")
	}
	return q.update(ctx, op, current, etag)
}

func (q *quotaOverride) update(ctx context.Context, op operation, _ quotaOverride, etag string) error {
	body := api.Object{"quotas": quotasOf(q.Limits), "reason": q.Reason}
	return op.write(ctx, api.Request{Method: http.MethodPut, Path: q.path(), Body: body, IfMatch: etag}, nil)
}

func (q *quotaOverride) delete(ctx context.Context, op operation) error {
	none := quotaOverride{TenantID: q.TenantID}
	return none.update(ctx, op, *q, "*")
}
