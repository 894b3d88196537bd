package provider

import (
	"fmt"
	"net/http"
	"os"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"

	"terraform-provider-tessera/internal/api"
	"tessera.internal/tessera"
)

// organization returns an organization with the name "it" and the slug of the test.
func (i installation) organization(arguments string) string {
	return fmt.Sprintf("resource \"tessera_organization\" \"it\" {\nslug = %q\nname = \"It\"\n%s\n}\n", i.slug, arguments)
}

// inOrganization returns a resource with the name "owned" that belongs to the organization.
func inOrganization(kind, arguments string) string {
	return fmt.Sprintf("resource %q \"owned\" {\norganization_id = tessera_organization.it.id\n%s\n}\n", kind, arguments)
}

func TestAccAnOrganizationIsDeletedOnlyIfToldTo(t *testing.T) {
	i := connect(t, "kept")
	path := api.Path("organizations", i.slug)
	i.run([]resource.TestStep{
		{Config: i.organization("")},
		{Config: "locals {}", Check: i.has(path, `"name":"It"`)},
		{Config: i.organization(""), ResourceName: "tessera_organization.it", ImportState: true, ImportStateId: i.slug, ImportStatePersist: true},
		{Config: i.organization("delete_on_destroy = true")},
		{Config: "locals {}", Check: i.lacks(path)},
	})
}

func TestAccATaxNoteIsManagedOnlyIfItIsGiven(t *testing.T) {
	i := connect(t, "taxed")
	path, notePath := api.Path("organizations", i.slug), api.Path("platform", "organizations", i.slug, "tax-note")
	first := i.organization(`tax_note = "Reverse charge"`)
	i.run([]resource.TestStep{
		{Config: first, Check: i.has(path, "Reverse charge")},
		{PreConfig: i.change(http.MethodPut, notePath, api.Object{"tax_note": nil}), Config: first, Check: i.has(path, "Reverse charge")},
		{Config: i.organization(""), Check: i.has(path, `"customer_id":null,"revision"`)},
		{PreConfig: i.change(http.MethodPut, notePath, api.Object{"tax_note": "Exempt"}), Config: i.organization(""), Check: i.has(path, "Exempt")},
	})
}

func TestAccMembers(t *testing.T) {
	i := connect(t, "members")
	const address = "tessera_member.owned"
	config := func(email, role string) string {
		return i.organization("") + inOrganization("tessera_member", fmt.Sprintf("email = %q\nrole = %q", email, role))
	}
	invitations, ada := api.Path("organizations", i.slug, "invitations"), api.Path("organizations", i.slug, "members", "ada@example.com")
	join := resource.TestCheckResourceAttrWith(address, "invitation_token", func(token string) error {
		// People use the plain address of `tessera dev`.
		person, err := tessera.NewClient(os.Getenv("TESSERA_PUBLIC_URL"), "")
		if err != nil {
			return err
		}
		return errorOf(person.UseLink(t.Context(), tessera.LinkUse{Token: tessera.Secret(token), Password: new(tessera.Secret("a long password"))}))
	})
	imported := imports(address, i.slug+"/Ada@example.com", "invitation_token")
	imported.ImportStateVerifyIdentifierAttribute = "email"
	i.run([]resource.TestStep{
		{Config: config("Ada@example.com", "viewer"), Check: i.has(invitations, `"role":"viewer"`)},
		imported,
		{Config: config("Ada@example.com", "developer"), Check: all(join, i.has(ada, `"role":"developer"`))},
		{
			Config: config("Ada@example.com", "admin"),
			Check: all(
				i.has(ada, `"role":"admin"`),
				resource.TestCheckResourceAttrSet(address, "user_id"),
				resource.TestCheckNoResourceAttr(address, "invitation_token"),
			),
		},
		{Config: config("bob@example.com", "viewer"), Check: all(i.lacks(ada), i.has(invitations, "bob@example.com"))},
		{Config: i.organization(""), Check: i.has(invitations, `"data":[]`)},
	})
}

func TestAccSpendLimits(t *testing.T) {
	i := connect(t, "spending")
	owners := i.organization("") + i.tenant(`plan = "pro"`)
	config := func(limit string) string {
		return owners + inTenant("tessera_spend_limit", limit) + inOrganization("tessera_spend_limit", limit)
	}
	ofTenant, ofOrganization := i.path("spend-limit"), api.Path("organizations", i.slug, "spend-limit")
	both := func(text string) resource.TestCheckFunc {
		return all(i.has(ofTenant, text), i.has(ofOrganization, text))
	}
	first := config("amount = 0\naction = \"notify\"")
	imported := imports("tessera_spend_limit.owned", "organization/"+i.slug)
	imported.ImportStateVerify, imported.ImportStateKind = false, resource.ImportBlockWithID
	i.run([]resource.TestStep{
		{Config: first, Check: both(`"amount":0`)},
		imported,
		{Config: config("amount = 50000000000\naction = \"stop\""), Check: all(both(`"amount":50000000000`), both(`"action":"stop"`))},
		{Config: owners, Check: all(i.lacks(ofTenant), i.lacks(ofOrganization))},
		{
			PreConfig:   i.change(http.MethodPut, ofTenant, api.Object{"amount": 1, "action": "notify"}),
			Config:      first,
			ExpectError: message("exists: import it"),
		},
	})
}
