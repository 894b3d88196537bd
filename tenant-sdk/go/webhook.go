package tessera

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const (
	// webhookTolerance is how far the time of a request may be from ours.
	webhookTolerance = 5 * time.Minute
	// webhookBytesMax is far above the largest batch of events.
	webhookBytesMax = 4 << 20
	// integrationBytesMax has room for a message of 16 MiB in which JSON escapes every byte.
	integrationBytesMax = 100 << 20
)

// ReadWebhookEvents reads a request to an event webhook, checks it with [VerifyWebhook], and returns its events. An event
// may come twice, with the same ID.
func ReadWebhookEvents(secret Secret, r *http.Request) ([]Event, error) {
	body, err := readVerified(secret, r, webhookBytesMax)
	if err != nil {
		return nil, err
	}
	// A webhook with the format single gets an event without a list around it.
	if bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) {
		body = fmt.Appendf(nil, "[%s]", body)
	}
	var events []Event
	if err := unmarshal(body, &events); err != nil {
		return nil, fmt.Errorf("tessera: the request to the webhook has neither an event nor a list of events: %w", err)
	}
	return events, nil
}

// ReadIntegrationMessages reads a request of an HTTP integration, checks it with [VerifyWebhook], and returns its messages.
// A message may come twice, with the same ID. It reads up to 100 MiB; [http.MaxBytesHandler] sets a lower bound.
func ReadIntegrationMessages(secret Secret, r *http.Request) ([]IntegrationMessage, error) {
	body, err := readVerified(secret, r, integrationBytesMax)
	if err != nil {
		return nil, err
	}
	var batch IntegrationBatch
	// An integration with the format single sends a message without a batch around it.
	if err = unmarshal(body, &batch); err == nil && batch.Messages == nil {
		batch.Messages = make([]IntegrationMessage, 1)
		err = unmarshal(body, &batch.Messages[0])
	}
	if err != nil {
		return nil, fmt.Errorf("tessera: the request has neither a message nor a batch of messages: %w", err)
	}
	return batch.Messages, nil
}

func readVerified(secret Secret, r *http.Request, bytesMax int64) ([]byte, error) {
	body, err := io.ReadAll(http.MaxBytesReader(nil, r.Body, bytesMax))
	if err != nil {
		return nil, fmt.Errorf("tessera: cannot read the request to the webhook: %w", err)
	}
	return body, VerifyWebhook(secret, r.Header, body)
}

// VerifyWebhook checks the signature of a request to any webhook or of an HTTP integration, as Standard Webhooks defines it.
// The secret begins with whsec_. The error is [ErrInvalidSignature] unless one signature matches, and the time of the
// request is within five minutes.
func VerifyWebhook(secret Secret, header http.Header, body []byte) error {
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(string(secret), "whsec_"))
	// Anybody could sign with an empty key, which an unset variable would give.
	if err != nil || len(key) == 0 {
		return invalidArgument("the secret of a webhook must be whsec_ and a key in Base64")
	}
	id, timestamp := header.Get("Webhook-Id"), header.Get("Webhook-Timestamp")
	seconds, err := strconv.ParseInt(timestamp, 10, 48)
	if id == "" || err != nil {
		return fmt.Errorf("%w: the header webhook-id or webhook-timestamp is missing or malformed", ErrInvalidSignature)
	}
	if time.Since(time.Unix(seconds, 0)).Abs() > webhookTolerance {
		return fmt.Errorf("%w: its time is more than five minutes away", ErrInvalidSignature)
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(id + "." + timestamp + "."))
	mac.Write(body)
	expected := []byte("v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	for signature := range strings.FieldsSeq(header.Get("Webhook-Signature")) {
		if hmac.Equal([]byte(signature), expected) {
			return nil
		}
	}
	return fmt.Errorf("%w: no signature matches", ErrInvalidSignature)
}
