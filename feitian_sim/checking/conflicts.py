"""Judges the history of one key by a user's model, and finds the few operations that show a violation."""

from bisect import bisect_left
from collections.abc import Hashable, Sequence
from dataclasses import dataclass
from math import inf

from feitian_sim.checking.history import Operation
from feitian_sim.checking.linearizability import BUDGET_STEPS, Verdict, check
from feitian_sim.checking.register_zones import Span, compute_spans, find_first_failure, is_linearizable
from feitian_sim.checking.user_models import BareRegister, Held, UserModel, merge_unseen_values, simplify_register_history

#: The budget of steps for a user's own model, whose steps are slower than a register's.
USER_BUDGET_STEPS = BUDGET_STEPS // 4
#: Added to the budget for each operation, so that length alone never exhausts it.
STEPS_PER_OPERATION = 20
#: Of a longest order, this many of the last changes of the state are shown, and this many concurrent operations.
_SHOWN_CHANGES = 2
_SHOWN_CONCURRENT = 4


@dataclass(frozen=True, slots=True, kw_only=True)
class Conflict:
    """Why a history is not linearizable, or where the search for an order ran out of steps."""

    #: The operation at whose return no order is left.
    failed: Operation
    #: It and the operations that it conflicts with, in order of call.
    operations: tuple[Operation, ...]
    is_decided: bool = True
    #: Unless ``operations`` are a violation by themselves: the state after the longest valid order, and the result that
    #: the model gives for ``failed`` in it.
    expected: tuple[Held, Held] | None = None


def find_conflict(operations: Sequence[Operation], model: UserModel) -> Conflict | None:
    """Return None if the operations of one key, in order of call, are linearizable. Raises PluginError."""
    operations = [operation for operation in operations if operation.outcome != "fail"]
    extra_steps = STEPS_PER_OPERATION * len(operations)
    if not model.is_register:
        verdict = check(operations, model, USER_BUDGET_STEPS + extra_steps)
        model.require_unchanged()
        return _explain_dead_end(verdict, dict(zip(operations, operations, strict=True)), model)
    initial = model.create_initial_state().content
    originals = dict(zip(simplify_register_history(operations), operations, strict=True))
    if (spans := compute_spans(originals, initial)) is None:
        merge_unseen_values(list(originals))
        verdict = check(list(originals), BareRegister(initial), BUDGET_STEPS + extra_steps)
        return _explain_dead_end(verdict, originals, model)
    if (failed := find_first_failure(spans, initial)) is None:
        return None
    core = _minimise(spans, failed, initial)
    return Conflict(failed=originals[failed], operations=tuple(originals[span.operation] for span in core))


def _minimise(spans: Sequence[Span], failed: Operation, initial: Hashable) -> list[Span]:
    """Return a few late operations of a register that are not linearizable by themselves.

    A read is kept only together with the write of its value, so leaving out the others cannot cause a violation.
    """
    writes = {span.value: span for span in spans if span.writes}
    core = [next(span for span in spans if span.operation is failed)]
    candidates = [span for span in reversed(spans) if span.returned < core[0].returned]

    def add_writes(chosen: list[Span]) -> list[Span]:
        return list(dict.fromkeys([*chosen, *(writes[span.value] for span in chosen if span.value in writes)]))

    def conflicts(count: int) -> bool:
        return not is_linearizable(add_writes(core + candidates[:count]), initial)

    while count := bisect_left(range(len(candidates)), True, key=conflicts):
        core.append(candidates[count - 1])
        del candidates[count - 1 :]
    return sorted(add_writes(core), key=lambda span: span.called)


def _explain_dead_end(verdict: Verdict, originals: dict[Operation, Operation], model: UserModel) -> Conflict | None:
    """Return the end of the longest valid order, the operation that cannot follow, and those that are concurrent."""
    if verdict.failed is None:
        return None
    failed = originals[verdict.failed]
    if verdict.verdict == "unknown":
        return Conflict(failed=failed, operations=(failed,), is_decided=False)
    order = [originals[operation] for operation in verdict.order]
    state = model.create_initial_state()
    changes: list[Operation] = []
    witnesses: list[Operation] = []
    for operation in order:
        before, state = state, _apply(model, state, operation)[1]
        if state != before:
            changes.append(operation)
            witnesses.clear()
        elif (operation.returned_ns or inf) < failed.called_ns:
            witnesses.append(operation)
    ordered = {*order, failed}
    concurrent = [
        operation
        for operation in originals.values()
        if operation not in ordered
        and operation.called_ns < (failed.returned_ns or inf)
        and _apply(model, state, operation)[1] != state
    ]
    shown = [*changes[-_SHOWN_CHANGES:], *witnesses[-1:], *concurrent[-_SHOWN_CONCURRENT:], failed]
    return Conflict(
        failed=failed,
        operations=tuple(sorted(shown, key=lambda operation: operation.called_ns)),
        expected=(state, _apply(model, state, failed)[0]),
    )


def _apply(model: UserModel, state: Held, operation: Operation) -> tuple[Held, Held]:
    assert isinstance(operation.argument, Held)
    return model.apply(state, operation.op, operation.argument)
