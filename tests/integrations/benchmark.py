"""Measures the worker: its messages per CPU-second into PostgreSQL beside Telegraf, and the memory of idle integrations.

usage: benchmark.py path/to/tessera
"""

import os
import subprocess
import sys
import time
from pathlib import Path

from installation import Installation
from targets import SECRET, Postgresql, make_certificate
from tenant import Device, Tenant
from waiting import wait_for

DEVICES = 20
MESSAGES = 60_000
MESSAGES_PER_SECOND = 2_000
ROUNDS = 3
IDLE_SECONDS = 30


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def resident_megabytes(pid: int) -> float:
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 1e6


def start_telegraf(tenant: Tenant, database: Postgresql) -> subprocess.Popen[bytes]:
    """It acknowledges after the commit, as the worker does. Both use TLS to the database."""
    Path("telegraf.conf").write_text(f"""
        [agent]
        omit_hostname = true
        [[inputs.mqtt_consumer]]
        servers = ["mqtt://127.0.0.1:{tenant.dev.ready["mqtt_port"]}"]
        username = "{tenant.slug}.device"
        password = "{tenant.secret}"
        topics = ["{tenant.slug}/#"]
        qos = 1
        persistent_session = true
        client_id = "telegraf"
        name_override = "telegraf"
        data_format = "json"
        [[outputs.postgresql]]
        connection = "host=127.0.0.1 port={database.port} user=customer password={SECRET} dbname=postgres sslmode=require"
        """)
    database.sql("create table telegraf (time timestamp, topic text, number double precision)")
    telegraf = subprocess.Popen(["telegraf", "--quiet", "--config", "telegraf.conf"])

    def is_subscribed() -> bool:
        clients = tenant.dev.api("GET", f"{tenant.path}/clients")["data"]
        return any(client["client_id"] == "telegraf" and client["subscriptions"] for client in clients)

    wait_for(True, is_subscribed, "Telegraf subscribes")
    return telegraf


def publish_evenly(devices: list[Device], destination: str) -> None:
    start = time.monotonic()
    for number in range(MESSAGES):
        time.sleep(max(0, start + number / MESSAGES_PER_SECOND - time.monotonic()))
        devices[number % DEVICES].publish(destination, 1)


def compare_with_telegraf(dev: Installation, database: Postgresql) -> None:
    """Both consume the same messages at the same time."""
    tenant = Tenant(dev, "worker")
    tenant.integrate(database)
    telegraf = start_telegraf(tenant, database)
    pids = {"worker": dev.ready["worker_pid"], "telegraf": telegraf.pid}
    devices = [tenant.device(f"device-{index}") for index in range(DEVICES)]
    for _ in range(ROUNDS):
        database.sql("truncate worker, telegraf")
        before = {name: cpu_seconds(pid) for name, pid in pids.items()}
        publish_evenly(devices, tenant.slug)
        wait_for([MESSAGES] * 2, lambda: [int(database.sql(f"select count(*) from {name}")) for name in pids], "rows")
        rates = {name: round(MESSAGES / (cpu_seconds(pid) - before[name])) for name, pid in pids.items()}
        print(f"messages per CPU-second: {rates}, ratio {rates['worker'] / rates['telegraf']:.2f}")
    telegraf.terminate()


def measure_idle(dev: Installation, database: Postgresql) -> None:
    tenants = [Tenant(dev, f"idle-{index}") for index in range(100)]
    target = database.target("worker")
    for integration in [tenant.put(f"idle-{index}", target, wait=False) for tenant in tenants for index in range(10)]:
        integration.wait_for(state="active")
    worker = dev.ready["worker_pid"]
    before = cpu_seconds(worker)
    time.sleep(IDLE_SECONDS)
    load = (cpu_seconds(worker) - before) / IDLE_SECONDS
    print(f"1,000 idle integrations of 100 tenants: {resident_megabytes(worker):.0f} MB, {load:.1%} of a core")


def main(binary: str) -> None:
    make_certificate()
    Path("dev").mkdir()
    with Installation(Path(binary), Path.cwd() / "dev") as dev:
        database = Postgresql(15432)
        compare_with_telegraf(dev, database)
        measure_idle(dev, database)


if __name__ == "__main__":
    main(sys.argv[1])
