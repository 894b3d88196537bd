package provider

import (
	"context"

	"github.com/hashicorp/terraform-plugin-framework-validators/mapvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/objectvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/stringvalidator"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/booldefault"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/int64default"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/objectplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/planmodifier"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema/stringplanmodifier"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"tessera.internal/tessera"
)

// targets has the one target of an integration. Its write-only members are nil: only the configuration has their values.
type targets struct {
	HTTP       *httpTarget       `tfsdk:"http"`
	Postgresql *postgresqlTarget `tfsdk:"postgresql"`
	Kafka      *kafkaTarget      `tfsdk:"kafka"`
	MQTT       *mqttTarget       `tfsdk:"mqtt"`
}

type httpTarget struct {
	URL     string             `tfsdk:"url"`
	Format  tessera.HTTPFormat `tfsdk:"format"`
	Headers map[string]string  `tfsdk:"headers_wo"`
}

type postgresqlTarget struct {
	Host          string  `tfsdk:"host"`
	Port          *int    `tfsdk:"port"`
	Database      string  `tfsdk:"database"`
	Table         *string `tfsdk:"table"`
	Username      string  `tfsdk:"username"`
	Password      *string `tfsdk:"password_wo"`
	TLS           *bool   `tfsdk:"tls"`
	CACertificate *string `tfsdk:"ca_certificate"`
	VerifyCAOnly  bool    `tfsdk:"verify_ca_only"`
}

type kafkaTarget struct {
	Brokers           []string     `tfsdk:"brokers"`
	Topic             string       `tfsdk:"topic"`
	SASLMechanism     types.String `tfsdk:"sasl_mechanism"`
	Username          *string      `tfsdk:"username"`
	Password          *string      `tfsdk:"password_wo"`
	TLS               *bool        `tfsdk:"tls"`
	CACertificate     *string      `tfsdk:"ca_certificate"`
	VerifyCAOnly      bool         `tfsdk:"verify_ca_only"`
	ClientCertificate *string      `tfsdk:"client_certificate"`
	ClientKey         *string      `tfsdk:"client_key_wo"`
}

type mqttTarget struct {
	URL               string                       `tfsdk:"url"`
	Direction         tessera.IntegrationDirection `tfsdk:"direction"`
	Version           string                       `tfsdk:"version"`
	ClientID          *string                      `tfsdk:"client_id"`
	Username          *string                      `tfsdk:"username"`
	Password          *string                      `tfsdk:"password_wo"`
	CACertificate     *string                      `tfsdk:"ca_certificate"`
	VerifyCAOnly      bool                         `tfsdk:"verify_ca_only"`
	ClientCertificate *string                      `tfsdk:"client_certificate"`
	ClientKey         *string                      `tfsdk:"client_key_wo"`
}

var (
	secretsVersion          = path.MatchRoot("secrets_wo_version")
	targetPassword          = writeOnlyText("The password.")
	targetAuthority         = optionalText("The CA certificates that verify the server (PEM), or its own certificate. Needed only for a private CA.")
	targetClientCertificate = optionalText("A client certificate with its chain (PEM).")
	targetClientKey         = writeOnlyText("Its private key (PEM).")
	targetTLS               = schema.BoolAttribute{
		Description: "Whether to use TLS. Default: true.", Optional: true, Computed: true, Default: booldefault.StaticBool(true),
	}
	targetVerifyCAOnly = schema.BoolAttribute{
		Description: "Accept any certificate that ca_certificate has signed, without checking its name. Default: false.",
		Optional:    true, Computed: true, Default: booldefault.StaticBool(false),
	}
)

func targetAttributes() attributes {
	web := target("A web service.", httpAttributes())
	web.Validators = []validator.Object{
		objectvalidator.ExactlyOneOf(path.MatchRoot("postgresql"), path.MatchRoot("kafka"), path.MatchRoot("mqtt")),
	}
	return attributes{
		"http":       web,
		"postgresql": target("A table in PostgreSQL.", postgresqlAttributes()),
		"kafka":      target("A Kafka topic.", kafkaAttributes()),
		"mqtt":       target("Another MQTT broker.", mqttAttributes()),
	}
}

