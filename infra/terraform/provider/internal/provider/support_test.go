package provider

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/providerserver"
	"github.com/hashicorp/terraform-plugin-go/tfprotov6"
	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
	"github.com/hashicorp/terraform-plugin-testing/plancheck"
	"github.com/hashicorp/terraform-plugin-testing/terraform"

	"terraform-provider-tessera/internal/api"
)

// The lists below a tenant that several tests read.
const (
	certificateAuthorities = "certificate-authorities"
	eventWebhooks          = "event-webhooks"
	loginWebhooks          = "login-webhooks"
	tokenIssuers           = "token-issuers"
)

type apiKeyAnswer struct{ ID string }

// installation is the running Tessera that the environment names. `.ci/terraform` starts one.
type installation struct {
	t      *testing.T
	client *api.Client
	// slug names the tenant of this test.
	slug string
}

func connect(t *testing.T, slug string) installation {
	t.Helper()
	if os.Getenv(resource.EnvTfAcc) == "" {
		t.Skip("needs a running installation: use .ci/terraform")
	}
	return installation{t: t, slug: slug}.withKey(os.Getenv("TESSERA_API_KEY"))
}

func (i installation) withKey(key string) installation {
	client, err := api.New(os.Getenv("TESSERA_API_URL"), key, os.Getenv("TESSERA_CA_FILE"))
	if err != nil {
		i.t.Fatal(err)
	}
	i.client = client
	return i
}

// run also checks that the plan is empty after each step, and that destroy deletes the tenant.
func (i installation) run(steps []resource.TestStep) {
	resource.ParallelTest(i.t, resource.TestCase{
		ProtoV6ProviderFactories: map[string]func() (tfprotov6.ProviderServer, error){
			"tessera": providerserver.NewProtocol6WithError(New()),
		},
		Steps:        steps,
		CheckDestroy: i.lacks(i.path()),
	})
}

// path returns a path below the tenant.
func (i installation) path(segments ...string) string {
	return api.Path(append([]string{"tenants", i.slug}, segments...)...)
}

func (i installation) tenant(arguments string) string {
	return fmt.Sprintf("resource \"tessera_tenant\" \"it\" {\nslug = %q\n%s\n}\n", i.slug, arguments)
}

// inTenant returns a resource with the name "it" that belongs to the tenant.
func inTenant(kind, arguments string) string {
	return fmt.Sprintf("resource %q \"it\" {\ntenant_id = tessera_tenant.it.id\n%s\n}\n", kind, arguments)
}

// change is a write that does not come from Terraform. As a plan check, it happens between plan and apply.
type change func()

func (c change) CheckPlan(context.Context, plancheck.CheckPlanRequest, *plancheck.CheckPlanResponse) {
	c()
}

func (i installation) change(method, path string, body api.Object) change {
	request := api.Request{Method: method, Path: path, Body: body}
	if method == http.MethodPatch {
		request.IfMatch = "*"
	}
	return func() {
		if _, err := i.client.Write(i.t.Context(), request, nil); err != nil {
			i.t.Fatal(err)
		}
	}
}

// has checks that the API's answer contains a text.
func (i installation) has(path, text string) resource.TestCheckFunc {
	return i.checkText(path, text, true)
}

func (i installation) omits(path, text string) resource.TestCheckFunc {
	return i.checkText(path, text, false)
}

func (i installation) checkText(path, text string, isExpected bool) resource.TestCheckFunc {
	return func(*terraform.State) error {
		var answer json.RawMessage
		if _, err := i.client.Get(i.t.Context(), path, &answer); err != nil {
			return err
		}
		if strings.Contains(string(answer), text) != isExpected {
			return fmt.Errorf("%s is expected: %t, but the answer is %s", text, isExpected, answer)
		}
		return nil
	}
}

func (i installation) lacks(path string) resource.TestCheckFunc {
	return func(*terraform.State) error {
		if _, err := i.client.Get(i.t.Context(), path, nil); !api.IsNotFound(err) {
			return fmt.Errorf("%s: expected not_found, got %v", path, err)
		}
		return nil
	}
}

// publish logs in as the tenant's credential "device" and sends a message.
func (i installation) publish(password, topic string) error {
	command := exec.Command("tessera", "pub", "--qos", "1", "--username", i.slug+".device", topic, "hello")
	command.Env = append(os.Environ(), "TESSERA_MQTT_PASSWORD="+password)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	return nil
}

func (i installation) accepts(password, topic string) resource.TestCheckFunc {
	return func(*terraform.State) error { return i.publish(password, topic) }
}

func (i installation) refuses(password, topic, reason string) resource.TestCheckFunc {
	return func(*terraform.State) error {
		if err := i.publish(password, topic); err == nil || !strings.Contains(err.Error(), reason) {
			return fmt.Errorf("expected %s, got %v", reason, err)
		}
		return nil
	}
}

// imports checks that an import gives the state that Terraform has. An empty id stands for the resource's own.
func imports(address, id string, ignored ...string) resource.TestStep {
	return resource.TestStep{
		ResourceName:            address,
		ImportState:             true,
		ImportStateId:           id,
		ImportStateVerify:       true,
		ImportStateVerifyIgnore: ignored,
	}
}

// importsInTenant is imports for resources without the attribute id.
func importsInTenant(address, id string, ignored ...string) resource.TestStep {
	step := imports(address, id, ignored...)
	step.ImportStateVerifyIdentifierAttribute = "tenant_id"
	return step
}

// message matches a text wherever Terraform breaks its lines.
func message(text string) *regexp.Regexp {
	return regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(text), " ", `\s+`))
}

var all = resource.ComposeAggregateTestCheckFunc
