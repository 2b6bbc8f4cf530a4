"""Registration: a worker server keeps itself known to the leader of its service.

It registers when it starts, and again when another leader is elected or the current one does not know it. Then it sends
heartbeats (:mod:`.heartbeats`). At time 0 every worker is registered already, without a message.
"""

from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Timer, noop
from feitian_sim.kuafu import CallError
from feitian_sim.kuafu.messages import SMALL_MESSAGE_BYTES
from feitian_sim.runtime.heartbeats import BeatTimes, Heartbeats
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.server_process import ServerProcess


class ObservedLeader(Protocol):
    """The simulator's ground-truth view of the leader, used for the state at time 0 and elided heartbeats."""

    def get_epoch(self) -> int:
        """Return the leader's epoch, or 0 if there is no leader."""
        ...

    def serves_at(self, address: str, epoch: int) -> bool:
        """Whether the current leader has this address and this epoch."""
        ...

    def get_zone_latency_ns(self, machine: Machine) -> int:
        """The latency between the zones of a machine and of the leader."""
        ...


class Worker(Protocol):
    """A worker server's messages to the leader, and its handling of the replies."""

    def build_hello(self) -> object:
        """The message that registers the server, with all that a new leader must know."""
        ...

    def accept_registration(self, reply: Any) -> int:
        """Handle the reply to a registration. Return the leader's epoch, or 0 if a newer leader is known."""
        ...

    def heartbeat(self) -> object:
        """The message of a heartbeat."""
        ...

    def accept_heartbeat_reply(self, reply: Any) -> int:
        """Handle the answer to a heartbeat. Return its epoch, or 0 if the leader does not know the server."""
        ...


class WorkerRegistration:
    """Keeps a worker server registered with its leader, until the worker's process dies."""

    def __init__(
        self,
        process: ServerProcess,
        worker: Worker,
        directory: LeaderDirectory,
        leader: ObservedLeader,
        heartbeats: Heartbeats,
        deadline_ns: int,
    ) -> None:
        self._process = process
        self._owner = process.owner
        self._worker = worker
        self._leader = leader
        self._heartbeats = heartbeats
        self._deadline_ns = deadline_ns
        self._is_registering = False
        # Where its elided heartbeats go.
        self._last_seen_at = ""
        #: Epoch of the leader that knows this incarnation; 0 while none does.
        self.known_to = 0
        #: Called when its heartbeats are elided from now on (True), or explicit again.
        self.on_elide: Callable[[bool], object] = noop
        #: Called with each answer of the leader, and the monotonic time at which its request was sent.
        self.on_exchange: Callable[[Any, int], object] = noop
        process.daemon.serves = lambda: bool(self.known_to)
        self._owner.on_death(partial(heartbeats.stop, self))
        heartbeats.start(self)
        self.finder = LeaderFinder(process.endpoint, directory, self._on_leader_moved)

    def start(self) -> None:
        """Register, if a leader is known."""
        epoch = self._leader.get_epoch()
        if epoch and not self._process.machine.sim.now:
            self.known_to = epoch
            self._process.endpoint.preload_connection(self.finder.address)
            self._heartbeats.on_acknowledged(self)
        elif self.finder.address:
            self.register()

    def _on_leader_moved(self, _: str) -> None:
        if self._process.machine.sim.now:
            self._mark_unregistered()
            self.register()

    def _mark_unregistered(self) -> None:
        """Mark this worker as unregistered, and resume sending real heartbeats instead of eliding them."""
        self.known_to = 0
        self._heartbeats.resume(self)

    def register(self) -> None:
        """Re-register, unless a registration is in flight."""
        if not self._is_registering:
            self._is_registering = True
            self._mark_unregistered()
            self.report(self._worker.build_hello())

    def report(self, message: object, on_lost: Callable[[], object] = lambda: None) -> None:
        """Send a report to the leader, and handle the reply like a registration reply.

        ``on_lost()`` is called if the call fails while no registration is in progress.
        """
        sent_ns = self._process.machine.clock.monotonic_ns

        def on_reply(reply: Any) -> None:
            self.on_exchange(reply, sent_ns)
            self._is_registering = False
            epoch = self._worker.accept_registration(reply)
            if epoch:
                self.known_to = epoch
                self._on_confirmed(sent_ns)

        def on_error(_: CallError) -> None:
            # The next heartbeat finds out whether to register again.
            if not self._is_registering:
                on_lost()
            self._is_registering = False

        self.finder.call(message, self._deadline_ns, on_reply, on_error)

    # Heartbeats

    @property
    def name(self) -> str:
        """The name of the worker's machine."""
        return self._process.machine.name

    @property
    def alive(self) -> bool:
        """Whether this incarnation is alive."""
        return self._owner.alive

    def call_later(self, delay_ns: int, callback: Callable[..., object], *args: Any) -> Timer:
        """Start a timer that is cancelled when the process dies."""
        return self._owner.start_timer(delay_ns, callback, *args)

    def beat(self) -> None:
        """Send one explicit heartbeat, or register instead if the server is not registered with a leader."""
        if self.known_to:
            self.finder.call(
                self._worker.heartbeat(),
                self._deadline_ns,
                partial(self._on_heartbeat_reply, self._process.machine.clock.monotonic_ns),
            )
        else:
            self.register()

    def _on_heartbeat_reply(self, sent_ns: int, reply: Any) -> None:
        self.on_exchange(reply, sent_ns)
        epoch = self._worker.accept_heartbeat_reply(reply)
        if epoch and epoch == self.known_to:
            self._on_confirmed(sent_ns)
        else:
            self.register()

    def _on_confirmed(self, sent_ns: int) -> None:
        """Elide heartbeats after the leader's confirmation, unless a process pause has made the reply stale."""
        if self._process.machine.clock.monotonic_ns - sent_ns <= self._deadline_ns:
            self._heartbeats.on_acknowledged(self)

    def elide(self, elided: bool, times: BeatTimes) -> None:
        """Notify the endpoint and ``on_elide`` whether this worker's heartbeats are elided from now on."""
        endpoint = self._process.endpoint
        if elided:
            self._last_seen_at = self.finder.address
            exchange = endpoint.machine, endpoint.get_machine(self._last_seen_at), 2 * SMALL_MESSAGE_BYTES
            first_ns = times.compute_next_beat_ns(self.name, endpoint.now_ns)
            endpoint.elided_traffic.start(self, [exchange], every_ns=times.every_ns, first_ns=first_ns)
        else:
            endpoint.elided_traffic.stop(self)
        endpoint.elide_heartbeats(self._last_seen_at, 1 if elided else -1)
        self.on_elide(elided)

    def get_zone_latency_ns(self) -> int:
        """The latency between the zones of this worker and of the leader."""
        return self._leader.get_zone_latency_ns(self._process.machine)

    def reaches_leader(self) -> bool:
        """Whether the leader knows this incarnation and a heartbeat would certainly reach it."""
        address = self.finder.address
        return self._leader.serves_at(address, self.known_to) and self._process.endpoint.is_exchange_certain(address)
