package provider

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"sync"
	"testing"

	"github.com/hashicorp/terraform-plugin-testing/helper/resource"
)

// behindLossyProxy returns a provider block. Its proxy forwards each write, and loses every second answer for a path:
// it answers 502, or closes the connection.
func behindLossyProxy(t *testing.T) string {
	target, err := url.Parse(os.Getenv("TESSERA_API_URL"))
	if err != nil {
		t.Fatal(err)
	}
	pem, err := os.ReadFile(os.Getenv("TESSERA_CA_FILE"))
	if err != nil {
		t.Fatal(err)
	}
	authorities := x509.NewCertPool()
	authorities.AppendCertsFromPEM(pem)
	var lock sync.Mutex
	writes := map[string]int{}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: authorities}}
	proxy.ModifyResponse = func(response *http.Response) error {
		lock.Lock()
		defer lock.Unlock()
		write := response.Request.Method + response.Request.URL.Path
		if writes[write]++; response.Request.Method != http.MethodGet && writes[write]%2 == 1 {
			return errors.New("lost")
		}
		return nil
	}
	proxy.ErrorHandler = func(w http.ResponseWriter, r *http.Request, _ error) {
		if r.Method == http.MethodPatch {
			panic(http.ErrAbortHandler)
		}
		w.WriteHeader(http.StatusBadGateway)
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	return fmt.Sprintf("provider \"tessera\" { api_url = %q }\n", server.URL)
}

func TestAccWritesWhoseAnswersAreLostAreDoneOnce(t *testing.T) {
	i := connect(t, "lossy")
	provider := behindLossyProxy(t)
	config := func(version int, text string) string {
		return provider + i.tenant(fmt.Sprintf("plan = \"pro\"\nlabels = { step = %q }", text)) +
			namedPolicy(text, text) +
			device(sharedPolicy, password(text+" password", version)) +
			inTenant("tessera_api_key", "name = \"shop\"\nrole = \"tenant-viewer\"") +
			inTenant("tessera_quota_override", fmt.Sprintf("limits = { connections = %d }", 100+version)) +
			webhookAt("tessera_event_webhook", "https://hooks.invalid/"+text, `events = ["tessera.limit.usage.v1"]`)
	}
	hasOneKey := resource.TestCheckResourceAttrWith("tessera_api_key.it", "id", func(id string) error {
		var page struct{ Data []apiKeyAnswer }
		if _, err := i.client.Get(t.Context(), i.path("api-keys"), &page); err != nil || len(page.Data) != 1 || page.Data[0].ID != id {
			return fmt.Errorf("got %v, %v", page, err)
		}
		return nil
	})
	i.run([]resource.TestStep{
		{Config: config(1, "first"), Check: all(hasOneKey, resource.TestCheckResourceAttrSet("tessera_event_webhook.it", "secret"))},
		// Each write with If-Match is refused when it is sent again, because the first attempt has changed the ETag.
		{Config: config(2, "second"), Check: all(i.accepts("second password", "second"), i.refuses("first password", "second", badPassword))},
	})
}
