package provider

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"terraform-provider-tessera/internal/api"
)

func TestAccBans(t *testing.T) {
	i := connect(t, "bans")
	unbanned := i.tenant(`plan = "pro"`) + device(password("first password", 1))
	config := func(arguments string) string {
		return unbanned + inTenant("tessera_ban", "name = \"floods\"\n"+arguments)
	}
	banned := config("usernames = [\"device\", \"another\"]\nreason = \"floods\"\nexpires_at = \"2100-01-01T02:00:00+02:00\"")
	isBanned := all(i.refuses("first password", "a", "0x8A"), i.has(i.path("bans", "floods"), `"2100-01-01T00:00:00Z"`))
	narrow := i.change(http.MethodPut, i.path("bans", "floods"), api.Object{"usernames": []string{"another"}})
	i.run([]resource.TestStep{
		{Config: banned, Check: isBanned},
		importsInTenant("tessera_ban.it", i.slug+"/floods", "expires_at"),
		{PreConfig: narrow, Config: banned, Check: isBanned},
		{Config: config("addresses = [\"192.0.2.0/24\"]\nclient_ids = [\"..\"]"), Check: i.accepts("first password", "a")},
		{Config: unbanned, Check: i.lacks(i.path("bans", "floods"))},
	})
}

func TestAccScopesAndExpiryOfKeys(t *testing.T) {
	i := connect(t, "scopes")
	const address = "tessera_api_key.it"
	config := func(scopes, expiresAt string) string {
		return i.tenant(`plan = "pro"`) +
			inTenant("tessera_api_key", fmt.Sprintf("name = \"shop\"\nrole = \"tenant-admin\"\nscopes = %s\nexpires_at = %q", scopes, expiresAt))
	}
	knows := func(text string) resource.TestCheckFunc {
		return resource.TestCheckResourceAttrWith(address, "secret", func(secret string) error {
			return i.withKey(secret).has(api.Path("whoami"), text)(nil)
		})
	}
	plans := func(action plancheck.ResourceActionType) resource.ConfigPlanChecks {
		return resource.ConfigPlanChecks{PreApply: []plancheck.PlanCheck{plancheck.ExpectResourceAction(address, action)}}
	}
	imported := imports(address, "", "secret")
	imported.ImportStateIdPrefix = i.slug + "/"
	const two = `["usage:read", "tenants:read"]`
	i.run([]resource.TestStep{
		{Config: config(two, "2100-01-01T00:00:00Z"), Check: knows(`"expires_at":"2100-01-01T00:00:00Z"`)},
		imported,
		{Config: config(two, "2100-01-01T02:00:00+02:00"), ConfigPlanChecks: plans(plancheck.ResourceActionUpdate)},
		{Config: config(two, "2101-01-01T00:00:00Z"), Check: knows(`"expires_at":"2101-01-01T00:00:00Z"`)},
		{Config: config(`["usage:read"]`, "2101-01-01T00:00:00Z"), Check: knows(`"scopes":["usage:read"]`)},
	})
}
