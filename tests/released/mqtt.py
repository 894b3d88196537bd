"""A small MQTT client for `make` and `make-cluster`. It can stop in the middle of a QoS 2 exchange."""

import base64
import hashlib
import hmac
import socket
import ssl
import struct
from dataclasses import dataclass, field

V311 = 4
V5 = 5
CONNACK, PUBLISH, PUBACK, PUBREC, SUBACK, AUTH = 2, 3, 4, 5, 9, 15
SCRAM = "SCRAM-SHA-256"


def text(value: str | bytes) -> bytes:
    data = value.encode() if isinstance(value, str) else value
    return struct.pack(">H", len(data)) + data


def varint(value: int) -> bytes:
    out = bytearray()
    while True:
        value, digit = divmod(value, 128)
        out.append(digit | (0x80 if value else 0))
        if not value:
            return bytes(out)


def with_length(data: bytes) -> bytes:
    return varint(len(data)) + data


def authentication(data: str) -> bytes:
    """The properties with a message of SCRAM."""
    return b"\x15" + text(SCRAM) + b"\x16" + text(data)


def scram_client_key(secret: str, challenge: str) -> bytes:
    _nonce, salt, rounds = (part[2:] for part in challenge.split(","))
    salted = hashlib.pbkdf2_hmac("sha256", secret.encode(), base64.b64decode(salt), int(rounds))
    return hmac.digest(salted, b"Client Key", "sha256")


def scram_proof(key: bytes, greeting: str, challenge: str) -> str:
    """The client's second message (RFC 5802, 3)."""
    unproven = f"c=biws,{challenge.split(',')[0]}"
    signature = hmac.digest(hashlib.sha256(key).digest(), f"{greeting},{challenge},{unproven}".encode(), "sha256")
    return f"{unproven},p={base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True))).decode()}"


@dataclass
class Will:
    topic: str
    payload: str
    delay_seconds: int = 0


@dataclass
class Client:
    """One connection. It does not acknowledge messages automatically."""

    port: int
    username: str
    password: str
    client_id: str
    version: int = V5
    clean: bool = False
    # MQTT 5: how many QoS 1 and 2 messages may be unacknowledged.
    window: int = 100
    will: Will | None = None
    # With a client certificate in it, the user name and the password may be empty.
    tls: ssl.SSLContext | None = None
    by_scram: bool = False
    scram_key: bytes = field(init=False, default=b"")
    stream: socket.socket = field(init=False)
    packet_id: int = field(init=False, default=100)

    def __post_init__(self) -> None:
        self.stream = socket.create_connection(("127.0.0.1", self.port), timeout=20)
        if self.tls:
            self.stream = self.tls.wrap_socket(self.stream, server_hostname="127.0.0.1")
        sends_password = bool(self.password) and not self.by_scram
        flags = (0xC0 if sends_password else 0) | (0x02 if self.clean else 0)
        properties = b"\x11\xff\xff\xff\xff" + b"\x21" + struct.pack(">H", self.window)
        scram_greeting = f"n={self.username},r=nonce"
        if self.by_scram:
            properties += authentication(f"n,,{scram_greeting}")
        body = text("MQTT") + bytes([self.version])
        after = text(self.client_id)
        if self.will:
            flags |= 0x2C  # QoS 1, retained
            delay = b"\x18" + struct.pack(">I", self.will.delay_seconds)
            after += with_length(delay) if self.version == V5 else b""
            after += text(self.will.topic) + text(self.will.payload)
        body += bytes([flags]) + struct.pack(">H", 0)
        body += with_length(properties) if self.version == V5 else b""
        after += text(self.username) + text(self.password) if sends_password else b""
        self.send(0x10, body + after)
        if self.by_scram:
            answer = self.expect(AUTH)
            challenge = answer[answer.index(b"r=nonce") :].decode()
            self.scram_key = scram_client_key(self.password, challenge)
            proof = scram_proof(self.scram_key, scram_greeting, challenge)
            self.send(AUTH << 4, b"\x18" + with_length(authentication(proof)))
        packet = self.expect(CONNACK)
        assert packet[1] == 0, f"{self.client_id}: CONNACK {packet[1]:#x}"

    def send(self, first: int, body: bytes) -> None:
        self.stream.sendall(bytes([first]) + with_length(body))

    def read_exactly(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            part = self.stream.recv(size - len(data))
            assert part, f"{self.client_id}: closed by the server"
            data += part
        return data

    def read(self) -> tuple[int, bytes]:
        first = self.read_exactly(1)[0]
        size = shift = 0
        while True:
            byte = self.read_exactly(1)[0]
            size |= (byte & 0x7F) << shift
            shift += 7
            if not byte & 0x80:
                return first >> 4, self.read_exactly(size)

    def expect(self, kind: int) -> bytes:
        """Reads until a packet of this kind comes and returns its body. Ignores other packets."""
        while True:
            found, body = self.read()
            if found == kind:
                return body

    def subscribe(self, *filters: tuple[str, int], identifier: int = 0) -> None:
        """Subscribes to filters. Each has its options byte."""
        self.packet_id += 1
        properties = b"\x0b" + varint(identifier) if identifier else b""
        body = struct.pack(">H", self.packet_id)
        body += with_length(properties) if self.version == V5 else b""
        body += b"".join(text(name) + bytes([options]) for name, options in filters)
        self.send(0x82, body)
        codes = self.expect(SUBACK)[-len(filters) :]
        assert max(codes) < 0x80, f"{self.client_id}: SUBACK {codes!r}"

    def publish(
        self,
        topic: str,
        payload: str | bytes,
        qos: int = 1,
        retain: bool = False,
        properties: bytes = b"",
        packet_id: int = 0,
    ) -> None:
        """Publishes, and waits for PUBACK or PUBREC. A PUBREL is never sent."""
        self.packet_id += 1
        number = packet_id or self.packet_id
        body = text(topic) + (struct.pack(">H", number) if qos else b"")
        body += with_length(properties) if self.version == V5 else b""
        body += payload.encode() if isinstance(payload, str) else payload
        self.send(0x30 | qos << 1 | int(retain), body)
        if qos:
            self.expect(PUBACK if qos == 1 else PUBREC)

    def receive(self) -> int:
        """Receives a message without acknowledging it. Returns its packet identifier."""
        body = self.expect(PUBLISH)
        at = 2 + int.from_bytes(body[:2], "big")
        return int.from_bytes(body[at : at + 2], "big")

    def acknowledge(self, kind: int, packet_id: int) -> None:
        self.send(kind << 4, struct.pack(">H", packet_id))
