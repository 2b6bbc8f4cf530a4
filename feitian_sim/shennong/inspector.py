"""The Inspector of a machine: reads the metrics of the machine, of its disks and of its processes.

1. The agent asks for one :class:`Reader` for each metric to which a service subscribes (:meth:`Inspector.create_reader`).
2. The reader takes the operating system's counters (:mod:`feitian_sim.hardware.accounts`), or the gauges that processes
   export (:meth:`feitian_sim.hardware.Daemon.export`).
3. At each reading, a *level* is returned as it is. Counters are cumulative, so the reader remembers the last reading. A
   *rate* is the counter's increase divided by the time, and a *mean* is its increase divided by a number of events.

The tables ``_LEVELS``, ``_RATES`` and ``_MEANS`` say which metric is read in which way.
"""

import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from operator import attrgetter, sub
from typing import Any, NamedTuple, Protocol

from feitian_sim.hardware import Daemon, Machine
from feitian_sim.hardware.accounts import MachineAccount, ProcessAccount
from feitian_sim.hardware.power.draw import ONE
from feitian_sim.kernel import SECOND
from feitian_sim.shennong.metric_catalogue import METRICS, get_subject_type


class Inspector:
    """Reads the metrics of one machine. It covers the processes hosted there when the Inspector is created."""

    def __init__(self, machine: Machine) -> None:
        assert machine.account is not None, f"{machine.name} keeps no account: see Subsystem.reads_accounts"
        self._machine = machine
        self._account: MachineAccount = machine.account
        roles: dict[str, _Process] = {}
        for daemon in machine.daemons:
            if daemon.is_process and daemon.role not in roles:
                roles[daemon.role] = _Process(daemon, self._account.process(daemon.role))
        self._processes = tuple(roles.values())

    def create_reader(self, metric: str) -> Reader:
        """Create a reader that yields one value per entity in :meth:`list_subjects`, counting from now."""
        collect = self._account.collect if metric in _OF_TRANSFERS else None
        if metric == "disk.latency_s":
            collect = self._account.collect_latencies
        if collect is None:
            return self._choose_reader(metric)
        collect()
        return _Collected(collect, self._choose_reader(metric))

    def _choose_reader(self, metric: str) -> Reader:
        """Create the reader for this kind of metric: an exported gauge, a level, a mean, a rate or a count."""
        subjects = self._list_measured(metric)
        if metric not in METRICS:
            return _Levels(lambda process: _read_exported_gauge(process.daemon, metric), subjects)
        if metric in _LEVELS:
            return _Levels(_LEVELS[metric], subjects)
        if metric in _MEANS:
            counter, steps, unit = _MEANS[metric]
            return _Means(counter, steps, subjects, unit)
        if metric in _RATES:
            counter, unit = _RATES[metric]
            rates = _Utilizations if metric.endswith("busy_ratio") else _Rates
            return rates(counter, subjects, unit, self._machine)
        if metric == "disk.errors_count":
            return _Errors(attrgetter("errors"), subjects)
        assert metric == "process.restarts_count", f"nothing reads {metric}"
        return _Increases(attrgetter("daemon.incarnation"), subjects)

    def list_subjects(self, metric: str) -> tuple[str, ...]:
        """Return the names of the local entities (machine, disks or processes) that report this metric."""
        subject_type = get_subject_type(metric)
        if subject_type == "machine":
            return (self._machine.name,)
        if subject_type == "disk":
            return tuple([disk.name for disk in self._machine.disks])
        return tuple([f"{process.daemon.role}@{self._machine.name}" for process in self._list_measured(metric)])

    def _list_measured(self, metric: str) -> Sequence[Any]:
        """Return the objects that a metric measures: the machine, its disks, its processes, or a gauge's exporters."""
        if metric not in METRICS:
            return [process for process in self._processes if metric in process.daemon.numbers]
        parts = {"machine": (self._machine,), "disk": self._machine.disks, "process": self._processes}
        return parts[METRICS[metric].of]


def _read_exported_gauge(process: Daemon, gauge: str) -> float:
    return float(process.numbers[gauge]()) if process.alive else math.nan


@dataclass(slots=True, eq=False)
class _Process:
    """A process and its resource counters. If a role has several processes, only the first is tracked."""

    daemon: Daemon
    account: ProcessAccount


#: Returns the current value of a level or a counter of a machine, a disk or a process.
Gauge = Callable[[Any], float]


def _read_up(process: _Process) -> float:
    """Whether a process runs; NaN while it is not installed, which is no failure."""
    return process.daemon.alive or (math.nan if process.daemon.release is None else False)


