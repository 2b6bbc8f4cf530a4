"""An application master's client of the FuxiMaster: requests and receives resource units, across failovers.

The client stores requests as totals and sends deltas. Only one message is in flight at a time; changes made meanwhile are
batched into the next. An unanswered message is retried with the same sequence number. A new FuxiMaster, or one that has
missed a message, gets the full state. Grants are numbered too, so an application that has missed one re-registers and
gets the full state.

``wanted`` is the number requested minus the number granted. If a cancellation and a grant cross on the network, both
sides count -1. The client corrects that to 0 at once, and the application returns the surplus unit
(:meth:`ResourceClient.return_unused`). ``holdings`` are the units that the application believes it holds. The Tubos know
which units really run a process, and return the unused ones.
"""

from collections.abc import Callable, Iterable, Mapping
from typing import Any, Protocol

from feitian_sim.fuxi.messages import (
    Ack,
    BadMachine,
    Demand,
    Ended,
    Gang,
    Granted,
    Holding,
    Preference,
    Register,
    Registered,
    UnitDemand,
)
from feitian_sim.fuxi.permissions import NOTIFY_APPLICATION
from feitian_sim.fuxi.ports import format_tubo_address
from feitian_sim.fuxi.progress import JobProgress
from feitian_sim.fuxi.resources import Vector
from feitian_sim.fuxi.worker_messages import StopWorkers
from feitian_sim.kernel import Simulation, Timer, noop
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder


class AppEvents(Protocol):
    """The events that an application master learns from the FuxiMaster."""

    def on_units_granted(self, unit: int, machine: str, count: int) -> None:
        """Handle a grant: ``count`` more workers of ``unit`` may run on ``machine``."""
        ...

    def on_units_revoked(self, unit: int, machine: str, count: int) -> None:
        """Handle a revocation: ``count`` workers of ``unit`` must stop on ``machine``.

        After the grace period, the Tubo kills any that are still running.
        """
        ...

    def on_reclaim_requested(self, unit: int, machine: str, count: int) -> None:
        """Handle soft preemption: stop ``count`` workers as their task instances finish, and return their resources.

        The FuxiMaster requests this when other applications have less than their fair share. There is no deadline. A
        negative count reduces an earlier request.
        """
        ...

    def on_machine_lost(self, machine: str) -> None:
        """Handle the loss of ``machine`` and of every process and output on it; the application may have had none."""
        ...

    def on_machine_disabled(self, machine: str) -> None:
        """Handle a disabled machine: it gets no new grants, but its workers may keep running."""
        ...

    def on_machine_enabled(self, machine: str) -> None:
        """Handle a re-enabled machine: resources may be granted on it again."""
        ...

    def on_holdings_restored(self, holdings: Mapping[tuple[int, str], int]) -> None:
        """Receive, at first registration, the resource units held by this application's previous master."""
        ...


class _Unit:
    """One resource unit: its definition, its outstanding request, and the changes not yet sent."""

    __slots__ = (
        "avoid",
        "avoid_sent",
        "changed_wanted",
        "changes",
        "gang",
        "preferences",
        "priority",
        "vector",
        "wanted",
    )

    def __init__(self, vector: Vector, priority: int, gang: Gang | None) -> None:
        self.vector = vector
        self.gang = gang
        self.priority = priority
        self.wanted = 0
        self.preferences: dict[tuple[Any, str], int] = {}
        self.avoid: tuple[str, ...] | None = None
        self.mark_sent()

    def mark_sent(self) -> None:
        """Mark all changes as sent."""
        self.changed_wanted = 0
        self.changes: dict[tuple[Any, str], int] = {}
        self.avoid_sent = True

    def change(self, delta: int, preferences: Iterable[Preference], avoid: tuple[str, ...] | None) -> None:
        """Add ``delta`` to the requested count, and update the placement preferences and avoided machines."""
        self.wanted += delta
        self.changed_wanted += delta
        for preference in preferences:
            key = (preference.level, preference.name)
            self.preferences[key] = self.preferences.get(key, 0) + preference.count
            self.changes[key] = self.changes.get(key, 0) + preference.count
        if avoid is not None:
            self.avoid, self.avoid_sent = avoid, False

    def subtract_grant(self, machine: str, count: int) -> None:
        """Subtract granted units from the request, and from the preferences for that machine and rack."""
        self.wanted -= count
        for key in (("machine", machine), ("rack", machine.partition("/")[0])):
            left = self.preferences.get(key, 0) - count
            if left > 0:
                self.preferences[key] = left
            else:
                self.preferences.pop(key, None)

    def take_changes(self, unit: int) -> UnitDemand:
        """Return the changes since the last message, and mark them as sent."""
        preferences = tuple(Preference(level, name, count) for (level, name), count in self.changes.items() if count)
        avoid = None if self.avoid_sent else self.avoid
        demand = UnitDemand(unit, self.changed_wanted, self.vector, self.priority, preferences, avoid, self.gang)
        self.mark_sent()
        return demand

    def take_total(self, unit: int) -> UnitDemand:
        """Return the full request, and mark all changes as sent."""
        preferences = tuple(Preference(level, name, count) for (level, name), count in self.preferences.items())
        self.mark_sent()
        return UnitDemand(unit, self.wanted, self.vector, self.priority, preferences, self.avoid, self.gang)


