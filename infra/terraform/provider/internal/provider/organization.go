package provider

import (
	"context"
	"fmt"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
)

type organization struct {
	ID              types.String `tfsdk:"id"`
	Slug            string       `tfsdk:"slug"`
	Name            string       `tfsdk:"name"`
	TaxNote         types.String `tfsdk:"tax_note"`
	DeleteOnDestroy types.Bool   `tfsdk:"delete_on_destroy"`
}

func findOrganizationID(ctx context.Context, client *api.Client, slugOrID string) (string, error) {
	found, err := client.GetOrganization(ctx, slugOrID)
	if err != nil {
		return "", err
	}
	return found.ID, nil
}

func (*organization) schema() schema.Schema {
	return schema.Schema{
		Description: "A customer that owns tenants. The provider changes only its tax note, and deletes it only if told to.",
		Attributes: map[string]schema.Attribute{
			"id": generated("Its id."),
			// A change is an error, not a replacement: that would replace all of its tenants.
			"slug": schema.StringAttribute{Description: "Its name in paths.", Required: true},
			"name": schema.StringAttribute{Description: "Its name for people.", Required: true},
			"tax_note": schema.StringAttribute{
				Description: "What its invoices say about tax. It needs billing:write. Without it, a note that was set otherwise stays.",
				Optional:    true,
			},
			"delete_on_destroy": schema.BoolAttribute{
				Description: "Whether destroy deletes it, with its keys and memberships. Apply it before you destroy. Default: false.",
				Optional:    true,
			},
		},
	}
}

func (o *organization) identify(_ context.Context, _ operation, id string) error {
	o.ID = types.StringValue(id)
	return nil
}

func (o *organization) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetOrganization(ctx, o.ID.ValueString())
	if err != nil {
		return "", err
	}
	o.ID, o.Slug, o.Name = types.StringValue(found.ID), found.Slug, found.Name
	if !o.TaxNote.IsNull() {
		// An empty text stands for a note that was removed. Null would end its management.
		o.TaxNote = types.StringValue(found.TaxNote)
	}
	return found.ETag, nil
}

func (o *organization) create(ctx context.Context, op operation) error {
	created, err := op.client.CreateOrganization(ctx, tessera.OrganizationCreate{Slug: o.Slug, Name: &o.Name}, op.write("")...)
	if err != nil {
		return err
	}
	o.ID = types.StringValue(created.ID)
	if !o.TaxNote.IsNull() {
		// An error would leave the organization out of the state.
		if err := o.putTaxNote(ctx, op, ""); err != nil {
			op.diagnostics.AddWarning("The tax note was not set", err.Error()+". The next apply tries again.")
		}
	}
	return nil
}

// update sends only the tax note: delete_on_destroy is only in the state.
func (o *organization) update(ctx context.Context, op operation, before organization, etag string) error {
	if o.Slug != before.Slug || o.Name != before.Name {
		return fmt.Errorf("an organization cannot be changed: keep the slug %q and the name %q", before.Slug, before.Name)
	}
	if o.TaxNote.Equal(before.TaxNote) {
		return nil
	}
	return o.putTaxNote(ctx, op, etag)
}

func (o *organization) putTaxNote(ctx context.Context, op operation, etag string) error {
	body := tessera.TaxNotePut{TaxNote: o.TaxNote.ValueStringPointer()}
	return errorOf(op.client.PutTaxNote(ctx, o.ID.ValueString(), body, op.write(etag)...))
}

func (o *organization) delete(ctx context.Context, op operation) error {
	if o.DeleteOnDestroy.ValueBool() {
		return op.client.DeleteOrganization(ctx, o.ID.ValueString(), op.write("")...)
	}
	op.diagnostics.AddWarning("The organization still exists",
		fmt.Sprintf("The provider deletes an organization only with delete_on_destroy. To use %q again, import it.", o.Slug))
	return nil
}
