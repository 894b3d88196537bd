package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/datasource/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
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
	tenantFacts
	Status string `tfsdk:"status"`
	Limits limits `tfsdk:"limits"`
}

func (*tenantSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema.Description = "A tenant that exists."
	resp.Schema.Attributes = map[string]schema.Attribute{
		"slug":                schema.StringAttribute{Description: "Its slug.", Required: true},
		"id":                  schema.StringAttribute{Description: "Its id.", Computed: true},
		"plan":                schema.StringAttribute{Description: "The slug of its plan.", Computed: true},
		"status":              schema.StringAttribute{Description: "active or suspended.", Computed: true},
		"organization_id":     schema.StringAttribute{Description: "The id of its owner.", Computed: true},
		"template":            schema.StringAttribute{Description: "The name of its template.", Computed: true},
		"labels":              schema.MapAttribute{Description: "Its labels.", ElementType: types.StringType, Computed: true},
		"deletion_protection": schema.BoolAttribute{Description: "Whether the API refuses to delete it.", Computed: true},
		"spread":              schema.BoolAttribute{Description: "Whether it is spread over all nodes.", Computed: true},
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
	var quotas *tessera.Quotas
	found, err := s.client.GetTenant(ctx, slug)
	if err == nil {
		quotas, err = s.client.GetQuotas(ctx, found.ID)
	}
	if err != nil {
		resp.Diagnostics.AddError("Cannot read "+s.name, err.Error())
		return
	}
	data := tenantData{tenantFacts: tenantOf(found), Status: string(found.Status), Limits: limitsOfQuotas(quotas.Data)}
	resp.Diagnostics.Append(resp.State.Set(ctx, data)...)
}

type plansSource struct{ source }

func (*plansSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema.Description = "The plans that the API key may see."
	resp.Schema.Attributes = map[string]schema.Attribute{
		"limits": schema.MapAttribute{
			Description: "For the slug of each plan, its limits by name. Null is unlimited.",
			ElementType: types.MapType{ElemType: types.Int64Type},
			Computed:    true,
		},
	}
}

func (s *plansSource) Read(ctx context.Context, _ datasource.ReadRequest, resp *datasource.ReadResponse) {
	plans, err := s.client.ListPlans(ctx).Collect()
	if err != nil {
		resp.Diagnostics.AddError("Cannot read "+s.name, err.Error())
		return
	}
	bySlug := map[string]limits{}
	for _, plan := range plans {
		bySlug[plan.Slug] = limitsOfPlan(&plan)
	}
	resp.Diagnostics.Append(resp.State.SetAttribute(ctx, path.Root("limits"), bySlug)...)
}

type endpointsSource struct{ source }

type endpoint struct {
	URL    string `tfsdk:"url"`
	Scheme string `tfsdk:"scheme"`
	Host   string `tfsdk:"host"`
	Port   int64  `tfsdk:"port"`
}

type endpointsData struct {
	TenantID  string     `tfsdk:"tenant_id"`
	Endpoints []endpoint `tfsdk:"endpoints"`
}

func (*endpointsSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema.Description = "The addresses at which the devices of a tenant connect."
	resp.Schema.Attributes = map[string]schema.Attribute{
		"tenant_id": schema.StringAttribute{Description: "The id of the tenant.", Required: true},
		"endpoints": schema.ListNestedAttribute{
			Description: "One for each --device-url of the control plane.",
			Computed:    true,
			NestedObject: schema.NestedAttributeObject{Attributes: map[string]schema.Attribute{
				"url":    schema.StringAttribute{Description: "The whole address.", Computed: true},
				"scheme": schema.StringAttribute{Description: "mqtt, mqtts, ws or wss.", Computed: true},
				"host":   schema.StringAttribute{Description: "A name or an IP address.", Computed: true},
				"port":   schema.Int64Attribute{Description: "The TCP port.", Computed: true},
			}},
		},
	}
}

func (s *endpointsSource) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	var data endpointsData
	if resp.Diagnostics.Append(req.Config.Get(ctx, &data)...); resp.Diagnostics.HasError() {
		return
	}
	found, err := s.client.GetEndpoints(ctx, data.TenantID)
	if err != nil {
		resp.Diagnostics.AddError("Cannot read "+s.name, err.Error())
		return
	}
	data.Endpoints = []endpoint{}
	for _, one := range found.Data {
		data.Endpoints = append(data.Endpoints, endpoint{URL: one.URL, Scheme: one.Scheme, Host: one.Host, Port: int64(one.Port)})
	}
	resp.Diagnostics.Append(resp.State.Set(ctx, data)...)
}

type verificationCodeSource struct{ source }

type verificationCodeData struct {
	TenantID string `tfsdk:"tenant_id"`
	Code     string `tfsdk:"code"`
}

func (*verificationCodeSource) Schema(_ context.Context, _ datasource.SchemaRequest, resp *datasource.SchemaResponse) {
	resp.Schema.Description = "The code with which a tenant shows that a certificate authority is its own."
	resp.Schema.Attributes = map[string]schema.Attribute{
		"tenant_id": schema.StringAttribute{Description: "The id of the tenant.", Required: true},
		"code": schema.StringAttribute{
			Description: "The common name of a certificate that the authority must issue. It changes every week.",
			Computed:    true,
		},
	}
}

func (s *verificationCodeSource) Read(ctx context.Context, req datasource.ReadRequest, resp *datasource.ReadResponse) {
	var data verificationCodeData
	if resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root("tenant_id"), &data.TenantID)...); resp.Diagnostics.HasError() {
		return
	}
	// This POST changes nothing.
	verification, err := s.client.CreateVerificationCode(ctx, data.TenantID)
	if err != nil {
		resp.Diagnostics.AddError("Cannot read "+s.name, err.Error())
		return
	}
	data.Code = verification.Code
	resp.Diagnostics.Append(resp.State.Set(ctx, data)...)
}
