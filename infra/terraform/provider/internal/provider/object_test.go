package provider

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-testing/compare"
	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/statecheck"
	"github.com/hashicorp/terraform-plugin-testing/terraform"
	"github.com/hashicorp/terraform-plugin-testing/tfjsonpath"

	"terraform-provider-tessera/internal/api"
)

const sharedPolicy = "policy_name = tessera_policy.it.name"

var encode = base64.RawURLEncoding.EncodeToString

func namedPolicy(name, topic string) string {
	return inTenant("tessera_policy", fmt.Sprintf("name = %q\n%s", name, allowPublish(topic)))
}

// issuerWithKey returns an issuer of the tokens that tokenOf makes.
func issuerWithKey(key, arguments string) string {
	return inTenant("tessera_token_issuer", fmt.Sprintf(`name = "app"
		issuer = "app"
		algorithms = ["HS256"]
		keys = jsonencode({ keys = [{ kty = "oct", k = %q }] })
		%s`, encode([]byte(key)), arguments))
}

func tokenOf(key string) string {
	return tokenWith(key, "")
}

// tokenWith takes further claims as members of a JSON object, each with a comma after it.
func tokenWith(key, further string) string {
	claims := fmt.Appendf(nil, `{%s"iss":"app","sub":"device","exp":%d}`, further, time.Now().Add(time.Hour).Unix())
	text := encode([]byte(`{"alg":"HS256"}`)) + "." + encode(claims)
	signature := hmac.New(sha256.New, []byte(key))
	signature.Write([]byte(text))
	return text + "." + encode(signature.Sum(nil))
}

func webhookAt(kind, url, arguments string) string {
	return inTenant(kind, fmt.Sprintf("name = \"main\"\nurl = %q\n%s", url, arguments))
}

func TestAccAPolicyInUseIsRenamed(t *testing.T) {
	i := connect(t, "renames")
	key := strings.Repeat("k", 32)
	config := func(name, topic string) string {
		return i.tenant(`plan = "pro"`) + namedPolicy(name, topic) +
			device(sharedPolicy, password("first password", 1)) + issuerWithKey(key, sharedPolicy)
	}
	addUnmanaged := i.change(http.MethodPost, i.path("credentials"), api.Object{"username": "other", "policy_name": "first"})
	takeName := i.change(http.MethodPut, i.path("policies", "taken"), api.Object{"statements": []any{}})
	i.run([]resource.TestStep{
		{Config: config("first", "a")},
		{
			PreConfig: addUnmanaged,
			Config:    config("second", "b"),
			Check: all(
				i.lacks(i.path("policies", "first")),
				i.has(i.path("credentials", "other"), `"policy_name":"second"`),
				i.accepts("first password", "b"),
				i.accepts(tokenOf(key), "b"),
			),
		},
		{PreConfig: takeName, Config: config("taken", "b"), ExpectError: message("slug_taken")},
		{PreConfig: i.change(http.MethodDelete, i.path("credentials", "other"), nil), Config: config("second", "b")},
	})
}

func TestAccTheClaimsForAudienceAndTenant(t *testing.T) {
	i := connect(t, "claims")
	key := strings.Repeat("c", 32)
	config := func(arguments string) string {
		return i.tenant(`plan = "pro"`) + issuerWithKey(key, "everything = true\naudience = \"shop\"\n"+arguments)
	}
	accepts := func(claims string) resource.TestCheckFunc { return i.accepts(tokenWith(key, claims), "a") }
	refuses := func(claims string) resource.TestCheckFunc { return i.refuses(tokenWith(key, claims), "a", badPassword) }
	i.run([]resource.TestStep{
		{
			Config: config("audience_claim = \"client_id\"\ntenant_claim = \"customer\""),
			Check: all(
				accepts(`"client_id":"shop","customer":"claims",`),
				refuses(`"aud":"shop","customer":"claims",`),
				refuses(`"client_id":"shop","customer":"other",`),
				refuses(`"client_id":"shop",`),
			),
		},
		importsInTenant("tessera_token_issuer.it", i.slug+"/app", "keys", "everything"),
		// The API keeps what a request leaves out, so the provider must remove them.
		{Config: config(""), Check: all(accepts(`"aud":"shop",`), refuses(`"client_id":"shop","customer":"claims",`))},
	})
}

