"""Time series: a subscription's samples in columnar form, with one row per metric and monitored entity.

The disks and processes of each machine are known from the deployment, so a sample message carries values without names.
Messages may be lost, duplicated or late; each is counted once.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cached_property

import numpy as np

from feitian_sim.kernel import SECOND
from feitian_sim.shennong.messages import Samples, Subscription, Wanted
from feitian_sim.shennong.places import selects
from feitian_sim.shennong.rules.rule import Floats, Ints, Seen, Subjects

#: The metric whose samples are clock readings: the subscriber subtracts its own.
CLOCK = "machine.clock_offset_s"


class Reporting:
    """Registry of the monitored entities (machines, disks or processes) that report each metric.

    ``machines`` lists (name, rack) pairs. ``subjects_on(index, metric)`` returns the entities of the machine at that
    index. ``kinds``: the type of each machine; empty if all are of one type.
    """

    def __init__(
        self,
        machines: Sequence[tuple[str, str]],
        subjects_on: Callable[[int, str], Sequence[str]],
        kinds: Sequence[str] = (),
    ) -> None:
        self.machines = machines
        self._kinds = kinds
        self._subjects_on = subjects_on
        self._positions = {name: position for position, (name, _) in enumerate(machines)}
        self._columns: dict[tuple[str, str], Column] = {}

    def list_positions(self, names: Iterable[str]) -> list[int]:
        """Return the index of each named machine."""
        return [self._positions[name] for name in names]

    def ensure_column(self, wanted: Wanted) -> Column:
        """Return the monitored entities that a subscribed metric selects, grouped by machine."""
        key = (wanted.metric, wanted.where)
        if key not in self._columns:
            named = [self.select_subjects(number, *key) for number in range(len(self.machines))]
            self._columns[key] = Column(self.machines, named, self._kinds)
        return self._columns[key]

    def select_subjects(self, machine: int, metric: str, where: str) -> list[str]:
        """Return the entities on one machine that report ``metric`` and match the pattern ``where``."""
        return [name for name in self._subjects_on(machine, metric) if selects(where, name)]


class Column:
    """The monitored entities (machines, disks or processes) that report one metric, grouped by machine."""

    def __init__(
        self, machines: Sequence[tuple[str, str]], named: Sequence[Sequence[str]], kinds: Sequence[str] = ()
    ) -> None:
        self._machines = machines
        self._kinds = kinds
        self._named = named
        #: How many subjects each machine has, and the machine of each subject.
        self.counts: Ints = np.array([len(names) for names in named], dtype=np.int64)
        self.machine_of: Ints = np.repeat(np.arange(len(named)), self.counts)

    @cached_property
    def subjects(self) -> Subjects:
        """The monitored entities' names, machines, racks, roles and machine types."""
        names = tuple(name for names in self._named for name in names)
        places = [self._machines[number] for number in self.machine_of.tolist()]
        roles = tuple(name.partition("@")[0] if "@" in name else "" for name in names)
        kinds = tuple(self._kinds[number] for number in self.machine_of.tolist()) if self._kinds else ()
        return Subjects(names, tuple(name for name, _ in places), tuple(rack for _, rack in places), roles, kinds)


