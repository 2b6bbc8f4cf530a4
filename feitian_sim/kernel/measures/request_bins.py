"""Presents latency histograms as weighted requests, so that the same code measures both.

A model that records no single requests of the fact kind ``K`` emits ``K_bin`` instead: ``count`` requests of
``size_bytes`` in all, which took ``latency_ns`` each and ended from ``from_ns`` to ``until_ns``.
:func:`with_bins` turns these into rows of ``K``. Code that counts rows must then use :func:`get_weights`; a request that
was recorded by itself has the weight 1.
"""

from collections.abc import Iterable, Mapping, Sequence

import numpy as np

from feitian_sim.kernel.measures.columns import count_rows
from feitian_sim.kernel.measures.metric import Column, Floats, Tables

BIN_SUFFIX = "_bin"
_GOLDEN_RATIO = (5**0.5 - 1) / 2


def list_binned_kinds(kinds: Iterable[str]) -> list[str]:
    """Return the fact kinds whose histograms are among ``kinds``."""
    return [kind.removesuffix(BIN_SUFFIX) for kind in kinds if kind.endswith(BIN_SUFFIX)]


def with_bins(tables: Tables, cuts_s: Sequence[float] | Floats = ()) -> Tables:
    """Return tables in which a kind of request that has only histograms has a row for each bin.

    The model ends its bins at the cuts of the run, so a row starts and ends in the segments in which its requests did.
    For other windows, such as those of a figure, pass their edges as ``cuts_s``: the requests of a bin are taken to end
    evenly over its interval. A row has the bin's other columns, and ``time_s`` (the middle of its interval),
    ``start_s``, ``weight`` and ``spread_s`` (half its interval).
    Its ``size_bytes`` and ``simulated`` are its share of the bin's.
    """

    def read(kind: str) -> Mapping[str, Column]:
        if columns := tables.columns(kind):
            return columns
        bins = tables.columns(kind + BIN_SUFFIX)
        return _split_bins(bins, np.unique(np.append(cuts_s, tables.warmup_s))) if bins else {}

    return Tables(read, duration_s=tables.duration_s, warmup_s=tables.warmup_s)


def get_weights(columns: Mapping[str, Column]) -> Column:
    """Return the number of requests that each row stands for, as a read-only array of integers."""
    if "weight" in columns:
        return columns["weight"]
    return np.broadcast_to(np.int64(1), count_rows(columns))


def request_count(columns: Mapping[str, Column]) -> int:
    """Return the number of requests that the rows stand for."""
    return int(np.sum(get_weights(columns)))


def compute_extent_s(columns: Mapping[str, Column]) -> tuple[Floats, Floats]:
    """Return the earliest start and the latest end of the requests of each row, in seconds."""
    if "spread_s" not in columns:
        return columns["start_s"], columns["time_s"]
    return np.maximum(columns["start_s"] - columns["spread_s"], 0.0), columns["time_s"] + columns["spread_s"]


def _split_bins(bins: Mapping[str, Column], cuts_s: Floats) -> dict[str, Column]:
    """Return a row for each non-empty part of a bin between two of the ascending ``cuts_s``."""
    first = np.searchsorted(cuts_s, bins["from_s"], side="right")
    parts = np.maximum(np.searchsorted(cuts_s, bins["until_s"], side="left") - first, 0) + 1
    row = np.repeat(np.arange(len(parts)), parts)
    edge = first[row] + np.arange(len(row)) - (np.cumsum(parts) - parts)[row]
    from_s, until_s, count = bins["from_s"][row], bins["until_s"][row], bins["count"][row]
    edges_s = np.concatenate([[-np.inf], cuts_s, [np.inf]])
    low_s, high_s = np.clip(edges_s[edge], from_s, until_s), np.clip(edges_s[edge + 1], from_s, until_s)
    # Each bin rounds at another fraction. Otherwise the sparse bins of the tail would all fall into the same part.
    rounding, per_s = row * _GOLDEN_RATIO % 1, count / np.where(until_s > from_s, until_s - from_s, 1.0)
    before, through = (np.floor((at_s - from_s) * per_s + rounding).astype(np.int64) for at_s in (low_s, high_s))
    weight = np.where(high_s == until_s, count, through) - before
    kept = weight > 0
    row = row[kept]
    # Whole nanoseconds, so that a request that started at a cut does not seem to start just before it.
    middle_s = np.round((low_s + high_s)[kept] / 2, 9)
    return {name: bins[name][row] for name in bins if name not in ("count", "from_s", "until_s", "latency_s")} | {
        "time_s": middle_s,
        "start_s": np.round(middle_s - bins["latency_s"][row], 9),
        "size_bytes": bins["size_bytes"][row] * (weight[kept] / count[kept]),
        "weight": weight[kept],
        "simulated": bins["simulated"][row] * (weight[kept] / count[kept]),
        "spread_s": (high_s - low_s)[kept] / 2,
    }
