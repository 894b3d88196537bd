package provider

import (
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/boolplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/mapdefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"terraform-provider-tessera/internal/api"
)

type tenant struct {
	ID                 types.String      `tfsdk:"id"`
	Slug               string            `tfsdk:"slug"`
	Plan               string            `tfsdk:"plan"`
	OrganizationID     *string           `tfsdk:"organization_id"`
	Labels             map[string]string `tfsdk:"labels"`
	DeletionProtection types.Bool        `tfsdk:"deletion_protection"`
}

type tenantAnswer struct {
	ID                 string            `json:"id"`
	Slug               string            `json:"slug"`
	Plan               string            `json:"plan"`
	Status             string            `json:"status"`
	Organization       *string           `json:"organization"`
	Labels             map[string]string `json:"labels"`
	Settings           api.Object        `json:"settings"`
	DeletionProtection bool              `json:"deletion_protection"`
}

func (a tenantAnswer) attributes() tenant {
	return tenant{
		ID:                 types.StringValue(a.ID),
		Slug:               a.Slug,
		Plan:               a.Plan,
		OrganizationID:     a.Organization,
		Labels:             a.Labels,
		DeletionProtection: types.BoolValue(a.DeletionProtection),
	}
}

func getTenant(ctx context.Context, client *api.Client, slugOrID string) (answer tenantAnswer, etag string, err error) {
	etag, err = client.Get(ctx, api.Path("tenants", slugOrID), &answer)
	return answer, etag, err
}

// splitImportID reads TENANT/NAME, where TENANT is a slug or an id.
func splitImportID(ctx context.Context, client *api.Client, id string) (tenantID, name string, err error) {
	owner, name, _ := strings.Cut(id, "/")
	if owner == "" || name == "" {
		return "", "", fmt.Errorf("%q must have the form TENANT/NAME", id)
	}
	answer, _, err := getTenant(ctx, client, owner)
	return answer.ID, name, err
}

func (*tenant) schema() schema.Schema {
	return schema.Schema{
		Description: "A tenant. Deleting or replacing it removes its credentials, sessions and messages.",
		Attributes: map[string]schema.Attribute{
			"id":              generated("Its id."),
			"slug":            immutable("Its name in paths and in MQTT user names."),
			"plan":            schema.StringAttribute{Description: "The slug of its plan.", Required: true},
			"organization_id": optional(reference("org_", "The id of the organization that owns it.")),
			// It has no default: a configuration that does not name it must not end a protection.
			"deletion_protection": schema.BoolAttribute{
				Description:   "Whether the API refuses to delete it. If it is left out, it stays as it is.",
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

func (t *tenant) path() string { return api.Path("tenants", t.ID.ValueString()) }

func (t *tenant) identify(_ context.Context, _ operation, id string) error {
	t.ID = types.StringValue(id)
	return nil
}

func (t *tenant) read(ctx context.Context, op operation) (string, error) {
	answer, etag, err := getTenant(ctx, op.client, t.ID.ValueString())
	*t = answer.attributes()
	return etag, err
}

func (t *tenant) create(ctx context.Context, op operation) error {
	body := api.Object{"slug": t.Slug, "plan": t.Plan, "organization": t.OrganizationID, "labels": t.Labels}
	if t.DeletionProtection.ValueBool() {
		body["deletion_protection"] = true
	}
	var answer tenantAnswer
	err := op.write(ctx, api.Request{Method: http.MethodPost, Path: api.Path("tenants"), Body: body}, &answer)
	t.ID, t.DeletionProtection = types.StringValue(answer.ID), types.BoolValue(answer.DeletionProtection)
	return err
}

func (t *tenant) update(ctx context.Context, op operation, before tenant, etag string) error {
	body := api.Object{"labels": mergePatch(before.Labels, t.Labels)}
	// The key of a tenant may change labels, but neither the plan nor the protection.
	if t.Plan != before.Plan {
		body["plan"] = t.Plan
	}
	if !t.DeletionProtection.Equal(before.DeletionProtection) {
		body["deletion_protection"] = t.DeletionProtection.ValueBool()
	}
	return op.write(ctx, api.Request{Method: http.MethodPatch, Path: t.path(), Body: body, IfMatch: etag}, nil)
}

func (t *tenant) delete(ctx context.Context, op operation) error { return op.delete(ctx, t.path()) }
