"""Follows the guide to Telegraf and Node-RED in the current folder, and fails if a message is not stored.

`.ci/consumers` starts Tessera and PostgreSQL for it, and puts the programs on the PATH.
"""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from paho.mqtt.client import Client
from paho.mqtt.enums import CallbackAPIVersion, MQTTProtocolVersion

GUIDE = Path(__file__).parents[2] / "docs/integrations.md"
HEADING = "## Telegraf and Node-RED"
MESSAGES_PER_SECOND = 50
PAYLOAD_BYTES = 256
# This only ends a wait that would never end.
WAIT_SECONDS_MAX = 180


@dataclass
class Consumer:
    client_id: str
    command: list[str]
    table: str
    # The SQL expression for the number that a device has given its message.
    number: str
    process: subprocess.Popen[bytes] = field(init=False)

    def start(self) -> None:
        with open(f"{self.client_id}.log", "a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log)

    def end(self, by: signal.Signals) -> None:
        self.process.send_signal(by)
        self.process.wait(WAIT_SECONDS_MAX)

    def is_subscribed(self) -> bool:
        return "sensors/#" in output_of("tessera", "client", "subscriptions", "plant", self.client_id)

    def stored(self) -> int:
        """The number of different messages in its table. It is 0 while the table does not exist."""
        return int(output_of("psql", "-Atc", f"select count(distinct {self.number}) from {self.table}") or 0)


class Devices:
    """An MQTT 3.1.1 and an MQTT 5 device that take turns. After a reconnect, they repeat what was not acknowledged."""

    def __init__(self) -> None:
        self.clients = [self.connect(version) for version in (MQTTProtocolVersion.MQTTv311, MQTTProtocolVersion.MQTTv5)]
        self.sent = 0

    @staticmethod
    def connect(version: MQTTProtocolVersion) -> Client:
        client = Client(CallbackAPIVersion.VERSION2, client_id=version.name, protocol=version)
        client.username_pw_set("plant.sensor-1", Path("sensor-1.secret").read_text().strip())
        client.reconnect_delay_set(1, 1)
        client.connect("127.0.0.1", ready("mqtt_port"))
        client.loop_start()
        wait_until(f"the device {version.name} is connected", client.is_connected)
        return client

    def send(self, seconds: int) -> None:
        begin = time.time()
        for step in range(1, seconds * MESSAGES_PER_SECOND + 1):
            due = begin + step / MESSAGES_PER_SECOND
            time.sleep(max(0, due - time.time()))
            payload = json.dumps({"time": int(due * 1000), "number": self.sent, "temperature": 21.5}).ljust(PAYLOAD_BYTES)
            self.clients[self.sent % len(self.clients)].publish("sensors/sensor-1/climate", payload, qos=1)
            self.sent += 1


def main() -> None:
    subprocess.run(["bash", "-euo", "pipefail", "-c", code_block("sh")], check=True, stdout=subprocess.DEVNULL)
    os.environ.update(
        MQTT_URL=f"mqtt://127.0.0.1:{ready('mqtt_port')}",
        MQTT_USERNAME="plant.consumer",
        MQTT_PASSWORD=Path("consumer.secret").read_text().strip(),
    )
    telegraf, node_red = configure_telegraf(), configure_node_red()
    for consumer in (telegraf, node_red):
        consumer.start()
        wait_until(f"{consumer.client_id} has subscribed", consumer.is_subscribed)
    devices = Devices()

    send_through_a_stop(devices, node_red)
    expect_all_stored(devices, telegraf, node_red)
    node_red.end(signal.SIGTERM)

    send_through_kills(devices, telegraf)
    expect_all_stored(devices, telegraf)
    telegraf.end(signal.SIGTERM)


def configure_telegraf() -> Consumer:
    Path("telegraf.conf").write_text(code_block("toml"))
    return Consumer("telegraf", ["telegraf", "--config", "telegraf.conf"], "readings", "number")


def configure_node_red() -> Consumer:
    subprocess.run(["psql", "-qc", code_block("sql")], check=True)
    Path("flows.json").write_text(code_block("json"))
    Path("flows_cred.json").write_text(code_block("json", position=1))
    # Node-RED would download `pg`, but this test has no network.
    installed = Path(shutil.which("node-red") or sys.exit("node-red is not on the PATH")).parents[2]
    shutil.copy(installed / "package.json", ".")
    Path("node_modules").mkdir()
    Path("node_modules/pg").symlink_to(installed / "node_modules/pg")
    command = ["node-red", "--userDir", ".", "--no-telemetry", "--define", "uiHost=127.0.0.1", "flows.json"]
    return Consumer("node-red", command, "messages", "payload->'number'")


def send_through_a_stop(devices: Devices, node_red: Consumer) -> None:
    devices.send(seconds=20)
    # Node-RED acknowledges before it writes, so it would itself lose a message that it holds at its end.
    expect_all_stored(devices, node_red)
    node_red.end(signal.SIGTERM)
    devices.send(seconds=31)
    node_red.start()
    devices.send(seconds=39)


def send_through_kills(devices: Devices, telegraf: Consumer) -> None:
    devices.send(seconds=25)
    telegraf.end(signal.SIGKILL)
    telegraf.start()
    devices.send(seconds=30)
    # Telegraf stalls if it tries to reconnect while the node is down, as the guide says. It is paused, so that chance does
    # not decide whether it tries.
    telegraf.process.send_signal(signal.SIGSTOP)
    killed = ready("node_pids")
    os.kill(killed[0], signal.SIGKILL)
    devices.send(seconds=5)
    wait_until("the node has been started again", lambda: ready("node_pids") != killed)
    wait_until("the devices are back", lambda: all(client.is_connected() for client in devices.clients))
    telegraf.process.send_signal(signal.SIGCONT)
    devices.send(seconds=30)


def expect_all_stored(devices: Devices, *consumers: Consumer) -> None:
    try:
        wait_until("every message is stored", lambda: all(consumer.stored() == devices.sent for consumer in consumers))
    finally:
        for consumer in consumers:
            print(f"{consumer.client_id} has stored {consumer.stored()} of {devices.sent} messages", flush=True)


def wait_until(what: str, holds: Callable[[], bool]) -> None:
    deadline = time.monotonic() + WAIT_SECONDS_MAX
    while not holds():
        if time.monotonic() > deadline:
            sys.exit(f"not true after {WAIT_SECONDS_MAX} s: {what}")
        time.sleep(0.5)


def code_block(language: str, position: int = 0) -> str:
    """One of the section's blocks in this language."""
    _, section = GUIDE.read_text().split(HEADING)
    return str(re.findall(rf"^```{language}\n(.*?)^```", section, re.MULTILINE | re.DOTALL)[position])


def ready(name: str) -> Any:
    return json.loads(Path(os.environ["TESSERA_CONTEXT"]).read_text())[name]


def output_of(*command: str) -> str:
    return subprocess.run(command, check=False, capture_output=True, text=True).stdout


if __name__ == "__main__":
    main()
