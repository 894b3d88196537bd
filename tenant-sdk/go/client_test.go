package tessera_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"tessera.internal/tessera"
)

const key = "tsk_do-not-show"

func serve(t *testing.T, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func clientOf(t *testing.T, handler http.HandlerFunc) *tessera.Client {
	return must(tessera.NewClient(serve(t, handler), key, quickRetries))
}

func errorOf[T any](_ T, err error) error { return err }

func TestAbsentNullAndZeroAreToldApart(t *testing.T) {
	for want, body := range map[string]any{
		`{}`:                             tessera.CredentialPatch{},
		`{"policy":null,"secret":false}`: tessera.CredentialPatch{Policy: tessera.Null[tessera.Policy](), Secret: new(false)},
		`{"certificates":[]}`:            tessera.CredentialPatch{Certificates: []string{}},
		`{"labels":{"a":null,"b":""}}`:   tessera.TenantPatch{Labels: tessera.Set(map[string]*string{"a": nil, "b": new("")})},
		`{"members":0,"tenants":null}`:   tessera.OrganizationLimitsPut{Members: tessera.Set(0), Tenants: tessera.Null[int]()},
		`{"connections":{"limit":null}}`: tessera.QuotaOverrides{"connections": {}},

		`{"payload_base64":"AP8=","qos":0,"topic":"a"}`: tessera.NewMessage{Topic: "a", BinaryPayload: []byte{0, 255}, QoS: new(0)},
	} {
		if got := string(must(json.Marshal(body))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestParametersArriveAsTheyWereGiven(t *testing.T) {
	queries := make(chan string, 1)
	client := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
		queries <- r.URL.RawQuery
		fmt.Fprint(w, `{"data": []}`)
	})
	must(client.ListClients(t.Context(), "acme", tessera.ListClientsParams{Online: new(false), Prefix: "a+b &", Limit: 7}).Collect())
	if got := <-queries; got != "limit=7&online=false&prefix=a%2Bb+%26" {
		t.Error(got)
	}
	from := time.Date(2027, 1, 1, 2, 0, 0, 0, time.FixedZone("", 7200))
	csv := must(client.GetTenantUsageCSV(t.Context(), "acme", tessera.GetTenantUsageCSVParams{From: from}, tessera.WaitApplied()))
	defer csv.Close()
	if got := <-queries; got != "from=2027-01-01T00%3A00%3A00Z" || len(must(io.ReadAll(csv))) == 0 {
		t.Error(got)
	}
}

func TestWhatCannotBeObeyedIsNotSent(t *testing.T) {
	ctx := t.Context()
	address := serve(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%v was sent", r.URL) })
	client, nodes := must(tessera.NewClient(address, key)), must(tessera.NewNodeClient([]string{address}, tessera.Login{}))
	for name, err := range map[string]error{
		"an empty ETag":            errorOf(client.DeleteTenant(ctx, "acme", tessera.IfMatch(""))),
		"a line break in a header": errorOf(client.DeleteTenant(ctx, "acme", tessera.IfMatch("*\r\nCookie: a"))),
		"a condition for a client": client.DeleteClient(ctx, "acme", "pump", tessera.IfMatch("*")),
		"foreign parameters":       errorOf(client.ListPlans(ctx, tessera.ListTenantsParams{}).Collect()),
		"dots in a raw path":       client.Do(ctx, http.MethodDelete, "/v1/tenants/acme/clients/%2e%2E", nil, nil),
		"bytes as text":            errorOf(nodes.Publish(ctx, tessera.NewMessage{Topic: "a", Payload: new("\\\xff")})),
		"a key with QoS 1":         errorOf(nodes.Publish(ctx, tessera.NewMessage{Topic: "a"}, tessera.IdempotencyKey("k"))),
		"an empty webhook secret":  tessera.VerifyWebhook("", nil, nil),
	} {
		if !errors.Is(err, tessera.ErrInvalidArgument) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestTextThatIsNotUTF8IsNotSentInAnyPlace(t *testing.T) {
	client := clientOf(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s was sent", must(io.ReadAll(r.Body))) })
	for name, body := range map[string]any{
		"a name in a map":   tessera.TenantCreate{Labels: map[string]string{"\xff": "a"}},
		"a nullable member": tessera.CredentialPatch{Password: tessera.Set(tessera.Secret(key + "\xff"))},
		"a nullable map":    tessera.TenantPatch{Labels: tessera.Set(map[string]*string{"a": new("\xc3")})},
		"raw JSON":          tessera.TokenIssuerPut{Keys: json.RawMessage("\"\xff\"")},
		"half a surrogate":  tessera.TokenIssuerPut{Keys: json.RawMessage(`"\ud800"`)},
		"a foreign type":    map[string]any{"a": []any{"\xff"}},
	} {
		err := client.Do(t.Context(), http.MethodPut, "/v1/a", body, nil)
		if !errors.Is(err, tessera.ErrInvalidArgument) || strings.Contains(err.Error(), key) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestAResponseThatIsNotUTF8IsRefused(t *testing.T) {
	client := clientOf(t, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{\"slug\": \"\xff\"}") })
	tenant, err := client.GetTenant(t.Context(), "acme")
	if _, is := errors.AsType[*tessera.UnexpectedResponseError](err); !is {
		t.Fatal(tenant, err)
	}
}

func TestJSONFollowsTheRulesOfEncodingJSON(t *testing.T) {
	client := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprintf(w, `{"echo": %q}`, must(io.ReadAll(r.Body)))
	})
	type own struct {
		Count int `json:"count,omitempty"`
	}
	for want, body := range map[string]any{
		`{}`:                              own{},
		`{"a":1,"b":2,"c":3,"d":4,"e":5}`: map[string]int{"e": 5, "d": 4, "c": 3, "b": 2, "a": 1},
		`{"labels":null}`:                 tessera.TenantPatch{Labels: tessera.Set[map[string]*string](nil)},
		`{"statements":null}`:             tessera.Policy{},
		`"<&>"`:                           tessera.Set("<&>"),
	} {
		var got struct{ Echo string }
		if err := client.Do(t.Context(), http.MethodPut, "/v1/a", body, &got); err != nil || got.Echo != want {
			t.Errorf("got %s and %v, want %s", got.Echo, err, want)
		}
	}
}

func TestTextThatLooksLikeReplacedBytesIsSent(t *testing.T) {
	address := serve(t, func(w http.ResponseWriter, r *http.Request) { must(w.Write(must(io.ReadAll(r.Body)))) })
	nodes := must(tessera.NewNodeClient([]string{"ws" + strings.TrimPrefix(address, "http") + "/mqtt"}, tessera.Login{}))
	for _, text := range []string{"\uFFFD", `\ufffd`, "<&>", ""} {
		if echo := must(nodes.Request(t.Context(), tessera.NewRequest{Payload: &text})); string(echo.Bytes()) != text {
			t.Errorf("got %q for %q", echo.Bytes(), text)
		}
	}
}

func TestSecretsAreNotShown(t *testing.T) {
	client := clientOf(t, func(w http.ResponseWriter, r *http.Request) { http.Error(w, fmt.Sprint(r.Header), http.StatusTeapot) })
	for _, shown := range []any{
		client,
		tessera.Login{Password: key},
		&tessera.APIKeyWithSecret{Secret: key},
		errorOf(client.Whoami(t.Context())),
		errorOf(tessera.NewClient("https://user:"+key+"@example.com", key)),
		errorOf(tessera.NewClient(key, "https://example.com")),
		errorOf(tessera.NewClient("https://example.com", key+"\x00")),
		errorOf(tessera.NewNodeClient([]string{"https://example.com"}, tessera.Login{Password: key + "\n"})),
	} {
		var text bytes.Buffer
		for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q"} {
			fmt.Fprintf(&text, verb, shown)
		}
		slog.New(slog.NewJSONHandler(&text, nil)).Info("", "secret", tessera.Secret(key))
		if shown == nil || strings.Contains(text.String(), key) {
			t.Errorf("%T: %s", shown, &text)
		}
	}
}

func TestARefusalMatchesItsCodeAlsoAfterRetries(t *testing.T) {
	var attempts atomic.Int32
	client := clientOf(t, func(w http.ResponseWriter, _ *http.Request) {
		if attempts.Add(1) == 1 {
			panic(http.ErrAbortHandler)
		}
		http.Error(w, `{"code": "not_found"}`, http.StatusNotFound)
	})
	_, err := client.DeleteTenant(t.Context(), "acme", tessera.Repeatable())
	retried, _ := errors.AsType[*tessera.RetryError](err)
	if !errors.Is(err, tessera.ErrNotFound) || errors.Is(err, tessera.ErrForbidden) || retried == nil || retried.Attempts != 2 {
		t.Fatal(err)
	}
}

func TestALateNodeIsSeenInTheResultAndInTheResponse(t *testing.T) {
	client := clientOf(t, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusAccepted)
		fmt.Fprint(w, `{"applied": {"nodes": 2, "of": 3}}`)
	})
	var response tessera.Response
	accepted := must(client.DeleteTenant(t.Context(), "acme", tessera.WaitApplied(), tessera.CaptureResponse(&response)))
	if accepted.Applied != (tessera.Applied{Nodes: 2, Of: 3}) || !response.IsPending() {
		t.Fatal(accepted, response)
	}
}

func TestAListAsksOnlyForThePagesThatAreRead(t *testing.T) {
	var requests atomic.Int32
	client := clientOf(t, func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		fmt.Fprintf(w, `{"data": [{"slug": "a%s"}], "next_cursor": "1"}`, r.URL.Query().Get("cursor"))
	})
	list := client.ListTenants(t.Context())
	for range 2 {
		for tenant, err := range list.All() {
			if err != nil || tenant.Slug != "a" {
				t.Fatal(tenant, err)
			}
			break
		}
	}
	if requests.Load() != 2 {
		t.Fatalf("got %d requests", requests.Load())
	}
}

func TestACanceledCallIsNotRetried(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	client := clientOf(t, func(_ http.ResponseWriter, r *http.Request) {
		cancel()
		<-r.Context().Done()
	})
	_, err := client.Whoami(ctx)
	if _, isRetried := errors.AsType[*tessera.RetryError](err); isRetried || !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
}

func TestTheVersionIsThatOfTheProduct(t *testing.T) {
	if !bytes.Contains(must(os.ReadFile("../../Cargo.toml")), fmt.Appendf(nil, "\nversion = %q\n", tessera.Version)) {
		t.Fatalf("Cargo.toml has another version than %s", tessera.Version)
	}
}
