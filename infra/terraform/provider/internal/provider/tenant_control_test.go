package provider

import (
	"net/http"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"terraform-provider-tessera/internal/api"
)

func TestAccCaps(t *testing.T) {
	i := connect(t, "capped")
	// A cap below an override must not look like a change of that override.
	base := i.tenant(`plan = "free"`) + inTenant("tessera_quota_override", "limits = { connections = 4321, sessions = null }")
	config := func(caps string) string { return base + inTenant("tessera_tenant_caps", "caps = "+caps) }
	second := config("{ connections = 7 }")
	isSecond := i.has(i.path("caps"), `"caps":{"connections":7}`)
	elsewhere := i.change(http.MethodPatch, i.path("caps"), api.Object{"caps": api.Object{"sessions": 1}})
	i.run([]resource.TestStep{
		{Config: config("{ connections = 5, sessions = 6 }"), Check: i.has(i.path("quotas"), `"uncapped_limit":4321`)},
		importsInTenant("tessera_tenant_caps.it", i.slug),
		{Config: second, Check: isSecond},
		{PreConfig: elsewhere, Config: second, Check: isSecond},
		{Config: config("{ connections = 0 }"), ExpectError: message("validation_failed")},
		{Config: base, Check: i.omits(i.path("quotas"), `"capped"`)},
		{PreConfig: elsewhere, Config: second, ExpectError: message("the tenant has caps")},
	})
}

func TestAccSuspension(t *testing.T) {
	i := connect(t, "unpaid")
	active := i.tenant(`plan = "free"`)
	suspended := active + inTenant("tessera_tenant_suspension", "")
	isSuspended := i.has(i.path(), `"suspended_for":"owner"`)
	i.run([]resource.TestStep{
		{Config: suspended, Check: isSuspended},
		importsInTenant("tessera_tenant_suspension.it", i.slug),
		{PreConfig: i.change(http.MethodDelete, i.path("owner-suspension"), nil), Config: suspended, Check: isSuspended},
		{Config: active, Check: i.has(i.path(), `"status":"active"`)},
	})
}
