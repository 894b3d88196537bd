package provider

import (
	"context"
	"fmt"
	"net/http"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

type organization struct {
	ID   types.String `tfsdk:"id"`
	Slug string       `tfsdk:"slug"`
	Name string       `tfsdk:"name"`
}

type organizationAnswer struct {
	ID   string `json:"id"`
	Slug string `json:"slug"`
	Name string `json:"name"`
}

func (*organization) schema() schema.Schema {
	return schema.Schema{
		Description: "A customer that owns tenants. The provider neither changes nor deletes it.",
		Attributes: map[string]schema.Attribute{
			"id": generated("Its id."),
			// A change is an error, not a replacement: that would replace all of its tenants.
			"slug": schema.StringAttribute{Description: "Its name in paths.", Required: true},
			"name": schema.StringAttribute{Description: "Its name for people.", Required: true},
		},
	}
}

func (o *organization) identify(_ context.Context, _ operation, id string) error {
	o.ID = types.StringValue(id)
	return nil
}

func (o *organization) read(ctx context.Context, op operation) (string, error) {
	var answer organizationAnswer
	etag, err := op.client.Get(ctx, api.Path("organizations", o.ID.ValueString()), &answer)
	o.ID, o.Slug, o.Name = types.StringValue(answer.ID), answer.Slug, answer.Name
	return etag, err
}

func (o *organization) create(ctx context.Context, op operation) error {
	body := api.Object{"slug": o.Slug, "name": o.Name}
	var answer organizationAnswer
	err := op.write(ctx, api.Request{Method: http.MethodPost, Path: api.Path("organizations"), Body: body}, &answer)
	o.ID = types.StringValue(answer.ID)
	return err
}

func (*organization) update(_ context.Context, _ operation, before organization, _ string) error {
	return fmt.Errorf("an organization cannot be changed: keep the slug %q and the name %q", before.Slug, before.Name)
}

func (o *organization) delete(_ context.Context, op operation) error {
	op.diagnostics.AddWarning("The organization still exists",
		fmt.Sprintf("The provider does not delete organizations. To use %q again, import it.", o.Slug))
	return nil
}
