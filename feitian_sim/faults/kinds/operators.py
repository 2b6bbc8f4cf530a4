"""Operator-caused faults: a rolling restart that does not wait for the service to be healthy."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import ClassVar, Literal, Self

from pydantic import Field, model_validator

from feitian_sim.faults.cluster_names import Places
from feitian_sim.faults.fault import Target
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.kinds.processes import ProcessFault
from feitian_sim.faults.timing import Streams
from feitian_sim.kernel import Duration, DurationDistribution, Stream, mark_as_text
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits


class OperatorRollingRestart(ProcessFault):
    """An operator restarts the processes of a role one at a time, in machine order, as for an upgrade.

    Each process is stopped and started again after ``down``; the next is stopped ``pause`` later. After ``pause_after``
    processes, the operator waits for ``pause_for``. With ``rollback``, those processes are then restarted again in
    reverse order, and the rest are left alone. This is a fault because the operator does not wait for the service to
    become healthy. The fault ends when the last process is started again.
    """

    finishes: ClassVar[bool] = True
    traits = FaultTraits(
        data_effect=DataEffect.DELAY,
        loses_replicas=True,
        is_planned=True,
        batched=Batched.PANGU,
    )
    kind: Literal["operator-rolling-restart"]
    target: Target = Field(description="Whose processes: needs role; mode: all.")
    down: Duration = Field(
        default=mark_as_text("200ms"),
        gt=0,
        description="How long each is down, in time units; default 200ms. Source: own assumption: stop and start of a "
        "process, without its recovery.",
    )
    pause: Duration = Field(
        default=mark_as_text("1s"),
        ge=0,
        description="From the start of one to the stop of the next, in time units; default 1s. Source: own assumption.",
    )
    pause_after: int | None = Field(
        default=None, ge=1, description="After how many the operator pauses (count); default: never."
    )
    pause_for: Duration = Field(
        default=mark_as_text("10s"),
        ge=0,
        description="How long the operator pauses, in time units; default 10s. Source: own assumption.",
    )
    rollback: bool = Field(default=False, description="Whether the restarted ones are then rolled back; default false.")
    duration: DurationDistribution | None = Field(
        default=None, description="When the operator gives up, done or not. Default: not before it is done."
    )

    @model_validator(mode="after")
    def _check_process_named(self) -> Self:
        if self.target.role is None:
            raise ValueError("operator-rolling-restart needs target.role: whose processes are restarted")
        return self

    @model_validator(mode="after")
    def _can_go_back(self) -> Self:
        if self.rollback and self.pause_after is None:
            raise ValueError("rollback needs pause_after: after how many the operator pauses and rolls back")
        return self

    def injection_targets(self, names: tuple[str, ...], where: Places, stream: Stream) -> tuple[str, ...]:
        """Return the selected processes as one comma-separated target, because the restart is a single injection."""
        return (",".join(super().injection_targets(names, where, stream)),)

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if none of the processes is running, otherwise ""."""
        processes = [context.process(name) for name in target.split(",")]
        return (
            "" if any(process is not None and process.alive for process in processes) else "no process of the role runs"
        )

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Schedule the restarts. When the fault ends, start any stopped process and skip the remaining steps."""
        restart = _Restart(context)
        steps = plan(self, target.split(","))
        for step in steps:
            context.sim.call_later(step.stop_ns, restart.stop, step.process)
            context.sim.call_later(step.start_ns, restart.start, step.process)
        context.sim.call_later(steps[-1].start_ns, context.finish)
        return restart.end


@dataclass(frozen=True, slots=True)
class Step:
    """Times, since the start of the fault, at which a process is stopped and started again."""

    process: str
    stop_ns: int
    start_ns: int


def plan(fault: OperatorRollingRestart, processes: Sequence[str]) -> list[Step]:
    """The steps of a rolling restart in order of time. Pure."""
    order = list(processes)
    if fault.rollback and fault.pause_after is not None:
        done = order[: fault.pause_after]
        order = done + done[::-1]
    steps: list[Step] = []
    clock_ns = 0
    for number, process in enumerate(order):
        if fault.pause_after is not None and number == fault.pause_after:
            clock_ns += fault.pause_for
        steps.append(Step(process, clock_ns, clock_ns + fault.down))
        clock_ns += fault.down + fault.pause
    return steps


class _Restart:
    """One rolling restart in progress."""

    def __init__(self, context: FaultContext) -> None:
        self._context = context
        # The processes that it holds down at present; never more than one with the plans above.
        self._down: dict[str, None] = {}
        self._ended = False

    def stop(self, process: str) -> None:
        daemon = self._context.process(process)
        # A process that does not run is held down by its machine or by another fault: the operator leaves it alone.
        if self._ended or daemon is None or not daemon.alive:
            return
        self._context.holds.take("process", process)
        self._down[process] = None
        daemon.kill()

    def start(self, process: str) -> None:
        if process not in self._down:
            return
        del self._down[process]
        daemon = self._context.process(process)
        if self._context.holds.release("process", process) and daemon is not None:
            daemon.start()

    def end(self) -> None:
        self._ended = True
        for process in list(self._down):
            self.start(process)
