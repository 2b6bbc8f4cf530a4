"""Facts reported by loads; a Pangu operation is reported by the client that executes it."""

from feitian_sim.kernel import Fact, fact

#: The start of a reason in :class:`OperationDropped`.
FILES_NOT_READY = "its files were not ready"


@fact("workloads.dropped")
class OperationDropped(Fact):
    """An open-loop load dropped an arriving operation instead of starting it."""

    load: str
    arrival: int
    op: str
    reason: str


@fact("workloads.dropped_batch")
class ArrivalsDropped(Fact):
    """An open-loop load of the batched model has dropped ``count`` arrivals from ``from_ns`` to ``until_ns``."""

    load: str
    op: str
    reason: str
    count: int
    from_ns: int
    until_ns: int


@fact("workloads.request", canonical=False)
class RequestEnded(Fact):
    """A request has ended. Emitted by job, flow, CPU and custom loads, whose other facts do not name the load."""

    load: str
    start_ns: int
    ok: bool
    error: str = ""

    def find_served_load(self) -> str:
        """Return the load if the request has succeeded."""
        return self.load if self.ok else ""


@fact("workloads.operation", canonical=False)
class OperationEnded(Fact):
    """A named operation of a user's load has ended, or was open at the end of the run. Its values are formatted.

    ``outcome`` is ok, fail (it had no effect), unknown (it may have taken effect, or may do so later), or open.
    """

    workload: str
    client: str
    op: str
    key: str
    arguments: str
    result: str
    start_ns: int
    outcome: str
    error: str


@fact("workloads.conflict", canonical=False)
class ConflictFound(Fact):
    """At the end of a run: one of the few operations which show that the history of a key is not linearizable.

    The ranks order the calls and returns, also within one instant. If the outcome is unknown, the return is negative.
    """

    workload: str
    key: str
    client: str
    operation: str
    called_ns: int
    returned_ns: int
    call_rank: int
    return_rank: int
    is_impossible: bool


@fact("workloads.custom_load", canonical=False)
class CustomLoadStarted(Fact):
    """The run has a load of a user's class."""

    load: str


@fact("workloads.not_started", canonical=False)
class NotStarted(Fact):
    """At the end of a run, a load was still waiting for ``service`` to become ready."""

    load: str
    service: str

    def find_waiting_load(self) -> str:
        """Return the load."""
        return self.load


@fact("workloads.curve_started", canonical=False)
class CurveStarted(Fact):
    """A load whose rate changes over time is ready, and follows its curve from now on."""

    load: str


@fact("workloads.regular_answer", canonical=False)
class RegularAnswer(Fact):
    """To this load, a request that ends with ``error`` was answered and has not failed: "no such file", for example."""

    load: str
    error: str


@fact("workloads.stopping", canonical=False)
class LoadStopping(Fact):
    """From ``from_ns`` on, a load issues fewer requests by design: it has reached its ``stop``, or a client is done."""

    load: str
    from_ns: int


@fact("workloads.crowd", canonical=False)
class Crowd(Fact):
    """At the end of a run: a crowd raised a load to ``factor`` times its rate. The times include its ramps.

    They are limited to the load's own start and stop. ``end_ns`` may lie after the end of the run.
    """

    load: str
    factor: float
    start_ns: int
    end_ns: int


@fact("workloads.trigger", canonical=False)
class Trigger(Fact):
    """At the end of a run, for each load: the span from the start of the first fault or surge to the end of the last.

    A surge is a crowd, a stage that raises the rate until another lowers it, or a short extra load. A fault that never
    ended counts with its start. The load's baseline begins at ``baseline_ns``. ``is_closed``: whether it is closed-loop.
    """

    load: str
    is_closed: bool
    baseline_ns: int
    from_ns: int
    until_ns: int


@fact("workloads.account")
class LoadAccount(Fact):
    """Totals that represent a load in the run's reproducibility digest, which omits its individual operations.

    ``lasted_ns`` is the total duration of the operations that ended. ``results`` is a CRC-32 of their results, in
    completion order; 0 for loads that do not compare results.
    """

    load: str
    started: int
    ended: int
    lasted_ns: int
    results: int

    def find_waiting_load(self) -> str:
        """Return the load if none of its operations has ended."""
        return "" if self.ended else self.load


@fact("workloads.mix_read")
class MixRead(Fact):
    """A load has read a trace, or the file of its operation mix: ``rows`` entries read, ``kept`` used."""

    load: str
    rows: int
    kept: int


@fact("workloads.mix_dropped")
class MixDropped(Fact):
    """A load skipped ``rows`` entries of its trace or operation mix file, for the given reason."""

    load: str
    reason: str
    rows: int


@fact("workloads.work_read", canonical=False)
class WorkRead(Fact):
    """The ``rows`` of a load's trace or mix file state ``work``, of which the load uses ``kept_work``.

    ``measure``: core time (in core seconds), bytes, or operations (the weights of a mix).
    """

    load: str
    measure: str
    rows: int
    work: float
    kept_work: float


@fact("workloads.work_dropped", canonical=False)
class WorkDropped(Fact):
    """A load left out ``rows`` rows with this ``work`` for one reason. ``unknown_rows`` of them do not state theirs.

    ``cause``: file (they cannot be used), selection (they lie outside the replayed part), or cluster (they cannot run).
    """

    load: str
    reason: str
    cause: str
    rows: int
    unknown_rows: int
    work: float


@fact("workloads.setting_unused", canonical=False)
class SettingUnused(Fact):
    """A load does not follow a setting of its file that would change what it does."""

    load: str
    setting: str
    consequence: str


@fact("history.invoked", canonical=False, detail=True)
class Invoked(Fact):
    """A client of a history load has started an operation on ``key``."""

    service: str
    load: str
    client: str
    number: int
    key: str
    op: str
    argument: str


@fact("history.returned", canonical=False, detail=True)
class Returned(Fact):
    """An operation of a history load has ended.

    ``outcome`` is ok, fail (it had no effect), or unknown (it may have taken effect, or may do so later).
    """

    load: str
    client: str
    number: int
    outcome: str
    result: str

    def find_served_load(self) -> str:
        """Return the load if the operation has succeeded; those that prepare a history have negative numbers."""
        return self.load if self.outcome == "ok" and self.number >= 0 else ""
