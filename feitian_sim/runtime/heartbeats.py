"""Worker heartbeats to the leader: sent as messages if they could be lost, and elided otherwise.

Every worker server sends its heartbeats at ``phase + n * every`` on the simulation's clock. The phase is drawn from a
random stream keyed by the server's name. An explicit heartbeat is a call to the leader. While both processes, their
proxies and the path between them have no fault, a heartbeat would only update the worker's last-heartbeat time there.
Such heartbeats are *elided*: no event is simulated. When anything changes (a process or proxy dies, the leader restarts,
a machine or link fails or degrades), the leader is given the arrival time of the last elided heartbeat. Heartbeats are
then explicit until one is answered over a fault-free path.

Elision does not change failure detection times, because heartbeats are scheduled far from the leader's periodic timeout
scans, compared with a message's latency. Elision has two side effects. The heartbeats' load (20 us of CPU time and 256
bytes each) is omitted, except as traffic between zones. Changes of their content (disk use) reach the leader together,
once per period.
"""

from collections.abc import Callable, Iterable
from typing import Protocol

from feitian_sim.hardware import Machine
from feitian_sim.kernel import MILLISECOND, Simulation, Timer

#: Distance of every heartbeat from the scan's ticks: more than a message's latency in a healthy network.
_MARGIN_NS = 20 * MILLISECOND
#: Latency of an idle network: a heartbeat sent less than this before a change is still in flight.
_WAY_NS = MILLISECOND // 10


