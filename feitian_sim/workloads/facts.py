"""Facts reported by loads; a Pangu operation is reported by the client that executes it."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("workloads.dropped")
class OperationDropped(Fact):
    """An arrival of an open load was dropped; ``reason`` is the reason."""

    load: str
    arrival: int
    op: str
    reason: str


@fact("workloads.request", canonical=False)
class RequestEnded(Fact):
    """A request has ended, of a load whose other facts do not name the load: a job, a flow, a request to a core."""

    load: str
    start_ns: int
    ok: bool
    error: str = ""


@fact("workloads.not_started", canonical=False)
class NotStarted(Fact):
    """At the end of a run, a load was still waiting for ``service`` to become ready."""

    load: str
    service: str


@fact("workloads.account")
class LoadAccount(Fact):
    """Totals of a load whose single operations are no canonical facts, so that the digest covers what its clients saw.

    ``lasted_ns``: the sum of the durations of the operations that ended. ``results``: a CRC-32 of what they returned, in
    the order in which they ended; 0 for loads that do not compare results.
    """

    load: str
    started: int
    ended: int
    lasted_ns: int
    results: int


@fact("workloads.mix_read")
class MixRead(Fact):
    """A load has read its mix from a file: the rows of a trace or operations of a configuration, and how many it kept."""

    load: str
    rows: int
    kept: int


@fact("workloads.mix_dropped")
class MixDropped(Fact):
    """Rows of a mix that were left out, for one reason."""

    load: str
    reason: str
    rows: int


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
    """Such an operation ended: ok, fail (it had no effect), or unknown (it may have had one, or may have one later)."""

    load: str
    client: str
    number: int
    outcome: str
    result: str
