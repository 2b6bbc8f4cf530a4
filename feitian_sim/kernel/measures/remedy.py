"""The change of a setting that relieves a bottleneck."""

from collections.abc import Iterable
from typing import Literal, NamedTuple

Direction = Literal["raise", "lower", "enable"]


class Remedy(NamedTuple):
    """A scenario key and the direction in which to change it. A key through a list without an index means every item."""

    direction: Direction
    key: str


def format_remedies(remedies: Iterable[Remedy]) -> str:
    """Return a phrase such as ``raise kuafu.threads or lower kuafu.cpu_per_message``."""
    phrases = []
    previous = None
    for direction, key in remedies:
        phrases.append(key if direction == previous else f"{direction} {key}")
        previous = direction
    return " or ".join(phrases)
