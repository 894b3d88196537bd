"""A small backend.

It provisions a tenant and a device, follows the device's presence, and sends it each line of the standard input as a
command. ../README.md says how to run it.
"""

import asyncio
import os
import sys
from collections.abc import AsyncIterable, Awaitable, Callable, Iterator
from contextlib import contextmanager
from functools import partial
from itertools import cycle

from paho.mqtt.client import Client, MQTTMessage
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties

from tessera_sdk import ApiError, AsyncMessageClient, AsyncTessera, Login, TransportError, models, mqtt

DEVICE = "pump-1"
ATTEMPTS_MAX = 60


async def main(tenant: str) -> None:
    node_urls, mqtt_urls = os.environ["TESSERA_NODE_URLS"].split(","), os.environ["TESSERA_MQTT_URLS"].split(",")
    async with AsyncTessera.from_env() as tessera:
        await tessera.create_tenant(slug=tenant, plan="pro")
        device = await create_login(tessera, tenant, DEVICE, reads="commands/{username}", writes="answers/{username}")
        backend = await create_login(tessera, tenant, "backend", reads="answers/+", writes="commands/+")

        # The stream is open before the device connects, so it has every event.
        events = tessera.stream_events(tenant, client_id=DEVICE)
        await patiently(events.open)
        with simulated_device(mqtt_urls, device):
            async with AsyncMessageClient(node_urls, backend) as nodes, asyncio.TaskGroup() as tasks:
                presence = tasks.create_task(follow_presence(events))
                await send_commands(nodes)
                presence.cancel()

        await patiently(partial(delete_tenant, tessera, tenant))


async def create_login(tessera: AsyncTessera, tenant: str, username: str, *, reads: str, writes: str) -> Login:
    policy: models.Policy = {
        "statements": [
            {"effect": "allow", "actions": ["subscribe"], "topics": [reads]},
            {"effect": "allow", "actions": ["publish"], "topics": [writes]},
        ]
    }
    created = await tessera.create_credential(tenant, username=username, policy=policy, wait="applied")
    return created.data


async def follow_presence(events: AsyncIterable[models.Event]) -> None:
    """The stream resumes by itself, so nothing is missed while a server is away."""
    async for event in events:
        match event["type"]:
            case "tessera.client.connected.v1":
                print(f"{DEVICE} is online", flush=True)
            case "tessera.client.disconnected.v1":
                print(f"{DEVICE} is offline", flush=True)


async def send_commands(nodes: AsyncMessageClient) -> None:
    async def ask(command: str) -> str | None:
        answer = await nodes.request(
            f"commands/{DEVICE}", command, response_topic=f"answers/{DEVICE}", timeout_seconds=5
        )
        return answer.data.get("payload")

    while line := await asyncio.to_thread(sys.stdin.readline):
        # The SDK cannot know that these commands do no harm twice, so sending them again is up to us.
        answer = await patiently(partial(ask, line.rstrip("\n")))
        print(f"{DEVICE} answered: {answer}", flush=True)


async def delete_tenant(tessera: AsyncTessera, tenant: str) -> None:
    """An earlier attempt may have done it, so a tenant that is gone is as good."""
    try:
        await tessera.delete_tenant(tenant)
    except ApiError as error:
        if error.code != "not_found":
            raise


async def patiently[T](action: Callable[[], Awaitable[T]]) -> T:
    """Tries again while the device reconnects, a node does not have the new tenant yet, or a server is away."""
    for attempt in range(1, ATTEMPTS_MAX):
        try:
            return await action()
        except (ApiError, TransportError) as error:
            if isinstance(error, ApiError) and not is_temporary(error):
                raise
            print(f"attempt {attempt} has failed: {error}", file=sys.stderr)
        await asyncio.sleep(1)
    return await action()


def is_temporary(error: ApiError) -> bool:
    return error.status >= 500 or error.code in ("no_receivers", "unauthenticated", "event_log_off")


@contextmanager
def simulated_device(urls: list[str], login: Login) -> Iterator[None]:
    """Stands in for the real device. When it cannot connect, it goes on to the next node."""
    nodes = cycle(urls)
    client = mqtt.paho_client(next(nodes), login, client_id=DEVICE)
    client.reconnect_delay_set(max_delay=1)
    client.on_connect_fail = lambda *_: client.connect_async(*mqtt.address(next(nodes)))
    client.on_connect = lambda *_: subscribe(client)
    client.on_message = answer_command
    client.loop_start()
    try:
        yield
    finally:
        client.disconnect()
        client.loop_stop()


def subscribe(client: Client) -> None:
    client.subscribe(f"commands/{DEVICE}", qos=1)


def answer_command(client: Client, _data: object, command: MQTTMessage) -> None:
    response_topic = getattr(command.properties, "ResponseTopic", None)
    correlation_data = getattr(command.properties, "CorrelationData", None)
    if response_topic and correlation_data:
        properties = Properties(PacketTypes.PUBLISH)  # type: ignore[no-untyped-call]
        properties.CorrelationData = correlation_data
        client.publish(response_topic, b"done: " + command.payload, qos=1, properties=properties)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: backend.py TENANT")
    asyncio.run(main(sys.argv[1]))
