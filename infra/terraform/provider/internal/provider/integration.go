package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64default"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

type integration struct {
	object
	targets
	Filters        []string     `tfsdk:"filters"`
	Consumers      int          `tfsdk:"consumers"`
	Paused         *bool        `tfsdk:"paused"`
	SecretsVersion types.Int64  `tfsdk:"secrets_wo_version"`
	SigningSecret  types.String `tfsdk:"signing_secret"`
	SecretVersion  types.Int64  `tfsdk:"secret_version"`
	Overlap        *int64       `tfsdk:"secret_overlap_seconds"`
	CreateTableSQL types.String `tfsdk:"create_table_sql"`
}

func (*integration) schema() schema.Schema {
	const switches = "A change between one and several replaces the resource."
	return objectSchema("Moves messages between a tenant and another system. Replacing it discards its backlog.", targetAttributes(), deliveryAttributes(), attributes{
		"consumers": schema.Int64Attribute{
			Description:   "How many consumers share the messages: 1 to 16. Default: 1, which keeps their order. " + switches,
			Optional:      true,
			Computed:      true,
			Default:       int64default.StaticInt64(1),
			PlanModifiers: []planmodifier.Int64{int64planmodifier.RequiresReplaceIf(switchesSharing, switches, switches)},
		},
		"paused":             schema.BoolAttribute{Description: "Whether messages wait in the backlog. Default: as it is.", Optional: true},
		"secrets_wo_version": schema.Int64Attribute{Description: "Change it to send the write-only arguments again.", Optional: true},
	})
}

// deliveryAttributes are what the integrations of tenants and of templates share, besides their targets.
func deliveryAttributes() attributes {
	signing := webhookAttributes()
	return attributes{
		"filters":                schema.SetAttribute{Description: "1 to 16 topic filters.", ElementType: types.StringType, Required: true},
		"signing_secret":         signing["secret"],
		"secret_version":         signing["secret_version"],
		"secret_overlap_seconds": signing["secret_overlap_seconds"],
		"create_table_sql":       schema.StringAttribute{Description: "For PostgreSQL: the statement that creates the table.", Computed: true},
	}
}

func switchesSharing(_ context.Context, req planmodifier.Int64Request, resp *int64planmodifier.RequiresReplaceIfFuncResponse) {
	// A number that is not known yet is no reason to discard a backlog. If it does switch, the apply fails.
	resp.RequiresReplace = !req.PlanValue.IsUnknown() && (req.StateValue.ValueInt64() == 1) != (req.PlanValue.ValueInt64() == 1)
}

func (i *integration) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetIntegration(ctx, i.TenantID, i.Name)
	if err != nil {
		return "", err
	}
	i.Filters, i.Consumers, i.targets = asSet(found.Filters), int(found.Consumers), targetsOf(found.Target)
	i.CreateTableSQL = types.StringPointerValue(nilIfZero(found.CreateTableSQL))
	if i.Paused != nil {
		i.Paused = &found.Paused
	}
	// A restore has lost the secrets. Without a version in the state, the next apply sends them again.
	if len(found.MissingSecrets) > 0 {
		i.SecretsVersion = types.Int64Null()
	}
	return found.ETag, nil
}

func (i *integration) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, i.Name, i)
}

func (i *integration) update(ctx context.Context, op operation, before integration, etag string) error {
	secrets := targetSecrets{op: op, owner: path.Empty(), areManaged: !i.SecretsVersion.IsNull() || !before.SecretsVersion.IsNull()}
	body := tessera.IntegrationPut{Filters: i.Filters, Consumers: &i.Consumers, Paused: i.Paused, Target: i.request(ctx, secrets)}
	stored, err := op.client.PutIntegration(ctx, i.TenantID, i.Name, body, op.write(etag)...)
	if err != nil {
		return err
	}
	i.CreateTableSQL = types.StringPointerValue(nilIfZero(stored.CreateTableSQL))
	if !i.SigningSecret.IsUnknown() {
		if stored.SigningSecret != "" {
			op.diagnostics.AddWarning("The integration has a new signing secret",
				"The former one was lost in a restore. Change secret_version to get a valid one into the state.")
		}
		return nil
	}
	// Either secret_version has changed, or the response that had the first secret was lost.
	if i.HTTP != nil && stored.SigningSecret == "" {
		options := append(op.write(""), tessera.RotateIntegrationSecretParams{OverlapSeconds: i.Overlap})
		if stored, err = op.client.RotateIntegrationSecret(ctx, i.TenantID, i.Name, options...); err != nil {
			return err
		}
	}
	i.SigningSecret = secretValue(stored.SigningSecret)
	return nil
}

func (i *integration) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteIntegration(ctx, i.TenantID, i.Name, op.write("")...))
}
