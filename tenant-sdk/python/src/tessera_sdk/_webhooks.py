"""Verifies the requests that Tessera sends to webhooks."""

from collections.abc import Iterable
from typing import Any, Protocol

from standardwebhooks.webhooks import EmptyWebhookSecretError, Webhook, WebhookVerificationError

from tessera_sdk._errors import InvalidArgumentError, InvalidSignatureError
from tessera_sdk._secret import hide_secrets
from tessera_sdk.models import Event, IntegrationMessage


class Headers(Protocol):
    """The headers of a request: a dictionary, or what a web framework has in its place."""

    def items(self) -> Iterable[tuple[str, str]]: ...


def verify_event_webhook(secret: str, headers: Headers, body: str | bytes) -> list[Event]:
    """Verifies a request to an event webhook, and returns its events. An event may come twice, with the same `id`.

    Args:
        secret: The webhook's secret: `whsec_…`.
        headers: The headers of the request.
        body: The body as it has arrived, before any parsing.

    Raises:
        InvalidSignatureError: Respond with 401.
    """
    events: list[Event] | Event = _verify(secret, headers, body)
    # A webhook with the format `single` gets an event without a list around it.
    return events if isinstance(events, list) else [events]


def verify_login_webhook(secret: str, headers: Headers, body: str | bytes) -> dict[str, Any]:
    """Verifies a request to a login webhook, as `verify_event_webhook` does, and returns what the device has sent."""
    return hide_secrets(_verify(secret, headers, body), frozenset(["password"]))


def verify_integration_request(secret: str, headers: Headers, body: str | bytes) -> list[IntegrationMessage]:
    """Verifies a request of an HTTP integration, as `verify_event_webhook` does, and returns its messages.

    A message may come twice, with the same `id`.
    """
    sent = _verify(secret, headers, body)
    # An integration with the format `single` sends a message without a batch around it.
    messages: list[IntegrationMessage] = sent.get("messages", [sent])
    return messages


def _verify(secret: str, headers: Headers, body: str | bytes) -> Any:
    try:
        webhook = Webhook(secret)
    except EmptyWebhookSecretError, ValueError:
        raise InvalidArgumentError("the secret of a webhook is whsec_ and a key in Base64") from None
    try:
        return webhook.verify(body, dict(headers.items()))
    except (WebhookVerificationError, UnicodeEncodeError) as error:
        raise InvalidSignatureError(f"the request is not authentic: {error}") from None