class ResourceClient:
    """The FuxiMaster client of one application master process.

    It handles :class:`Granted` messages on the endpoint until its process ends.
    """

    def __init__(
        self,
        sim: Simulation,
        endpoint: Endpoint,
        directory: LeaderDirectory,
        app: str,
        attempt: int,
        events: AppEvents,
        *,
        call_ns: int,
        retry_ns: int,
    ) -> None:
        self._sim = sim
        self._endpoint = endpoint
        self._app = app
        self._attempt = attempt
        self._events = events
        self._call_ns = call_ns
        self._retry_ns = retry_ns
        self._units: dict[int, _Unit] = {}
        self._dirty: dict[int, None] = {}
        # The last reported progress, and whether it has yet to be sent.
        self._progress: JobProgress | None = None
        self._has_progress = False
        # Machines that the FuxiMaster has disabled.
        self._disabled: dict[str, None] = {}
        self._holdings: dict[tuple[int, str], int] = {}
        #: The epoch of the FuxiMaster that it is registered with; 0 before the first registration.
        self.epoch = 0
        self._registered = False
        self._registering = False
        self._registration_retry: Timer | None = None
        self._ever_registered = False
        # Numbers of the last Demand sent and the last Granted received, in this epoch.
        self._sent = 0
        self._received = 0
        self._in_flight: Demand | None = None
        self._flushing = False
        self._ended: Ended | None = None
        #: Called after each registration but the first: a machine that was lost between two FuxiMasters is not
        #: reported.
        self.on_registered: list[Callable[[], object]] = []
        #: Called with each machine that may run workers which the application does not know.
        self.on_unclaimed: list[Callable[[str], object]] = []
        endpoint.serve(Granted, self._on_granted, NOTIFY_APPLICATION)
        self._finder = LeaderFinder(endpoint, directory, self._on_leader_changed)
        self._register()

    # Requests of the application

    @property
    def registered(self) -> bool:
        """Whether this application master is registered with the current FuxiMaster."""
        return self._registered

    @property
    def holdings(self) -> Mapping[tuple[int, str], int]:
        """The number of resource units that the application believes it holds, keyed by (unit id, machine)."""
        return self._holdings

    @property
    def disabled(self) -> tuple[str, ...]:
        """Machines that the FuxiMaster has disabled, and on which it grants no resources."""
        return tuple(self._disabled)

    def count_wanted(self, unit: int) -> int:
        """Return how many resource units of type ``unit`` are requested but not yet granted."""
        known = self._units.get(unit)
        return known.wanted if known is not None else 0

    def want(
        self,
        unit: int,
        delta: int,
        *,
        vector: Vector = (),
        priority: int = 0,
        preferences: Iterable[Preference] = (),
        avoid: tuple[str, ...] | None = None,
        gang: Gang | None = None,
    ) -> None:
        """Change the number of requested resource units by ``delta``. The total may fall below the number granted.

        ``vector``, ``priority`` and ``gang`` define the unit at its first use and are ignored later. ``preferences``
        adjusts how many of the requested units are preferred on each machine or rack. ``avoid`` is the full list of
        machines on which the application wants no more grants; pass it whenever the list changes.
        """
        known = self._units.get(unit)
        if known is None:
            assert vector, f"unit {unit} of {self._app} is wanted before it is defined"
            assert unit > 0, "unit 0 is the application's master itself"
            known = self._units[unit] = _Unit(vector, priority, gang)
        known.change(delta, preferences, avoid)
        self._dirty[unit] = None
        self._flush_soon()

    def report(self, progress: JobProgress) -> None:
        """Send the job's remaining work to the scheduler."""
        self._progress, self._has_progress = progress, True
        self._flush_soon()

    def record_adoption(self, unit: int, machine: str) -> None:
        """Add to ``holdings`` the resource unit of a predecessor's worker that the first registration did not list."""
        self._holdings[unit, machine] = self._holdings.get((unit, machine), 0) + 1

    def record_release(self, unit: int, machine: str, count: int) -> None:
        """Remove from ``holdings`` the resource units whose workers have exited or were stopped.

        Call this for workers that the application stops through the Tubo, and for workers that the Tubo reports as gone.
        Do not call it for revoked units: they are already subtracted when :meth:`AppEvents.on_units_revoked` is called.
        """
        left = self._holdings.get((unit, machine), 0) - count
        if left > 0:
            self._holdings[unit, machine] = left
        else:
            self._holdings.pop((unit, machine), None)

    def return_unused(self, unit: int, machine: str, count: int) -> None:
        """Return granted resource units for which no worker was started; retry until the Tubo answers."""
        self.record_release(unit, machine, count)
        self._send_until_answered(
            format_tubo_address(machine), StopWorkers(self._app, self._attempt, (), ((unit, count),))
        )

    def report_bad_machine(self, machine: str, reason: str) -> None:
        """Report that the application has put the machine on its own blacklist."""
        self._send_until_answered("", BadMachine(self._app, machine, reason))

    def end(self, ok: bool, reason: str) -> None:
        """Report that the application has ended. The FuxiMaster persists that, then ends the remaining processes."""
        if self._ended is None:
            self._ended = Ended(self._app, self._attempt, ok, reason)
            self._send_until_answered("", self._ended)

    def _send_until_answered(self, address: str, message: object) -> None:
        """Send a message to an address, or to the FuxiMaster, and retry until it is answered."""

        def on_error(error: CallError) -> None:
            # A denied permission is permanent. After other errors the process may be starting, or a successor may answer.
            if error.kind not in ("denied", "too-large"):
                self._endpoint.owner.call_later(self._retry_ns, self._send_until_answered, address, message)

        if address:
            self._endpoint.call(address, message, self._call_ns, noop, on_error)
        else:
            self._finder.call(message, self._call_ns, noop, on_error)

    # Registering

    def _on_leader_changed(self, _: str) -> None:
        """Re-register after a failover: the new FuxiMaster does not know this application's requests."""
        self._registered = False
        self._in_flight = None
        self._register()

    def _register(self) -> None:
        if self._registering or self._ended is not None or not self._finder.address:
            return
        if self._registration_retry is not None:
            self._registration_retry.cancel()
        self._registering = True
        self._registered = False
        self._in_flight = None
        self._dirty.clear()
        self._has_progress = False
        demands = tuple(known.take_total(unit) for unit, known in self._units.items())
        holdings = tuple(Holding(unit, machine, count) for (unit, machine), count in self._holdings.items())
        message = Register(
            self._app,
            self._attempt,
            self._endpoint.address,
            demands,
            holdings,
            epoch=self.epoch,
            received=self._received,
            seq=self._sent,
            progress=self._progress,
        )
        self._finder.call(message, self._call_ns, self._on_registered, self._on_registration_failed)

    def _on_registration_failed(self, _: CallError) -> None:
        self._registering = False
        self._registration_retry = self._endpoint.owner.start_timer(self._retry_ns, self._register)

    def _on_registered(self, reply: Registered) -> None:
        self._registering = False
        if reply.epoch < self.epoch:
            self._on_registration_failed(CallError("remote", self._finder.address, "a deposed FuxiMaster"))
            return
        if reply.epoch > self.epoch:
            self.epoch, self._sent, self._received = reply.epoch, 0, reply.settled
        self._registered = True
        first, self._ever_registered = not self._ever_registered, True
        if first:
            self._holdings = {
                (holding.unit, holding.machine): holding.count for holding in reply.holdings if holding.unit
            }
            for machine in reply.lost:
                self._events.on_machine_lost(machine)
            self._events.on_holdings_restored(dict(self._holdings))
        for machine in [name for name in self._disabled if name not in reply.disabled]:
            self._enable_machine(machine)
        for machine in reply.disabled:
            self._disable_machine(machine)
        if not first:
            for callback in self.on_registered:
                callback()
        self._flush_soon()

    # Demands

    def _flush_soon(self) -> None:
        if (self._dirty or self._has_progress) and not self._flushing:
            self._flushing = True
            self._endpoint.owner.call_later(0, self._flush)

    def _flush(self) -> None:
        self._flushing = False
        has_changes = self._dirty or self._has_progress
        if not self._registered or self._in_flight is not None or not has_changes or self._ended is not None:
            return
        dirty, self._dirty = self._dirty, {}
        changes = tuple(self._units[unit].take_changes(unit) for unit in dirty)
        self._sent += 1
        progress, self._has_progress = self._progress if self._has_progress else None, False
        self._in_flight = Demand(self._app, self._attempt, self.epoch, self._sent, changes, progress)
        self._send_demand(self._in_flight)

    def _send_demand(self, demand: Demand) -> None:
        if demand is not self._in_flight:
            return

        def on_error(_: CallError) -> None:
            self._endpoint.owner.call_later(self._retry_ns, self._send_demand, demand)

        self._finder.call(demand, self._call_ns, lambda reply: self._on_demand_acknowledged(demand, reply), on_error)

    def _on_demand_acknowledged(self, demand: Demand, reply: Ack) -> None:
        if demand is not self._in_flight:
            return
        self._in_flight = None
        if reply.resync or reply.epoch != self.epoch:
            self._register()
        else:
            self._flush_soon()

    # Grants

    def _on_granted(self, call: IncomingCall) -> None:
        message: Granted = call.message
        if message.epoch < self.epoch or (message.epoch == self.epoch and message.seq <= self._received):
            # From a FuxiMaster that does not know yet that it is deposed, or a repeated message.
            call.reply(Ack(self.epoch))
        elif self._registering:
            call.fail("this master registers just now")
        elif message.epoch > self.epoch or message.seq > self._received + 1 or not self._registered:
            call.reply(Ack(self.epoch, resync=True))
            self._register()
        else:
            self._received = message.seq
            call.reply(Ack(self.epoch))
            self._apply_grants(message)

    def _disable_machine(self, machine: str) -> None:
        self._disabled[machine] = None
        self._events.on_machine_disabled(machine)

    def _enable_machine(self, machine: str) -> None:
        if self._disabled.pop(machine, machine) is None:
            self._events.on_machine_enabled(machine)

    def _apply_grants(self, message: Granted) -> None:
        events = self._events
        for machine in message.lost:
            for key in [key for key in self._holdings if key[1] == machine]:
                del self._holdings[key]
            events.on_machine_lost(machine)
        for machine in message.unclaimed:
            for callback in self.on_unclaimed:
                callback(machine)
        for machine in message.disabled:
            self._disable_machine(machine)
        for machine in message.enabled:
            self._enable_machine(machine)
        for grant in message.grants:
            if grant.count < 0:
                self.record_release(grant.unit, grant.machine, -grant.count)
                events.on_units_revoked(grant.unit, grant.machine, -grant.count)
                continue
            key = (grant.unit, grant.machine)
            self._holdings[key] = self._holdings.get(key, 0) + grant.count
            known = self._units.get(grant.unit)
            if known is not None:
                known.subtract_grant(grant.machine, grant.count)
                if known.gang is not None:
                    known.gang = Gang(known.gang.estimate_ns, self._sim.now)
                if known.wanted < 0:
                    self.want(grant.unit, -known.wanted)
            events.on_units_granted(grant.unit, grant.machine, grant.count)
        for grant in message.requested:
            events.on_reclaim_requested(grant.unit, grant.machine, grant.count)
