"""Recordings of real systems, and the quantities by which a simulated run is compared with them.

A recording is a CSV file, which lines of the form ``# name: value`` precede. It has one of two forms:

- A *timeline* of storage has the cumulative columns ``time_s``, ``restored_kib`` and ``client_kib``; ``event_s`` is the
  time of the fault or join. A run is reduced to the same form, so that one definition of each quantity serves both.
- *Samples* have the columns ``quantity`` and ``value``. The mean of a quantity is compared with a metric.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import Floats, Tables
from feitian_sim.kernel.measures.request_bins import with_bins
from feitian_sim.kernel.settings.user_tables import Table

#: The quantities of a timeline, with their units.
UNITS: Mapping[str, str] = frozendict(
    {
        "repair-start": "s",
        "repair-time": "s",
        "repair-tail": "s",
        "repair-rate": "B/s",
        "clients-before": "B/s",
        "clients-during": "B/s",
    }
)
#: The kinds of facts that report finished copies.
COPY_FACTS = ("pangu.repair", "pangu.move", "pangu.move_batch")
_COLUMNS = ("time_s", "restored_kib", "client_kib")
#: Clients start together, and their first requests are left out.
WARMUP_S = 5.0
#: The share of the bytes that ``repair-time`` leaves out at each end, where a single early or late copy would decide it.
_TAIL_RATIO = 0.01


@dataclass(frozen=True, slots=True)
class Timeline:
    """The bytes that repairs and moves have written, and those of successful requests, up to each of ``times_s``."""

    event_s: float
    times_s: Floats
    restored_bytes: Floats
    client_bytes: Floats

    def measure(self, quantity: str) -> float | None:
        """Return a quantity in its unit of :data:`UNITS`; None without a repair or without clients.

        The repair lasts from the last sample without a finished copy to the first sample with all of them.
        ``repair-time`` is that of :meth:`find_bulk_s`, and ``repair-tail`` follows it.
        """
        if quantity == "clients-before":
            return self._measure_clients(WARMUP_S, self.event_s)
        total_bytes = float(self.restored_bytes[-1])
        if not total_bytes:
            return None
        start_s = float(self.times_s[max(0, int(np.argmax(self.restored_bytes > 0)) - 1)])
        end_s = float(self.times_s[np.argmax(self.restored_bytes == total_bytes)])
        if quantity == "repair-start":
            return start_s - self.event_s
        bulk_start_s, bulk_end_s = self.find_bulk_s()
        if quantity == "repair-time":
            return bulk_end_s - bulk_start_s
        if quantity == "repair-tail":
            return end_s - bulk_end_s
        if quantity == "repair-rate":
            return total_bytes / (end_s - start_s)
        return self._measure_clients(start_s, end_s)

    def find_bulk_s(self) -> tuple[float, float]:
        """Return the times of the last sample with at most 1 % of the restored bytes, and of the first with 99 %."""
        total_bytes = self.restored_bytes[-1]
        first = max(0, int(np.argmax(self.restored_bytes > _TAIL_RATIO * total_bytes)) - 1)
        last = np.argmax(self.restored_bytes >= (1 - _TAIL_RATIO) * total_bytes)
        return float(self.times_s[first]), float(self.times_s[last])

    def _measure_clients(self, start_s: float, end_s: float) -> float | None:
        if not self.client_bytes[-1]:
            return None
        start_bytes, end_bytes = np.interp([start_s, end_s], self.times_s, self.client_bytes).tolist()
        return float(end_bytes - start_bytes) / (end_s - start_s)


def read_samples(path: Path, quantity: str) -> list[float]:
    """Read the samples of a quantity. Raises ScenarioError if the file is missing or malformed, or has none."""
    samples: dict[str, list[float]] = {}
    for line, (name, value) in Table(path, ("quantity", "value"), numbers=("value",), comment="#"):
        try:
            samples.setdefault(name, []).append(float(value))
        except ValueError:
            raise ScenarioError(f"{path}:{line}: expected a number as the value") from None
    if quantity not in samples:
        raise ScenarioError(f"{path}: there is no sample of {quantity!r}; it has {', '.join(samples) or 'none'}")
    return samples[quantity]


def read_recording(path: Path) -> Timeline:
    """Read a timeline. Raises ScenarioError if it is missing or malformed."""
    table = Table(path, _COLUMNS, numbers=_COLUMNS, comment="#")
    comments = (cells[0].partition(":") for _, cells in table.titles)
    header = {name.strip("# "): value.replace(",", ".") for name, _, value in comments}
    numbers = []
    for line, cells in table:
        try:
            numbers.append(list(map(float, cells)))
        except ValueError:
            raise ScenarioError(f"{path}:{line}: expected a number in each column") from None
    rows = np.array(numbers)
    if len(rows) < 2 or (np.diff(rows[:, 0]) <= 0).any():
        raise ScenarioError(f"{path}: a recording needs at least two rows, with increasing time_s")
    try:
        event_s = float(header["event_s"])
    except KeyError, ValueError:
        raise ScenarioError(f"{path}:1: expected the time of the fault or join, as in `# event_s: 40`") from None
    return Timeline(event_s, times_s=rows[:, 0], restored_bytes=1024 * rows[:, 1], client_bytes=1024 * rows[:, 2])


def build_timeline(tables: Tables, event_s: float) -> Timeline:
    """Return the timeline of a run of either model of Pangu, sampled once a second."""
    times_s = np.arange(int(tables.duration_s) + 1, dtype=np.float64)

    def accumulate(columns: Mapping[str, np.ndarray]) -> Floats:
        if not columns:
            return np.zeros(len(times_s))
        seconds = np.ceil(columns["time_s"]).astype(np.int64)
        return np.cumsum(np.bincount(seconds, columns["size_bytes"], len(times_s)))[: len(times_s)].astype(np.float64)

    copies = [accumulate(tables.columns(kind)) for kind in COPY_FACTS]
    restored_bytes = np.sum(copies, axis=0)
    requests = with_bins(tables, times_s).columns("pangu.operation")
    if requests:
        is_counted = requests["ok"] & np.isin(requests["op"], ("read", "write"))
        requests = {name: requests[name][is_counted] for name in ("time_s", "size_bytes")}
    return Timeline(event_s, times_s=times_s, restored_bytes=restored_bytes, client_bytes=accumulate(requests))
