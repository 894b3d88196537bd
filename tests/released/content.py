"""The tenants, sessions and messages that the data of every release has."""

from typing import Any, TypedDict

from installation import Installation
from mqtt import PUBREC, V311, Client, Will


class Login(TypedDict):
    username: str
    password: str


def provision(dev: Installation) -> dict[str, Login]:
    """Creates one of everything that the REST API of the first release can create. Returns the logins by name."""
    dev.api("POST", "/v1/organizations", {"slug": "factory", "name": "A factory"})
    labels = {"region": "eu", "stage": "live"}
    dev.api("POST", "/v1/tenants", {"slug": "acme", "plan": "pro", "organization": "factory", "labels": labels})
    settings = {"queue_overflow": "drop_newest", "shared_subscription_strategy": "round_robin"}
    dev.api("PATCH", "/v1/tenants/acme", {"settings": settings})
    quotas = {"connections": {"limit": 50}, "publishes_per_second": {"limit": None}}
    dev.api("PATCH", "/v1/platform/tenants/acme/quotas", {"quotas": quotas, "reason": "agreed"})
    logins = {"device": credential(dev, "acme", {"username": "device"})}
    statement = {"effect": "allow", "actions": ["publish", "subscribe"], "topics": ["v1/{username}/#"]}
    bounded = {"username": "bounded", "policy": {"statements": [statement]}}
    logins["bounded"] = credential(dev, "acme", bounded)
    logins["rotated, old"] = credential(dev, "acme", {"username": "rotated"})
    rotated = dev.api("POST", "/v1/tenants/acme/credentials/rotated/rotate")
    logins["rotated, new"] = {"username": "acme.rotated", "password": rotated["secret"]}
    key = dev.api("POST", "/v1/tenants/acme/api-keys", {"name": "shop", "role": "tenant-admin"})
    logins["api key"] = {"username": "shop", "password": key["secret"]}
    for slug in ("paused", "gone"):
        dev.api("POST", "/v1/tenants", {"slug": slug, "plan": "free"})
        logins[slug] = credential(dev, slug, {"username": "device"})
    return logins


def credential(dev: Installation, tenant: str, body: dict[str, Any]) -> Login:
    made = dev.api("POST", f"/v1/tenants/{tenant}/credentials?wait=applied", body)
    return {"username": made["mqtt_username"], "password": made["secret"]}


def fill(port: int, logins: dict[str, Login]) -> None:
    """Creates sessions, queues, retained messages and routes. The node writes them to its state files when `dev` stops."""
    device, gone = logins["device"], logins["gone"]
    Client(port, **gone, client_id="left behind").subscribe(("#", 1))
    Client(port, **gone, client_id="writer").publish("retained", "of a deleted tenant", retain=True)
    reader = Client(port, **device, client_id="reader", window=1)
    reader.subscribe(("queue/#", 2), identifier=7)
    reader.subscribe(("$share/group/jobs/+", 1), ("$oshare/ordered/steps", 1), ("plain/+", 0x1D))
    Client(port, **device, client_id="reader of 3.1.1", version=V311).subscribe(("queue/#", 2))
    writer = Client(port, **device, client_id="writer")
    writer.publish("queue/1", "one")
    everything = b"\x01\x01" + b"\x03\x00\x04json" + b"\x08\x00\x05reply" + b"\x09\x00\x02\x00\xff" + b"\x26\x00\x01a\x00\x01b"
    writer.publish("queue/2", "two", properties=everything)
    writer.publish("retained/plain", "kept", retain=True)
    writer.publish("retained/whole", "kept too", retain=True, properties=everything)
    writer.publish("retained/large", "x" * 100_000, retain=True)
    writer.publish("retained/with a\ttab", "old", retain=True)


def leave_unfinished(port: int, logins: dict[str, Login]) -> list[Client]:
    """Creates data that is only in the log, with unfinished QoS 2 exchanges. The connections must stay open until the
    node is killed, so that the sessions do not expire before the data is opened."""
    device = logins["device"]
    reader = Client(port, **device, client_id="reader", window=1)
    reader.receive()
    old = Client(port, **device, client_id="reader of 3.1.1", version=V311)
    writer = Client(port, **device, client_id="writer")
    writer.publish("queue/3", "three", qos=2, packet_id=9)
    writer.publish("queue/4", "4" * 100_000)
    writer.publish("jobs/1", "a job")
    writer.publish("steps", "a step")
    writer.publish("retained/plain", "kept again", retain=True)
    old.receive(), old.receive()
    old.acknowledge(PUBREC, old.receive())
    will = Client(port, **device, client_id="with a will", will=Will("wills/now", "gone"))
    delayed = Client(port, **device, client_id="with a delayed will", will=Will("wills/later", "gone", 3600))
    # Packets are handled in order: after PINGRESP the PUBREC above is stored.
    old.send(0xC0, b"")
    old.expect(13)
    return [reader, old, writer, will, delayed]
