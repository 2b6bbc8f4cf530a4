"""The random fault sampler for ``feitian check``: it picks fault times, targets and severities."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from math import sqrt
from typing import Any

from feitian_sim.kernel import Stream

Line = dict[str, Any]
_US = 1_000
#: Shares of the process faults, and of the faults of a machine or its link, that go to the focus of the check. The others
#: are drawn from the whole cluster, and may hit it too.
_AIMED_PROCESSES, _AIMED_MACHINES = 0.5, 0.3
#: Ranges of an outage as a multiple of a timeout: it ends just as the timeout expires, or clearly before or after.
_AROUND = ((0.8, 1.25), (0.5, 2.5))


@dataclass(frozen=True, slots=True)
class Aim:
    """The processes that a check is about, and the timeouts that its faults should race with."""

    #: Targets by system and role. Each level is drawn from uniformly. A bare role stands for any of its machines.
    targets: tuple[tuple[tuple[Line, ...], ...], ...] = ()
    #: Pools of timeouts, in nanoseconds. A pool is drawn uniformly, and then one of its timeouts.
    timeouts_ns: tuple[tuple[int, ...], ...] = ()


@dataclass(frozen=True, slots=True)
class FaultTargets:
    """The parts of a cluster that random faults can target."""

    servers: tuple[str, ...]
    #: Machines by role.
    roles: Mapping[str, tuple[str, ...]]
    #: Roles whose members form a group that elects a leader.
    groups: tuple[str, ...]
    has_disks: bool
    clients: tuple[str, ...] = ()
    #: Roles with a process on every machine. They are targeted as often as groups.
    crowds: tuple[str, ...] = ()
    #: The largest drift of clocks with which leases must still hold, in parts per million.
    drift_ppm: int = 0
    #: The election timeout of the groups, in milliseconds.
    timeout_ms: float = 150.0
    switches: tuple[str, ...] = ()
    #: The main memory of the largest server.
    memory_bytes: int = 0
    #: The servers on which loads run their clients.
    client_hosts: frozenset[str] = frozenset()
    #: Whether the rack of every server is known. Otherwise no fault hits a rack or a switch.
    has_known_racks: bool = True
    #: Racks in which the core must keep a server.
    racks_needed: int = 0
    #: Whether wall clocks must be right again in the end: one that stays wrong rejects renewed capabilities for ever.
    needs_wall_clocks: bool = False
    #: The machines of each zone, clients included; empty unless there are several zones.
    zones: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    #: Whether the spread rule keeps all data readable without any one zone.
    survives_a_zone: bool = False
    #: The roles of users' servers. Whether they elect leaders is unknown.
    plugin_roles: tuple[str, ...] = ()
    aim: Aim = Aim()

    @property
    def restartable(self) -> tuple[str, ...]:
        """Roles whose processes can be killed one by one."""
        return tuple(role for role in self.roles if role != "zhongkui.agent")


class FaultSampler:
    """Picks random times and targets for one family of related faults, for one seed."""

    def __init__(
        self,
        stream: Stream,
        targets: FaultTargets,
        until_ns: int,
        haste: float = 1.0,
        aiming: Stream | None = None,
        timed_share: float = 0.5,
    ) -> None:
        """``aiming`` decides on aimed targets and durations; by default ``stream`` does.

        ``timed_share`` is the share of outages that last about as long as a timeout.
        """
        self.stream = stream
        self.targets = targets
        self._until_ns = until_ns
        # Faults of this seed last this share of the usual time.
        self._haste = haste
        self._aiming = self if aiming is None else FaultSampler(aiming, targets, until_ns)
        self._timed_share = timed_share

    def choose(self, options: Sequence[Any]) -> Any:
        """Pick one of ``options`` uniformly at random."""
        return options[self.stream.integer(len(options))]

    def chance(self, probability: float) -> bool:
        """True with this probability."""
        return self.stream.uniform() < probability

    def draw_log_uniform(self, low: float, high: float) -> float:
        """Return a log-uniform random number between the positive bounds ``low`` and ``high``."""
        # Square roots have the same bits on every CPU, powers do not. Five halvings are fine enough.
        ratio, factor, draw = high / low, 1.0, self.stream.uniform()
        for _ in range(5):
            ratio, draw = sqrt(ratio), draw * 2
            if draw >= 1:
                factor, draw = factor * ratio, draw - 1
        return low * factor

    def draw_timing(self, longest_ms: float, shortest_ms: float = 5.0, *, hasty: bool = True) -> Line:
        """Pick a random ``at`` and ``duration`` for a fault that ends within the fault-injection phase."""
        at_us = int(self.stream.uniform() * self._until_ns * 0.9) // _US
        left_us = self._until_ns // _US - at_us
        lasts_us = min(
            int(self.draw_log_uniform(shortest_ms, longest_ms) * (self._haste if hasty else 1.0) * 1000), left_us
        )
        return {"at": f"{at_us}us", "duration": f"{lasts_us}us"}

    def draw_outage_timing(self, longest_ms: float, shortest_ms: float = 5.0, *, hasty: bool = True) -> Line:
        """As :meth:`draw_timing`, for a fault that peers notice by a timeout: it often lasts about as long as one."""
        when, draw, pools = (
            self.draw_timing(longest_ms, shortest_ms, hasty=hasty),
            self._aiming,
            self.targets.aim.timeouts_ns,
        )
        if not pools or not draw.chance(self._timed_share):
            return when
        until_us = self._until_ns // _US
        lasts_us = int(
            min(draw.choose(draw.choose(pools)) / _US * draw.draw_log_uniform(*draw.choose(_AROUND)), 0.9 * until_us)
        )
        # It starts early enough not to be cut short by the end of the phase.
        return {"at": f"{int(draw.stream.uniform() * (until_us - lasts_us))}us", "duration": f"{lasts_us}us"}

    def draw_long_timing(self) -> Line:
        """Pick a random ``at`` and ``duration`` for a fault that covers 50 to 90% of the fault-injection phase."""
        until_us = self._until_ns // _US
        lasts_us = int((0.5 + 0.4 * self.stream.uniform()) * until_us)
        return {"at": f"{int(self.stream.uniform() * (until_us - lasts_us))}us", "duration": f"{lasts_us}us"}

    @property
    def until(self) -> str:
        """The end time of the fault-injection phase, as a scenario duration string."""
        return f"{self._until_ns // _US}us"

    def draw_message_number(self) -> int:
        """Pick a random message number, up to about as many as two busy servers exchange in the fault phase."""
        timeouts = self._until_ns / 1_000_000 / self.targets.timeout_ms
        return int(self.draw_log_uniform(1, 2 + 5 * timeouts)) - 1

    def compute_time_left(self, when: Line) -> str:
        """Return the time from the end of the fault ``when`` to the end of the fault phase; at least 1us."""
        at_us, lasts_us = (int(str(when[key]).removesuffix("us")) for key in ("at", "duration"))
        return f"{max(1, self._until_ns // _US - at_us - lasts_us)}us"

    def draw_periodic_timing(self) -> Line:
        """Pick random timing for a periodic fault whose interval is on the order of the election timeout."""
        # The first injection comes after one interval, and must be over before the phase is.
        longest_ms = min(8 * self.targets.timeout_ms, self._until_ns / 1_000_000 / 2.5)
        every_us = int(self.draw_log_uniform(min(self.targets.timeout_ms, 0.9 * longest_ms), longest_ms) * 1000)
        lasts_us = int(every_us * self.choose((0.5, 0.9, 1.2)))
        last_us = self._until_ns // _US - lasts_us
        start_us = int(self.stream.uniform() * 0.5 * (last_us - every_us))
        return {
            "every": f"{every_us}us",
            "start": f"{start_us}us",
            "until": f"{last_us}us",
            "duration": f"{lasts_us}us",
        }

    def draw_repeat_timing(self, every_ms: float) -> Line:
        """Pick a random start for an instantaneous fault that repeats every ``every_ms`` during the fault phase."""
        every_us, until_us = int(every_ms * 1000), self._until_ns // _US
        start_us = int(self.stream.uniform() * 0.5 * until_us)
        return {"every": f"{every_us}us", "start": f"{start_us}us", "until": f"{until_us}us"}

    def draw_machine(self) -> str:
        """Pick a random server, usually a member of a leader-election group."""
        groups = [member for role in self.targets.groups for member in self.targets.roles[role]]
        return str(self.choose(groups if groups and self.chance(0.7) else self.targets.servers))

    def aim_at_focus(self, probability: float = _AIMED_MACHINES) -> Line | None:
        """With this probability, pick a target that names one process of the focus, or its machine; otherwise None."""
        draw, systems = self._aiming, self.targets.aim.targets
        if not systems or not draw.chance(probability):
            return None
        target: Line = dict(draw.choose(draw.choose(draw.choose(systems))))
        if list(target) == ["role"]:
            target["machine"] = draw.choose(self.targets.roles[target["role"]])
        return target

    def draw_host_target(self) -> Line:
        """Pick a random target for a fault of one machine or its link."""
        machine = self.draw_machine()
        return self.aim_at_focus() or {"machine": machine}

    def process(self) -> Line:
        """Pick a random target for a process fault: half of the time, a process of the focus."""
        anywhere = self._draw_any_process()
        return self.aim_at_focus(_AIMED_PROCESSES) or anywhere

    def _draw_any_process(self) -> Line:
        """Usually a leader-election group member, often the leader."""
        groups, crowds = self.targets.groups, self.targets.crowds
        if crowds and self.chance(0.5):
            role = self.choose(crowds)
            return {"role": role, "machine": self.choose(self.targets.roles[role])}
        if groups and self.chance(0.3):
            return {"leader": self.choose(groups)}
        role = self.choose(groups if groups and self.chance(0.7) else self.targets.restartable)
        return {"role": role, "machine": self.choose(self.targets.roles[role])}

    def draw_nic_target(self) -> Line:
        """Pick a random target for a NIC fault: one machine, or all members of a leader-election group."""
        if self.targets.groups and self.chance(0.4):
            return {"role": self.choose(self.targets.groups), "mode": "all"}
        return self.draw_host_target()

    def draw_disk_target(self) -> Line:
        """Pick a target for a disk fault: one disk of a random machine."""
        return {"machine": self.draw_machine(), "mode": "one"}
