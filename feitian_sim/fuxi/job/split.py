"""A split: the part of an input file that one instance reads (F8)."""

from collections.abc import Sequence
from dataclasses import dataclass, replace


@dataclass(frozen=True, slots=True)
class Split:
    """A part of an input file, and the machines that store it."""

    path: str
    offset_bytes: int
    length_bytes: int
    machines: tuple[int, ...] = ()


def take_first_bytes(parts: Sequence[Split], wanted: int) -> tuple[Split, ...]:
    """Return the splits that cover the first ``wanted`` bytes, truncating the last split."""
    found: list[Split] = []
    for part in parts:
        if wanted <= 0:
            break
        found.append(part if part.length_bytes <= wanted else replace(part, length_bytes=wanted))
        wanted -= part.length_bytes
    return tuple(found)
