"""Shortfalls: a run that simulates a sample reports where that sample does not support its metrics.

The affected metrics are withheld. That differs from a metric with nothing to measure: a value exists, but is not known.
"""

from collections.abc import Iterable, Mapping
from dataclasses import replace
from fnmatch import fnmatchcase

from feitian_sim.kernel.facts import Fact, fact
from feitian_sim.kernel.measures.metric import Column, Durations, Tables, without_kind

#: The code of the warning that a run was simulated again with a larger sample.
SAMPLE_REFINED = "sample-refined"


@fact("run.shortfall")
class Shortfall(Fact):
    """At the end of a run, its sample fell short. ``key``: the scenario key to raise. ``reason``: what fell short.

    ``metrics``: the names of the withheld values, separated by spaces, with ``*`` as a wildcard. ``load``: a load whose
    own statistics are withheld, or empty. ``key`` is empty if a run without any sampling gave an impossible value.
    """

    key: str
    reason: str
    metrics: str
    load: str = ""


@fact("run.refined")
class Refined(Fact):
    """At the start of a run: a first attempt fell short for ``reason``, so this one has ``key`` raised to ``value``."""

    key: str
    value: int
    reason: str


@fact("run.shortened_backlog")
class ShortenedBacklog(Fact):
    """At the end of a run: requests have piled up since ``from_ns``, but only in the windows that were simulated.

    The latencies of requests that ended since then are lower bounds.
    """

    from_ns: int


def mark_shortened(latencies: Durations, tables: Tables, ends_s: Column) -> Durations:
    """Return the latencies of requests that ended at ``ends_s``, as lower bounds if one met a shortened backlog."""
    from_s = tables.read_column(ShortenedBacklog.kind, "from_s")
    return replace(latencies, is_shortened=True) if len(from_s) and (ends_s > from_s[0]).any() else latencies


def read_shortfalls(tables: Tables) -> tuple[Shortfall, ...]:
    """Return the shortfalls of a run."""
    columns = (tables.read_column(Shortfall.kind, name).tolist() for name in Shortfall.field_names)
    return tuple(Shortfall(*row) for row in zip(*columns, strict=True))


def find_shortfall(shortfalls: Iterable[Shortfall], *names: str) -> Shortfall | None:
    """Return the first shortfall that withholds one of the values ``names``; None if all are reported."""
    for shortfall in shortfalls:
        if any(_is_match(name, pattern) for name in names for pattern in shortfall.metrics.split()):
            return shortfall
    return None


def _is_match(name: str, pattern: str) -> bool:
    """A pattern without a kind in brackets matches the values of all kinds."""
    return _encode(name) == pattern if "[" in pattern else fnmatchcase(without_kind(name), pattern)


def _encode(name: str) -> str:
    """Spaces separate the names in a shortfall, but may occur in the name of a workload."""
    return name.replace(" ", "%20")


def list_withheld_names(shortfalls: Iterable[Shortfall]) -> list[str]:
    """Return the names and patterns of the withheld values."""
    return [name.replace("%20", " ") for shortfall in shortfalls for name in shortfall.metrics.split()]


def add_withheld(shortfall: Shortfall, names: Iterable[str]) -> Shortfall:
    """Return a shortfall that also withholds the values ``names``."""
    metrics = " ".join([*shortfall.metrics.split(), *map(_encode, names)])
    return Shortfall(key=shortfall.key, reason=shortfall.reason, metrics=metrics, load=shortfall.load)


def drop_withheld(values: Mapping[str, float], shortfalls: Iterable[Shortfall]) -> dict[str, float]:
    """Return the values that no shortfall withholds."""
    distinct = {shortfall.metrics: shortfall for shortfall in shortfalls}.values()
    return {name: value for name, value in values.items() if find_shortfall(distinct, name) is None}


def format_remedy(shortfall: Shortfall) -> str:
    """Say what the user can do about a shortfall."""
    return f"raise {shortfall.key}" if shortfall.key else "use the explicit model"
