"""The client of the Tessera MQTT cloud.

`Tessera` calls the REST API, and `MessageClient` sends messages to the nodes. Each has a twin for asyncio.
`tessera_sdk.models` has the types of all JSON values, and `tessera_sdk.mqtt` sets up paho-mqtt.
"""

from tessera_sdk import models
from tessera_sdk._client import AsyncTessera, Tessera
from tessera_sdk._download import AsyncDownload, Download
from tessera_sdk._errors import (
    ApiError,
    InvalidArgumentError,
    InvalidSignatureError,
    TesseraError,
    TransportError,
    UnexpectedResponseError,
)
from tessera_sdk._login import Login
from tessera_sdk._messages import AsyncMessageClient, MessageClient, new_message, payload_bytes
from tessera_sdk._pager import AsyncPager, Pager
from tessera_sdk._response import Response, Versioned
from tessera_sdk._retry import RetryPolicy
from tessera_sdk._secret import Secret
from tessera_sdk._stream import AsyncEventStream, EventStream
from tessera_sdk._webhooks import verify_event_webhook, verify_integration_request, verify_login_webhook

__all__ = [
    "ApiError",
    "AsyncDownload",
    "AsyncEventStream",
    "AsyncMessageClient",
    "AsyncPager",
    "AsyncTessera",
    "Download",
    "EventStream",
    "InvalidArgumentError",
    "InvalidSignatureError",
    "Login",
    "MessageClient",
    "Pager",
    "Response",
    "RetryPolicy",
    "Secret",
    "Tessera",
    "TesseraError",
    "TransportError",
    "UnexpectedResponseError",
    "Versioned",
    "models",
    "new_message",
    "payload_bytes",
    "verify_event_webhook",
    "verify_integration_request",
    "verify_login_webhook",
]