func TestAccTokenIssuer(t *testing.T) {
	i := connect(t, "issuers")
	alone, first, second := i.tenant(`plan = "pro"`), strings.Repeat("1", 32), strings.Repeat("2", 32)
	otherClaim := i.change(http.MethodPut, i.path(tokenIssuers, "app"), api.Object{
		"issuer": "app", "username_claim": "name", "algorithms": []string{"HS256"},
		"keys": api.Object{"keys": []any{api.Object{"kty": "oct", "k": encode([]byte(second))}}},
	})
	// No device shows a token of it, so its keys are never fetched.
	withKeysURL := func(arguments string) string {
		return alone + inTenant("tessera_token_issuer", "name = \"app\"\nissuer = \"app\"\nkeys_url = \"https://keys.invalid\"\n"+arguments)
	}
	i.run([]resource.TestStep{
		{
			Config: alone + issuerWithKey(first, allowPublish("a")),
			Check:  all(i.accepts(tokenOf(first), "a"), i.refuses(tokenOf(first), "b", notAuthorized)),
		},
		importsInTenant("tessera_token_issuer.it", i.slug+"/app", "keys"),
		{
			Config: alone + issuerWithKey(first, "variable_claims = [\"iss\"]\n"+allowPublish("{claim.iss}")),
			Check:  all(i.accepts(tokenOf(first), "app"), i.refuses(tokenOf(first), "b", notAuthorized)),
		},
		{Config: alone + issuerWithKey(second, ""), ExpectError: message("lift it with everything = true")},
		{
			Config: alone + issuerWithKey(second, "everything = true\nclient_id_claim = \"client\"\naudience = \"mqtt\""),
			Check:  i.has(i.path(tokenIssuers, "app"), `"client_id_claim":"client"`),
		},
		{Config: alone + issuerWithKey(second, "everything = true"), Check: i.accepts(tokenOf(second), "b")},
		{PreConfig: otherClaim, Config: alone + issuerWithKey(second, ""), Check: i.accepts(tokenOf(second), "b")},
		{Config: withKeysURL("any_audience = true"), Check: i.has(i.path(tokenIssuers, "app"), `"any_audience":true`)},
		{Config: withKeysURL(""), Check: i.has(i.path(tokenIssuers, "app"), `"any_audience":false`)},
		{Config: alone, Check: i.lacks(i.path(tokenIssuers, "app"))},
	})
}

func TestAccCertificateAuthority(t *testing.T) {
	i := connect(t, "authorities")
	folder := t.TempDir()
	newCertificate := func(name, subject string, arguments ...string) error {
		command := exec.Command("openssl", append([]string{
			"req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
			"-subj", "/CN=" + subject, "-keyout", name + ".key", "-out", name + ".pem",
		}, arguments...)...)
		command.Dir = folder
		return command.Run()
	}
	if err := newCertificate("ca", "Devices"); err != nil {
		t.Fatal(err)
	}
	issueProof := func(state *terraform.State) error {
		code := state.RootModule().Resources["data.tessera_verification_code.it"].Primary.Attributes["code"]
		return newCertificate("proof", code, "-CA", "ca.pem", "-CAkey", "ca.key", "-addext", "basicConstraints=CA:FALSE")
	}
	alone := i.tenant(`plan = "pro"`)
	authority := func(arguments string) string {
		return alone + inTenant("tessera_certificate_authority",
			fmt.Sprintf("name = \"devices\"\ncertificate = file(%q)\n%s", filepath.Join(folder, "ca.pem"), arguments))
	}
	path := i.path(certificateAuthorities, "devices")
	i.run([]resource.TestStep{
		{Config: alone + `data "tessera_verification_code" "it" { tenant_id = tessera_tenant.it.id }`, Check: issueProof},
		{Config: authority(""), ExpectError: message("validation_failed")},
		{
			Config: authority(fmt.Sprintf("verification_wo = file(%q)", filepath.Join(folder, "proof.pem"))),
			Check:  i.has(path, `"username_from":"common_name"`),
		},
		importsInTenant("tessera_certificate_authority.it", i.slug+"/devices"),
		{Config: authority(allowPublish("a")), Check: i.has(path, `"topics":["a"]`)},
		// The tenant now has a policy, but no shared one. The plan after this step must be empty.
		{
			Config: authority(allowPublish("a")) + fmt.Sprintf(`
resource "tessera_certificate_authority" "second" {
  tenant_id       = tessera_tenant.it.id
  name            = "second"
  certificate     = file(%q)
  verification_wo = file(%q)
}`, filepath.Join(folder, "ca.pem"), filepath.Join(folder, "proof.pem")),
			Check: i.has(i.path(certificateAuthorities, "second"), `"statements":[]`),
		},
	})
}

