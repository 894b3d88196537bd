"""Proves the promises of integrations for each kind of target. `.ci/integrations` runs it in a network of its own.

usage: proofs.py path/to/tessera [PROOF...]
"""

import base64
import json
import os
import select
import signal
import socket
import sys
import time
from functools import partial
from pathlib import Path
from urllib.error import HTTPError

from bridges import huge_message, lost_session, many_retained, odd_properties, shared_login, version_3
from installation import Installation
from targets import (
    CHANGING_NAME,
    FORBIDDEN_HOST,
    FORBIDDEN_PORT,
    KAFKA_REQUEST_BYTES_MAX,
    MESSAGE_BYTES_MAX,
    SECRET,
    Json,
    Kafka,
    Mosquitto,
    Nginx,
    Postgresql,
    Server,
    make_certificate,
    number_of,
)
from tenant import Device, Integration, Tenant
from waiting import wait_for
from world import World

KILLS = 21
MESSAGES_PER_KILL = 1_000
DUPLICATES_PER_KILL_MAX = 512


def drain(integrations: list[Integration]) -> None:
    for integration in integrations:
        integration.wait_for(backlog_messages=0)


def assert_arrived(server: Server, destination: str, expected: list[int]) -> int:
    """The first copies must be exactly these, in order. Returns the number of further copies."""
    numbers = server.numbers(destination)
    missing = sorted(set(expected) - set(numbers))
    assert not missing, f"{len(missing)} are missing in {server.kind} {destination}, the first: {missing[:10]}"
    assert list(dict.fromkeys(numbers)) == expected, f"{server.kind} {destination} has another order, or other messages"
    return len(numbers) - len(expected)