func target(description string, members attributes) schema.SingleNestedAttribute {
	const replaces = "Another kind of target replaces the resource."
	isRemoved := func(_ context.Context, req planmodifier.ObjectRequest, resp *objectplanmodifier.RequiresReplaceIfFuncResponse) {
		resp.RequiresReplace = req.PlanValue.IsNull()
	}
	return schema.SingleNestedAttribute{
		Description:   description + " " + replaces,
		Attributes:    members,
		Optional:      true,
		PlanModifiers: []planmodifier.Object{objectplanmodifier.RequiresReplaceIf(isRemoved, replaces, replaces)},
	}
}

func httpAttributes() attributes {
	return attributes{
		"url":    requiredText("Its URL."),
		"format": textWithDefault("With batch, a request has several messages. With single, it has one.", "batch"),
		"headers_wo": schema.MapAttribute{
			Description: "Headers for each request, such as Authorization. They are not stored in the state.",
			ElementType: types.StringType,
			Optional:    true,
			Sensitive:   true,
			WriteOnly:   true,
			Validators:  []validator.Map{mapvalidator.AlsoRequires(secretsVersion)},
		},
	}
}

func postgresqlAttributes() attributes {
	return attributes{
		"host": requiredText("The host name or IP address of the server."),
		"port": schema.Int64Attribute{
			Description: "Its port. Default: 5432.", Optional: true, Computed: true, Default: int64default.StaticInt64(5432),
		},
		"database":       requiredText("The name of the database."),
		"table":          textWithDefault("TABLE or SCHEMA.TABLE.", "mqtt_messages"),
		"username":       requiredText("The role that inserts the rows."),
		"password_wo":    targetPassword,
		"tls":            targetTLS,
		"ca_certificate": targetAuthority,
		"verify_ca_only": targetVerifyCAOnly,
	}
}

func kafkaAttributes() attributes {
	username := optionalText("The SASL username.")
	// Otherwise the API would choose a mechanism, and each plan would show that as a change.
	username.Validators = []validator.String{stringvalidator.AlsoRequires(sibling("sasl_mechanism"))}
	return attributes{
		"brokers":            schema.ListAttribute{Description: "The bootstrap servers, each as HOST:PORT.", ElementType: types.StringType, Required: true},
		"topic":              requiredText("The Kafka topic. It must exist."),
		"sasl_mechanism":     optionalText("plain, scram_sha_256 or scram_sha_512."),
		"username":           username,
		"password_wo":        targetPassword,
		"tls":                targetTLS,
		"ca_certificate":     targetAuthority,
		"verify_ca_only":     targetVerifyCAOnly,
		"client_certificate": targetClientCertificate,
		"client_key_wo":      targetClientKey,
	}
}

func mqttAttributes() attributes {
	direction := textWithDefault("Whether messages go out to that broker, or come in. A change replaces the resource.", "out")
	direction.PlanModifiers = []planmodifier.String{stringplanmodifier.RequiresReplace()}
	// The API would refuse a typo only after the former integration is deleted.
	direction.Validators = []validator.String{stringvalidator.OneOf("out", "in")}
	return attributes{
		"url":                requiredText("Its URL: mqtts://HOST:PORT."),
		"direction":          direction,
		"version":            textWithDefault("The version of MQTT: 5 or 3.1.1.", "5"),
		"client_id":          optionalText("The client ID at that broker. Default: a generated one."),
		"username":           optionalText("The username at that broker."),
		"password_wo":        targetPassword,
		"ca_certificate":     targetAuthority,
		"verify_ca_only":     targetVerifyCAOnly,
		"client_certificate": targetClientCertificate,
		"client_key_wo":      targetClientKey,
	}
}

func requiredText(description string) schema.StringAttribute {
	return schema.StringAttribute{Description: description, Required: true}
}

func writeOnlyText(description string) schema.StringAttribute {
	return schema.StringAttribute{
		Description: description + " It is not stored in the state.",
		Optional:    true,
		Sensitive:   true,
		WriteOnly:   true,
		Validators:  []validator.String{stringvalidator.AlsoRequires(secretsVersion)},
	}
}

