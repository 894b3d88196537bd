package provider

import (
	"context"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"tessera.internal/tessera"
)

// tenantSuspension exists while the tenant's own organization has suspended it.
type tenantSuspension struct {
	TenantID string `tfsdk:"tenant_id"`
}

func (*tenantSuspension) schema() schema.Schema {
	return schema.Schema{
		Description: "Suspends a tenant on behalf of its organization. Destroying it never lifts a suspension by the operator.",
		Attributes:  attributes{"tenant_id": tenantReference()},
	}
}

func (s *tenantSuspension) identify(ctx context.Context, op operation, id string) (err error) {
	s.TenantID, err = findTenantID(ctx, op.client, id)
	return err
}

func (s *tenantSuspension) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetTenant(ctx, s.TenantID)
	if err != nil {
		return "", err
	}
	if !found.SuspendedByOwner {
		return "", fmt.Errorf("its organization has not suspended tenant %s: %w", found.Slug, tessera.ErrNotFound)
	}
	return found.ETag, nil
}

func (s *tenantSuspension) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, "the suspension of "+s.TenantID, s)
}

func (s *tenantSuspension) update(ctx context.Context, op operation, _ tenantSuspension, etag string) error {
	return errorOf(op.client.PutOwnerSuspension(ctx, s.TenantID, op.write(etag)...))
}

func (s *tenantSuspension) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteOwnerSuspension(ctx, s.TenantID, op.write("")...))
}
