"""The process of an application master: the driver code shared by JobMasters and ServiceMasters.

A subclass creates the pure state machine (``core``), executes its decisions and stores its state in Nuwa. This class
registers with the FuxiMaster and forwards events to the state machine. After a restart, it recovers the workers by
querying each machine on which the application holds resources. Recovery ends when all have answered or are lost, or on a
timeout.

It also probes the machines that run its workers (:mod:`..prober`), and clears a blacklist that blocks the application.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Mapping
from functools import partial
from typing import Any

from feitian_sim.fuxi.appmaster.application import ApplicationHost
from feitian_sim.fuxi.appmaster.blacklist_backoff import BlacklistBackoff
from feitian_sim.fuxi.appmaster.effects import WorkerEffects
from feitian_sim.fuxi.appmaster.machine_calls import MachineCalls
from feitian_sim.fuxi.appmaster.resource_client import ResourceClient
from feitian_sim.fuxi.messages import Ack
from feitian_sim.fuxi.permissions import NOTIFY_APPLICATION
from feitian_sim.fuxi.ports import format_workers_address
from feitian_sim.fuxi.prober import Prober, ProbeTarget
from feitian_sim.fuxi.worker_messages import WorkerList, WorkersGone, WorkersReady
from feitian_sim.hardware import MachineClock
from feitian_sim.kernel import Timer
from feitian_sim.kuafu import IncomingCall


class AppMasterServer(ABC):
    """One incarnation of an application master; it receives the FuxiMaster's decisions as ``AppEvents``.

    ``clock`` supplies the time for the pure state machine (``core``). After ``adopt_ns``, recovery finishes without
    waiting for the machines that have not answered.
    """

    def __init__(self, host: ApplicationHost, calls: MachineCalls, clock: MachineClock, adopt_ns: int) -> None:
        self._host = host
        self._sim = host.sim
        self._owner = host.owner
        self._app = host.start.app
        self._attempt = host.start.attempt
        self._clock = clock
        self._adopt_ns = adopt_ns
        #: The pure core; None until everything that it needs is known. :meth:`update_core` calls its methods by name.
        self.core: Any = None
        #: Units that an earlier attempt held, by unit and machine; None until the first registration.
        self._held: Mapping[tuple[int, str], int] | None = None
        # Machines that have not yet reported their workers.
        self._requested: dict[str, None] = {}
        self._check: Timer | None = None
        self._check_ns = -1
        self._prober = Prober(
            datacenter=host.datacenter,
            owner=host.owner,
            endpoint=host.endpoint,
            config=host.config,
            list_targets=self._list_runtimes,
            give_up=self._give_up_workers,
        )
        self._blacklist_backoff = BlacklistBackoff(
            sim=host.sim, owner=host.owner, config=host.config, clear=partial(self.update_core, "clear_blacklist")
        )
        self.calls = calls
        host.endpoint.serve(WorkersReady, self._on_workers_ready, NOTIFY_APPLICATION)
        host.endpoint.serve(WorkersGone, self._on_workers_gone, NOTIFY_APPLICATION)
        self.link = ResourceClient(
            host.sim,
            host.endpoint,
            host.directory,
            self._app,
            self._attempt,
            self,
            call_ns=host.config.call,
            retry_ns=host.config.retry,
        )
        self.link.on_registered.append(self._reconcile_workers)
        self.link.on_unclaimed.append(self._find_orphans)

    def kill(self) -> None:
        """Kill this process. The master calls this itself when a successor may have replaced it."""
        self._owner.kill()

    # What a subclass does

    @abstractmethod
    def _advance(self) -> None:
        """Create the state machine (``core``) once all its inputs are known."""

    @abstractmethod
    def _execute_effects(self) -> None:
        """Execute the state machine's decisions."""

    @abstractmethod
    def _adopt(self, machine: str, reply: WorkerList) -> None:
        """Notify the state machine of the previous master's workers that still run on ``machine``."""

    @abstractmethod
    def _emit_started(self) -> None:
        """Emit the fact that this master has started and knows its application and workers."""

    @abstractmethod
    def _reconcile_workers(self) -> None:
        """Query all machines for their workers: exits during a FuxiMaster outage are not reported."""

    def _get_place(self, machine: str) -> Any:
        """Convert a machine name to the identifier that the state machine uses."""
        return machine

    def _get_machine_name(self, place: Any) -> str:
        """Convert the state machine's identifier for a machine to the machine's name."""
        name: str = place
        return name

    # Recovery

    def _recover_workers(self) -> None:
        """Start recovery: list the workers on each machine where the previous master held resources."""
        assert self._held is not None, "the master has registered"
        self._requested = dict.fromkeys(machine for _, machine in self._held)
        for machine in list(self._requested):
            self.calls.query(machine, partial(self._on_recovery_reply, machine))
        self._owner.call_later(self._adopt_ns, self._finish_recovery)
        self._finish_if_all_answered()

    def _on_recovery_reply(self, machine: str, reply: WorkerList) -> None:
        self._requested.pop(machine, None)
        self._adopt(machine, reply)
        self._prober.schedule()
        self._finish_if_all_answered()

    def _finish_if_all_answered(self) -> None:
        if not self._requested:
            self._finish_recovery()

    def _finish_recovery(self) -> None:
        if self.core is not None and self.core.is_held:
            self._emit_started()
            self.update_core("finish_recovery")
            # The workers of an earlier attempt on disabled machines are known only now.
            for machine in self.link.disabled:
                self.on_machine_disabled(machine)

    def _find_orphans(self, machine: str) -> None:
        if self.core is None or self.core.is_held:
            # Workers that are still to be adopted would look like orphans.
            self._owner.call_later(self._host.config.retry, self._find_orphans, machine)
        else:
            self.calls.query(machine, partial(self._stop_orphans, machine))

    def _stop_orphans(self, machine: str, reply: WorkerList) -> None:
        self._stop_unknown(machine, [state.worker for state in reply.workers])

    def _stop_unknown(self, machine: str, workers: Iterable[int]) -> None:
        if orphans := [worker for worker in workers if worker not in self.core.pool.workers]:
            self.calls.stop(machine, orphans)

    # From the FuxiMaster

    def on_holdings_restored(self, holdings: Mapping[tuple[int, str], int]) -> None:
        """Record the resource units that the previous master held, and continue startup."""
        self._held = dict(holdings)
        self._advance()

    def on_units_granted(self, unit: int, machine: str, count: int) -> None:
        """Notify the state machine that ``count`` more resource units were granted on ``machine``."""
        self.update_core("on_units_granted", unit - 1, self._get_place(machine), count)

    def on_units_revoked(self, unit: int, machine: str, count: int) -> None:
        """Notify the state machine that ``count`` resource units were revoked on ``machine``."""
        self.update_core("on_units_revoked", unit - 1, self._get_place(machine), count)

    def on_reclaim_requested(self, unit: int, machine: str, count: int) -> None:
        """Have the state machine release ``count`` resource units on ``machine`` without losing work."""
        if self.core is None:
            # The workers of an earlier attempt are not known yet.
            self._owner.call_later(self._host.config.retry, self.on_reclaim_requested, unit, machine, count)
            return
        self.update_core("on_reclaim_requested", unit - 1, self._get_place(machine), count)

    def on_machine_lost(self, machine: str) -> None:
        """Handle a down or unreachable machine: drop its resources and calls, and notify the state machine."""
        if self._held is not None:
            self._held = {key: count for key, count in self._held.items() if key[1] != machine}
        self.calls.on_machine_lost(machine)
        self.update_core("on_machine_lost", self._get_place(machine))
        if machine in self._requested:
            del self._requested[machine]
            self._finish_if_all_answered()

    def on_machine_disabled(self, machine: str) -> None:
        """Notify the state machine that no new resources will be granted on ``machine``."""
        self.update_core("on_machine_disabled", self._get_place(machine))

    def on_machine_enabled(self, machine: str) -> None:
        """Notify the state machine that a disabled machine may be used again."""
        self.update_core("on_machine_enabled", self._get_place(machine))

    # From Tubos and workers

    def _on_workers_ready(self, call: IncomingCall) -> None:
        message: WorkersReady = call.message
        call.reply(Ack(self.link.epoch))
        self.update_core("on_workers_ready", self._get_place(message.machine), message.unit - 1, message.workers)
        if self.core is not None and not self.core.is_held and not self.core.is_over:
            # A request to start a worker can reach a machine after its loss and reboot. That worker would never get
            # work, and would occupy the resources of its successor.
            self._stop_unknown(message.machine, message.workers)

    def _on_workers_gone(self, call: IncomingCall) -> None:
        message: WorkersGone = call.message
        call.reply(Ack(self.link.epoch))
        if message.unused:
            self.link.record_release(message.unit, message.machine, message.unused)
        self.update_core("on_workers_gone", self._get_place(message.machine), message.workers, message.reason)

    # Probes

    def _list_runtimes(self) -> Iterator[ProbeTarget]:
        """Yield the worker runtime of each machine on which the application has workers."""
        workers = self.core.pool.workers.values() if self.core is not None and not self.core.is_over else ()
        for place in dict.fromkeys(worker.machine for worker in workers):
            machine = self._get_machine_name(place)
            yield ProbeTarget(self._app, machine, format_workers_address(machine), is_master=False)

    def _give_up_workers(self, runtime: ProbeTarget) -> None:
        self._blacklist_backoff.record_timeout()
        self.update_core("give_up_workers", self._get_place(runtime.machine))

    # The core

    def update_core(self, method: str, *args: Any) -> None:
        """Call the state machine's ``method`` with ``args`` and the current time, then execute its decisions.

        Does nothing if the application has ended.
        """
        if self.core is not None and not self.core.is_over:
            getattr(self.core, method)(*args, self._clock.monotonic_ns)
            self._execute_effects()
            self._prober.schedule()
            self._blacklist_backoff.update(is_blocked=self.core.is_blocked_by_blacklist)

    def _return_units(self, effects: WorkerEffects[Any]) -> None:
        """Stop the workers listed in ``effects``, and release their resource units."""
        for (place, number), workers in effects.stops.items():
            machine = self._get_machine_name(place)
            self.calls.stop(machine, workers)
            self.link.record_release(number + 1, machine, len(workers))
        for place, workers in effects.revoked.items():
            self.calls.stop(self._get_machine_name(place), workers)
        for (place, number), count in effects.gone.items():
            self.link.record_release(number + 1, self._get_machine_name(place), count)
        for (place, number), count in effects.unused.items():
            self.link.return_unused(number + 1, self._get_machine_name(place), count)

    def _wake_at(self, check_ns: int | None) -> None:
        """Schedule the state machine to wake by ``check_ns`` on the monotonic clock; do nothing if None."""
        if check_ns is None or (self._check is not None and self._check.active and 0 <= self._check_ns <= check_ns):
            return
        if self._check is not None:
            self._check.cancel()
        self._check_ns = check_ns
        self._check = self._clock.start_timer(self._owner, check_ns, self.update_core, "wake")
