"""What was in use during an activity of a run: its repair, drains, rebalancing or load."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, replace

#: From this utilisation on, a limit counts as reached.
FULL = 0.9
_MAX_SHOWN = 3
#: A smaller share rounds to 0 %.
_MIN_RATIO = 0.005
#: A resource that is used less is listed without its settings, unless it is the most used one.
_MIN_LIMIT_RATIO = 0.3
#: A cost is listed from this share of the response time, or of the busy time of its resource. Source: own choice.
MIN_COST_RATIO = 0.3


@dataclass(frozen=True, slots=True, kw_only=True)
class Usage:
    """The use of a type of resource, a limit or a cost. Ratios are in [0, 1]."""

    name: str
    label: str
    mean_ratio: float
    #: That of the busiest resource, if there are several.
    busiest_ratio: float | None = None
    #: What the ratios are, as it follows a percentage.
    measure: str = "busy"
    #: The scenario keys that set it, without the indexes of lists.
    keys: tuple[str, ...] = ()
    #: False for a part of the time of each request or copy, which cannot be exhausted.
    is_capacity: bool = True
    metrics: tuple[str, ...] = ()

    @property
    def max_ratio(self) -> float:
        """The highest of its ratios."""
        return self.busiest_ratio or self.mean_ratio


@dataclass(frozen=True, slots=True)
class Remark:
    """Something other than a resource that held an activity back. ``text`` is a sentence without its full stop."""

    name: str
    text: str
    keys: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True, kw_only=True)
class Activity:
    """The repair, the drains, the rebalancing or the loads of a run."""

    #: ``repair``, ``drain``, ``balance`` or ``load``.
    name: str
    #: As it follows "during".
    label: str
    #: Sentences on its duration and speed, and the names of the values in them.
    summary: str = ""
    metrics: tuple[str, ...] = ()
    #: The most used first.
    usages: tuple[Usage, ...] = ()
    remarks: tuple[Remark, ...] = ()


def select_most_used(usages: Iterable[Usage]) -> tuple[Usage, ...]:
    """Return the few usages that a report shows, the highest first. Those with the same percentage keep their order."""
    used = [usage for usage in usages if usage.max_ratio >= _MIN_RATIO]
    used.sort(key=lambda usage: -round(usage.max_ratio, 2))
    return tuple(
        usage if rank == 0 or usage.max_ratio >= _MIN_LIMIT_RATIO else replace(usage, keys=())
        for rank, usage in enumerate(used[:_MAX_SHOWN])
    )
