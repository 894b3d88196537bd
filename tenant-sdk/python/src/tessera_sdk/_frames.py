"""The format of server-sent events."""

from dataclasses import dataclass

FRAME_BYTES_MAX = 1 << 20


@dataclass
class Frame:
    """What stands between two empty lines."""

    id: str | None = None
    event: str | None = None
    data: bytes | None = None


class FrameParser:
    """Cuts bytes into frames. A part may end anywhere, also inside a character."""

    def __init__(self) -> None:
        self._line = b""
        self._frame = Frame()
        self._length = 0

    @property
    def is_overfull(self) -> bool:
        """Whether the unfinished frame is longer than any that Tessera sends."""
        return self._length + len(self._line) > FRAME_BYTES_MAX

    def push(self, part: bytes) -> list[Frame]:
        """The frames that this part completes. A comment gives an empty frame."""
        *lines, self._line = (self._line + part).split(b"\n")
        frames = []
        for line in lines:
            if line in (b"", b"\r"):
                frames.append(self._frame)
                self._frame, self._length = Frame(), 0
            else:
                self._add_field(line.removesuffix(b"\r"))
        return frames

    def _add_field(self, line: bytes) -> None:
        self._length += len(line)
        name, _, value = line.partition(b":")
        frame, value = self._frame, value.removeprefix(b" ")
        match name:
            case b"id":
                frame.id = value.decode(errors="replace")
            case b"event":
                frame.event = value.decode(errors="replace")
            case b"data":
                frame.data = value if frame.data is None else frame.data + b"\n" + value
