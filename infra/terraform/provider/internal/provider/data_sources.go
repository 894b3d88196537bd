package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

// source is what all data sources share.
type source struct {
	name   string
	client *api.Client
}

func (s *source) Metadata(_ context.Context, _ datasource.MetadataRequest, resp *datasource.MetadataResponse) {
	resp.TypeName = s.name
}

func (s *source) Configure(_ context.Context, req datasource.ConfigureRequest, _ *datasource.ConfigureResponse) {
	s.client, _ = req.ProviderData.(*api.Client)
}

type tenantSource struct{ source }

type tenantData struct {
	tenant
	Status string `tfsdk:"status"`
	Limits limits `tfsdk:"limits"`
}

func (*tenantSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema.Description = "A tenant that exists."
	resp.Schema.Attributes = map[string]schema.Attribute{
		"slug":            schema.StringAttribute{Description: "Its slug.", Required: true},
		"id":              schema.StringAttribute{Description: "Its id.", Computed: true},
		"plan":            schema.StringAttribute{Description: "The slug of its plan.", Computed: true},
		"status":          schema.StringAttribute{Description: "active or suspended.", Computed: true},
		"organization_id": schema.StringAttribute{Description: "The id of its owner.", Computed: true},
		"labels":          schema.MapAttribute{Description: "Its labels.", ElementType: types.StringType, Computed: true},
		"limits": schema.MapAttribute{
			Description: "Its limits by name, with overrides. Null is unlimited.",
			ElementType: types.Int64Type,
			Computed:    true,
		},
	}
}

func (s *tenantSource) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	var slug string
	if resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root("slug"), &slug)...); resp.Diagnostics.HasError() {
		return
	}
	var quotas quotasAnswer
	answer, _, err := getTenant(ctx, s.client, slug)
	if err == nil {
		_, err = s.client.Get(ctx, api.Path("tenants", answer.ID, "quotas"), &quotas)
	}
	if err != nil {
		resp.Diagnostics.AddError("Cannot read "+s.name, err.Error())
		return
	}
	data := tenantData{tenant: answer.attributes(), Status: answer.Status, Limits: limitsByName(quotas.Data)}
	resp.Diagnostics.Append(resp.State.Set(ctx, data)...)
}

type plansSource struct{ source }

type planAnswer struct {
	Slug   string        `json:"slug"`
	Limits []limitAnswer `json:"limits"`
}

func (*plansSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema.Description = "All plans."
	resp.Schema.Attributes = map[string]schema.Attribute{
		"limits": schema.MapAttribute{
			Description: "For the slug of each plan, its limits by name. Null is unlimited.",
			ElementType: types.MapType{ElemType: types.Int64Type},
			Computed:    true,
		},
	}
}

func (s *plansSource) Read(ctx context.Context, _ datasource.ReadRequest, resp *datasource.ReadResponse) {
	plans, err := api.List[planAnswer](ctx, s.client, api.Path("plans"))
	if err != nil {
		resp.Diagnostics.AddError("Cannot read "+s.name, err.Error())
		return
	}
	bySlug := map[string]limits{}
	for _, plan := range plans {
		bySlug[plan.Slug] = limitsByName(plan.Limits)
	}
	resp.Diagnostics.Append(resp.State.SetAttribute(ctx, path.Root("limits"), bySlug)...)
}
