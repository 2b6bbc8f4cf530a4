"""Shared cores of a host: CPU contention among its instances when demand exceeds capacity.

Each instance runs at most one computation per vCPU. While the host has a core for each of them, all run at full speed.
Otherwise the cores are shared max-min fairly, weighted by vCPUs, as the Linux scheduler does between control groups; the
computations of one instance split its share evenly.

An instance may also have a steady background CPU load, which never ends and needs no events.
"""

from collections import deque
from collections.abc import Callable
from typing import Any

from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.hardware import Machine
from feitian_sim.hardware.time_integral import TimeIntegral
from feitian_sim.kernel import Owner, Simulation


class _Computation:
    """A computation in progress.

    ``left_ns``: the work remaining at ``since_ns``, at full speed. ``parts``: counts changes of speed.
    """

    __slots__ = ("args", "left_ns", "parts", "since_ns", "speed", "then")

    def __init__(self, left_ns: int, then: Callable[..., object], args: tuple[Any, ...]) -> None:
        self.left_ns = left_ns
        self.then = then
        self.args = args
        self.since_ns = 0
        self.speed = 0.0
        self.parts = 0


class VirtualCores:
    """The vCPUs of one instance, with their running and queued computations. They migrate with the instance."""

    __slots__ = ("_in_flight", "_steady", "_waiting", "busy", "cores", "count", "owner", "running", "share")

    def __init__(self, sim: Simulation, owner: Owner, count: int) -> None:
        self.owner = owner
        self.count = count
        #: The host's cores, None while the instance is paused.
        self.cores: SharedCores | None = None
        #: Fraction of its CPU demand that it gets.
        self.share = 1.0
        #: Fraction of the time in which its vCPUs may run: below 1 while a migration throttles them.
        self.running = 1.0
        #: Its occupied vCPUs in millicores, over time. Steal time counts; time in the queue for a vCPU does not.
        self.busy = TimeIntegral(sim)
        self._steady = 0
        self._in_flight: dict[_Computation, None] = {}
        self._waiting: deque[_Computation] = deque()

    @property
    def wanted(self) -> int:
        """Its current CPU demand in millicores."""
        wanted = min(self.count * MILLICORES, len(self._in_flight) * MILLICORES + self._steady)
        return wanted if self.running == 1.0 else round(wanted * self.running)

    def throttle(self, running: float) -> None:
        """Let the vCPUs run only for the fraction ``running`` of the time."""
        before, self.running = self.wanted, running
        self._on_demand_changed(before)
        if self.cores is not None:
            self.on_pace_changed()

    def keep_busy(self, millicores: int) -> None:
        """Set the steady background load, in millicores."""
        before, self._steady = self.wanted, millicores
        self._on_demand_changed(before)

    def _on_demand_changed(self, before: int) -> None:
        if self.cores is not None and self.wanted != before:
            self.busy.set(self.wanted)
            self.cores.adjust_demand(self.wanted - before)

    def compute(self, duration_ns: int, then: Callable[..., object], args: tuple[Any, ...]) -> None:
        """Run a computation of ``duration_ns`` as soon as a vCPU is free, then call ``then``."""
        computation = _Computation(duration_ns, then, args)
        if len(self._in_flight) >= self.count:
            self._waiting.append(computation)
            return
        before = self.wanted
        self._in_flight[computation] = None
        self._on_demand_changed(before)
        if self.cores is not None and not computation.parts:
            self._schedule(computation)

    def _schedule(self, computation: _Computation) -> None:
        assert self.cores is not None, "a paused instance does not compute"
        sim = self.cores.sim
        computation.speed, computation.since_ns, computation.parts = (
            self.share * self.running * self.cores.speed,
            sim.now,
            computation.parts + 1,
        )
        if computation.speed:
            takes_ns = computation.left_ns if computation.speed == 1.0 else int(computation.left_ns / computation.speed)
            sim.call_later(takes_ns, self._on_computed, computation, computation.parts)
        # Otherwise the host has no cores: the computation waits until it gets some.

    def _settle(self, computation: _Computation) -> None:
        """Subtract the work done since the last speed change from a computation's remaining work."""
        assert self.cores is not None, "a paused instance does not compute"
        done_ns = self.cores.sim.now - computation.since_ns
        computation.left_ns = max(
            0, computation.left_ns - (done_ns if computation.speed == 1.0 else int(done_ns * computation.speed))
        )
        computation.parts += 1

    def _on_computed(self, computation: _Computation, parts: int) -> None:
        if parts != computation.parts or not self.owner.alive:
            return
        before = self.wanted
        del self._in_flight[computation]
        if self._waiting:
            following = self._waiting.popleft()
            self._in_flight[following] = None
            self._schedule(following)
        self._on_demand_changed(before)
        self.owner.run(computation.then, *computation.args)

    def on_pace_changed(self) -> None:
        """Reschedule the running computations after the VM's effective CPU speed has changed."""
        for computation in self._in_flight:
            self._settle(computation)
            self._schedule(computation)

    def rescale(self, then: Callable[..., object], ratio: float) -> None:
        """Multiply the remaining work of all computations that end with ``then`` by ``ratio``."""
        for computation in (*self._in_flight, *self._waiting):
            if computation.then != then:
                continue
            is_running = self.cores is not None and computation in self._in_flight
            if is_running:
                self._settle(computation)
            computation.left_ns = round(computation.left_ns * ratio)
            if is_running:
                self._schedule(computation)

    def pause(self) -> None:
        """Suspend the VM's computations until :meth:`SharedCores.join` adds its vCPUs to a host again."""
        if self.cores is not None:
            for computation in self._in_flight:
                self._settle(computation)
            self.cores.leave(self)

    def advance(self) -> None:
        """Resume the in-flight computations after these vCPUs have joined a host."""
        for computation in self._in_flight:
            self._schedule(computation)


