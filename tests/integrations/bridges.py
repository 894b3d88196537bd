"""Proves that an inbound bridge from mosquitto goes on, and tells what it may have missed."""

from paho.mqtt.client import Client, MQTTv5
from paho.mqtt.enums import CallbackAPIVersion
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from targets import SECRET, Json, Mosquitto
from tenant import Device, Integration, Tenant
from waiting import wait_for
from world import World


def bridge(tenant: Tenant, broker: Mosquitto, direction: str = "in", version: str = "5") -> Integration:
    target: Json = broker.target(tenant.slug)["mqtt"] | {"direction": direction, "version": version}
    level = "" if direction == "in" else "/down"
    return tenant.put(direction, {"mqtt": target}, filters=[f"{tenant.slug}{level}/+"])


def device_at(broker: Mosquitto) -> Device:
    return Device(broker.plain_port, "customer", SECRET)


def wait_for_possible_loss(integration: Integration, words: str) -> None:
    wait_for(True, lambda: words in integration.status().get("possible_loss", {}).get("message", ""), words)


def odd_properties(world: World) -> None:
    """A message with a property that MQTT forbids arrives without it."""
    broker = Mosquitto(18890)
    inward = bridge(Tenant(world.dev, "odd"), broker)
    odd = [("ResponseTopic", "replies/#"), ("ResponseTopic", ""), ("PayloadFormatIndicator", 1), ("PayloadFormatIndicator", 2)]
    device = Client(CallbackAPIVersion.VERSION2, protocol=MQTTv5)
    device.username_pw_set("customer", SECRET)
    device.connect("127.0.0.1", broker.plain_port)
    device.loop_start()
    for name, value in odd:
        properties = Properties(PacketTypes.PUBLISH)  # type: ignore[no-untyped-call]
        # Paho refuses to set some of them.
        object.__setattr__(properties, name, value)
        device.publish("odd/0", b"\xff", qos=1, properties=properties)
    inward.wait_for(state="active", delivered=len(odd))
    inward.assert_sum(len(odd))
    broker.kill()


def many_retained(world: World) -> None:
    """mosquitto sends only a part of many retained messages. The status says how many came, and that some may be missing."""
    broker = Mosquitto(18892, "max_queued_messages 1000")
    device = device_at(broker)
    device.publish("retained", 2_000, retain=True)
    device.wait()
    inward = bridge(Tenant(world.dev, "retained"), broker)
    wait_for_possible_loss(inward, "max_queued_messages")
    inward.wait_for(retained_copied=1_512)
    inward.assert_sum(1_512)
    broker.kill()


def lost_session(world: World) -> None:
    """The other broker restarts without its sessions, while the bridge is paused and its worker is killed."""
    broker = Mosquitto(18894)
    inward = bridge(Tenant(world.dev, "session"), broker)
    inward.wait_for(state="active")
    assert "possible_loss" not in inward.status()
    inward.post("pause")
    broker.kill()
    world.kill_process(0)
    broker.start()
    wait_for_possible_loss(inward, "session")
    inward.assert_sum(0)
    broker.kill()


def shared_login(world: World) -> None:
    """The other broker takes the username as the client ID. A test and a second bridge erase nothing, and the conflict is told."""
    broker = Mosquitto(18896, "use_username_as_clientid true")
    tenant, device = Tenant(world.dev, "login"), device_at(broker)
    inward = bridge(tenant, broker)
    inward.wait_for(state="active")
    inward.post("pause")
    wait_for(2, lambda: broker.log.read_text().count("Client customer disconnected"), "the bridge pauses")
    device.publish("login", 50)
    device.wait()
    assert inward.post("test")["ok"]
    outward, backend = bridge(tenant, broker, "out"), tenant.device()
    backend.publish("login/down", 1)
    outward.wait_for(delivered=1)
    inward.post("resume")
    inward.wait_for(delivered=50)
    inward.assert_sum(50)

    def is_told() -> bool:
        backend.publish("login/down", 1)
        status = inward.status()
        return status["state"] == "failing" and "the same username" in status["last_error"]["message"]

    wait_for(True, is_told, "the bridge says that it is pushed out")
    outward.assert_sum(backend.sent)
    for integration in (inward, outward):
        world.dev.api("DELETE", integration.path)
    broker.kill()


def huge_message(world: World) -> None:
    """An inbound message that is larger than any tenant's limit is dropped and counted, and the next ones arrive."""
    broker = Mosquitto(18898, "message_size_limit 0")
    for index, version in enumerate(("5", "3.1.1")):
        inward, device = bridge(Tenant(world.dev, f"huge{index}"), broker, version=version), device_at(broker)
        device.publish(f"huge{index}", 1, size=18 << 20)
        device.publish(f"huge{index}", 10)
        inward.wait_for(state="active", delivered=10, dropped=1)
        inward.assert_sum(11)
        device.client.disconnect()
    broker.kill()


def version_3(world: World) -> None:
    """In MQTT 3.1.1, a pause copies no retained message again, and a subscription with only QoS 0 is told."""
    broker = Mosquitto(18900, "max_qos 0")
    device = device_at(broker)
    device.publish("three", 1, retain=True)
    device.wait()
    inward = bridge(Tenant(world.dev, "three"), broker, version="3.1.1")
    inward.wait_for(delivered=1)
    assert "only QoS 0" in inward.status()["notice"]
    inward.post("pause")
    wait_for(2, lambda: broker.log.read_text().count("Received DISCONNECT"), "the bridge pauses")
    inward.post("resume")
    inward.wait_for(state="active")
    device.publish("three", 1)
    inward.wait_for(delivered=2)
    assert broker.log.read_text().count("Received SUBSCRIBE") == 1
    assert "only QoS 0" in inward.status()["notice"]
    inward.assert_sum(2)
    broker.kill()
