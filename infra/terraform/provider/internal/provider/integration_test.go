package provider

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"tessera.internal/tessera"
)

const theIntegration = "tessera_integration.it"

func (i installation) integration(arguments string) string {
	return i.tenant(`plan = "pro"`) + inTenant("tessera_integration", "name = \"main\"\nfilters = [\"up/#\", \"alarms\"]\n"+arguments)
}

// integrationStep checks what the plan does to the integration.
func (i installation) integrationStep(arguments string, action plancheck.ResourceActionType, checks ...resource.TestCheckFunc) resource.TestStep {
	return resource.TestStep{
		Config:           i.integration(arguments),
		ConfigPlanChecks: resource.ConfigPlanChecks{PreApply: []plancheck.PlanCheck{plancheck.ExpectResourceAction(theIntegration, action)}},
		Check:            all(checks...),
	}
}

func TestAccHTTPIntegration(t *testing.T) {
	i := connect(t, "integration-http")
	type expectation struct{ secret, key string }
	var expected atomic.Pointer[expectation]
	expected.Store(new(expectation))
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		want := expected.Load()
		if _, err := tessera.ReadIntegrationMessages(tessera.Secret(want.secret), r); err != nil || r.Header.Get("X-Key") != want.key {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer service.Close()
	// sends checks that a request has this key, and is signed with the secret of the state.
	sends := func(key string, hasNewSecret bool) resource.TestCheckFunc {
		return resource.TestCheckResourceAttrWith(theIntegration, "signing_secret", func(secret string) error {
			if former := expected.Swap(&expectation{secret, key}); (former.secret != secret) != hasNewSecret {
				return fmt.Errorf("expected a new secret: %t", hasNewSecret)
			}
			result, err := i.client.TestIntegration(t.Context(), i.slug, "main")
			if err == nil && !result.Ok {
				return fmt.Errorf("the test has failed: %s", result.Message)
			}
			return err
		})
	}
	withKey := func(key int) string {
		return fmt.Sprintf("http = { url = %q, headers_wo = { X-Key = %d } }\nsecrets_wo_version = %[2]d", service.URL, key)
	}
	rotated := fmt.Sprintf("http = { url = %q }\nsecret_version = 2\nsecret_overlap_seconds = 0", service.URL)
	path := i.path("integrations", "main")
	i.run([]resource.TestStep{
		i.integrationStep(withKey(1), plancheck.ResourceActionCreate, sends("1", true),
			resource.TestCheckNoResourceAttr(theIntegration, "http.headers_wo.X-Key")),
		importsInTenant(theIntegration, i.slug+"/main", "signing_secret", "secrets_wo_version"),
		{
			PreConfig: i.change(http.MethodPost, path+"/pause", nil),
			Config:    i.integration(withKey(2)),
			Check:     all(sends("2", false), i.has(path, `"paused":true`)),
		},
		i.integrationStep(rotated+"\npaused = false", plancheck.ResourceActionUpdate, sends("", true), i.has(path, `"paused":false`)),
		i.integrationStep(rotated+"\nconsumers = 2", plancheck.ResourceActionReplace, sends("", true)),
		i.integrationStep(rotated+"\nconsumers = 3", plancheck.ResourceActionUpdate, i.has(path, `"consumers":3`)),
	})
}

func TestAccIntegrationTargets(t *testing.T) {
	i := connect(t, "integration-targets")
	// It only holds a port: no message is published.
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	address := server.Listener.Addr().(*net.TCPAddr)
	config := func(kind, members string, values ...any) string {
		const login = `username = "writer", password_wo = "hidden"`
		return fmt.Sprintf("%s = { %s, %s }\nsecrets_wo_version = 1", kind, fmt.Sprintf(members, values...), login)
	}
	const postgresql = `host = "127.0.0.1", port = %d, database = "iot"`
	hasPassword := i.has(i.path("integrations", "main"), `"stored_secrets":["password"]`)
	imported := importsInTenant(theIntegration, i.slug+"/main", "secrets_wo_version")
	i.run([]resource.TestStep{
		{Config: i.integration(""), ExpectError: message("one (and only one)")},
		i.integrationStep(config("postgresql", postgresql, address.Port), plancheck.ResourceActionCreate, hasPassword,
			resource.TestCheckNoResourceAttr(theIntegration, "postgresql.password_wo")),
		imported,
		// The API demands the password again for this change.
		i.integrationStep(config("postgresql", postgresql+`, tls = false, table = "a.b"`, address.Port), plancheck.ResourceActionUpdate,
			hasPassword, resource.TestMatchResourceAttr(theIntegration, "create_table_sql", message(`create table "a"."b"`))),
		i.integrationStep(config("kafka", `brokers = [%q], topic = "t", sasl_mechanism = "scram_sha_512"`, address),
			plancheck.ResourceActionReplace, hasPassword),
		imported,
		i.integrationStep(config("mqtt", `url = "mqtt://%s", version = "3.1.1"`, address), plancheck.ResourceActionReplace, hasPassword),
		imported,
		i.integrationStep(config("mqtt", `url = "mqtt://%s", direction = "in"`, address), plancheck.ResourceActionReplace, hasPassword),
	})
}

func TestAccIntegrationCertificates(t *testing.T) {
	i := connect(t, "integration-certificates")
	// It only holds a port, and supplies a certificate.
	server := httptest.NewTLSServer(http.NotFoundHandler())
	defer server.Close()
	der, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	key := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der})
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	bundle := bytes.Repeat(certificate, 170_000/len(certificate))
	kafka := func(members string) string {
		const config = "kafka = { brokers = [%q], topic = \"t\", ca_certificate = %q, %s }\nsecrets_wo_version = 1"
		return fmt.Sprintf(config, server.Listener.Addr(), bundle, members)
	}
	identity := fmt.Sprintf("client_certificate = %q, client_key_wo = %q", certificate, key)
	path := i.path("integrations", "main")
	i.run([]resource.TestStep{
		i.integrationStep(kafka(identity+", verify_ca_only = true"), plancheck.ResourceActionCreate,
			i.has(path, `"verify_ca_only":true`), i.has(path, `"stored_secrets":["client_key"]`),
			resource.TestCheckNoResourceAttr(theIntegration, "kafka.client_key_wo")),
		importsInTenant(theIntegration, i.slug+"/main", "secrets_wo_version"),
		i.integrationStep(kafka(""), plancheck.ResourceActionUpdate, i.omits(path, "client_key"),
			resource.TestCheckResourceAttr(theIntegration, "kafka.verify_ca_only", "false")),
	})
}
