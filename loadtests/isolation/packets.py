"""MQTT 5 packets as bytes, as far as the attempts need them."""

import struct
from collections.abc import Iterable
from dataclasses import dataclass, field
from enum import IntEnum


class Kind(IntEnum):
    """The packet types."""

    CONNECT = 1
    CONNACK = 2
    PUBLISH = 3
    PUBACK = 4
    PUBREC = 5
    PUBREL = 6
    PUBCOMP = 7
    SUBSCRIBE = 8
    SUBACK = 9
    UNSUBSCRIBE = 10
    UNSUBACK = 11
    PINGREQ = 12
    PINGRESP = 13
    DISCONNECT = 14
    AUTH = 15


class Reason(IntEnum):
    """Reason codes that the attempts compare. A code from 0x80 on is a refusal."""

    SUCCESS = 0x00
    NO_MATCHING_SUBSCRIBERS = 0x10
    UNSPECIFIED_ERROR = 0x80
    CLIENT_IDENTIFIER_NOT_VALID = 0x85
    NOT_AUTHORIZED = 0x87
    SESSION_TAKEN_OVER = 0x8E
    PACKET_IDENTIFIER_NOT_FOUND = 0x92


class Property(IntEnum):
    """The properties that the attempts send or read."""

    RESPONSE_TOPIC = 0x08
    CORRELATION_DATA = 0x09
    SESSION_EXPIRY = 0x11
    ASSIGNED_CLIENT_ID = 0x12
    WILL_DELAY = 0x18
    TOPIC_ALIAS = 0x23
    USER = 0x26


# How long the value of each property is. The others begin with their length.
NUMBER_BYTES = {0x01: 1, 0x17: 1, 0x19: 1, 0x24: 1, 0x25: 1, 0x28: 1, 0x29: 1, 0x2A: 1}
NUMBER_BYTES |= {0x13: 2, 0x21: 2, 0x22: 2, 0x23: 2, 0x02: 4, 0x11: 4, 0x18: 4, 0x27: 4}
SUBSCRIPTION_IDENTIFIER = 0x0B

Properties = list[tuple[int, bytes]]


@dataclass(frozen=True)
class Message:
    """A PUBLISH that a device received."""

    topic: str
    payload: bytes
    qos: int
    packet_id: int
    properties: Properties


@dataclass(frozen=True)
class Will:
    """What the server publishes, at QoS 1, if the connection is lost."""

    topic: str
    text: str
    delay_seconds: int = 0
    retain: bool = False


@dataclass(frozen=True)
class Hello:
    """The content of a CONNECT."""

    username: str
    password: str
    client_id: str = ""
    clean: bool = True
    expiry_seconds: int = 0
    will: Will | None = None


@dataclass(frozen=True)
class ConnAck:
    """The content of a CONNACK, or of a DISCONNECT in its place."""

    reason: int
    session_present: bool = False
    properties: Properties = field(default_factory=list)


def variable(number: int) -> bytes:
    """A Variable Byte Integer."""
    out = bytearray()
    while True:
        number, digit = divmod(number, 128)
        out.append(digit | (0x80 if number else 0))
        if not number:
            return bytes(out)


def text(value: str | bytes) -> bytes:
    """A string or binary data, with its length before it."""
    data = value.encode() if isinstance(value, str) else value
    return struct.pack(">H", len(data)) + data


def properties(values: Iterable[tuple[int, bytes]] = ()) -> bytes:
    """Properties with their length. The values are encoded already."""
    data = b"".join(bytes([name]) + value for name, value in values)
    return variable(len(data)) + data


def packet(kind: Kind, body: bytes, flags: int = 0) -> bytes:
    return bytes([kind << 4 | flags]) + variable(len(body)) + body


def connect(hello: Hello, will_payload: bytes) -> bytes:
    """A CONNECT without keep alive."""
    flags = 0xC0 | (0x02 if hello.clean else 0)
    expiry = struct.pack(">I", hello.expiry_seconds)
    last = b""
    if hello.will:
        flags |= 0x0C | (0x20 if hello.will.retain else 0)
        delay = struct.pack(">I", hello.will.delay_seconds)
        last = properties([(Property.WILL_DELAY, delay)])
        last += text(hello.will.topic) + text(will_payload)
    head = text("MQTT") + bytes([5, flags, 0, 0])
    head += properties([(Property.SESSION_EXPIRY, expiry)])
    return packet(Kind.CONNECT, head + text(hello.client_id) + last + text(hello.username) + text(hello.password))


def publish(topic: str | bytes, payload: bytes, qos: int, packet_id: int, retain: bool, more: bytes) -> bytes:
    """`more` has the encoded properties."""
    identifier = struct.pack(">H", packet_id) if qos else b""
    return packet(Kind.PUBLISH, text(topic) + identifier + more + payload, qos << 1 | int(retain))


class Reader:
    """Reads the fields of a packet's body one after the other."""

    def __init__(self, body: bytes) -> None:
        self.rest = body

    def take(self, size: int) -> bytes:
        taken, self.rest = self.rest[:size], self.rest[size:]
        return taken

    def number(self, size: int) -> int:
        return int.from_bytes(self.take(size), "big")

    def variable(self) -> int:
        number = shift = 0
        while True:
            byte = self.number(1)
            number |= (byte & 0x7F) << shift
            shift += 7
            if not byte & 0x80:
                return number

    def text(self) -> bytes:
        return self.take(self.number(2))

    def reason(self) -> int:
        """A reason code that is left out means success."""
        return self.number(1)

    def properties(self) -> Properties:
        inner = Reader(self.take(self.variable()))
        found: Properties = []
        while inner.rest:
            name = inner.number(1)
            if name == SUBSCRIPTION_IDENTIFIER:
                found.append((name, variable(inner.variable())))
            elif name == Property.USER:
                found.append((name, text(inner.text()) + text(inner.text())))
            elif name in NUMBER_BYTES:
                found.append((name, inner.take(NUMBER_BYTES[name])))
            else:
                found.append((name, text(inner.text())))
        return found


def read_message(flags: int, body: bytes) -> Message:
    reader = Reader(body)
    topic, qos = reader.text().decode(), flags >> 1 & 3
    packet_id = reader.number(2) if qos else 0
    found = reader.properties()
    return Message(topic, reader.rest, qos, packet_id, found)


def read_connack(body: bytes) -> ConnAck:
    reader = Reader(body)
    session_present = reader.number(1) == 1
    return ConnAck(reader.reason(), session_present, reader.properties())
