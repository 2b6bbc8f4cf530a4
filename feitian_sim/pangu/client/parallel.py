"""Runs several steps of one operation at the same time, inside the operation's own process."""

from collections import deque
from collections.abc import Generator, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.kuafu import CallFailed
from feitian_sim.kuafu.client import CallEvent

if TYPE_CHECKING:
    import simpy


def run_in_parallel(sim: Simulation, steps: Sequence[Steps]) -> Generator[Any, Any, list[Any]]:
    """Return the results of ``steps`` in their order. If one raises, or the caller dies, the others end with it."""
    results: dict[int, Any] = {}
    ready: deque[tuple[int, simpy.Event | None]] = deque((number, None) for number in range(len(steps)))
    wake = CallEvent(sim)

    def resume(number: int, event: simpy.Event) -> None:
        event.defused = True
        ready.append((number, event))
        wake.arrived(None)

    try:
        while len(results) < len(steps):
            if not ready:
                wake = CallEvent(sim)
                yield wake
            number, event = ready.popleft()
            step = steps[number]
            try:
                awaited = next(step) if event is None else step.send(event.value) if event.ok else step.throw(event.value)  # type: ignore[arg-type]
            except StopIteration as end:
                results[number] = end.value
                continue
            if awaited.processed:
                ready.append((number, awaited))
            else:
                awaited.callbacks.append(partial(resume, number))
    finally:
        for step in steps:
            step.close()
    return [results[number] for number in range(len(steps))]


def await_outcome(answer: CallEvent) -> Steps:
    """Return the reply of a call, or its ``CallError``."""
    try:
        return (yield answer)
    except CallFailed as failure:
        return failure.error
