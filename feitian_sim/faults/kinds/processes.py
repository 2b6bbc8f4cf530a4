"""Faults of single processes: killed, paused, slowed, crashed at a durable write, or crash-looping."""

from functools import partial
from math import inf
from typing import Annotated, ClassVar, Literal, Self

from annotated_types import Gt
from pydantic import Field, model_validator

from feitian_sim.faults.cluster_names import Places, process_name
from feitian_sim.faults.fault import FOREVER, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.severity import DRAWN
from feitian_sim.faults.timing import Streams
from feitian_sim.hardware import Daemon
from feitian_sim.hardware.disk.disk import SyncPoint
from feitian_sim.kernel import Bandwidth, Duration, DurationDistribution, Owner, Stream, mark_as_text
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits


class ProcessFault(Fault):
    """Base class for faults that target the processes of a role, its leader or its followers."""

    unit: ClassVar[Unit] = "role"

    @model_validator(mode="after")
    def _check_process_named(self) -> Self:
        if self._role is None and getattr(getattr(self, "target", None), "party", None) is None:
            kind = getattr(self, "kind", type(self).__name__)
            raise ValueError(f"{kind} needs target.role or target.leader or target.follower: which process it hits")
        return self

    @property
    def _role(self) -> str | None:
        target: Target | None = getattr(self, "target", None)
        return None if target is None else target.named_role

    def injection_targets(self, names: tuple[str, ...], where: Places, stream: Stream) -> tuple[str, ...]:
        """Return the target role's processes on the selected machines. A process in a VM has its full name already."""
        selected = super().injection_targets(names, where, stream)
        return tuple(name if "@" in name else process_name(self._role or "", name) for name in selected)

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the process is not running, otherwise ""."""
        process = context.process(target)
        return "" if process is not None and process.alive else "the process does not run"


def _get_process(context: FaultContext, name: str) -> Daemon:
    process = context.process(name)
    assert process is not None, f"there is no process {name}"
    return process


def expect_children(context: FaultContext, target: str, duration_ns: int | None) -> None:
    """Warn if a fault on a role that only stands for its children, such as ``fuxi.worker``, meets none of them."""
    end_ns = inf if duration_ns is None else context.sim.now + duration_ns
    reason = "no process of that role ran there while it lasted: add busy: true or application to its target"
    for process in map(context.process, target.split(",")):
        if process is not None and process.on_next_child is not None:
            met_ns = [context.sim.now] if process.children() else []
            process.on_next_child.append(met_ns.append)
            context.expect_hit(process.name, reason, partial(_is_any_before, met_ns, end_ns))


def _is_any_before(times_ns: list[int], end_ns: float) -> bool:
    return any(time_ns <= end_ns for time_ns in times_ns)


class ProcessKill(ProcessFault):
    """A process dies; its machine stays up, so peers notice at once (connection reset)."""

    traits = FaultTraits(
        data_effect=DataEffect.OUTAGE,
        loses_replicas=True,
        is_local=True,
        batched=Batched.PANGU,
    )
    kind: Literal["process-kill"]
    target: Target = Field(description="Whose process: needs role, leader, follower or party.")
    restart_after: DurationDistribution | None = Field(
        default=None, description="When it is started again. Default: not before its machine restarts."
    )

    @property
    def lasting(self) -> DurationDistribution | None:
        """See :attr:`Fault.lasting`."""
        return self.restart_after

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Kill the process. It restarts when its machine reboots or when the last fault on the process ends."""
        process = _get_process(context, target)
        context.holds.take("process", target)
        process.kill()

        def end() -> None:
            if context.holds.release("process", target):
                process.start()

        return end


