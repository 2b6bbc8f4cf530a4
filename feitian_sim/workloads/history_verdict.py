"""The verdict on the named operations of a user's load, and the description of a violation."""

from collections.abc import Iterable, Sequence

from feitian_sim.checking.conflicts import Conflict, find_conflict
from feitian_sim.checking.invariant import LINEARIZABILITY, UNDECIDED, InvariantViolated, Violation
from feitian_sim.checking.plain_values import format_value
from feitian_sim.checking.user_models import UserModel
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.workloads.facts import ConflictFound
from feitian_sim.workloads.named_operations import Record


def judge_histories(sim: Simulation, load: str, model: UserModel, histories: Iterable[Sequence[Record]]) -> None:
    """Judge the operations on each key. Raises InvariantViolated for the earliest violation, or if a key is undecided."""
    found: list[tuple[Conflict, dict[int, Record]]] = []
    for records in histories:
        if (conflict := find_conflict([record.to_operation() for record in records], model)) is None:
            continue
        if conflict.is_decided:
            found.append((conflict, {record.called: record for record in records}))
        elif found:
            break
        else:
            claim = f"the checker can decide whether each key behaves like one {model.name}"
            stuck = next(record for record in records if record.called == conflict.failed.number)
            raise InvariantViolated(Violation(UNDECIDED, load, claim, sim.now, _describe_undecided(records, stuck)))
    if not found:
        return
    conflict, by_call = min(found, key=lambda pair: pair[0].failed.returned_ns or 0)
    failed = by_call[conflict.failed.number]
    shown = [by_call[operation.number] for operation in conflict.operations]
    for record in shown:
        is_known = record.outcome == "ok"
        sim.emit(
            ConflictFound(
                load,
                format_value(record.key.value),
                record.client,
                _format_operation(record),
                record.called_ns,
                record.ended_ns if is_known else -1,
                record.called,
                record.ended if is_known else -1,
                record is failed,
            )
        )
    text = "\n".join([_describe_conflict(conflict, failed, model), *_tabulate(shown, failed)])
    raise InvariantViolated(
        Violation(LINEARIZABILITY, load, f"each key behaves like one {model.name}", failed.ended_ns, text)
    )


def _format_operation(record: Record) -> str:
    result = "" if record.result is None or record.outcome != "ok" else f" -> {format_value(record.result.value)}"
    return f"{record.name}({record.format_arguments()}){result}"


def _format_key(record: Record) -> str:
    return "" if record.key.value is None else f" on key {format_value(record.key.value)}"


def _describe_conflict(conflict: Conflict, failed: Record, model: UserModel) -> str:
    text = (
        f"no order of the operations{_format_key(failed)} explains {_format_operation(failed)} of client {failed.client}"
    )
    if conflict.expected is not None:
        state, result = (format_value(held.value) for held in conflict.expected)
        text += f"; the longest valid order ends in the state {state}, where {model.name} returns {result}"
        if failed.result is None:
            text += ", and operation.result was not set"
    elif len(conflict.operations) == 1:
        text += "; no write that can have taken effect has this value"
    return text


def _tabulate(records: Sequence[Record], failed: Record) -> list[str]:
    rows = [("client", "called", "returned", "operation")]
    for record in records:
        returned = f"{record.ended_ns / SECOND:.6f} s" if record.outcome == "ok" else "unknown"
        mark = "  <- impossible" if record is failed else ""
        rows.append((record.client, f"{record.called_ns / SECOND:.6f} s", returned, _format_operation(record) + mark))
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    return ["    " + "  ".join(map(str.ljust, row, widths, strict=True)).rstrip() for row in rows]


def _describe_undecided(records: Sequence[Record], stuck: Record) -> str:
    unknown_count = sum(record.outcome in (None, "unknown") for record in records)
    steps = sorted(
        step for record in records if record.outcome == "ok" for step in ((record.called, 1), (record.ended, -1))
    )
    concurrent = max_concurrent = 0
    for _, change in steps:
        concurrent += change
        max_concurrent = max(max_concurrent, concurrent)
    return (
        f"the search for an order of {pluralize(len(records), 'operation')}{_format_key(records[0])} ran out of steps, "
        f"so they may or may not be linearizable. It found none that explains {_format_operation(stuck)} of client "
        f"{stuck.client} at {stuck.ended_ns / SECOND:.6f} s. Up to {max_concurrent} are concurrent, and {unknown_count} "
        "have an unknown outcome. Keep both near 10 or below: use more keys or fewer clients, and call operation.fail() "
        "where an operation certainly had no effect"
    )