def kills(world: World) -> None:
    """The worker, a node and all targets take turns in being killed while messages flow. None is missing."""
    tenant = Tenant(world.dev, "kills")
    integrations = [tenant.integrate(server) for server in world.servers]
    integrations.append(tenant.integrate(world.postgresql, "shared", consumers=3))
    integrations.append(tenant.integrate(world.postgresql, "inward", filters=["inward/#"]))
    # This broker is not killed, because it would lose messages itself.
    former_broker = Mosquitto(18885)
    inward = {"mqtt": former_broker.target("inward")["mqtt"] | {"direction": "in"}}
    tenant.put("inward", inward, filters=["inward/#"]).wait_for(state="active")
    device, former_device = tenant.device(), Device(former_broker.plain_port, "customer", SECRET)
    for kill in range(KILLS):
        # With QoS 2 the device causes no duplicates, so all of them are the integration's.
        device.publish("kills", MESSAGES_PER_KILL, qos=2)
        device.wait(outstanding=MESSAGES_PER_KILL // 2)
        former_device.publish("inward", MESSAGES_PER_KILL)
        match kill % 3:
            case 0:
                world.kill_process(0)
            case 1:
                world.kill_process(1 + kill // 3 % 3)
            case 2:
                world.kill_servers()
                world.start_servers()
        device.wait()
        drain(integrations)
    expected = list(range(device.sent))
    wait_for(len(expected), lambda: len(set(world.postgresql.numbers("inward"))), "messages from the other broker")
    duplicates = {server.kind: assert_arrived(server, "kills", expected) for server in world.servers}
    duplicates["inward"] = assert_arrived(world.postgresql, "inward", expected)
    shared = world.postgresql.numbers("shared")
    assert sorted(set(shared)) == expected
    duplicates["three consumers"] = len(shared) - len(expected)
    print(f"{len(expected)} messages, {KILLS} kills, duplicates: {duplicates}")
    for integration in integrations:
        integration.assert_sum(len(expected), delivered=len(expected))
    assert duplicates["postgresql"] == 0
    assert max(duplicates.values()) <= KILLS * DUPLICATES_PER_KILL_MAX


def silence(world: World) -> None:
    """Nothing is acknowledged for targets that never answer. Beside 100 of them, a neighbour delivers everything."""
    tenant = Tenant(world.dev, "silence", integrations=100)
    with socket.create_server(("127.0.0.1", 0), backlog=4096) as silent:
        targets = [server.target("silence", port=silent.getsockname()[1]) for server in world.servers] * 25
        stuck = [tenant.put(f"silent-{index}", target, wait=False) for index, target in enumerate(targets)]
        wait_for(False, lambda: any(each.status()["state"] == "starting" for each in stuck), "an integration is starting")
        device = tenant.device()
        device.publish("silence", 50)
        device.wait()
        neighbour = Tenant(world.dev, "neighbour")
        integrations = [neighbour.integrate(server) for server in world.servers]
        device = neighbour.device()
        device.publish("neighbour", 1_000)
        device.wait()
        drain(integrations)
        for server, integration in zip(world.servers, integrations, strict=True):
            assert_arrived(server, "neighbour", list(range(1_000)))
            integration.assert_sum(1_000)
        for integration in stuck:
            integration.wait_for(state="failing", backlog_messages=50, delivered=0, dropped=0)
            integration.assert_sum(50)
            world.dev.api("DELETE", integration.path)


def poison(world: World) -> None:
    """Of 1,000 messages, the targets refuse 10. These become dead letters, and can be sent again."""
    tenant = Tenant(world.dev, "poison")
    integrations = {server: tenant.integrate(server) for server in world.servers}
    device = tenant.device()
    for _ in range(10):
        device.publish("poison", 1, size=MESSAGE_BYTES_MAX + 1)
        device.publish("poison", 99)
    device.wait()
    accepted, refused = [number for number in range(1_000) if number % 100], list(range(0, 1_000, 100))
    for server, integration in integrations.items():
        integration.wait_for(backlog_messages=0, dead_letters=10, dropped=0)
        assert_arrived(server, "poison", accepted)
        letters = world.dev.api("GET", f"{integration.path}/dead-letters")["data"]
        assert [number_of(letter["topic"]) for letter in letters] == refused
        print(f"{server.kind}: {letters[0]['error']}")
    world.postgresql.sql("alter table poison drop constraint poison_payload_check")
    integrations[world.postgresql].post("dead-letters/resend")
    integrations[world.postgresql].wait_for(dead_letters=0)
    assert_arrived(world.postgresql, "poison", accepted + refused)
    for integration in integrations.values():
        integration.assert_sum(1_000)


def overflow(world: World) -> None:
    """While the targets are down, the backlogs of a tenant with `drop_oldest` overflow. Delivered and dropped messages add up."""
    tenant = Tenant(world.dev, "overflow", queue_messages=700)
    world.dev.api("PATCH", f"{tenant.path}?wait=applied", {"settings": {"queue_overflow": "drop_oldest"}})
    integrations = [tenant.integrate(server) for server in world.servers]
    world.kill_servers()
    device = tenant.device()
    device.publish("overflow", 2_000)
    device.wait()
    world.start_servers()
    drain(integrations)
    for server, integration in zip(world.servers, integrations, strict=True):
        delivered, dropped = len(set(server.numbers("overflow"))), integration.status()["dropped"]
        assert dropped > 0 and delivered + dropped == 2_000, f"{server.kind}: {delivered} delivered, {dropped} dropped"
        integration.assert_sum(2_000)


def frozen_node(world: World) -> None:
    """Integrations go on while a node is frozen."""
    tenant = Tenant(world.dev, "frozen")
    integrations = [tenant.integrate(world.postgresql, f"frozen{index}") for index in range(6)]
    device = tenant.device()
    # The device is connected to the first node, and consumers to each in turn.
    frozen = world.pids()[3]
    os.kill(frozen, signal.SIGSTOP)
    start = time.monotonic()
    try:
        device.publish("frozen", 100)
        device.wait()
        acknowledged = time.monotonic()
        for index in range(6):
            wait_for(100, partial(world.postgresql.count, f"frozen{index}"), "rows while the node is frozen")
        print(f"acknowledged after {acknowledged - start:.1f} s, and delivered after {time.monotonic() - start:.1f} s")
    finally:
        os.kill(frozen, signal.SIGCONT)
    for integration in integrations:
        integration.assert_sum(100)


def qos_0(world: World) -> None:
    """Messages of QoS 0 wait while the worker is killed and the targets are down."""
    tenant = Tenant(world.dev, "zero")
    integrations = [tenant.integrate(server) for server in world.servers]
    world.kill_servers()
    device = tenant.device()
    device.publish("zero", 300, qos=0)
    device.publish("zero", 1)
    device.wait()
    world.kill_process(0)
    world.start_servers()
    drain(integrations)
    for server, integration in zip(world.servers, integrations, strict=True):
        assert_arrived(server, "zero", list(range(301)))
        integration.assert_sum(301)


def kafka_limits(world: World) -> None:
    """Kafka knows a client by its certificate, closes the connection at a large request, and has a quota."""
    tenant, kafka = Tenant(world.dev, "limits"), world.kafka
    kafka.create("limits", {})
    settings = kafka.settings("limits", "127.0.0.1", kafka.mutual_port, SECRET)
    anonymous = {name: settings[name] for name in ("brokers", "topic", "ca_certificate")}
    assert_test_fails(tenant, "mutual", {"kafka": anonymous}, "client certificate")
    identity = {"client_certificate": Path("cert.pem").read_text(), "client_key": Path("key.pem").read_text()}
    integration = tenant.put("mutual", {"kafka": anonymous | identity})
    device = tenant.device()
    device.publish("limits", 1, size=KAFKA_REQUEST_BYTES_MAX + 1)
    device.publish("limits", 9)
    integration.wait_for(backlog_messages=0, dead_letters=1, delivered=9)
    kafka.set_quota(20_000)
    device.publish("limits", 400, size=1_000)
    wait_for(True, lambda: "quota" in integration.status().get("notice", ""), "the notice of the quota")
    integration.wait_for(backlog_messages=0)
    kafka.set_quota(None)
    assert assert_arrived(kafka, "limits", list(range(1, 410))) == 0
    integration.assert_sum(410)


def kafka_template(world: World) -> None:
    """The tenants of a template write to one Kafka topic through a crash of it, each with its own keys, headers and order."""
    kafka, template = world.kafka, "/v1/organizations/demo/templates/stream"
    kafka.create("customers", {})
    world.dev.api("PUT", template, {"integrations": {"stream": {"filters": ["up/#"], "target": kafka.target("customers")}}})
    tenants = [Tenant(world.dev, f"customer-{index}") for index in range(5)]
    for tenant in tenants:
        world.dev.api("PATCH", f"{tenant.path}?wait=applied", {"template": "stream"})
    devices = [tenant.device() for tenant in tenants]
    for change in (kafka.kill, kafka.start):
        for device in devices:
            device.publish("up", 100)
        change()
    for tenant, device in zip(tenants, devices, strict=True):
        device.wait()
        Integration(world.dev, f"{tenant.path}/integrations/stream", {}).wait_for(delivered=200, dead_letters=0, state="active")
    records = kafka.keys_and_headers("customers")
    for tenant in tenants:
        keys = [key for key, headers in records if f"tenant={tenant.slug}" in headers]
        assert list(dict.fromkeys(keys)) == [f"{tenant.slug}/up/{number}" for number in range(200)]


def assert_test_fails(tenant: Tenant, name: str, target: Json, *words: str) -> None:
    """The error must have one of the words."""
    outcome = tenant.put(name, target).post("test")
    print(f"{name}: {outcome['message']}")
    assert not outcome["ok"] and any(word in outcome["message"] for word in words), outcome
    assert SECRET not in outcome["message"]


def mistakes(world: World) -> None:
    """A wrong address, table or login is named, and loses nothing. The tenants have the plan `free` as it is."""
    for server in world.servers:
        tenant = Tenant(world.dev, f"mistakes{server.kind}", plan="free")
        integration = tenant.integrate(server)
        name = integration.created["name"]
        assert_test_fails(tenant, name, server.target(tenant.slug, port=19999), "refused")
        device = tenant.device()
        device.publish(tenant.slug, 100)
        device.wait()
        if server in (world.nginx, world.postgresql):
            assert_test_fails(tenant, name, server.target("missing"), "missing", "404")
        assert_test_fails(tenant, name, server.target(tenant.slug, secret=f"{SECRET}-wrong"), "password", "401")
        integration.wait_for(state="failing", backlog_messages=100, dead_letters=0)
        tenant.put(name, server.target(tenant.slug)).wait_for(state="active", backlog_messages=0)
        assert_arrived(server, tenant.slug, list(range(100)))
        integration.assert_sum(100)


def forbidden_network(world: World) -> None:
    """A forbidden listener gets no connection: not by its address, a changed name, a redirect or Kafka's metadata."""
    tenant = Tenant(world.dev, "forbidden")
    hosts = Path("hosts").read_text()
    with socket.create_server((FORBIDDEN_HOST, FORBIDDEN_PORT)) as listener:
        for server in world.servers:
            try:
                tenant.put(server.kind, server.target("forbidden", FORBIDDEN_HOST, FORBIDDEN_PORT))
                raise AssertionError(f"{server.kind} accepts the forbidden address")
            except HTTPError as refusal:
                assert FORBIDDEN_HOST in refusal.read().decode()
            by_name = server.target("forbidden", CHANGING_NAME, FORBIDDEN_PORT)
            for address, word in (("127.0.0.1", "refused"), (FORBIDDEN_HOST, "is not allowed")):
                Path("hosts").write_text(f"{hosts}{address} {CHANGING_NAME}\n")
                assert_test_fails(tenant, server.kind, by_name, word)
        assert_test_fails(tenant, "redirect", world.nginx.target("redirect"), "307")
        world.kafka.create("forbidden", {})
        assert_test_fails(tenant, "metadata", world.kafka.target("forbidden", port=world.kafka.misleading_port), FORBIDDEN_HOST)
        tenant.device().publish("forbidden", 1)
        for found in world.dev.api("GET", f"{tenant.path}/integrations")["data"]:
            integration = Integration(world.dev, f"{tenant.path}/integrations/{found['name']}", found)
            integration.wait_for(state="failing", backlog_messages=1)
            integration.assert_sum(1)
        assert not select.select([listener], [], [], 0)[0], "the forbidden listener has got a connection"


def secrets(world: World) -> None:
    """The targets' password is in no response, dump, log or folder of the installation. This proof runs last."""
    tenant = Tenant(world.dev, "secrets")
    integrations = [tenant.integrate(server) for server in world.servers]
    paths = [f"{tenant.path}/integrations", f"{tenant.path}/audit-log"]
    paths += [integration.path + part for integration in integrations for part in ("", "/status")]
    places = {path: world.dev.request("GET", path).encode() for path in paths}
    places["the responses to PUT"] = json.dumps([integration.created for integration in integrations]).encode()
    places["the dump"] = world.dev.dump_database().encode()
    assert b"postgresql-secrets" in places["the dump"]
    world.dev.stop()
    places |= {str(file): file.read_bytes() for file in world.dev.root.rglob("*") if file.is_file()}
    forms = [SECRET.encode(), SECRET.encode().hex().encode(), base64.b64encode(SECRET.encode())[:-2]]
    assert [place for place, content in places.items() if any(form in content for form in forms)] == []


def main(binary: str, *chosen: str) -> None:
    of_bridges = (odd_properties, many_retained, lost_session, shared_login, huge_message, version_3)
    of_all = (mistakes, poison, overflow, qos_0, forbidden_network, silence, frozen_node, kills, secrets)
    proofs = {proof.__name__: proof for proof in (*of_bridges, kafka_limits, kafka_template, *of_all)}
    make_certificate()
    Path("dev").mkdir()
    with Installation(Path(binary), Path.cwd() / "dev", "--nodes", "3") as dev:
        world = World(dev, Nginx(18080), Postgresql(15432), Kafka(19092), Mosquitto(18883))
        for name in chosen or proofs:
            start = time.monotonic()
            proofs[name](world)
            print(f"passed in {time.monotonic() - start:.0f} s: {proofs[name].__doc__}")


if __name__ == "__main__":
    main(*sys.argv[1:])
