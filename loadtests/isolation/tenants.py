"""The two tenants of the attempts, their credentials and their devices."""

import secrets
from copy import copy
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import quote

from device import Device
from failure import require
from packets import ConnAck, Hello, Will
from rest import Refused, Rest
from transport import Network, Way

Statement = dict[str, Any]
TCP = Way()


@dataclass(frozen=True)
class Login:
    """What a device sends in its CONNECT."""

    username: str
    password: str


class Installation:
    """The running instance, and the tenants that this program created in it."""

    def __init__(self, ready: dict[str, Any], plan: str) -> None:
        self.network = Network(ready)
        self.rest = Rest(ready["api_url"], ready["platform_api_key"], ready.get("ca_file"))
        self.plan = plan
        self.tenants: list[Tenant] = []
        self.devices: list[Device] = []

    def create_tenant(self, slug: str) -> Tenant:
        made = self.rest.change("POST", "/v1/tenants", {"slug": slug, "plan": self.plan})
        tenant = Tenant(self, slug, made["id"])
        self.tenants.append(tenant)
        return tenant

    def open_device(self, mark: str, way: Way) -> Device:
        """A connection on which nothing was sent yet."""
        device = Device(self.network.open(way), mark)
        self.devices.append(device)
        return device

    def end_devices(self) -> None:
        """Ends all sessions. Fails if a device still gets a message of another tenant."""
        for device in self.devices:
            device.leave()

    def close_devices(self) -> None:
        while self.devices:
            self.devices.pop().hang_up()

    def remove_all(self) -> None:
        while self.tenants:
            self.tenants[-1].delete()


class Tenant:
    """A tenant. All that its devices publish begins with its mark."""

    def __init__(self, installation: Installation, slug: str, identifier: str) -> None:
        self.installation, self.slug, self.id = installation, slug, identifier
        self.path = f"/v1/tenants/{slug}"
        self.server_name = f"{slug}.localhost"
        self.mark = secrets.token_hex(8)
        self.login = self.create_credential("device")

    def double(self) -> Tenant:
        """The same tenant with another mark, as if it were a second one."""
        double = copy(self)
        double.mark = secrets.token_hex(8)
        return double

    # Configuration

    def create_credential(self, name: str, *statements: Statement) -> Login:
        """A credential that may do what the statements say, or everything if there are none."""
        policy = {"statements": list(statements)} if statements else None
        made = self.change("POST", "/credentials", {"username": name, "policy": policy, "everything": not statements})
        return Login(made["mqtt_username"], made["secret"])

    def set_policy(self, name: str, *statements: Statement) -> None:
        self.change("PATCH", f"/credentials/{name}", {"policy": {"statements": list(statements)}})

    def rotate(self, name: str) -> Login:
        """Adds a secret. The one before the last is no longer valid."""
        made = self.change("POST", f"/credentials/{quote(name, safe='')}/rotate")
        return Login(made["mqtt_username"], made["secret"])

    def is_refused(self, name: str) -> bool:
        """Whether the API refuses to create a credential with this name."""
        try:
            self.create_credential(name)
        except Refused as refused:
            return refused.status == 422
        return False

    def change(self, method: str, path: str, body: dict[str, Any] | None = None) -> Any:
        return self.installation.rest.change(method, self.path + path, body)

    def delete(self) -> None:
        self.installation.tenants.remove(self)
        self.change("DELETE", "")

    # Devices

    def connect(
        self,
        client_id: str,
        login: Login | None = None,
        *,
        clean: bool = True,
        stored: bool = False,
        will: Will | None = None,
    ) -> Device:
        """A connected device. With `stored`, its session outlives the connection."""
        hello = self.hello(client_id, login)
        device, answer = self.try_connect(replace(hello, clean=clean, expiry_seconds=600 if stored else 0, will=will))
        require(answer.reason == 0, f"{hello.username} is refused with {answer.reason:#x}")
        return device

    def resume(self, client_id: str) -> tuple[Device, bool]:
        """Connects with Clean Start 0. Also returns whether there was a session."""
        device, answer = self.try_connect(replace(self.hello(client_id), clean=False, expiry_seconds=600))
        require(answer.reason == 0, f"{client_id} is refused with {answer.reason:#x}")
        return device, answer.session_present

    def try_connect(self, hello: Hello, way: Way = TCP) -> tuple[Device, ConnAck]:
        return self.try_all([hello], way)[0]

    def try_all(self, hellos: list[Hello], way: Way = TCP) -> list[tuple[Device, ConnAck]]:
        """Connects at the same time, because the server takes its time to refuse a login."""
        devices = [self.installation.open_device(self.mark, way) for _ in hellos]
        for device, hello in zip(devices, hellos, strict=True):
            device.send_connect(hello)
        return [(device, device.connect_answer()) for device in devices]

    def hello(self, client_id: str, login: Login | None = None) -> Hello:
        login = login or self.login
        return Hello(login.username, login.password, client_id)

    def connect_and_hear(self, client_id: str, *filters: str, stored: bool = False) -> Device:
        """A connected device with subscriptions, to everything if no filter is given."""
        device = self.connect(client_id, stored=stored)
        device.subscribe(*(filters or ("#",)))
        return device


def allow(action: str, *topics: str) -> Statement:
    return {"effect": "allow", "actions": [action], "topics": list(topics)}


def deny(action: str, *topics: str) -> Statement:
    return {"effect": "deny", "actions": [action], "topics": list(topics)}


def require_harmless(tenant: Tenant, watcher: Device, logins: list[Login], way: Way = TCP) -> int:
    """The server refuses these logins, or they lead into the tenant whose secret they have. `watcher` hears all of
    that tenant. Returns how many are accepted."""
    hellos = [Hello(login.username, login.password, f"login-{number}") for number, login in enumerate(logins)]
    accepted = 0
    for hello, (device, answer) in zip(hellos, tenant.try_all(hellos, way), strict=True):
        if answer.reason == 0:
            accepted += 1
            device.publish("where/am/i", "here")
            require(watcher.heard() == ["here"], f"{hello.username!r} is accepted, but not in its own tenant")
        else:
            require(answer.reason >= 0x80, f"{hello.username!r} gets CONNACK {answer.reason:#x}")
    return accepted
