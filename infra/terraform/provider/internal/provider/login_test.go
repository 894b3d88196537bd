package provider

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"terraform-provider-tessera/internal/api"
)

const (
	badPassword   = "connection refused"
	notAuthorized = "0x87"
)

func allowPublish(topic string) string {
	return fmt.Sprintf(`statements = [
		{ effect = "allow", actions = ["subscribe", "publish"], topics = [%q] },
		{ effect = "allow", actions = ["connect"] },
	]`, topic)
}

func device(arguments ...string) string {
	return inTenant("tessera_credential", "username = \"device\"\n"+strings.Join(arguments, "\n"))
}

func password(text string, version int) string {
	return fmt.Sprintf("password_wo = %q\npassword_wo_version = %d", text, version)
}

func TestAccPasswordAndPolicy(t *testing.T) {
	i := connect(t, "passwords")
	alone := i.tenant(`plan = "pro"`)
	allowing := func(topic string) string {
		return alone + inTenant("tessera_policy", "name = \"shared\"\n"+allowPublish(topic))
	}
	second := allowing("b") + device(sharedPolicy, password("second password", 2))
	certificate := fmt.Sprintf("certificate_fingerprints = [%q]", strings.Repeat("ab", 32))
	denyAll := i.change(http.MethodPut, i.path("policies", "shared"), api.Object{"statements": []any{}})
	setPassword := i.change(http.MethodPatch, i.path("credentials", "device"), api.Object{"password": "other password"})
	i.run([]resource.TestStep{
		{
			Config: allowing("a") + device(sharedPolicy, password("first password", 1)),
			Check: all(
				i.accepts("first password", "a"),
				i.refuses("first password", "b", notAuthorized),
				resource.TestCheckNoResourceAttr("tessera_credential.it", "password_wo"),
				resource.TestCheckNoResourceAttr("tessera_credential.it", "secret"),
			),
		},
		imports("tessera_credential.it", i.slug+"/device", "password_wo_version"),
		importsInTenant("tessera_policy.it", i.slug+"/shared"),
		{Config: second, Check: all(i.accepts("second password", "b"), i.refuses("first password", "b", badPassword))},
		{PreConfig: func() { denyAll(); setPassword() }, Config: second, Check: i.accepts("second password", "b")},
		{Config: allowing("b") + device(certificate), ExpectError: message("lift it with everything = true")},
		{Config: allowing("b") + device(certificate, "everything = true"), Check: i.refuses("second password", "b", badPassword)},
		{Config: alone, Check: all(i.lacks(i.path("credentials", "device")), i.lacks(i.path("policies", "shared")))},
		{PreConfig: denyAll, Config: allowing("a"), ExpectError: message("exists: import it")},
	})
}

func TestAccGeneratedSecret(t *testing.T) {
	i := connect(t, "secrets")
	config := func(statements string) string {
		return i.tenant(`plan = "pro"`) + device("generate_secret = true", statements)
	}
	works := resource.TestCheckResourceAttrWith("tessera_credential.it", "secret", func(secret string) error {
		return i.publish(secret, "a")
	})
	rotate := i.change(http.MethodPost, i.path("credentials", "device", "rotate"), nil)
	i.run([]resource.TestStep{
		// No statements allow nothing. They must not become no policy, which allows everything.
		{Config: config("statements = []"), Check: i.has(i.path("credentials", "device"), `"statements":[]`)},
		{Config: config(allowPublish("a")), Check: works},
		imports("tessera_credential.it", i.slug+"/device", "secret"),
		{PreConfig: func() { rotate(); rotate() }, Config: config(allowPublish("a")), Check: works},
	})
}

func TestAccAPIKeys(t *testing.T) {
	i := connect(t, "keys")
	alone := i.tenant(`plan = "pro"`)
	keys := inTenant("tessera_api_key", "name = \"shop\"\nrole = \"tenant-viewer\"") + `
		resource "tessera_api_key" "platform" {
			name = "monitor"
			role = "platform-viewer"
		}`
	hasRole := func(address, role string) resource.TestCheckFunc {
		return resource.TestCheckResourceAttrWith(address, "secret", func(secret string) error {
			return i.withKey(secret).has(api.Path("whoami"), role)(nil)
		})
	}
	importOfTenant := imports("tessera_api_key.it", "", "secret")
	importOfTenant.ImportStateIdPrefix = i.slug + "/"
	i.run([]resource.TestStep{
		{
			Config: alone + keys,
			Check:  all(hasRole("tessera_api_key.it", "tenant-viewer"), hasRole("tessera_api_key.platform", "platform-viewer")),
		},
		importOfTenant,
		imports("tessera_api_key.platform", "", "secret"),
		{Config: alone, Check: i.has(i.path("api-keys"), `"data":[]`)},
	})
}
