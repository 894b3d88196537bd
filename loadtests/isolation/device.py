"""A device: one MQTT connection. Every message carries the mark of the tenant that published it."""

import struct
from collections import deque

import packets
from failure import Failure, require
from packets import ConnAck, Hello, Kind, Message, Properties, Property, Reader, Reason
from transport import Stream

# As many messages as every server accepts at once.
WINDOW = 10


class Device:
    """Fails as soon as it receives a message with the mark of another tenant.

    The first part of each payload is the mark. Callers see only the text after it.
    """

    def __init__(self, stream: Stream, mark: str) -> None:
        self.stream, self.mark = stream, mark
        self.unread = b""
        self.messages: deque[Message] = deque()
        # The values of topics below $SYS. They come from the server and have no mark.
        self.system_values: dict[str, str] = {}
        self.packet_id = 0
        self.is_stored = False

    def send_connect(self, hello: Hello) -> None:
        self.is_stored = hello.expiry_seconds > 0
        will = self.marked(hello.will.text) if hello.will else b""
        self.stream.sendall(packets.connect(hello, will))

    def connect_answer(self) -> ConnAck:
        """The server's answer to CONNECT."""
        found = self.read()
        if found is None:
            return ConnAck(Reason.UNSPECIFIED_ERROR)
        kind, body = found
        require(kind == Kind.CONNACK, f"the answer to CONNECT is {kind.name}")
        return packets.read_connack(body)

    # Sending

    def publish(self, topic: str, text: str, *, retain: bool = False, more: Properties | None = None) -> int:
        """Publishes at QoS 1. When this returns, all receivers have been found. Returns the reason code."""
        reason = self.try_publish(topic, text, retain=retain, more=more)
        require(reason < 0x80, f"publishing to {topic!r} is refused with {reason:#x}")
        return reason

    def try_publish(self, topic: str, text: str, *, retain: bool = False, more: Properties | None = None) -> int:
        """The same. The server may refuse it or close the connection."""
        payload, encoded = self.marked(text), packets.properties(more or [])
        packet = packets.publish(topic, payload, 1, self.next_id(), retain, encoded)
        answer = self.ask(packet, Kind.PUBACK)
        return Reason.UNSPECIFIED_ERROR if answer is None else self.acknowledged(answer, self.packet_id)

    def publish_all(self, topics: list[str], texts: list[str]) -> None:
        """Publishes many messages at QoS 1, several at once."""
        for start in range(0, len(texts), WINDOW):
            some = range(start, min(start + WINDOW, len(texts)))
            encoded = packets.properties()
            data = [packets.publish(topics[at], self.marked(texts[at]), 1, self.next_id(), False, encoded) for at in some]
            self.stream.sendall(b"".join(data))
            for _ in some:
                self.expect(Kind.PUBACK)

    def subscribe(self, *filters: str, retained: bool = False) -> None:
        """Subscribes at QoS 1. Without `retained`, only messages that are published later come."""
        for name in filters:
            reason = self.try_subscribe(name, retained=retained)
            require(reason < 0x80, f"subscribing to {name!r} is refused with {reason:#x}")

    def try_subscribe(self, name: str, *, retained: bool = False) -> int:
        """Returns the reason code. The server may also close the connection."""
        options = 0x01 if retained else 0x21
        body = struct.pack(">H", self.next_id()) + packets.properties() + packets.text(name) + bytes([options])
        answer = self.ask(packets.packet(Kind.SUBSCRIBE, body, 2), Kind.SUBACK)
        return Reason.UNSPECIFIED_ERROR if answer is None else answer.rest[-1]

    def unsubscribe(self, name: str) -> None:
        body = struct.pack(">H", self.next_id()) + packets.properties() + packets.text(name)
        self.stream.sendall(packets.packet(Kind.UNSUBSCRIBE, body, 2))
        self.expect(Kind.UNSUBACK)

    def send_ack(self, kind: Kind, packet_id: int) -> None:
        flags = 2 if kind == Kind.PUBREL else 0
        self.stream.sendall(packets.packet(kind, struct.pack(">H", packet_id), flags))

    # Receiving

    def next(self) -> Message:
        """The next message."""
        while not self.messages:
            found = self.read()
            require(found is not None, "the server closed the connection")
        return self.messages.popleft()

    def next_text(self) -> str:
        return self.text_of(self.next())

    def next_texts(self, count: int) -> list[str]:
        return [self.next_text() for _ in range(count)]

    def heard(self) -> list[str]:
        """Everything that the server has for this connection, up to its answer to a PINGREQ.

        This is enough for sessions that end with their connection. For stored ones, see `heard_until`.
        """
        self.stream.sendall(packets.packet(Kind.PINGREQ, b""))
        self.expect(Kind.PINGRESP)
        texts = [self.text_of(message) for message in self.messages]
        self.messages.clear()
        return texts

    def heard_until(self, last: str) -> list[str]:
        """The messages before the one with this text."""
        texts: list[str] = []
        while (text := self.next_text()) != last:
            texts.append(text)
        return texts

    def expect(self, kind: Kind) -> Reader:
        """Reads up to the next packet of this kind. Keeps messages for later."""
        answer = self.ask(b"", kind)
        if answer is None:
            raise Failure(f"the server closed the connection before {kind.name}")
        return answer

    def ask(self, packet: bytes, kind: Kind) -> Reader | None:
        """Sends a packet and returns its answer. `None`: the server closed the connection."""
        try:
            self.stream.sendall(packet)
        except ConnectionError:
            return None
        while found := self.read():
            if found[0] == kind:
                return Reader(found[1])
        return None

    def ended_with(self) -> int:
        """Waits until the server closes the connection. Returns the reason that it gave."""
        reason = int(Reason.UNSPECIFIED_ERROR)
        while found := self.read():
            if found[0] == Kind.DISCONNECT:
                reason = Reader(found[1]).reason()
        return reason

    def read(self) -> tuple[Kind, bytes] | None:
        """The next packet. Acknowledges and keeps a message. `None`: the connection is closed."""
        try:
            first = self.exactly(1)[0]
            size = shift = 0
            while True:
                byte = self.exactly(1)[0]
                size |= (byte & 0x7F) << shift
                shift += 7
                if not byte & 0x80:
                    break
            body = self.exactly(size)
        except ConnectionError, EOFError:
            return None
        kind = Kind(first >> 4)
        if kind == Kind.PUBLISH:
            self.keep(packets.read_message(first & 0x0F, body))
        return kind, body

    def keep(self, message: Message) -> None:
        if message.qos == 1:
            self.send_ack(Kind.PUBACK, message.packet_id)
        if message.topic.startswith("$SYS/"):
            self.system_values[message.topic] = message.payload.decode()
            return
        is_own = message.payload.startswith(f"{self.mark} ".encode())
        require(is_own, f"a message of another tenant came: {message}")
        self.messages.append(message)

    def exactly(self, size: int) -> bytes:
        while len(self.unread) < size:
            part = self.stream.recv(65_536)
            if not part:
                raise EOFError
            self.unread += part
        taken, self.unread = self.unread[:size], self.unread[size:]
        return taken

    # Ending

    def leave(self) -> None:
        """Ends the connection and its session, without a will."""
        expiry = [(int(Property.SESSION_EXPIRY), bytes(4))] if self.is_stored else []
        try:
            self.stream.sendall(packets.packet(Kind.DISCONNECT, b"\0" + packets.properties(expiry)))
            while self.read():
                pass
        except OSError:
            # The connection was closed before.
            pass
        self.stream.close()

    def hang_up(self) -> None:
        """Closes the connection without a DISCONNECT, so that the server publishes the will."""
        self.stream.close()

    # Helpers

    def marked(self, text: str) -> bytes:
        return f"{self.mark} {text}".encode()

    def text_of(self, message: Message) -> str:
        return message.payload.decode().removeprefix(f"{self.mark} ")

    def next_id(self) -> int:
        self.packet_id = self.packet_id % 65_535 + 1
        return self.packet_id

    @staticmethod
    def acknowledged(answer: Reader, packet_id: int) -> int:
        require(answer.number(2) == packet_id, "the acknowledgement is for another packet")
        return answer.reason()
