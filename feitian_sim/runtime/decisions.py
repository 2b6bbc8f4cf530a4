"""Helpers for the sentences of ``Subsystem.decisions``, and those about followers, which several systems have."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from types import SimpleNamespace

from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kernel.number_format import format_quantity, format_seconds, pluralize


@dataclass(frozen=True, slots=True)
class Action:
    """A decision that can be the subject of a run, and so is a row of its timeline."""

    #: What follows the name of the system in a sentence, such as ``scales shop from 2 to 4 instances``.
    text: str
    start_s: float
    #: None if it was still in force when the run ended.
    end_s: float | None


def iterate_facts(tables: Tables, kind: str, /, **values: object) -> Iterator[SimpleNamespace]:
    """Yield the facts of a kind that have these values, with their columns as attributes. For short tables."""
    columns = select_rows(tables.columns(kind), **values)
    for row in zip(*(column.tolist() for column in columns.values()), strict=True):
        yield SimpleNamespace(**dict(zip(columns, row, strict=True)))


@dataclass(frozen=True, slots=True)
class CatchUp:
    """A finished catch-up of a follower. ``method`` is ``by log``, for example, and ``amount`` what it received."""

    follower: str
    start_s: float
    end_s: float
    method: str
    amount: str


def describe_catch_ups(finished: Sequence[CatchUp], starts_s: dict[str, float]) -> Iterator[str]:
    """Yield a sentence about the followers that are still behind, and one about the longest catch-up of each method.

    ``starts_s``: when the latest catch-up of each follower started, finished or not.
    """
    finished_s = {catch_up.follower: catch_up.end_s for catch_up in finished}
    behind = [
        f"{follower} (started at {format_seconds(start_s)})"
        for follower, start_s in starts_s.items()
        if follower not in finished_s or finished_s[follower] < start_s
    ]
    if behind:
        yield f"catch-up did not finish for {format_list(behind)}"
    for method in dict.fromkeys(catch_up.method for catch_up in finished):
        similar = [catch_up for catch_up in finished if catch_up.method == method]
        longest = max(similar, key=lambda catch_up: catch_up.end_s - catch_up.start_s)
        others = f" (the longest of {len(similar):,})" if len(similar) > 1 else ""
        yield (
            f"{longest.follower} caught up {method} in {format_seconds(longest.end_s - longest.start_s)} "
            f"from {format_seconds(longest.start_s)}: {longest.amount}{others}"
        )


def describe_log_catch_ups(group: str, tables: Tables) -> Iterator[str]:
    """Yield the sentences about the followers of the replicated log ``group``."""
    finished = []
    for fact in iterate_facts(tables, "replog.caught_up", group=group):
        amount = pluralize(fact.slots, "slot")
        if fact.snapshots:
            amount += f", {format_quantity(fact.snapshot_bytes, 'B')} in {pluralize(fact.snapshots, 'snapshot')}"
        catch_up = CatchUp(
            follower=f"follower {fact.machine}",
            start_s=fact.start_s,
            end_s=fact.time_s,
            method="by snapshot" if fact.snapshots else "by log",
            amount=amount,
        )
        finished.append(catch_up)
    started = iterate_facts(tables, "replog.catch_up_started", group=group)
    return describe_catch_ups(finished, {f"follower {fact.machine}": fact.time_s for fact in started})
