package provider

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"tessera.internal/tessera"
)

// spendLimit has either a TenantID or an OrganizationID.
type spendLimit struct {
	TenantID       *string             `tfsdk:"tenant_id"`
	OrganizationID *string             `tfsdk:"organization_id"`
	Amount         int64               `tfsdk:"amount"`
	Action         tessera.SpendAction `tfsdk:"action"`
}

func (*spendLimit) schema() schema.Schema {
	tenantID := optional(tenantReference())
	tenantID.Validators = append(tenantID.Validators, stringvalidator.ExactlyOneOf(path.MatchRoot("organization_id")))
	return schema.Schema{
		Description: "The limit on the monthly charges for usage of a tenant or of an organization. Use at most one for each.",
		Attributes: attributes{
			"tenant_id":       tenantID,
			"organization_id": optional(organizationReference()),
			"amount":          schema.Int64Attribute{Description: "In millionths of the currency.", Required: true},
			"action":          schema.StringAttribute{Description: "notify, or stop, which suspends the tenants.", Required: true},
		},
	}
}

func (s *spendLimit) identify(ctx context.Context, op operation, id string) (err error) {
	var ownerID string
	switch kind, owner, _ := strings.Cut(id, "/"); kind {
	case "tenant":
		ownerID, err = findTenantID(ctx, op.client, owner)
		s.TenantID = &ownerID
	case "organization":
		ownerID, err = findOrganizationID(ctx, op.client, owner)
		s.OrganizationID = &ownerID
	default:
		err = fmt.Errorf("%q must have the form tenant/TENANT or organization/ORGANIZATION", id)
	}
	return err
}

func (s *spendLimit) read(ctx context.Context, op operation) (etag string, err error) {
	var found *tessera.SpendLimit
	if s.TenantID != nil {
		found, err = op.client.GetTenantSpendLimit(ctx, *s.TenantID)
	} else {
		found, err = op.client.GetOrganizationSpendLimit(ctx, *s.OrganizationID)
	}
	if err != nil {
		return "", err
	}
	s.Amount, s.Action = found.Amount, found.Action
	return found.ETag, nil
}

func (s *spendLimit) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, "the spend limit of "+*cmp.Or(s.TenantID, s.OrganizationID), s)
}

func (s *spendLimit) update(ctx context.Context, op operation, _ spendLimit, etag string) error {
	body := tessera.SpendLimitPut{Amount: s.Amount, Action: s.Action}
	if s.TenantID != nil {
		return errorOf(op.client.PutTenantSpendLimit(ctx, *s.TenantID, body, op.write(etag)...))
	}
	return errorOf(op.client.PutOrganizationSpendLimit(ctx, *s.OrganizationID, body, op.write(etag)...))
}

func (s *spendLimit) delete(ctx context.Context, op operation) error {
	if s.TenantID != nil {
		return errorOf(op.client.DeleteTenantSpendLimit(ctx, *s.TenantID, op.write("")...))
	}
	return op.client.DeleteOrganizationSpendLimit(ctx, *s.OrganizationID, op.write("")...)
}
