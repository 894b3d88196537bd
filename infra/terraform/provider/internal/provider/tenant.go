package provider

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/boolplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/mapdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
)

type tenant struct {
	tenantFacts
	DiscardBacklogs *bool `tfsdk:"discard_backlogs"`
}

// tenantFacts is what the resource and the data source share.
type tenantFacts struct {
	ID                 types.String      `tfsdk:"id"`
	Slug               string            `tfsdk:"slug"`
	Plan               string            `tfsdk:"plan"`
	OrganizationID     types.String      `tfsdk:"organization_id"`
	Template           *string           `tfsdk:"template"`
	Labels             map[string]string `tfsdk:"labels"`
	DeletionProtection types.Bool        `tfsdk:"deletion_protection"`
	Spread             types.Bool        `tfsdk:"spread"`
}

func tenantOf(found *tessera.Tenant) tenantFacts {
	return tenantFacts{
		ID:                 types.StringValue(found.ID),
		Slug:               found.Slug,
		Plan:               found.Plan,
		OrganizationID:     types.StringPointerValue(nilIfZero(found.Organization)),
		Template:           nilIfZero(found.Template),
		Labels:             found.Labels,
		DeletionProtection: types.BoolValue(found.DeletionProtection),
		Spread:             types.BoolValue(found.Spread),
	}
}

func findTenantID(ctx context.Context, client *api.Client, slugOrID string) (string, error) {
	found, err := client.GetTenant(ctx, slugOrID)
	if err != nil {
		return "", err
	}
	return found.ID, nil
}

// splitImportID reads TENANT/NAME, where TENANT is a slug or an id.
func splitImportID(ctx context.Context, client *api.Client, id string) (tenantID, name string, err error) {
	owner, name, _ := strings.Cut(id, "/")
	if owner == "" || name == "" {
		return "", "", fmt.Errorf("%q must have the form TENANT/NAME", id)
	}
	tenantID, err = findTenantID(ctx, client, owner)
	return tenantID, name, err
}

func (*tenant) schema() schema.Schema {
	// The API fills it in. If that were a change, it would replace the tenant.
	owner := optional(reference("org_", "The id of the organization that owns it. Default: that of the API key."))
	owner.Computed = true
	owner.PlanModifiers = append([]planmodifier.String{stringplanmodifier.UseStateForUnknown()}, owner.PlanModifiers...)
	return schema.Schema{
		Description: "A tenant. Deleting or replacing it removes its credentials, sessions and messages.",
		Attributes: map[string]schema.Attribute{
			"id":               generated("Its id."),
			"slug":             immutable("Its name in paths and in MQTT user names."),
			"plan":             schema.StringAttribute{Description: "The slug of its plan.", Required: true},
			"organization_id":  owner,
			"template":         optionalText("The name of its template. Removing this detaches the tenant. If it was never given, the template stays as it is."),
			"discard_backlogs": schema.BoolAttribute{Description: "Allows a change of template that deletes an integration with its backlog.", Optional: true},
			// It has no default: a configuration that does not name it must not end a protection.
			"deletion_protection": schema.BoolAttribute{
				Description:   "Whether the API refuses to delete it. If it is left out, it stays as it is.",
				Optional:      true,
				Computed:      true,
				PlanModifiers: []planmodifier.Bool{boolplanmodifier.UseStateForUnknown()},
			},
			// A change is refused and does not replace the tenant: whoever sets it wants more room for the data, not to lose it.
			"spread": schema.BoolAttribute{
				Description:   "Whether its connections and data are spread over all nodes. For an existing tenant, run `tessera tenant spread`.",
				Optional:      true,
				Computed:      true,
				PlanModifiers: []planmodifier.Bool{boolplanmodifier.UseStateForUnknown()},
			},
			"labels": schema.MapAttribute{
				Description: "All of its labels.",
				ElementType: types.StringType,
				Optional:    true,
				Computed:    true,
				Default:     mapdefault.StaticValue(types.MapValueMust(types.StringType, nil)),
			},
		},
	}
}

func (t *tenant) identify(_ context.Context, _ operation, id string) error {
	t.ID = types.StringValue(id)
	return nil
}

func (t *tenant) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetTenant(ctx, t.ID.ValueString())
	if err != nil {
		return "", err
	}
	// A tenant that has become spread has a new id, but answers to the former. A new one here would replace all its logins.
	if known := t.ID.ValueString(); known != found.Slug {
		found.ID = known
	}
	// A template that somebody else has given it is no drift: detaching would delete its integrations.
	if isImport := t.Slug == ""; t.Template == nil && !isImport {
		found.Template = ""
	}
	t.tenantFacts = tenantOf(found)
	return found.ETag, nil
}

func (t *tenant) create(ctx context.Context, op operation) error {
	created, err := op.client.CreateTenant(ctx, tessera.TenantCreate{
		Slug:               t.Slug,
		Plan:               t.Plan,
		Organization:       nilIfZero(t.OrganizationID.ValueString()),
		Template:           t.Template,
		Labels:             t.Labels,
		DeletionProtection: nilIfZero(t.DeletionProtection.ValueBool()),
		Spread:             nilIfZero(t.Spread.ValueBool()),
	}, op.write("")...)
	if err != nil {
		return err
	}
	t.ID, t.DeletionProtection = types.StringValue(created.ID), types.BoolValue(created.DeletionProtection)
	t.Spread, t.OrganizationID = types.BoolValue(created.Spread), tenantOf(created).OrganizationID
	return nil
}

func (t *tenant) update(ctx context.Context, op operation, before tenant, etag string) error {
	if t.Spread.ValueBool() != before.Spread.ValueBool() {
		return fmt.Errorf("spread cannot be changed by Terraform: it is %t for %s. See `tessera tenant spread`", before.Spread.ValueBool(), t.Slug)
	}
	patch := tessera.TenantPatch{Labels: tessera.Set(mergePatch(before.Labels, t.Labels))}
	// The key of a tenant may change labels, but neither the plan nor the protection.
	if t.Plan != before.Plan {
		patch.Plan = &t.Plan
	}
	if !t.DeletionProtection.Equal(before.DeletionProtection) {
		patch.DeletionProtection = new(t.DeletionProtection.ValueBool())
	}
	if t.Template == nil && before.Template != nil {
		patch.Template = tessera.Null[string]()
	} else if t.Template != nil && (before.Template == nil || *t.Template != *before.Template) {
		patch.Template = tessera.Set(*t.Template)
	}
	options := append(op.write(etag), tessera.PatchTenantParams{Force: t.DiscardBacklogs})
	return withBacklogAdvice(errorOf(op.client.PatchTenant(ctx, t.ID.ValueString(), patch, options...)))
}

func (t *tenant) delete(ctx context.Context, op operation) error {
	return errorOf(op.client.DeleteTenant(ctx, t.ID.ValueString(), op.write("")...))
}
