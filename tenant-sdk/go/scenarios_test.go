package tessera_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"tessera.internal/tessera"
)

// scenario is a call that all SDKs make. The scripted server judges its requests and its outcome.
type scenario struct {
	Name      string
	URLs      []string
	Attempts  int
	Call      string
	ReportURL string `json:"report_url"`
	Arguments struct {
		Topic                    string `json:"topic"`
		Tenant, Credential, Wait string
		ClientID                 string `json:"client_id"`
		IfMatch                  string `json:"if_match"`
		IfNoneMatch              string `json:"if_none_match"`
		IdempotencyKey           string `json:"idempotency_key"`
		Status                   tessera.TenantStatus
		Count                    int
		Secret                   tessera.Secret
		Headers                  map[string]string
		Body                     json.RawMessage
	}
}

type outcome = map[string]any

var quickRetries = tessera.WithRetry(tessera.RetryPolicy{MaxAttempts: 4, FirstPause: time.Millisecond})

func TestScenarios(t *testing.T) {
	for _, s := range startScriptedServer(t) {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			result, err := s.run(t)
			if err != nil {
				result = outcome{"error": describe(err)}
			}
			verdict := must(http.Post(s.ReportURL, "application/json", bytes.NewReader(must(json.Marshal(result)))))
			defer verdict.Body.Close()
			if verdict.StatusCode != http.StatusNoContent {
				t.Errorf("%s (the call returned %v)", must(io.ReadAll(verdict.Body)), err)
			}
		})
	}
}

func startScriptedServer(t *testing.T) (scenarios []scenario) {
	server := exec.Command("python3", "../scenarios/server.py")
	server.Stderr = os.Stderr
	input, output := must(server.StdinPipe()), must(server.StdoutPipe())
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(input.Close(), server.Wait()); err != nil {
			t.Error(err)
		}
	})
	if err := json.NewDecoder(output).Decode(&scenarios); err != nil || len(scenarios) == 0 {
		t.Fatalf("got no scenarios: %v", err)
	}
	return scenarios
}

func (s scenario) run(t *testing.T) (outcome, error) {
	ctx, args, opts := t.Context(), s.Arguments, s.options()
	if s.Call == "verify_webhook" || s.Call == "verify_integration" {
		return s.verifyWebhook()
	}
	retry := tessera.WithRetry(tessera.RetryPolicy{MaxAttempts: s.Attempts, FirstPause: time.Millisecond})
	api := must(tessera.NewClient(s.URLs[0], "tsk_test", retry))
	nodes := must(tessera.NewNodeClient(s.URLs, tessera.Login{Username: "acme.backend", Password: "secret"}, retry))
	switch s.Call {
	case "get_tenant":
		return withETag(api.GetTenant(ctx, args.Tenant))
	case "ensure_tenant":
		return withETag(api.EnsureTenant(ctx, args.Tenant, bodyOf[tessera.TenantEnsure](s), tessera.IfNoneMatch(args.IfNoneMatch)))
	case "patch_tenant":
		return withETag(api.PatchTenant(ctx, args.Tenant, bodyOf[tessera.TenantPatch](s), opts...))
	case "create_credential":
		return value(api.CreateCredential(ctx, args.Tenant, bodyOf[tessera.CredentialCreate](s), opts...))
	case "delete_credential":
		return value(api.DeleteCredential(ctx, args.Tenant, args.Credential))
	case "get_client":
		return value(api.GetClient(ctx, args.Tenant, args.ClientID))
	case "get_client_by_query":
		return value(api.GetClientByQuery(ctx, args.Tenant, args.ClientID))
	case "list_tenants":
		return items(api.ListTenants(ctx, tessera.ListTenantsParams{Status: args.Status}).Collect())
	case "stream_events":
		return items(s.firstEvents(ctx, api))
	case "publish":
		return value(nodes.Publish(ctx, bodyOf[tessera.NewMessage](s), opts...))
	case "publish_batch":
		return value(nodes.PublishBatch(ctx, bodyOf[tessera.MessageBatch](s).Messages, opts...))
	case "merge_retained":
		return value(nodes.MergeRetained(ctx, args.Topic, bodyOf[map[string]any](s)))
	case "request":
		return value(nodes.Request(ctx, bodyOf[tessera.NewRequest](s)))
	}
	t.Fatalf("the call %s is unknown", s.Call)
	return nil, nil
}

func (s scenario) options() (opts []tessera.Option) {
	if s.Arguments.Wait != "" {
		opts = append(opts, tessera.WaitApplied())
	}
	if s.Arguments.IfMatch != "" {
		opts = append(opts, tessera.IfMatch(s.Arguments.IfMatch))
	}
	if s.Arguments.IdempotencyKey != "" {
		opts = append(opts, tessera.IdempotencyKey(s.Arguments.IdempotencyKey))
	}
	return opts
}

func (s scenario) firstEvents(ctx context.Context, api *tessera.Client) (events []tessera.Event, err error) {
	stream, err := api.StreamEvents(ctx, s.Arguments.Tenant, tessera.StreamEventsParams{ClientID: s.Arguments.ClientID})
	if err != nil {
		return nil, err
	}
	for event, err := range stream.All() {
		if err != nil {
			return nil, err
		}
		if events = append(events, event); len(events) == s.Arguments.Count {
			break
		}
	}
	return events, nil
}

func (s scenario) verifyWebhook() (outcome, error) {
	request := httptest.NewRequest(http.MethodPost, "/", strings.NewReader(bodyOf[string](s)))
	for name, text := range s.Arguments.Headers {
		request.Header.Set(name, text)
	}
	if s.Call == "verify_integration" {
		return items(tessera.ReadIntegrationMessages(s.Arguments.Secret, request))
	}
	return items(tessera.ReadWebhookEvents(s.Arguments.Secret, request))
}

func describe(err error) outcome {
	if refusal, is := errors.AsType[*tessera.APIError](err); is {
		described := outcome{
			"kind": "api", "status": refusal.StatusCode, "code": refusal.Code, "request_id": refusal.RequestID,
			"errors": refusal.Errors, "current_etag": refusal.CurrentETag,
		}
		if refusal.RetryAfter != nil {
			described["retry_after_seconds"] = refusal.RetryAfter.Seconds()
		}
		return described
	}
	if foreign, is := errors.AsType[*tessera.UnexpectedResponseError](err); is {
		return outcome{"kind": "unexpected_response", "status": foreign.StatusCode}
	}
	switch _, isLost := errors.AsType[*tessera.TransportError](err); {
	case isLost:
		return outcome{"kind": "transport"}
	case errors.Is(err, tessera.ErrInvalidArgument):
		return outcome{"kind": "invalid_argument"}
	case errors.Is(err, tessera.ErrInvalidSignature):
		return outcome{"kind": "invalid_signature"}
	}
	return outcome{"kind": fmt.Sprintf("%T", err)}
}

func bodyOf[T any](s scenario) (body T) {
	if err := json.Unmarshal(s.Arguments.Body, &body); err != nil {
		panic(err)
	}
	return body
}

func value(result any, err error) (outcome, error) { return outcome{"value": result}, err }

func items(result any, err error) (outcome, error) { return outcome{"items": result}, err }

func withETag(tenant *tessera.Tenant, err error) (outcome, error) {
	if err != nil {
		return nil, err
	}
	return outcome{"value": tenant, "etag": tenant.ETag}, nil
}

func must[T any](result T, err error) T {
	if err != nil {
		panic(err)
	}
	return result
}
