"""Messages: any slotted record, a text, or a map of texts (K2); and their sizes on the wire."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Protocol

#: Size of a small control message with its headers. Larger messages state their size in ``wire_bytes``.
SMALL_MESSAGE_BYTES = 256
#: Overhead of a text message: frame, method, deadline, credential.
HEADER_BYTES = 64
#: An operating system's "connection refused" or "reset": one bare TCP segment.
RESET_BYTES = 64
#: The largest payload of UDP over IPv4 (RFC 768, RFC 791).
MAX_DATAGRAM_BYTES = 65_507
#: Length field before each text.
_LENGTH_BYTES = 4


class Message(Protocol):
    """Any record used as an RPC message. Its size is its ``wire_bytes`` attribute, or 256 bytes without one.

    A request with a true ``is_answered_later`` is a long poll: its duration says nothing about the server's latency. A
    reply with file data has ``with_flipped_bits(uniform)``, which returns the corrupted copy that a faulty server sends;
    the random number ``uniform`` selects the position. A request's ``channel`` selects its window (:mod:`.credits`).
    """


@dataclass(frozen=True, slots=True)
class Text:
    """A message that consists of a single string."""

    text: str

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return HEADER_BYTES + _count_text_bytes(self.text)


@dataclass(frozen=True, slots=True)
class TextMap:
    """A message that maps strings to strings. The mapping must not be changed after sending."""

    texts: Mapping[str, str]

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return HEADER_BYTES + sum(_count_text_bytes(key) + _count_text_bytes(value) for key, value in self.texts.items())


def _count_text_bytes(text: str) -> int:
    return _LENGTH_BYTES + len(text.encode())


def wire_bytes(message: object) -> int:
    """Size of ``message`` on the wire."""
    return getattr(message, "wire_bytes", SMALL_MESSAGE_BYTES)