class BeatTimes:
    """The times of each server's heartbeats."""

    def __init__(self, sim: Simulation, every_ns: int, scan_ns: int, stream: str = "pangu.heartbeat") -> None:
        self._sim = sim
        self._stream = stream
        self.every_ns = every_ns
        self._scan_ns = scan_ns
        self._phases: dict[str, int] = {}

    def get_phase_ns(self, server: str) -> int:
        """Return a server's first heartbeat time: within one period, and away from the leader's timeout scans."""
        phase = self._phases.get(server)
        if phase is None:
            phase = int(self._sim.stream(self._stream, server).uniform() * self.every_ns)
            margin_ns = min(_MARGIN_NS, self._scan_ns // 4)
            into_tick = phase % self._scan_ns
            clear = min(max(into_tick, margin_ns), self._scan_ns - 1 - margin_ns)
            phase = self._phases[server] = phase - into_tick + clear
        return phase

    def silence_of(self, server: str) -> str:
        """Return the causal-tracing label for the state in which a server's heartbeats may be missing."""
        return f"no {self._stream} from {server}"

    def compute_next_beat_ns(self, server: str, now_ns: int) -> int:
        """Return the time of the server's first heartbeat after ``now_ns``."""
        phase = self.get_phase_ns(server)
        if now_ns < phase:
            return phase
        return phase + ((now_ns - phase) // self.every_ns + 1) * self.every_ns

    def compute_last_arrival_ns(self, server: str, now_ns: int, zone_latency_ns: int = 0) -> int:
        """Arrival time of the last heartbeat up to ``now_ns``; negative if none has arrived."""
        way_ns = _WAY_NS + zone_latency_ns
        return self.compute_next_beat_ns(server, now_ns - way_ns) - self.every_ns + way_ns


class BeatingServer(Protocol):
    """The interface that :class:`Heartbeats` needs from a worker server."""

    @property
    def name(self) -> str:
        """The name of the server's machine."""
        ...

    @property
    def alive(self) -> bool:
        """Whether the process is alive."""
        ...

    def call_later(self, delay_ns: int, callback: Callable[..., object], *args: object) -> Timer:
        """Start a timer that is cancelled when the process dies."""
        ...

    def beat(self) -> None:
        """Send one explicit heartbeat; its answer calls :meth:`Heartbeats.on_acknowledged`."""
        ...

    def reaches_leader(self) -> bool:
        """Whether the leader knows this process and a heartbeat would certainly reach it."""
        ...

    def get_zone_latency_ns(self) -> int:
        """The latency between the zones of the server and of the leader."""
        ...

    def elide(self, elided: bool, times: BeatTimes) -> None:
        """Notify the server whether its heartbeats, which are due at ``times``, are elided from now on."""
        ...


class Listener(Protocol):
    """The leader, if there is one, as the receiver of elided heartbeats."""

    def elide(self, server: str, elided: bool) -> None:
        """Record whether the server's heartbeats are elided from now on."""
        ...

    def record_contact(self, server: str, at_ns: int) -> None:
        """Record that the server's last elided heartbeat arrived at ``at_ns``."""
        ...


class Heartbeats:
    """Schedules the heartbeats of one subsystem's workers, and elides those that cannot be lost."""

    def __init__(
        self, sim: Simulation, times: BeatTimes, listener: Listener, leaders: Iterable[Machine], *, elide: bool
    ) -> None:
        """``leaders``: the machines on which a leader may run."""
        self._sim = sim
        self._times = times
        self._listener = listener
        self._leaders = dict.fromkeys(machine.name for machine in leaders)
        self._elide = elide
        # Each server, since when its heartbeats are elided, and the latency from its zone to the leader's.
        self._elided: dict[str, tuple[BeatingServer, int, int]] = {}
        self._timers: dict[str, Timer] = {}

    def start(self, server: BeatingServer) -> None:
        """Start sending heartbeats for a worker that has just started."""
        self._elided.pop(server.name, None)
        self._arm(server)

    def stop(self, server: BeatingServer) -> None:
        """Stop a dead worker's heartbeats, and give the leader the arrival time of the last one."""
        timer = self._timers.pop(server.name, None)
        if timer is not None:
            timer.cancel()
            self._sim.note_condition_start(self._times.silence_of(server.name))
        self._materialise(server.name)

    def on_acknowledged(self, server: BeatingServer) -> None:
        """Handle the leader's acknowledgement of a server: elide further heartbeats if they cannot be lost."""
        if self._elide and server.alive and server.reaches_leader():
            timer = self._timers.pop(server.name, None)
            if timer is not None:
                timer.cancel()
            if server.name not in self._elided:
                server.elide(True, self._times)
            self._elided[server.name] = (server, self._sim.now, server.get_zone_latency_ns())
            self._listener.elide(server.name, True)

    def is_elided(self, server: BeatingServer) -> bool:
        """Whether the heartbeats of this server are elided."""
        return server.name in self._elided

    def review(self, machine: Machine | None = None) -> None:
        """After a change, resume explicit heartbeats for every server whose heartbeats could now be lost.

        ``machine``, if given, is the only machine that changed. Unless a leader may run there, only that machine's
        heartbeats are checked.
        """
        if machine is None or machine.name in self._leaders:
            concerned = list(self._elided.items())
        else:
            concerned = [(machine.name, self._elided[machine.name])] if machine.name in self._elided else []
        for name, (server, _, _) in concerned:
            if not server.alive or not server.reaches_leader():
                self._materialise(name)
                if server.alive:
                    self._arm(server)

    def resume(self, server: BeatingServer) -> None:
        """Resume explicit heartbeats for a server that is no longer registered with the leader."""
        if server.name in self._elided:
            self._materialise(server.name)
            self._arm(server)

    def stop_eliding(self) -> None:
        """Simulate all heartbeats as messages from now on."""
        self._elide = False
        for server, _, _ in list(self._elided.values()):
            self.resume(server)

    def _materialise(self, name: str) -> None:
        entry = self._elided.pop(name, None)
        if entry is not None:
            self._sim.note_condition_start(self._times.silence_of(name))
            arrival_ns = self._times.compute_last_arrival_ns(name, self._sim.now, entry[2])
            # The leader has already received the explicit heartbeat before the first elided one.
            if arrival_ns > entry[1]:
                self._listener.record_contact(name, arrival_ns)
            entry[0].elide(False, self._times)
            self._listener.elide(name, False)

    def _arm(self, server: BeatingServer) -> None:
        present = self._timers.get(server.name)
        if present is not None:
            present.cancel()
        delay_ns = self._times.compute_next_beat_ns(server.name, self._sim.now) - self._sim.now
        self._timers[server.name] = server.call_later(delay_ns, self._beat, server)

    def _beat(self, server: BeatingServer) -> None:
        self._arm(server)
        server.beat()
