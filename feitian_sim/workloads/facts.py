"""Facts reported by loads; a Pangu operation is reported by the client that carries it out."""

from __future__ import annotations

from feitian_sim.kernel import Fact, fact


@fact("workloads.dropped")
class OperationDropped(Fact):
    """An arrival of an open load was dropped; ``why`` is the reason."""

    load: str
    arrival: int
    op: str
    why: str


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
    begun: int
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
    why: str
    rows: int


@fact("hardware.flow")
class FlowFinished(Fact):
    """A flow of a replayed trace has delivered all its bytes."""

    id: int
    src: str
    dst: str
    size_bytes: int
    start_ns: int
    finish_ns: int


@fact("hardware.flow_failed")
class FlowFailed(Fact):
    """A flow of a replayed trace has failed."""

    id: int
    src: str
    dst: str
    reason: str


@fact("hardware.request")
class RequestServed(Fact):
    """A request of a ``requests`` load was served: it waited ``waited_ns``, then took ``service_ns``."""

    machine: str
    arrived_ns: int
    waited_ns: int
    service_ns: int


@fact("nuwa.account")
class NuwaAccount(Fact):
    """Totals of a load of Nuwa clients at the end of a run.

    ``lost``: files created or versions written that were acknowledged to a client, but that the servers do not have.
    """

    load: str
    begun: int
    succeeded: int
    failed: int
    made: int
    lost: int


@fact("nuwa.lock_acquired", canonical=False)
class LockAcquired(Fact):
    """A client of a lock load has acquired a lock, after waiting this long, sessions that ended meanwhile included."""

    load: str
    lock: str
    owner: str
    waited_ns: int


@fact("nuwa.lock_held")
class LockHeld(Fact):
    """A client of a lock load no longer holds a lock, with the time it was held, and how it ended.

    ``waited_ns``: from its request for the lock in the session in which it got it.
    """

    load: str
    lock: str
    owner: str
    token: int
    start_ns: int
    waited_ns: int
    how: str


@fact("nuwa.resource_touched", canonical=False)
class ResourceTouched(Fact):
    """A resource protected by a lock was used with a fencing token, and accepted it or refused it as outdated."""

    load: str
    lock: str
    owner: str
    token: int
    accepted: bool


@fact("kuafu.call", canonical=False)
class Called(Fact):
    """A call of an rpc load ended: ``error`` is empty for a reply; ``measured``: whether it counts in the metrics."""

    load: str
    server: str
    start_ns: int
    error: str
    measured: bool


@fact("kuafu.server_began", canonical=False, detail=True)
class ServerBegan(Fact):
    """A server process of an rpc load begins to register under its service's name."""

    service: str
    address: str
    balance: str


@fact("kuafu.server_over", canonical=False, detail=True)
class ServerOver(Fact):
    """A server process of an rpc load has withdrawn its name, or is dead; ``serves``: whether it still answers."""

    service: str
    address: str
    serves: bool


@fact("kuafu.rpc_run", canonical=False, detail=True)
class RpcRun(Fact):
    """A server process of an rpc load begins to serve a request; ``repeatable``: running it twice does no harm."""

    load: str
    number: int
    server: str
    repeatable: bool


@fact("kuafu.inbox_filled", canonical=False, detail=True)
class InboxFilled(Fact):
    """A server process of an rpc load received a request: the bytes that it holds unanswered, by its own count.

    ``most_bytes``: the limit beyond which it should receive no more, except for a single larger request.
    """

    server: str
    size_bytes: int
    held_bytes: int
    most_bytes: int


@fact("kuafu.rpc_begun", canonical=False, detail=True)
class RpcBegun(Fact):
    """A call of an rpc load has begun. It must have ended at ``until_ns``."""

    load: str
    number: int
    until_ns: int


@fact("kuafu.rpc_ended", canonical=False, detail=True)
class RpcEnded(Fact):
    """A call of an rpc load ended for its caller: with an error, or with the answer to request ``answered``.

    ``late_ns``: time since its deadline; negative if it ended before.
    """

    load: str
    number: int
    error: str
    answered: int
    late_ns: int


@fact("kuafu.server_held", canonical=False)
class ServerHeld(Fact):
    """At the end of a run: the most request bytes that a server process of an rpc load ever held, and calls served."""

    load: str
    server: str
    most_bytes: int
    served: int


@fact("kuafu.server_moved")
class ServerMoved(Fact):
    """A server of an rpc load ended on one machine, and another began on the next."""

    load: str
    origin: str
    target: str


@fact("kuafu.connections_counted")
class ConnectionsCounted(Fact):
    """Connections that the calls of an rpc load need, in total and at the busiest machine; no message was sent."""

    load: str
    total: int
    most: int


@fact("zhongkui.attempt")
class AttackAttempt(Fact):
    """A compromised machine made an attempt on a target; ``refused`` is the reason, empty if the attempt succeeded."""

    load: str
    attempt: str
    target: str
    refused: str


@fact("history.invoked", canonical=False, detail=True)
class Invoked(Fact):
    """A client of a history load has begun an operation on ``key``."""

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


@fact("workloads.vacating_began", canonical=False, detail=True)
class VacatingBegan(Fact):
    """An operator has ordered that what tenants have on a machine's process of this role is moved elsewhere."""

    role: str
    machine: str


@fact("workloads.vacating_ended", canonical=False, detail=True)
class VacatingEnded(Fact):
    """The operator was told that this is done."""

    role: str
    machine: str
