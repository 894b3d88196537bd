package provider

import (
	"cmp"
	"context"

	"github.com/hashicorp/terraform-plugin-framework-validators/objectvalidator"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

type templatePolicy struct {
	Statements []statement `tfsdk:"statements"`
}

type templateWebhook struct {
	URL           string                `tfsdk:"url"`
	Events        []string              `tfsdk:"events"`
	Format        tessera.WebhookFormat `tfsdk:"format"`
	Headers       map[string]string     `tfsdk:"headers_wo"`
	Secret        types.String          `tfsdk:"secret"`
	SecretVersion types.Int64           `tfsdk:"secret_version"`
	Overlap       *int64                `tfsdk:"secret_overlap_seconds"`
}

type templateIntegration struct {
	Filters        []string          `tfsdk:"filters"`
	HTTP           *httpTarget       `tfsdk:"http"`
	Postgresql     *postgresqlTarget `tfsdk:"postgresql"`
	Kafka          *kafkaTarget      `tfsdk:"kafka"`
	SigningSecret  types.String      `tfsdk:"signing_secret"`
	SecretVersion  types.Int64       `tfsdk:"secret_version"`
	Overlap        *int64            `tfsdk:"secret_overlap_seconds"`
	CreateTableSQL types.String      `tfsdk:"create_table_sql"`
}

func templateEntryAttributes() attributes {
	byName := func(description string, groups ...attributes) schema.MapNestedAttribute {
		return schema.MapNestedAttribute{
			Description:  description,
			NestedObject: schema.NestedAttributeObject{Attributes: merged(groups...)},
			Optional:     true,
		}
	}
	oneTarget := []validator.Object{objectvalidator.ExactlyOneOf(sibling("postgresql"), sibling("kafka"))}
	return attributes{
		"policies":       byName("Shared policies, by name.", attributes{"statements": policyStatements}),
		"token_issuers":  byName("Token issuers, by name. A token names its tenant in tenant_claim, or else by the audience tessera:SLUG.", loginPolicyAttributes, issuerAttributes()),
		"event_webhooks": byName("Event webhooks, by name.", webhookAttributes(), eventAttributes, attributes{"headers_wo": httpAttributes()["headers_wo"]}),
		"integrations": byName("Integrations, by name.", deliveryAttributes(), attributes{
			"http":       schema.SingleNestedAttribute{Description: "A web service.", Attributes: httpAttributes(), Optional: true, Validators: oneTarget},
			"postgresql": schema.SingleNestedAttribute{Description: "A table in PostgreSQL.", Attributes: postgresqlAttributes(), Optional: true},
			"kafka":      schema.SingleNestedAttribute{Description: "A Kafka topic.", Attributes: kafkaAttributes(), Optional: true},
		}),
	}
}

func (p *templatePolicy) refresh(found *tessera.SharedPolicy) {
	p.Statements = statementsOf(found.Statements)
}

func (w *templateWebhook) refresh(found *tessera.EventWebhook) {
	w.URL, w.Events, w.Format = found.URL, asSet(found.Events), cmp.Or(found.Format, tessera.WebhookFormatBatch)
}

func (i *templateIntegration) refresh(found *tessera.Integration) {
	target := targetsOf(found.Target)
	i.Filters, i.HTTP, i.Postgresql, i.Kafka = asSet(found.Filters), target.HTTP, target.Postgresql, target.Kafka
	i.CreateTableSQL = types.StringPointerValue(nilIfZero(found.CreateTableSQL))
}

// complete fills in the secret if the plan expects a new one. Unless the write has brought it, that takes a rotation.
func (w *templateWebhook) complete(ctx context.Context, op operation, owner *template, name string, stored tessera.EventWebhook) error {
	if !w.Secret.IsUnknown() {
		return nil
	}
	if stored.Secret == "" {
		options := append(op.write(""), tessera.RotateTemplateEventWebhookParams{OverlapSeconds: w.Overlap})
		rotated, err := op.client.RotateTemplateEventWebhook(ctx, owner.OrganizationID, owner.Name, name, options...)
		if err != nil {
			return err
		}
		stored = rotated.EventWebhooks[name]
	}
	w.Secret = secretValue(stored.Secret)
	return nil
}

// complete does the same for an integration, and fills in its SQL.
func (i *templateIntegration) complete(ctx context.Context, op operation, owner *template, name string, stored tessera.Integration) error {
	i.CreateTableSQL = types.StringPointerValue(nilIfZero(stored.CreateTableSQL))
	if !i.SigningSecret.IsUnknown() {
		return nil
	}
	if i.HTTP != nil && stored.SigningSecret == "" {
		options := append(op.write(""), tessera.RotateTemplateIntegrationParams{OverlapSeconds: i.Overlap})
		rotated, err := op.client.RotateTemplateIntegration(ctx, owner.OrganizationID, owner.Name, name, options...)
		if err != nil {
			return err
		}
		stored = rotated.Integrations[name]
	}
	i.SigningSecret = secretValue(stored.SigningSecret)
	return nil
}