func TestAccWebhookHeaders(t *testing.T) {
	i := connect(t, "webhook-headers")
	const it = "tessera_event_webhook.it"
	// No device connects, so nothing is sent to these addresses.
	config := func(host, more string) string {
		return i.tenant(`plan = "pro"`) + webhookAt("tessera_event_webhook", "https://"+host+".invalid/", more)
	}
	const options = "format = \"single\"\nheaders_wo = { Authorization = \"Bearer x\" }\nheaders_wo_version = 1"
	hasOptions := all(
		i.has(i.path(eventWebhooks, "main"), `"header_names":["Authorization"]`),
		i.has(i.path(eventWebhooks, "main"), `"format":"single"`),
		resource.TestCheckNoResourceAttr(it, "headers_wo.Authorization"),
	)
	i.run([]resource.TestStep{
		{Config: config("one", options), Check: hasOptions},
		importsInTenant(it, i.slug+"/main", "secret", "headers_wo_version"),
		{Config: config("two", options), Check: hasOptions},
		{
			Config: config("two", ""),
			Check:  all(i.has(i.path(eventWebhooks, "main"), `"format":"batch"`), resource.TestCheckResourceAttr(it, "header_names.#", "0")),
		},
	})
}

func TestAccWebhooks(t *testing.T) {
	i := connect(t, "webhooks")
	// No device connects, so nothing is sent to these addresses.
	config := func(url, events, login string) string {
		return i.tenant(`plan = "pro"`) + webhookAt("tessera_event_webhook", url, events) + webhookAt("tessera_login_webhook", url, login)
	}
	const connected = `events = ["tessera.client.connected.v1"]`
	kept, rotated := statecheck.CompareValue(compare.ValuesSame()), statecheck.CompareValue(compare.ValuesDiffer())
	secrets := func() []statecheck.StateCheck {
		return []statecheck.StateCheck{
			kept.AddStateValue("tessera_event_webhook.it", tfjsonpath.New("secret")),
			rotated.AddStateValue("tessera_login_webhook.it", tfjsonpath.New("secret")),
		}
	}
	i.run([]resource.TestStep{
		{
			Config:            config("https://hooks.invalid/a", "", ""),
			Check:             resource.TestCheckResourceAttrSet("tessera_event_webhook.it", "secret"),
			ConfigStateChecks: secrets(),
		},
		importsInTenant("tessera_event_webhook.it", i.slug+"/main", "secret"),
		importsInTenant("tessera_login_webhook.it", i.slug+"/main", "secret"),
		{
			Config: config("https://hooks.invalid/b", connected, "cache_seconds = 5\nsecret_version = 2\nsecret_overlap_seconds = 60"),
			Check: all(
				i.has(i.path(eventWebhooks, "main"), `"events":["tessera.client.connected.v1"]`),
				i.has(i.path(loginWebhooks, "main"), `"url":"https://hooks.invalid/b"`),
				i.has(i.path(loginWebhooks, "main"), `"cache_seconds":5`),
				i.has(i.path(loginWebhooks, "main"), `"former_secret_expires_at"`),
			),
			ConfigStateChecks: secrets(),
		},
	})
}
