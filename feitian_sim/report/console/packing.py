"""Packs columns into one compressed block of bytes, which ``static/columns.js`` reads.

Integers are split into byte planes, as in Parquet's BYTE_STREAM_SPLIT, so that deflate finds similar bytes together.
Non-decreasing sequences are delta-encoded. Each distinct string is stored once.
"""

import base64
import json
import zlib
from typing import Any

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.measures.tables import Column

#: The largest whole number whose differences JavaScript holds exactly.
_MAX_EXACT = 2**52
#: Times are kept to a microsecond.
TICKS_PER_S = 1_000_000

#: Description of a column in the block.
Packed = dict[str, Any]


class Packer:
    """Packs columns into a block. Each method returns a descriptor that the page uses to find the column."""

    def __init__(self) -> None:
        self._parts: list[bytes] = []
        self._size = 0

    def pack_integers(self, values: npt.ArrayLike) -> Packed:
        """Pack integers of at most 52 bits without loss."""
        numbers = np.asarray(values, dtype=np.int64)
        base = int(numbers.min()) if len(numbers) else 0
        steps = np.diff(numbers, prepend=base)
        is_rising = bool((steps >= 0).all())
        stored = steps if is_rising else numbers - base
        planes = (int(stored.max(initial=0)).bit_length() + 7) // 8
        data = stored.astype("<u8").view(np.uint8).reshape(-1, 8)[:, :planes].T.tobytes()
        return {"at": self._add(data), "count": len(numbers), "planes": planes, "base": base, "rising": is_rising}

    def pack_seconds(self, values_s: Column) -> Packed:
        """Pack finite times with microsecond precision."""
        return self.pack_integers(np.rint(values_s * TICKS_PER_S)) | {"divisor": TICKS_PER_S}

    def pack_floats(self, values: Column) -> Packed:
        """Pack numbers to four significant digits, as the three highest bytes of a rounded float32."""
        bits = values.astype(np.float32).view(np.uint32).astype(np.int64)
        return self.pack_integers((bits + 0x80) >> 8) | {"float": True}

    def pack_texts(self, values: Column) -> Packed:
        """Dictionary-encoded strings: the list of distinct values, and the index of each value in it."""
        listed = values.tolist()
        places = {value: place for place, value in enumerate(dict.fromkeys(listed))}
        dictionary = json.dumps([str(value) for value in places], separators=(",", ":")).encode()
        codes = np.fromiter(map(places.__getitem__, listed), np.int64, len(listed))
        return self.pack_integers(codes) | {"dictionary": [self._add(dictionary), len(dictionary)]}

    def pack_column(self, values: Column) -> Packed:
        """Pack a column with the encoding that suits its type."""
        if values.dtype == np.bool_:
            return self.pack_integers(values) | {"bool": True}
        if values.dtype.kind == "f":
            return self.pack_floats(values)
        if values.dtype.kind == "i" and -_MAX_EXACT <= values.min(initial=0) <= values.max(initial=0) <= _MAX_EXACT:
            return self.pack_integers(values)
        return self.pack_texts(values)

    def block(self) -> str:
        """All columns, deflated, in Base64."""
        return base64.b64encode(zlib.compress(b"".join(self._parts), 6)).decode()

    def _add(self, data: bytes) -> int:
        self._parts.append(data)
        self._size += len(data)
        return self._size - len(data)
