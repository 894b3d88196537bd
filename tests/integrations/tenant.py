"""A tenant with its integrations and devices."""

import json
from dataclasses import dataclass
from typing import Any

from installation import Installation
from paho.mqtt.client import Client
from paho.mqtt.enums import CallbackAPIVersion, MessageState
from targets import Json, Server
from waiting import wait_for


class ExactlyOnceClient(Client):
    """After two attempts to reconnect, Paho 2.2 sends PUBLISH where it owes PUBREL. A broker must take that as a new message."""

    def _messages_reconnect_reset_out(self) -> None:
        with self._out_message_mutex:
            for message in self._out_messages.values():
                if message.state == MessageState.MQTT_MS_RESEND_PUBREL:
                    message.state = MessageState.MQTT_MS_WAIT_FOR_PUBCOMP
            super()._messages_reconnect_reset_out()


class Device:
    """Has a persistent session. After a reconnect, it repeats what was not acknowledged."""

    def __init__(self, port: int, username: str, password: str, client_id: str = "device") -> None:
        self.sent = self.acknowledged = 0
        self.client = ExactlyOnceClient(CallbackAPIVersion.VERSION2, client_id, clean_session=False)
        self.client.username_pw_set(username, password)
        self.client.reconnect_delay_set(1, 1)
        self.client.on_publish = self.count_acknowledgement
        self.client.connect("127.0.0.1", port)
        self.client.loop_start()
        wait_for(True, self.client.is_connected, "the device connects", pause=0.01)

    def count_acknowledgement(self, *_: object) -> None:
        self.acknowledged += 1

    def publish(self, destination: str, count: int, qos: int = 1, size: int = 256, retain: bool = False) -> None:
        """Publishes the next numbers, without waiting."""
        for _ in range(count):
            self.client.publish(f"{destination}/{self.sent}", json.dumps({"number": self.sent}).ljust(size), qos, retain)
            self.sent += 1

    def wait(self, outstanding: int = 0) -> None:
        wait_for(True, lambda: self.sent - self.acknowledged <= outstanding, "the device gets acknowledgements", pause=0.01)


@dataclass
class Integration:
    dev: Installation
    path: str
    created: Json

    def status(self) -> Any:
        return self.dev.api("GET", f"{self.path}/status")

    def post(self, action: str) -> Any:
        return self.dev.api("POST", f"{self.path}/{action}")

    def wait_for(self, **expected: object) -> None:
        def read() -> object:
            status = self.status()
            return expected if expected.items() <= status.items() else status

        wait_for(expected, read, self.path)

    def assert_sum(self, matched: int, delivered: int | None = None) -> None:
        """Each message is delivered, waiting, a dead letter or dropped. After a worker's crash, only the target knows `delivered`."""

        def read() -> object:
            status = self.status()
            counts = [status.get(name) for name in ("backlog_messages", "dead_letters", "dropped")]
            counts.append(status["delivered"] if delivered is None else delivered)
            return matched if None not in counts and sum(counts) == matched else status

        wait_for(matched, read, f"the sum of {self.path}")


class Tenant:
    """Its slug is also the name of its destination in each server."""

    def __init__(self, dev: Installation, slug: str, plan: str = "pro", **limits: int) -> None:
        self.dev, self.slug, self.path = dev, slug, f"/v1/tenants/{slug}"
        dev.api("POST", "/v1/tenants", {"slug": slug, "plan": plan, "organization": "demo"})
        if limits:
            quotas = {name: {"limit": limit} for name, limit in limits.items()}
            dev.api("PATCH", f"/v1/platform/tenants/{slug}/quotas", {"quotas": quotas, "reason": "a test"})
        self.secret: str = dev.api("POST", f"{self.path}/credentials?wait=applied", {"username": "device"})["secret"]

    def device(self, client_id: str = "device") -> Device:
        return Device(self.dev.ready["mqtt_port"], f"{self.slug}.device", self.secret, client_id)

    def put(self, name: str, target: Json, wait: bool = True, **members: object) -> Integration:
        path = f"{self.path}/integrations/{name}"
        body = {"filters": [f"{self.slug}/#"], "target": target, **members}
        return Integration(self.dev, path, self.dev.api("PUT", path + ("?wait=applied" if wait else ""), body))

    def integrate(self, server: Server, destination: str | None = None, **members: Any) -> Integration:
        """Creates an integration and its destination, and tests it."""
        destination = destination or self.slug
        integration = self.put(f"{server.kind}-{destination}", server.target(destination), **members)
        server.create(destination, integration.created)
        outcome = integration.post("test")
        assert outcome["ok"], outcome
        return integration
