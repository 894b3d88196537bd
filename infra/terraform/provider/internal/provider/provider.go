// Package provider has the resources and data sources. lifecycle.go has what all resources share.
package provider

import (
	"cmp"
	"context"
	"os"

	"github.com/hashicorp/terraform-plugin-framework/datasource"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/provider"
	"github.com/hashicorp/terraform-plugin-framework/provider/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

type tesseraProvider struct{}

// New returns the provider.
func New() provider.Provider { return tesseraProvider{} }

func (tesseraProvider) Metadata(_ context.Context, _ provider.MetadataRequest, resp *provider.MetadataResponse) {
	resp.TypeName = "tessera"
}

func (tesseraProvider) Schema(_ context.Context, _ provider.SchemaRequest, resp *provider.SchemaResponse) {
	resp.Schema.Attributes = map[string]schema.Attribute{
		"api_url": schema.StringAttribute{
			Description: "The address of the REST API. Default: TESSERA_API_URL.",
			Optional:    true,
		},
		"api_key": schema.StringAttribute{
			Description: "An API key of the platform or of a tenant. Default: TESSERA_API_KEY.",
			Optional:    true,
			Sensitive:   true,
		},
		"ca_file": schema.StringAttribute{
			Description: "The certificate authorities to trust (PEM). Default: TESSERA_CA_FILE, or those of the system.",
			Optional:    true,
		},
	}
}

func (tesseraProvider) Configure(ctx context.Context, req provider.ConfigureRequest, resp *provider.ConfigureResponse) {
	const summary = "Cannot configure the Tessera provider"
	// The environment must not replace an unknown value: it may name another installation.
	if !req.Config.Raw.IsFullyKnown() {
		resp.Diagnostics.AddError(summary, "An argument is known only after apply. Create the installation first.")
		return
	}
	argument := func(name, variable string) string {
		var value types.String
		resp.Diagnostics.Append(req.Config.GetAttribute(ctx, path.Root(name), &value)...)
		return cmp.Or(value.ValueString(), os.Getenv(variable))
	}
	address, key := argument("api_url", "TESSERA_API_URL"), argument("api_key", "TESSERA_API_KEY")
	if address == "" || key == "" {
		resp.Diagnostics.AddError(summary, "Set api_url and api_key, or TESSERA_API_URL and TESSERA_API_KEY.")
		return
	}
	client, err := api.New(address, key, argument("ca_file", "TESSERA_CA_FILE"))
	if err != nil {
		resp.Diagnostics.AddError(summary, err.Error())
		return
	}
	resp.ResourceData, resp.DataSourceData = client, client
}

func (tesseraProvider) Resources(context.Context) []func() resource.Resource {
	return []func() resource.Resource{
		newResource[apiKey]("tessera_api_key"),
		newResource[ban]("tessera_ban"),
		newResource[certificateAuthority]("tessera_certificate_authority"),
		newResource[credential]("tessera_credential"),
		newResource[eventWebhook]("tessera_event_webhook"),
		newResource[integration]("tessera_integration"),
		newResource[loginWebhook]("tessera_login_webhook"),
		newResource[member]("tessera_member"),
		newResource[organization]("tessera_organization"),
		newResource[plan]("tessera_plan"),
		newResource[policy]("tessera_policy"),
		newResource[quotaOverride]("tessera_quota_override"),
		newResource[settings]("tessera_settings"),
		newResource[spendLimit]("tessera_spend_limit"),
		newResource[template]("tessera_template"),
		newResource[tenant]("tessera_tenant"),
		newResource[tenantCaps]("tessera_tenant_caps"),
		newResource[tenantSuspension]("tessera_tenant_suspension"),
		newResource[tokenIssuer]("tessera_token_issuer"),
	}
}

func (tesseraProvider) DataSources(context.Context) []func() datasource.DataSource {
	return []func() datasource.DataSource{
		func() datasource.DataSource { return &endpointsSource{source{name: "tessera_endpoints"}} },
		func() datasource.DataSource { return &plansSource{source{name: "tessera_plans"}} },
		func() datasource.DataSource { return &tenantSource{source{name: "tessera_tenant"}} },
		func() datasource.DataSource {
			return &verificationCodeSource{source{name: "tessera_verification_code"}}
		},
	}
}
