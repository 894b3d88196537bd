package provider

import (
	"context"
	"fmt"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/booldefault"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

// template has nothing about its rollout, so that tenants which are pending or have failed are no drift.
type template struct {
	OrganizationID  string                         `tfsdk:"organization_id"`
	Name            string                         `tfsdk:"name"`
	Settings        map[string]string              `tfsdk:"settings"`
	Caps            map[string]int64               `tfsdk:"caps"`
	Policies        map[string]templatePolicy      `tfsdk:"policies"`
	TokenIssuers    map[string]issuerTerms         `tfsdk:"token_issuers"`
	EventWebhooks   map[string]templateWebhook     `tfsdk:"event_webhooks"`
	Integrations    map[string]templateIntegration `tfsdk:"integrations"`
	Adopt           bool                           `tfsdk:"adopt"`
	DiscardBacklogs *bool                          `tfsdk:"discard_backlogs"`
	SecretsVersion  types.Int64                    `tfsdk:"secrets_wo_version"`
}

func (*template) schema() schema.Schema {
	return schema.Schema{
		Description: "What each tenant with this template gets a copy of. A change reaches the tenants in the background.",
		Attributes: merged(templateEntryAttributes(), attributes{
			"organization_id": organizationReference(),
			"name":            immutable("Its name in the organization."),
			"settings":        schema.MapAttribute{Description: "Settings that its tenants have, by name.", ElementType: types.StringType, Optional: true},
			"caps":            schema.MapAttribute{Description: "Upper bounds on each tenant's limits, by name.", ElementType: types.Int64Type, Optional: true},
			"adopt": schema.BoolAttribute{
				Description: "Whether a copy takes over what a tenant has under the same name. Default: false, and that tenant fails.",
				Optional:    true, Computed: true, Default: booldefault.StaticBool(false),
			},
			"discard_backlogs":   schema.BoolAttribute{Description: "Allows removing an integration, with its backlog in every tenant.", Optional: true},
			"secrets_wo_version": schema.Int64Attribute{Description: "Change it to send the write-only arguments again.", Optional: true},
		}),
	}
}

func (t *template) identify(ctx context.Context, op operation, id string) (err error) {
	owner, name, _ := strings.Cut(id, "/")
	if owner == "" || name == "" {
		return fmt.Errorf("%q must have the form ORGANIZATION/NAME", id)
	}
	t.Name = name
	t.OrganizationID, err = findOrganizationID(ctx, op.client, owner)
	return err
}

func (t *template) read(ctx context.Context, op operation) (string, error) {
	found, err := op.client.GetTemplate(ctx, t.OrganizationID, t.Name)
	if err != nil {
		return "", err
	}
	t.Adopt = found.Adopt
	t.Settings = refreshed(t.Settings, found.Settings, func(known, value *string) { *known = *value })
	t.Caps = refreshed(t.Caps, found.Caps, func(known, value *int64) { *known = *value })
	t.Policies = refreshed(t.Policies, found.Policies, (*templatePolicy).refresh)
	t.EventWebhooks = refreshed(t.EventWebhooks, found.EventWebhooks, (*templateWebhook).refresh)
	t.Integrations = refreshed(t.Integrations, found.Integrations, (*templateIntegration).refresh)
	t.TokenIssuers = refreshed(t.TokenIssuers, found.TokenIssuers, func(known *issuerTerms, issuer *tessera.TokenIssuer) {
		if err == nil {
			err = known.refresh(issuer)
		}
	})
	return found.ETag, err
}

// refreshed has an entry for each that was found, with what only the state knows of it. A map that was left out stays so while it is empty.
func refreshed[Known, Found any](known map[string]Known, found map[string]Found, refresh func(*Known, *Found)) map[string]Known {
	if known == nil && len(found) == 0 {
		return nil
	}
	result := map[string]Known{}
	for name, one := range found {
		entry := known[name]
		refresh(&entry, &one)
		result[name] = entry
	}
	return result
}

func (t *template) create(ctx context.Context, op operation) error {
	return createIfAbsent(ctx, op, t.Name, t)
}

func (t *template) update(ctx context.Context, op operation, before template, etag string) error {
	body, err := t.request(ctx, before, targetSecrets{op: op, areManaged: !t.SecretsVersion.IsNull() || !before.SecretsVersion.IsNull()})
	if err != nil {
		return err
	}
	options := append(op.write(etag), tessera.PutTemplateParams{Force: t.DiscardBacklogs})
	stored, err := op.client.PutTemplate(ctx, t.OrganizationID, t.Name, body, options...)
	if err != nil {
		return withBacklogAdvice(err)
	}
	for name, webhook := range t.EventWebhooks {
		if err := webhook.complete(ctx, op, t, name, stored.EventWebhooks[name]); err != nil {
			return err
		}
		t.EventWebhooks[name] = webhook
	}
	for name, integration := range t.Integrations {
		if err := integration.complete(ctx, op, t, name, stored.Integrations[name]); err != nil {
			return err
		}
		t.Integrations[name] = integration
	}
	return nil
}

func (t *template) request(ctx context.Context, before template, secrets targetSecrets) (body tessera.TemplatePut, err error) {
	body = tessera.TemplatePut{
		Settings:      t.Settings,
		Caps:          t.Caps,
		Adopt:         &t.Adopt,
		Policies:      map[string]tessera.PolicyPut{},
		TokenIssuers:  map[string]tessera.TokenIssuerPut{},
		EventWebhooks: map[string]tessera.EventWebhookPut{},
		Integrations:  map[string]tessera.IntegrationPut{},
	}
	for name, policy := range t.Policies {
		body.Policies[name] = tessera.PolicyPut{Statements: statementsForAPI(policy.Statements)}
	}
	for name, issuer := range t.TokenIssuers {
		if body.TokenIssuers[name], err = issuer.request(before.TokenIssuers[name]); err != nil {
			return body, fmt.Errorf("token issuer %s: %w", name, err)
		}
	}
	for name, webhook := range t.EventWebhooks {
		headers := secrets.headers(ctx, path.Root("event_webhooks").AtMapKey(name))
		body.EventWebhooks[name] = tessera.EventWebhookPut{URL: webhook.URL, Events: webhook.Events, Format: webhook.Format, Headers: headers}
	}
	for name, integration := range t.Integrations {
		secrets.owner = path.Root("integrations").AtMapKey(name)
		target := targets{HTTP: integration.HTTP, Postgresql: integration.Postgresql, Kafka: integration.Kafka}
		body.Integrations[name] = tessera.IntegrationPut{Filters: integration.Filters, Target: target.request(ctx, secrets)}
	}
	return body, nil
}

// withBacklogAdvice translates the API's advice, which names a parameter that Terraform does not have.
func withBacklogAdvice(err error) error {
	if err != nil && strings.Contains(err.Error(), "force=true") {
		return fmt.Errorf("%w. In Terraform, that is discard_backlogs = true", err)
	}
	return err
}

func (t *template) delete(ctx context.Context, op operation) error {
	return op.client.DeleteTemplate(ctx, t.OrganizationID, t.Name, op.write("")...)
}