func targetsOf(found tessera.IntegrationTarget) (result targets) {
	if t := found.HTTP; t != nil {
		result.HTTP = &httpTarget{URL: t.URL, Format: t.Format}
	}
	if t := found.Postgresql; t != nil {
		result.Postgresql = &postgresqlTarget{
			Host: t.Host, Port: t.Port, Database: t.Database, Table: t.Table, Username: t.Username,
			TLS: t.TLS, CACertificate: t.CACertificate, VerifyCAOnly: isTrue(t.VerifyCAOnly),
		}
	}
	if t := found.Kafka; t != nil {
		result.Kafka = &kafkaTarget{
			Brokers: t.Brokers, Topic: t.Topic, Username: t.Username, TLS: t.TLS, CACertificate: t.CACertificate,
			VerifyCAOnly: isTrue(t.VerifyCAOnly), ClientCertificate: t.ClientCertificate,
			SASLMechanism: types.StringPointerValue(nilIfZero(string(t.SASLMechanism))),
		}
	}
	if t := found.MQTT; t != nil {
		result.MQTT = &mqttTarget{
			URL: t.URL, Direction: t.Direction, Version: t.Version, ClientID: t.ClientID, Username: t.Username,
			CACertificate: t.CACertificate, VerifyCAOnly: isTrue(t.VerifyCAOnly), ClientCertificate: t.ClientCertificate,
		}
	}
	return result
}

func isTrue(value *bool) bool {
	return value != nil && *value
}

func (planned targets) request(ctx context.Context, secrets targetSecrets) (result tessera.IntegrationTarget) {
	if t := planned.HTTP; t != nil {
		result.HTTP = &tessera.HTTPTarget{URL: t.URL, Format: t.Format, Headers: secrets.headers(ctx, secrets.owner.AtName("http"))}
	}
	if t := planned.Postgresql; t != nil {
		result.Postgresql = &tessera.PostgresqlTarget{
			Host: t.Host, Port: t.Port, Database: t.Database, Table: t.Table, Username: t.Username,
			TLS: t.TLS, CACertificate: t.CACertificate, VerifyCAOnly: nilIfZero(t.VerifyCAOnly),
			Password: secrets.text(ctx, "postgresql", "password_wo"),
		}
	}
	if t := planned.Kafka; t != nil {
		result.Kafka = &tessera.KafkaTarget{
			Brokers: t.Brokers, Topic: t.Topic, Username: t.Username, TLS: t.TLS, CACertificate: t.CACertificate,
			SASLMechanism: tessera.SASLMechanism(t.SASLMechanism.ValueString()), Password: secrets.text(ctx, "kafka", "password_wo"),
			VerifyCAOnly: nilIfZero(t.VerifyCAOnly), ClientCertificate: t.ClientCertificate, ClientKey: secrets.given(ctx, "kafka", "client_key_wo"),
		}
	}
	if t := planned.MQTT; t != nil {
		result.MQTT = &tessera.MQTTTarget{
			URL: t.URL, Direction: t.Direction, Version: t.Version, ClientID: t.ClientID, Username: t.Username,
			CACertificate: t.CACertificate, VerifyCAOnly: nilIfZero(t.VerifyCAOnly), ClientCertificate: t.ClientCertificate,
			Password: secrets.text(ctx, "mqtt", "password_wo"), ClientKey: secrets.text(ctx, "mqtt", "client_key_wo"),
		}
	}
	return result
}

// targetSecrets reads write-only arguments. The API keeps a secret that is nil, and removes one that is empty.
type targetSecrets struct {
	op operation
	// owner is the object that has the target: the resource, or an integration of a template.
	owner path.Path
	// areManaged is false if the configuration has never had a secret. It then removes none, since it could not restore it.
	areManaged bool
}

// given never asks for a removal. The API removes a key with its certificate.
func (s targetSecrets) given(ctx context.Context, kind, name string) (secret *tessera.Secret) {
	s.op.diagnostics.Append(s.op.config.GetAttribute(ctx, s.owner.AtName(kind).AtName(name), &secret)...)
	return secret
}

func (s targetSecrets) text(ctx context.Context, kind, name string) *tessera.Secret {
	secret := s.given(ctx, kind, name)
	if secret == nil && s.areManaged {
		return new(tessera.Secret)
	}
	return secret
}

func (s targetSecrets) headers(ctx context.Context, of path.Path) (headers map[string]tessera.Secret) {
	s.op.diagnostics.Append(s.op.config.GetAttribute(ctx, of.AtName("headers_wo"), &headers)...)
	if headers == nil && s.areManaged {
		return map[string]tessera.Secret{}
	}
	return headers
}
