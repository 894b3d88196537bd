package provider

import (
	"fmt"
	"net/http"
	"os"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"terraform-provider-tessera/internal/api"
)

func TestAccPlanAndEndpoints(t *testing.T) {
	i := connect(t, "planned")
	named := func(name, slug, limits string) string {
		return fmt.Sprintf("resource \"tessera_plan\" %q {\nslug = %q\nlimits = %s\n}\n", name, slug, limits)
	}
	config := func(limits string) string {
		return named("it", "gold", limits) + i.tenant("plan = tessera_plan.it.slug") +
			`data "tessera_endpoints" "it" { tenant_id = tessera_tenant.it.id }` + "\n"
	}
	hasVersion := func(version, connections string) resource.TestCheckFunc {
		return all(resource.TestCheckResourceAttr("tessera_plan.it", "version", version),
			i.has(api.Path("plans", "gold"), `"name":"connections","limit":`+connections))
	}
	host, port := os.Getenv("TESSERA_MQTT_HOST"), os.Getenv("TESSERA_MQTT_PORT")
	hasEndpoint := resource.TestCheckTypeSetElemNestedAttrs("data.tessera_endpoints.it", "endpoints.*",
		map[string]string{"url": "mqtt://" + host + ":" + port, "scheme": "mqtt", "host": host, "port": port})
	lower := i.change(http.MethodPost, api.Path("platform", "plans", "gold", "versions"),
		api.Object{"quotas": api.Object{"connections": api.Object{"limit": 1}}})
	// An import takes all limits, not only those that the configuration names.
	imported := imports("tessera_plan.it", "gold", "limits")
	imported.ImportStateVerifyIdentifierAttribute = "slug"
	second := config("{ connections = 4322, sessions = null }")
	i.run([]resource.TestStep{
		{Config: config("{ connections = 4321 }"), Check: all(hasVersion("1", "4321"), hasEndpoint)},
		imported,
		{Config: second, Check: all(hasVersion("2", "4322"), i.has(i.path("quotas"), `"limit":4321`))},
		{PreConfig: lower, Config: second, Check: hasVersion("4", "4322")},
		{Config: second + named("other", "free", "{}"), ExpectError: message("exists: import it")},
	})
}