class SharedCores:
    """The physical cores of one host, shared among its instances."""

    def __init__(self, machine: Machine) -> None:
        self.sim = machine.sim
        self._machine = machine
        self._host: Owner | None = None
        self._members: dict[VirtualCores, None] = {}
        # All in millicores: capacity, demand and usage.
        self._there = 0
        self._wanted = 0
        self._busy = 0
        #: Speed of a core: below 1 on a slow machine.
        self.speed = 1.0 / machine.cpu.compute_slowdown(None)
        #: CPU demand of the instances in millicores, over time.
        self.wanted = TimeIntegral(machine.sim)
        #: Unmet demand (steal time) in millicores, over time.
        self.stolen = TimeIntegral(machine.sim)
        self._stolen_now = 0
        machine.cpu.on_pace(self._on_pace_changed)

    def set_host(self, host: Owner) -> None:
        """Set the host's process, whose slowdown applies to its instances."""
        self._host = host
        self._on_pace_changed()

    def open(self, millicores: int) -> None:
        """Set the host's CPU capacity, in millicores."""
        self._there = millicores
        self._share()
        self._count_load()

    @property
    def demand(self) -> tuple[int, int]:
        """The current CPU demand of the instances and its unmet part, in millicores."""
        return self._wanted, self._stolen_now

    def _on_pace_changed(self) -> None:
        speed = 1.0 / self._machine.cpu.compute_slowdown(self._host)
        if speed != self.speed:
            self.speed = speed
            for member in self._members:
                member.on_pace_changed()

    def join(self, member: VirtualCores) -> None:
        """Add an instance's vCPUs to this host."""
        self._members[member] = None
        member.cores, member.share = self, 1.0
        member.busy.set(member.wanted)
        member.advance()
        self.adjust_demand(member.wanted)

    def leave(self, member: VirtualCores) -> None:
        """Remove an instance's vCPUs from this host."""
        if member in self._members:
            del self._members[member]
            member.cores = None
            member.busy.set(0)
            self.adjust_demand(-member.wanted)

    def adjust_demand(self, more: int) -> None:
        """Adjust the host's total CPU demand by ``more`` millicores, which may be negative."""
        was_short = self._wanted > self._there
        self._wanted += more
        self.wanted.change(more)
        if was_short or self._wanted > self._there:
            self._share()
        self._count_load()

    def _count_load(self) -> None:
        busy = min(self._wanted, self._there)
        if busy != self._busy and self._machine.cpu.power is not None:
            self._machine.cpu.power.load(busy - self._busy)
        if self._machine.account is not None:
            self._machine.account.process("").cpu.change(busy - self._busy)
        stolen, self._busy = self._wanted - busy, busy
        if stolen != self._stolen_now:
            self.stolen.change(stolen - self._stolen_now)
            self._stolen_now = stolen

    def _share(self) -> None:
        """Divide the host's CPU among its VMs by max-min fairness, weighted by vCPU count."""
        busy = [member for member in self._members if member.wanted]
        left, weight = float(self._there), sum([member.count for member in busy])
        # Lowest demand per weight first: the unused share goes to the others.
        for member in sorted(busy, key=lambda member: member.wanted / member.count):
            got = min(float(member.wanted), left * member.count / weight)
            left, weight = left - got, weight - member.count
            share = got / member.wanted
            if share != member.share:
                member.share = share
                member.on_pace_changed()
