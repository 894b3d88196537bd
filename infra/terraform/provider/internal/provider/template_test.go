package provider

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
)

const theTemplate = "tessera_template.owned"

func (i installation) template(arguments string) string {
	return i.organization("") + inOrganization("tessera_template", "name = \"customer\"\n"+arguments)
}

func (i installation) ownedTenant(arguments string) string {
	return i.tenant("plan = \"pro\"\norganization_id = tessera_organization.it.id\n" + arguments)
}

// acceptingService returns the URL and the port of a web service that accepts every request.
func acceptingService(t *testing.T) (string, int) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(server.Close)
	return server.URL, server.Listener.Addr().(*net.TCPAddr).Port
}

func TestAccTemplate(t *testing.T) {
	i := connect(t, "template")
	url, port := acceptingService(t)
	path := api.Path("organizations", i.slug, "templates", "customer")
	config := func(secretVersion int, furtherIntegration string) string {
		return i.template(fmt.Sprintf(`
			settings = { event_log = "on" }
			caps     = { connections = 5 }
			policies = { device = { statements = [{ effect = "allow", actions = ["publish"], topics = ["up/{username}"] }] } }
			token_issuers = { apps = {
				issuer = "https://id.example.com", algorithms = ["HS256"], policy_name = "device"
				keys   = jsonencode({ keys = [{ kty = "oct", kid = "1", k = "MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE" }] })
			} }
			event_webhooks = { events = { url = %[1]q, headers_wo = { X-Key = "hidden" }, secret_version = %[3]d } }
			integrations = {
				history = { filters = ["up/#"], postgresql = { host = "127.0.0.1", port = %[2]d, database = "iot", username = "writer", password_wo = "hidden" } }
				backend = { filters = ["up/#"], http = { url = %[1]q }, secret_version = %[3]d }
				%[4]s
			}
			secrets_wo_version = 1`, url, port, secretVersion, furtherIntegration))
	}
	const webhookSecret, signingSecret = "event_webhooks.events.secret", "integrations.backend.signing_secret"
	seen := map[string]bool{}
	secret := func(attribute string, isNew bool) resource.TestCheckFunc {
		return resource.TestCheckResourceAttrWith(theTemplate, attribute, func(value string) error {
			if value == "" || seen[value] == isNew {
				return fmt.Errorf("expected a new secret: %t", isNew)
			}
			seen[value] = true
			return nil
		})
	}
	further := fmt.Sprintf(`alarms = { filters = ["alarms"], http = { url = %q } }`, url)
	imported := imports(theTemplate, i.slug+"/customer", webhookSecret, signingSecret, "secrets_wo_version", "token_issuers.apps.keys",
		"event_webhooks.events.secret_version", "integrations.backend.secret_version")
	imported.ImportStateVerifyIdentifierAttribute = "name"
	i.run([]resource.TestStep{
		{Config: i.template(`integrations = { none = { filters = ["a"] } }`), ExpectError: message("one (and only one)")},
		{Config: i.template(`settings = { event_log = "maybe" }`), ExpectError: message("event_log")},
		{Config: config(1, ""), Check: all(secret(webhookSecret, true), secret(signingSecret, true),
			i.has(path, `"stored_secrets":["password"]`), i.has(path, `"header_names":["X-Key"]`),
			resource.TestCheckNoResourceAttr(theTemplate, "integrations.history.postgresql.password_wo"),
			resource.TestMatchResourceAttr(theTemplate, "integrations.history.create_table_sql", message("tenant_id text")))},
		imported,
		{Config: config(1, further), Check: all(secret(webhookSecret, false), secret(signingSecret, false), secret("integrations.alarms.signing_secret", true))},
		{Config: config(2, ""), Check: all(secret(webhookSecret, true), secret(signingSecret, true), i.omits(path, "alarms"))},
		{PreConfig: i.change(http.MethodPut, path, api.Object{}), Config: config(2, ""), Check: all(secret(signingSecret, true), i.has(path, `"connections":5`))},
		{Config: i.template("policies = {}"), Check: i.omits(path, "device")},
		{Config: i.organization(""), Check: i.lacks(path)},
	})
}

