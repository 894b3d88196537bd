"""Connects with paho to each address that standard input names, and sends itself a message there."""

import json
import queue
import sys
from typing import Any
from urllib.parse import urlsplit

from paho.mqtt.client import Client
from paho.mqtt.enums import CallbackAPIVersion, MQTTProtocolVersion

TIMEOUT_SECONDS = 60


def send_to_itself(login: dict[str, Any], ca_file: str) -> str:
    """Returns the message that came back, or why the server refused."""
    address, topic = urlsplit(login["url"]), f"paho/{login['name']}"
    is_websocket = address.scheme in ("ws", "wss")
    client = Client(
        CallbackAPIVersion.VERSION2,
        transport="websockets" if is_websocket else "tcp",
        protocol=MQTTProtocolVersion.MQTTv5,
    )
    if address.scheme in ("mqtts", "wss"):
        certificate, key = login["certificate"] or (None, None)
        client.tls_set(ca_file, certificate, key)
    client.username_pw_set(login["username"], login["password"])
    outcome: queue.Queue[str] = queue.Queue()

    def on_connect(_client: Client, _data: Any, _flags: Any, reason: Any, _properties: Any) -> None:
        if reason.is_failure:
            outcome.put(f"refused: {reason}")
        else:
            client.subscribe(topic, 1)

    def on_subscribe(*_: Any) -> None:
        client.publish(topic, "hello", 1)

    client.on_connect = on_connect
    client.on_subscribe = on_subscribe
    client.on_message = lambda _client, _data, message: outcome.put(message.payload.decode())
    client.connect(address.hostname or "", address.port or 0)
    client.loop_start()
    try:
        return outcome.get(timeout=TIMEOUT_SECONDS)
    finally:
        client.disconnect()
        client.loop_stop()


def main() -> None:
    job = json.load(sys.stdin)
    for login in job["logins"]:
        try:
            outcome = send_to_itself(login, job["ca_file"])
        except (OSError, ValueError, queue.Empty) as error:
            outcome = repr(error)
        print(f"{login['name']}: {outcome}", flush=True)


main()