class ProcessPause(ProcessFault):
    """A process pauses and loses nothing: a long garbage collection, a stopped or migrated process.

    Incoming messages queue meanwhile, and are handled when it resumes, along with its overdue timers. A paused
    ``kuafu.proxy`` holds all messages from and to the processes of its machine.
    """

    traits = FaultTraits(
        data_effect=DataEffect.OUTAGE,
        loses_replicas=True,
        is_local=True,
        batched=Batched.PANGU,
    )
    kind: Literal["process-pause"]
    target: Target = Field(description="Whose process: needs role, leader, follower or party.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Pause the process. It resumes when its last pause ends; if it died meanwhile, it stays as it is."""
        process = _get_process(context, target)
        incarnation = process.incarnation

        def resume() -> None:
            if process.incarnation == incarnation:
                process.resume()

        return context.hold("pause", f"{target}#{incarnation}", process.pause, resume)


class ProcessCrashAt(ProcessFault):
    """A process, or its whole machine, dies just before or after a disk sync, to test recovery code.

    ``before-sync``: the write is lost if the machine dies, but the operating system completes it if only the process
    dies. ``after-sync``: the write is durable, but no other process has been notified yet. The fault ends with
    the restart, or when ``duration`` is over if that is earlier.
    """

    finishes: ClassVar[bool] = True
    traits = FaultTraits(
        data_effect=DataEffect.UNMODELLED_DELAY,
        loses_replicas=True,
        is_local=True,
        includes=("process-kill",),
    )
    kind: Literal["process-crash-at"]
    target: Target = Field(description="Whose process: needs role, leader, follower or party.")
    point: Literal["before-sync", "after-sync"] = Field(description="Right before the write is durable, or right after.")
    count: int = Field(
        default=1, ge=1, description="At which sync of the process after the injection (count); default 1."
    )
    machine: bool = Field(default=False, description="Whether the whole machine dies with it; default false.")
    restart_after: Duration = Field(
        default=mark_as_text("100ms"),
        gt=0,
        description="When what died is started again, in time units; default 100ms. Source: chosen: a supervisor's.",
    )
    duration: DurationDistribution | None = Field(
        default=None, description="How long it waits for that write; default: until the write happens."
    )

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Kill the process or its machine at the chosen disk sync, and restart it after ``restart_after``."""
        process = _get_process(context, target)
        machine, watched = process.machine, process.owner
        left = [self.count]
        finish = context.finish
        context.expect_hit(target, "the process did not reach that disk sync while it lasted", lambda: not left[0])
        what = "machine" if self.machine else "process"
        name = machine.name if self.machine else target

        def on_sync(point: SyncPoint, owner: Owner) -> None:
            if point != self.point or watched not in (owner, owner.whole):
                return
            left[0] -= 1
            if left[0]:
                return
            stop()
            context.holds.take(what, name)
            if self.machine:
                machine.crash(self.kind)
            else:
                process.kill()
            context.sim.call_later(self.restart_after, start_again)

        def start_again() -> None:
            finish()
            if context.holds.release(what, name):
                if self.machine:
                    machine.restart()
                else:
                    process.start()

        def stop() -> None:
            for watches in process.list_sync_watches():
                if on_sync in watches:
                    watches.remove(on_sync)

        for watches in process.list_sync_watches():
            watches.append(on_sync)
        return stop


class ProcessReplyLoss(ProcessFault):
    """A process executes requests, but its replies are lost: each caller gets a connection reset and may retry."""

    intercepts_replies: ClassVar[bool] = True
    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["process-reply-loss"]
    target: Target = Field(description="Whose process: needs role, leader, follower or party.")
    duration: DurationDistribution | None = Field(
        default=None, description=f"{FOREVER} With when: {{reply: ...}}, 0s loses that reply and those of its instant."
    )

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Lose the replies of the process and of those that run under it, also after restarts."""
        assert context.kuafu is not None, "replies are lost in a run without RPC"
        context.kuafu.losing_replies.append(process := _get_process(context, target))
        process.machine.announce()
        lost_replies = context.kuafu.lost_replies
        context.expect_increase(target, "the process sent no reply while it lasted", lambda: lost_replies[process.name])
        return partial(context.kuafu.losing_replies.remove, process)


class ProcessSlow(ProcessFault):
    """A process is starved of CPU: all its computing takes ``factor`` times as long, also after restarts.

    Other processes on the machine run at normal speed, but may wait longer for a free CPU core.
    """

    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["process-slow"]
    target: Target = Field(description="Whose process: needs role, leader, follower or party.")
    factor: Annotated[float, Gt(1), DRAWN] = Field(description="How many times slower.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the process does not exist; a stopped process is slow on restart."""
        return "" if context.process(target) is not None else "the process does not exist"

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Slow the process down by ``factor``, on top of any slowdown of its machine."""
        return context.slow_down(_get_process(context, target), target, self.factor)


class ProcessRunaway(ProcessFault):
    """A process spins in an endless loop, also after restarts.

    Its normal work continues, and shares the remaining CPU cores with the machine's other processes.
    """

    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["process-runaway"]
    target: Target = Field(description="Whose process: needs role, leader, follower or party.")
    cores: int = Field(
        default=1,
        ge=1,
        description="Cores that it takes (count), at most all but one of its machine; default 1. Source: a loop in one "
        "thread.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the process does not exist or its machine has only one core.

        A stopped process starts spinning when it restarts.
        """
        process = context.process(target)
        if process is None:
            return "the process does not exist"
        return "the machine has only one core" if process.machine.cpu.cores == 1 else ""

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Occupy ``cores`` CPU cores, in addition to those occupied by other runaway faults."""
        process = _get_process(context, target)
        process.runaway_cores += self.cores

        def end() -> None:
            process.runaway_cores -= self.cores

        return end


class MemoryLeak(ProcessFault):
    """A process leaks memory, also after restarts; the leaked memory is freed when it dies.

    When the machine's memory is full, its operating system kills the process that uses the most (OOM kill).
    """

    traits = FaultTraits(data_effect=DataEffect.NONE, is_local=True)
    kind: Literal["memory-leak"]
    target: Target = Field(description="Whose process: needs role, leader, follower or party.")
    leak_rate: Annotated[Bandwidth, Gt(0), DRAWN] = Field(
        description="Memory that it takes for each unit of time: 50MB/s, 300kB/s."
    )
    duration: DurationDistribution | None = Field(
        default=None,
        description="How long, then the memory is given back; a time or a distribution. Default: it never ends.",
    )

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if the process does not exist; a stopped process leaks on restart."""
        return "" if context.process(target) is not None else "the process does not exist"

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Start leaking memory at ``leak_rate``, in addition to any other leaks."""
        return _get_process(context, target).leak(self.leak_rate // 8)


class ProcessRestartStorm(ProcessFault):
    """A crash loop: a process dies again and again, as from a bad input that it meets soon after each start.

    Its machine's supervisor restarts it with growing backoff. It dies when the fault starts and at every ``interval``
    from then on, if it runs at that moment. At the end it is started at once, if it is down.
    """

    traits = FaultTraits(
        data_effect=DataEffect.DELAY,
        loses_replicas=True,
        is_local=True,
        includes=("process-kill",),
        batched=Batched.PANGU,
    )
    kind: Literal["process-restart-storm"]
    target: Target = Field(description="Whose process: needs role, leader, follower or party.")
    interval: Duration = Field(
        default=mark_as_text("500ms"),
        gt=0,
        description="From death to death while it runs, in time units; default 500ms. Source: own assumption: recovery "
        "and the first requests.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Kill the process every ``interval``; its supervisor restarts it unless another fault keeps it down."""
        process = _get_process(context, target)
        lasts = [True]

        def kill() -> None:
            if not lasts[0]:
                return
            if process.alive:
                process.machine.fail_stop(process.owner)
            context.sim.call_later(self.interval, kill)

        def end() -> None:
            lasts[0] = False
            # The cause is gone, and the process is started without waiting for the supervisor's next attempt.
            if not context.holds.count("process", target):
                process.start()

        kill()
        return end
