"""What was in use during an activity of a run: its repair, drains, rebalancing or load."""

from collections.abc import Iterable
from dataclasses import dataclass, replace

#: From this utilisation on, a limit counts as reached.
FULL = 0.9
#: From this utilisation on, a resource is listed with its settings, and for the workloads also without ``--all``.
BUSY = 0.8
#: A smaller share rounds to 0 %.
_MIN_RATIO = 0.005
#: The ``phrase`` of a limit for which work waits.
AT_THE_LIMIT = "at the limit {share} of the time"


@dataclass(frozen=True, slots=True, kw_only=True)
class Usage:
    """The use of a type of resource, a limit or a cost. Ratios are in [0, 1]."""

    name: str
    label: str
    mean_ratio: float
    #: That of the busiest resource, if there are several.
    busiest_ratio: float | None = None
    #: States the mean ratio, which replaces ``{share}``.
    phrase: str = "{share}"
    #: The scenario keys that set it, without the indexes of lists.
    keys: tuple[str, ...] = ()
    metrics: tuple[str, ...] = ()
    #: False for a cost in the time of each copy, and for slots that are taken only because the hardware is full.
    is_limit: bool = True

    @property
    def max_ratio(self) -> float:
        """The highest of its ratios."""
        return self.busiest_ratio or self.mean_ratio

    def drop_keys_below(self, min_ratio: float) -> Usage:
        """Return it without its keys if it is used less than ``min_ratio``, so that they are not taken for a limit."""
        return self if round(self.max_ratio, 2) >= min_ratio else replace(self, keys=())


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
    #: The mean rate of its copies; None if it copied nothing.
    bytes_per_s: float | None = None
    #: Sentences on its duration and result.
    summary: str = ""
    #: The names of the values in the rate and the summary.
    metrics: tuple[str, ...] = ()
    #: In a fixed order.
    usages: tuple[Usage, ...] = ()
    remarks: tuple[Remark, ...] = ()

    @property
    def most_utilised(self) -> Usage | None:
        """The resource or limit with the highest utilisation, the first of equal ones; None if there is none."""
        limits = [usage for usage in self.usages if usage.is_limit]
        return max(limits, key=lambda usage: round(usage.max_ratio, 2), default=None)


def select_used(usages: Iterable[Usage]) -> tuple[Usage, ...]:
    """Return the usages that do not round to 0 %, in their order."""
    return tuple(usage for usage in usages if usage.max_ratio >= _MIN_RATIO)
