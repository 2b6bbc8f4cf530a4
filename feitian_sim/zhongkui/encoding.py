"""Canonical encoding of a value as bytes: signed bytes must have exactly one meaning.

Every value is written with a tag and its length, so different values have different bytes. The decoder rejects any bytes
that the encoder cannot produce, so each value has only one encoding.
"""

from functools import lru_cache
from typing import Any

_VERSION = b"zk1"
_LENGTH_BYTES = 4

#: Values that can be encoded: None, integers from 0 up, texts, bytes, and tuples of these.
Value = Any


class NotCanonical(ValueError):
    """The bytes are not the encoding of any value."""


def encode(value: Value) -> bytes:
    """Encode a value. Raises TypeError if it cannot be encoded."""
    return _VERSION + _encode(value)


def _encode(value: Value) -> bytes:
    if isinstance(value, str):
        return _encode_text(value)
    if value is None:
        return _encode_frame(b"n", b"")
    if isinstance(value, bool):
        raise TypeError("a truth value is not encoded")
    if isinstance(value, int):
        if value < 0:
            raise TypeError(f"{value} is negative")
        return _encode_frame(b"i", value.to_bytes((value.bit_length() + 7) // 8, "big"))
    if isinstance(value, bytes):
        return _encode_frame(b"b", value)
    if isinstance(value, tuple):
        if set(map(type, value)) == {str}:
            return _encode_texts(value)
        return _encode_frame(b"l", b"".join(map(_encode, value)))
    raise TypeError(f"a {type(value).__name__} is not encoded")


# The capabilities of a cell name the same resources and permissions.
@lru_cache(maxsize=1024)
def _encode_text(value: str) -> bytes:
    return _encode_frame(b"t", value.encode())


@lru_cache(maxsize=64)
def _encode_texts(values: tuple[str, ...]) -> bytes:
    return _encode_frame(b"l", b"".join(map(_encode_text, values)))


def _encode_frame(tag: bytes, body: bytes) -> bytes:
    return tag + len(body).to_bytes(_LENGTH_BYTES, "big") + body


def decode(data: bytes) -> Value:
    """Decode bytes. Raises :class:`NotCanonical` for bytes that :func:`encode` never returns."""
    if not data.startswith(_VERSION):
        raise NotCanonical("another version")
    value, end = _decode(data, len(_VERSION))
    if end != len(data):
        raise NotCanonical("something follows the value")
    return value


def _decode(data: bytes, start: int) -> tuple[Value, int]:
    header_end = start + 1 + _LENGTH_BYTES
    if header_end > len(data):
        raise NotCanonical("the bytes end within a value")
    tag, end = data[start : start + 1], header_end + int.from_bytes(data[start + 1 : header_end], "big")
    if end > len(data):
        raise NotCanonical("the bytes end within a value")
    return _decode_value(tag, data[header_end:end]), end


def _decode_value(tag: bytes, body: bytes) -> Value:
    match tag:
        case b"n" if not body:
            return None
        case b"i" if not body.startswith(b"\0"):
            return int.from_bytes(body, "big")
        case b"t":
            try:
                return body.decode()
            except UnicodeDecodeError as error:
                raise NotCanonical(f"a text that is not UTF-8: {error.reason}") from error
        case b"b":
            return body
        case b"l":
            items: list[Value] = []
            position = 0
            while position < len(body):
                item, position = _decode(body, position)
                items.append(item)
            return tuple(items)
    raise NotCanonical(f"no value starts with {tag!r} and {len(body)} bytes")