class SeriesTable:
    """The latest samples of one subscription."""

    def __init__(self, subscription: Subscription, reporting: Reporting) -> None:
        self.subscription = subscription
        self._columns = {wanted: reporting.ensure_column(wanted) for wanted in subscription.wanted}
        self._counts = counts = sum(
            (column.counts for column in self._columns.values()), np.zeros(len(reporting.machines), dtype=np.int64)
        )
        # The samples of a machine are contiguous, as in its messages.
        ends = np.cumsum(counts)
        self._starts: list[int] = (ends - counts).tolist()
        self._ends: list[int] = ends.tolist()
        self._rows = self._compute_metric_rows(ends - counts)
        self._values: Floats = np.full(int(ends[-1]) if len(ends) else 0, np.nan)
        self._last_seen_ns: Ints = np.zeros(len(reporting.machines), dtype=np.int64)
        # For the subjects of one metric, their positions in another metric of the same rule.
        self._pairs: dict[tuple[Wanted, Wanted], Ints] = {}
        # The incarnation and the number of the last message of each machine.
        self._last: dict[int, tuple[int, int]] = {}
        clocks = next((rows for wanted, rows in self._rows.items() if wanted.metric == CLOCK), None)
        self._clock_row = (
            dict(zip(self._list_subject_machines(CLOCK), clocks.tolist(), strict=True)) if clocks is not None else {}
        )

    def _list_subject_machines(self, metric: str) -> list[int]:
        column = next(column for wanted, column in self._columns.items() if wanted.metric == metric)
        machines: list[int] = column.machine_of.tolist()
        return machines

    def _compute_metric_rows(self, starts: Ints) -> Mapping[Wanted, Ints]:
        """Map each metric to the table rows of its monitored entities, given each machine's first row."""
        rows, next_rows = {}, starts.copy()
        for wanted, column in self._columns.items():
            firsts = np.cumsum(column.counts) - column.counts
            inside = np.arange(len(column.machine_of)) - np.repeat(firsts, column.counts)
            rows[wanted] = np.repeat(next_rows, column.counts) + inside
            next_rows += column.counts
        return rows

    def __len__(self) -> int:
        return len(self._values)

    def take(self, samples: Samples, now_ns: int, clock_ns: int) -> bool:
        """Store a message of samples, unless it is a duplicate or outdated; ``clock_ns``: the subscriber's clock."""
        machine = samples.machine
        order = (samples.incarnation, samples.number)
        if order <= self._last.get(machine, (0, 0)):
            return False
        self._last[machine] = order
        start = self._starts[machine]
        if self._ends[machine] - start != len(samples.values):
            return False
        self._values[start : self._ends[machine]] = samples.values
        self._last_seen_ns[machine] = now_ns
        if self._clock_row:
            self._values[self._clock_row[machine]] = (samples.clock_ns - clock_ns) / SECOND
        return True

    def excuse(self, machines: Sequence[int], now_ns: int) -> None:
        """Treat these machines as seen at ``now_ns``, so that their missing samples raise no alarm."""
        self._last_seen_ns[list(machines)] = now_ns

    def get_last_sample_ns(self, machine: int) -> int | None:
        """Return when a machine's last samples arrived: 0 before the first, None if none are expected."""
        return int(self._last_seen_ns[machine]) if self._counts[machine] else None

    def collect(self, wanted: Sequence[Wanted], now_ns: int) -> Seen:
        """Return the metrics' samples since :meth:`forget`, aligned to the first metric's monitored entities."""
        first = self._columns[wanted[0]]
        columns = (self._values[self._rows[wanted[0]]], *(self._align(wanted[0], other) for other in wanted[1:]))
        return Seen(now_ns, first.subjects, columns, self._last_seen_ns[first.machine_of])

    def _align(self, first: Wanted, wanted: Wanted) -> Floats:
        """Return the values of metric ``wanted``, aligned with the monitored entities of metric ``first``.

        Rows are matched by entity name, or else by machine. Unmatched rows are NaN.
        """
        if (first, wanted) not in self._pairs:
            of = self._columns[first].subjects
            places = {name: place for place, name in enumerate(self._columns[wanted].subjects.names)}
            subjects = zip(of.names, of.machines, strict=True)
            pairs = [places.get(name, places.get(machine, -1)) for name, machine in subjects]
            self._pairs[first, wanted] = np.array(pairs, dtype=np.int64)
        with_none: Floats = np.append(self._values[self._rows[wanted]], np.nan)
        return with_none[self._pairs[first, wanted]]

    def forget(self, before_ns: int | None = None) -> None:
        """Drop the samples that arrived before a time; by default all."""
        if before_ns is None:
            self._values.fill(np.nan)
        else:
            self._values[np.repeat(self._last_seen_ns < before_ns, self._counts)] = np.nan
