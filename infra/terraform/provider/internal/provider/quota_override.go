package provider

import (
	"context"
	"errors"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

type quotaOverride struct {
	TenantID string  `tfsdk:"tenant_id"`
	Limits   limits  `tfsdk:"limits"`
	Reason   *string `tfsdk:"reason"`
}

// limits has a value for each name; nil is unlimited. Only the server knows which names there are.
type limits = map[string]*int64

func limitsOfQuotas(quotas []tessera.Quota) limits {
	byName := limits{}
	for _, quota := range quotas {
		byName[quota.Name] = quota.Limit
	}
	return byName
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

func (q *quotaOverride) identify(ctx context.Context, op operation, id string) (err error) {
	q.TenantID, err = findTenantID(ctx, op.client, id)
	return err
}

func (q *quotaOverride) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetQuotasOf(ctx, q.TenantID)
	if err != nil {
		return "", err
	}
	overrides := slices.DeleteFunc(found.Data, func(quota tessera.Quota) bool { return quota.Source != tessera.QuotaSourceOverride })
	q.Limits = limitsOfQuotas(overrides)
	for _, quota := range overrides {
		if quota.Capped {
			q.Limits[quota.Name] = quota.UncappedLimit
		}
	}
	if len(overrides) > 0 {
		q.Reason = nilIfZero(overrides[0].Reason)
	}
	return found.ETag, nil
}

func (q *quotaOverride) create(ctx context.Context, op operation) error {
	current := quotaOverride{TenantID: q.TenantID}
	if _, err := current.read(ctx, op); err != nil {
		return err
	}
	// They would be removed although the plan has not shown them.
	if len(current.Limits) > 0 {
		return errors.New("the tenant has overrides: import them")
	}
	// Any ETag will do, because caps that the same apply creates change it.
	return q.update(ctx, op, current, "*")
}

func (q *quotaOverride) update(ctx context.Context, op operation, _ quotaOverride, etag string) error {
	body := tessera.QuotasPut{Quotas: tessera.QuotaOverrides{}, Reason: q.Reason}
	for name, limit := range q.Limits {
		body.Quotas[name] = tessera.QuotaOverride{Limit: limit}
	}
	return errorOf(op.client.PutQuotas(ctx, q.TenantID, etag, body, op.write("")...))
}

func (q *quotaOverride) delete(ctx context.Context, op operation) error {
	none := quotaOverride{TenantID: q.TenantID}
	return none.update(ctx, op, *q, "*")
}