func TestAccTheAudienceOfATemplatesIssuer(t *testing.T) {
	i := connect(t, "audiences")
	key := strings.Repeat("a", 32)
	template := func(arguments string) string {
		return i.template(fmt.Sprintf(`token_issuers = { app = {
			issuer = "app", algorithms = ["HS256"], everything = true
			keys   = jsonencode({ keys = [{ kty = "oct", k = %q }] })
			%s
		} }`, encode([]byte(key)), arguments))
	}
	const fixed = "audience = \"shop\"\ntenant_claim = \"customer\""
	path := api.Path("organizations", i.slug, "templates", "customer")
	i.run([]resource.TestStep{
		// With one audience and no claim, a token would open every tenant.
		{Config: template(`audience = "shop"`), ExpectError: message("tenant_claim")},
		{
			Config: template(fixed) + i.ownedTenant("template = tessera_template.owned.name"),
			Check: all(
				i.accepts(tokenWith(key, `"aud":"shop","customer":"audiences",`), "a"),
				i.refuses(tokenWith(key, `"aud":"shop","customer":"other",`), "a", badPassword),
				i.refuses(tokenWith(key, `"aud":"other","customer":"audiences",`), "a", badPassword),
			),
		},
		{
			Config: template("") + i.ownedTenant("template = tessera_template.owned.name"),
			Check:  all(i.has(path, templateAudience), i.omits(path, "shop"), resource.TestCheckNoResourceAttr(theTemplate, "token_issuers.app.audience")),
		},
	})
}

func TestAccATenantWithATemplate(t *testing.T) {
	i := connect(t, "templated")
	url, _ := acceptingService(t)
	const attached = "template = tessera_template.owned.name\n"
	template := func(policy string) string {
		return i.template(fmt.Sprintf(`
			settings     = { event_log = "on" }
			policies     = { %s = { statements = [] } }
			integrations = { backend = { filters = ["up/#"], http = { url = %q } } }`, policy, url))
	}
	denial := api.Object{"effect": "deny", "actions": []string{"connect"}}
	settings := inTenant("tessera_settings", `values = jsonencode({ event_log = "off", over_rate = "wait" })`)
	i.run([]resource.TestStep{
		{Config: template("device") + i.ownedTenant(attached), Check: i.has(i.path("integrations", "backend"), `"managed_by":"customer"`)},
		imports("tessera_tenant.it", i.slug),
		// A setting that the template manages is no drift.
		{Config: template("device") + i.ownedTenant(attached) + settings, Check: i.has(i.path(), `"event_log":"on"`)},
		// Neither is a tenant in which a change fails.
		{
			PreConfig: i.change(http.MethodPut, i.path("policies", "taken"), api.Object{"statements": []any{denial}}),
			Config:    template("taken") + i.ownedTenant(attached),
		},
		{Config: template("taken") + i.ownedTenant(""), ExpectError: message("discard_backlogs = true")},
		{Config: template("taken") + i.ownedTenant("discard_backlogs = true"), Check: i.lacks(i.path("integrations", "backend"))},
		{Config: template("device") + i.ownedTenant(""), PreConfig: i.change(http.MethodDelete, i.path("policies", "device"), nil)},
		{Config: template("device") + i.ownedTenant(attached), Check: i.has(i.path(), `"template":"customer"`)},
	})
}

func TestAccTheKeyOfAnOrganizationNeedNotNameIt(t *testing.T) {
	i := connect(t, "implied")
	organization, err := i.client.CreateOrganization(t.Context(), tessera.OrganizationCreate{Slug: i.slug})
	if err != nil {
		t.Fatal(err)
	}
	key, err := i.client.CreateOrganizationAPIKey(t.Context(), i.slug, tessera.OrganizationKeyCreate{Name: "backend", Role: "backend"})
	if err != nil {
		t.Fatal(err)
	}
	provider := fmt.Sprintf("provider \"tessera\" { api_key = %q }\n", string(key.Secret))
	i.run([]resource.TestStep{
		{Config: provider + i.tenant(`plan = "free"`), Check: resource.TestCheckResourceAttr("tessera_tenant.it", "organization_id", organization.ID)},
		{
			Config:           provider + i.tenant(fmt.Sprintf("plan = \"free\"\norganization_id = %q", organization.ID)),
			ConfigPlanChecks: resource.ConfigPlanChecks{PreApply: []plancheck.PlanCheck{plancheck.ExpectEmptyPlan()}},
		},
	})
}
