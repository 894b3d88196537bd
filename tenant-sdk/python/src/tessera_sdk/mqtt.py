"""Sets up paho-mqtt for Tessera. The extra `mqtt` of this package installs it."""

import ssl

from paho.mqtt.client import Client
from paho.mqtt.enums import CallbackAPIVersion, MQTTProtocolVersion

from tessera_sdk._call import parse_url
from tessera_sdk._errors import InvalidArgumentError
from tessera_sdk._login import Login, username_and_password
from tessera_sdk.models import Endpoint

__all__ = ["address", "paho_client"]

_DEFAULT_PORTS = {"mqtts": 8883, "mqtt": 1883, "wss": 443, "ws": 80}


def paho_client(
    endpoint: Endpoint | str, login: Login, *, client_id: str = "", ssl_context: ssl.SSLContext | None = None
) -> Client:
    """A client of MQTT 5 that connects when you call `loop_start` or `loop_forever`.

    For other options of the connection, such as a stored session, first call `connect_async(*address(endpoint), …)`.

    Args:
        endpoint: A URL, or an item of `get_endpoints`.
        login: Who connects.
        client_id: Without one, the server assigns one.
        ssl_context: For `mqtts` and `wss`. By default, the authorities of the system are trusted.
    """
    url = parse_url(_url_text(endpoint), _DEFAULT_PORTS)
    is_websocket, has_tls = url.scheme in ("wss", "ws"), url.scheme in ("mqtts", "wss")
    if ssl_context and not has_tls:
        raise InvalidArgumentError(f"ssl_context would have no effect, because {url.scheme} has no TLS")
    client = Client(
        CallbackAPIVersion.VERSION2,
        client_id=client_id,
        protocol=MQTTProtocolVersion.MQTTv5,
        transport="websockets" if is_websocket else "tcp",
    )
    client.username_pw_set(*username_and_password(login))
    if is_websocket:
        client.ws_set_options(path="/mqtt" if url.path == "/" else url.raw_path.decode())
    if has_tls:
        client.tls_set_context(ssl_context or ssl.create_default_context())
    client.connect_async(*address(endpoint))
    return client


def address(endpoint: Endpoint | str) -> tuple[str, int]:
    """The host and the port, as `connect` and `connect_async` of paho take them."""
    url = parse_url(_url_text(endpoint), _DEFAULT_PORTS)
    return url.host, url.port or _DEFAULT_PORTS[url.scheme]


def _url_text(endpoint: Endpoint | str) -> str:
    return endpoint if isinstance(endpoint, str) else endpoint["url"]