_LEVELS: Mapping[str, Gauge] = frozendict(
    {
        "machine.memory_used_ratio": lambda machine: machine.memory.used_bytes / machine.config.memory,
        "machine.slowdown_ratio": lambda machine: machine.cpu.slow_factor,
        "machine.clock_offset_s": lambda machine: machine.clock.wall_ns / SECOND,
        "disk.used_ratio": lambda disk: 1 - disk.free_bytes / disk.capacity_bytes,
        "disk.waiting_s": lambda disk: disk.waited_ns / SECOND,
        "process.up": _read_up,
        "process.responding": lambda process: _read_up(process) * (not process.daemon.paused),
        "process.memory_bytes": attrgetter("daemon.memory_bytes"),
    }
)
#: Each with the increase in a nanosecond that counts as 1.
_RATES: Mapping[str, tuple[Gauge, float]] = frozendict(
    {
        "machine.cpu_busy_ratio": (lambda machine: machine.account.cpu / machine.cpu.cores, ONE),
        "machine.sent_bytes_per_s": (attrgetter("account.sent_bytes"), 1 / SECOND),
        "machine.received_bytes_per_s": (attrgetter("account.received_bytes"), 1 / SECOND),
        "disk.busy_ratio": (attrgetter("account.busy.total"), 1),
        "disk.bytes_per_s": (attrgetter("account.bulk_bytes"), 1 / SECOND),
        "process.cpu_cores": (attrgetter("account.cpu.total"), ONE),
        "process.disk_bytes_per_s": (attrgetter("account.disk_bytes"), 1 / SECOND),
        "process.sent_bytes_per_s": (attrgetter("account.sent_bytes"), 1 / SECOND),
    }
)
#: Each with the counter of steps, and the increase in a step that counts as 1.
_MEANS: Mapping[str, tuple[Gauge, Gauge, float]] = frozendict(
    {
        "machine.cpu_wait_s": (attrgetter("account.waited_ns"), attrgetter("account.jobs"), SECOND),
        "machine.resent_ratio": (attrgetter("account.resent"), attrgetter("account.messages"), 1),
        "disk.latency_s": (attrgetter("account.latency_ns"), attrgetter("account.requests"), SECOND),
        "process.answer_s": (attrgetter("account.answer_ns"), attrgetter("account.answers"), SECOND),
        "process.failed_answers_ratio": (attrgetter("account.failed_answers"), attrgetter("account.answers"), 1),
        "process.failed_calls_ratio": (attrgetter("account.failed_calls"), attrgetter("account.calls"), 1),
    }
)
_OF_TRANSFERS = (
    "machine.sent_bytes_per_s",
    "machine.received_bytes_per_s",
    "disk.busy_ratio",
    "disk.bytes_per_s",
    "disk.used_ratio",
)


class Reader(Protocol):
    """Reads one metric on one machine: a value for the machine, or for each of its disks or processes."""

    def read(self, now_ns: int) -> list[float]:
        """Return each monitored entity's value for the time since the last call, or since the reader was created.

        A mean with no observations is NaN.
        """
        ...


class _Collected(NamedTuple):
    """Reads counters that a batched model updates only on request."""

    collect: Callable[[], object]
    reader: Reader

    def read(self, now_ns: int) -> list[float]:
        """See :class:`Reader`."""
        self.collect()
        return self.reader.read(now_ns)


class _Levels:
    """Reads gauges, which have an instantaneous value."""

    __slots__ = ("_level", "_subjects")

    def __init__(self, level: Gauge, subjects: Sequence[Any]) -> None:
        self._level = level
        self._subjects = subjects

    def read(self, _: int) -> list[float]:
        """See :class:`Reader`."""
        return list(map(self._level, self._subjects))


class _Increases(_Levels):
    """Reader of how much counters have increased."""

    __slots__ = ("_before",)

    def __init__(self, counter: Gauge, subjects: Sequence[Any]) -> None:
        super().__init__(counter, subjects)
        self._before = list(map(counter, subjects))

    def read(self, _: int) -> list[float]:
        """See :class:`Reader`."""
        before, self._before = self._before, list(map(self._level, self._subjects))
        return list(map(sub, self._before, before, strict=True))


_HAS_FAILED = attrgetter("failed")


class _Errors(_Increases):
    """Reads disk error counts. A permanently failed disk reports at least one error."""

    __slots__ = ()

    def read(self, now_ns: int) -> list[float]:
        """See :class:`Reader`."""
        return list(map(max, super().read(now_ns), map(_HAS_FAILED, self._subjects), strict=True))


class _Rates(_Increases):
    """Reads rates: a counter's increase per nanosecond, divided by ``unit``."""

    __slots__ = ("_account", "_since_ns", "_unit")

    def __init__(self, counter: Gauge, subjects: Sequence[Any], unit: float, machine: Machine) -> None:
        assert machine.account is not None, machine
        self._account: MachineAccount = machine.account
        self._account.settle()
        super().__init__(counter, subjects)
        self._unit = unit
        self._since_ns = machine.sim.now

    def read(self, now_ns: int) -> list[float]:
        """See :class:`Reader`."""
        if self._account.flows:
            self._account.settle()
        divisor = (now_ns - self._since_ns) * self._unit or math.nan
        self._since_ns = now_ns
        before, self._before = self._before, list(map(self._level, self._subjects))
        return [increase / divisor for increase in map(sub, self._before, before, strict=True)]


class _Utilizations(_Rates):
    """Reads busy shares, which saturate at 1.

    The accounts can sum to more: workers and daemons do not compete for cores, and a disk's work may be charged ahead.
    """

    __slots__ = ()

    def read(self, now_ns: int) -> list[float]:
        """See :class:`Reader`."""
        return [1.0 if ratio > 1.0 else ratio for ratio in super().read(now_ns)]


class _Means(_Increases):
    """Reads per-event means: the increase of ``counter`` over that of the event count ``steps``, in ``unit``."""

    __slots__ = ("_steps", "_steps_before", "_unit")

    def __init__(self, counter: Gauge, steps: Gauge, subjects: Sequence[Any], unit: float) -> None:
        super().__init__(counter, subjects)
        self._steps = steps
        self._steps_before = list(map(steps, subjects))
        self._unit = unit

    def read(self, now_ns: int) -> list[float]:
        """See :class:`Reader`."""
        before, self._steps_before = self._steps_before, list(map(self._steps, self._subjects))
        if before == self._steps_before:
            return [math.nan] * len(before)
        unit, steps = self._unit, map(sub, self._steps_before, before, strict=True)
        return [
            increase / (count * unit) if count else math.nan
            for increase, count in zip(super().read(now_ns), steps, strict=True)
        ]
