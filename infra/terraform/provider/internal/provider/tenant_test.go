package provider

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"

	"terraform-provider-tessera/internal/api"
)

func TestAccTenant(t *testing.T) {
	i := connect(t, "labels")
	owner := func(name string) string {
		return fmt.Sprintf(`resource "tessera_organization" "it" {
			slug = "owner"
			name = %q
		}`, name)
	}
	owned := func(labels string) string {
		return i.tenant(`plan = "free"
			organization_id = tessera_organization.it.id
			labels = ` + labels)
	}
	config := owned(`{ a = "1" }`) + owner("Owner")
	addLabel := i.change(http.MethodPatch, i.path(), api.Object{"labels": api.Object{"b": "2"}})
	asConfigured := all(i.has(i.path(), `"labels":{"a":"1"}`), i.has(i.path(), `"organization":"org_`))
	i.run([]resource.TestStep{
		{Config: config, Check: asConfigured},
		imports("tessera_tenant.it", i.slug),
		imports("tessera_tenant.it", ""),
		imports("tessera_organization.it", "owner"),
		{
			Config:           owned(`{ a = "3" }`) + owner("Owner"),
			ConfigPlanChecks: resource.ConfigPlanChecks{PreApply: []plancheck.PlanCheck{addLabel}},
			ExpectError:      message("changed after the plan was made"),
		},
		{Config: config, Check: asConfigured},
		{Config: owned(`{ a = "1" }`) + owner("Other"), ExpectError: message("an organization cannot be changed")},
		{PreConfig: i.change(http.MethodDelete, i.path(), nil), Config: config, Check: asConfigured},
	})
}

func TestAccDeletionProtection(t *testing.T) {
	i := connect(t, "protected")
	config := func(arguments string) string { return i.tenant("plan = \"free\"\n" + arguments) }
	isProtected := i.has(i.path(), `"deletion_protection":true`)
	i.run([]resource.TestStep{
		{Config: config("deletion_protection = true"), Check: isProtected},
		{Config: config(`labels = { a = "1" }`), Check: isProtected},
		{Config: config(""), Destroy: true, ExpectError: message("deletion_protected")},
		{Config: config("deletion_protection = false")},
	})
}

func TestAccSpreadIsChosenOnce(t *testing.T) {
	i := connect(t, "spread")
	config := func(arguments string) string { return i.tenant("plan = \"free\"\n" + arguments) }
	isSpread := i.has(i.path(), `"spread":true`)
	i.run([]resource.TestStep{
		{Config: config("spread = true"), Check: isSpread},
		{Config: config("spread = false"), ExpectError: message("spread cannot be changed")},
		{Config: config(`labels = { a = "1" }`), Check: isSpread},
	})
}

func TestAccQuotasAndSettings(t *testing.T) {
	i := connect(t, "quotas")
	config := func(plan, limits, overflow string) string {
		return i.tenant(fmt.Sprintf("plan = %q", plan)) +
			inTenant("tessera_quota_override", "reason = \"contract\"\nlimits = "+limits) +
			inTenant("tessera_settings", fmt.Sprintf("values = jsonencode({ queue_overflow = %q })", overflow))
	}
	second := config("pro", "{ connections = 4322 }", "drop_newest")
	isSecond := all(i.has(i.path("quotas"), `"limit":4322`), i.has(i.path(), `"queue_overflow":"drop_newest"`))
	override := i.change(http.MethodPatch, api.Path("platform", "tenants", i.slug, "quotas"),
		api.Object{"quotas": api.Object{"connections": api.Object{"limit": 1}}})
	reset := i.change(http.MethodPatch, i.path(), api.Object{"settings": api.Object{"queue_overflow": nil}})
	const sources = `data "tessera_plans" "all" {}
		data "tessera_tenant" "it" { slug = tessera_tenant.it.slug }`
	i.run([]resource.TestStep{
		{
			Config: config("free", "{ connections = 4321, publishes_per_second = null }", "refuse_publisher"),
			Check:  all(i.has(i.path("quotas"), `"limit":4321`), i.has(i.path(), `"refuse_publisher"`)),
		},
		importsInTenant("tessera_quota_override.it", i.slug),
		importsInTenant("tessera_settings.it", i.slug, "values"),
		// The new plan changes the ETags of the other two resources in the same apply.
		{Config: second, Check: all(isSecond, i.has(i.path(), `"plan":"pro"`))},
		{PreConfig: func() { override(); reset() }, Config: second, Check: isSecond},
		{Config: config("pro", "{ no_such_limit = 1 }", "drop_newest"), ExpectError: message("validation_failed")},
		{Config: i.tenant(`plan = "pro"`), Check: i.omits(i.path(), `"queue_overflow"`)},
		{
			Config: i.tenant(`plan = "pro"`) + sources,
			Check: all(
				resource.TestCheckResourceAttrSet("data.tessera_tenant.it", "limits.connections"),
				resource.TestCheckResourceAttrPair(
					"data.tessera_tenant.it", "limits.connections", "data.tessera_plans.all", "limits.pro.connections"),
			),
		},
		{PreConfig: override, Config: second, ExpectError: message("the tenant has overrides")},
	})
}
