package provider

import (
	"context"
	"errors"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

type tenantCaps struct {
	TenantID string           `tfsdk:"tenant_id"`
	Caps     map[string]int64 `tfsdk:"caps"`
}

func (*tenantCaps) schema() schema.Schema {
	return schema.Schema{
		Description: "All upper bounds that an organization puts on the limits of its own tenant. Use at most one for a tenant.",
		Attributes: attributes{
			"tenant_id": tenantReference(),
			"caps": schema.MapAttribute{
				Description: "The caps by name of the limit. One above the plan's limit has no effect.",
				ElementType: types.Int64Type,
				Required:    true,
			},
		},
	}
}

func (c *tenantCaps) identify(ctx context.Context, op operation, id string) (err error) {
	c.TenantID, err = findTenantID(ctx, op.client, id)
	return err
}

func (c *tenantCaps) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetCaps(ctx, c.TenantID)
	if err != nil {
		return "", err
	}
	c.Caps = found.Caps
	return found.ETag, nil
}

func (c *tenantCaps) create(ctx context.Context, op operation) error {
	current := tenantCaps{TenantID: c.TenantID}
	if _, err := current.read(ctx, op); err != nil {
		return err
	}
	// They would be removed although the plan has not shown them.
	if len(current.Caps) > 0 {
		return errors.New("the tenant has caps: import them")
	}
	// Without the ETag, which a plan, a template or overrides may change in the same apply.
	return c.update(ctx, op, current, "")
}

func (c *tenantCaps) update(ctx context.Context, op operation, _ tenantCaps, etag string) error {
	return errorOf(op.client.PutCaps(ctx, c.TenantID, tessera.CapsPut{Caps: c.Caps}, op.write(etag)...))
}

func (c *tenantCaps) delete(ctx context.Context, op operation) error {
	none := tenantCaps{TenantID: c.TenantID, Caps: map[string]int64{}}
	return none.update(ctx, op, *c, "")
}
