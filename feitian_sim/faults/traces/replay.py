"""Failure trace replay: each row of a published failure log becomes a fault in the simulated cluster.

Every row is accounted for: it is injected, or it is dropped for a named reason. The rules that map the trace's disks and
machines onto the cluster depend on the whole file and on nothing else, so that another window or policy moves no failure:

* ``fold``: racks are numbered by first appearance in the file, machines by first appearance in their rack, disks by first
  appearance in their machine; each number modulo the size of the cluster. Each wrap shifts the level below by one, so
  that failures do not pile up on the first disks of the first machines. Every failure is injected; several real disks may
  share one simulated disk, so the rate per disk rises with the trace's size.
* ``cut``: the different values of each column are sorted (numbers by value); the cluster's racks, machines and disks are
  the first of each, and failures of all others are dropped. For columns that number positions (slots), this is a sample
  of the trace's disks with their own rate.
* ``names``: the rows name the cluster's own machines and disks. An unknown name makes a bad row.

A row that hits a disk that has failed already and is not yet replaced has no effect in the run, and is counted.
"""

import re
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from feitian_sim.faults.cluster_names import build_places
from feitian_sim.faults.fault import Unit
from feitian_sim.faults.targets import describe_unknown
from feitian_sim.faults.traces.formats import TraceConfig, TraceFormat, resolve_format
from feitian_sim.faults.traces.rows import BadRow, Row, read_rows, start_instant_ns
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.data_files import find_data_file
from feitian_sim.kernel.units import format_duration, format_duration_past

_SHOWN = 10
_OWN_NAME = re.compile(r"r[0-9]+/m[0-9]+(/d[0-9]+)?")
Key = tuple[str, ...]


@dataclass(frozen=True, slots=True)
class TraceInjection:
    """A failure trace row, mapped to a simulated time and a target in the cluster."""

    time_ns: int
    target: str
    duration_ns: int | None
    line: int


@dataclass(frozen=True, slots=True)
class TraceReading:
    """The result of reading a failure trace. Each of its ``rows`` is either injected or dropped."""

    file: str
    rows: int
    injections: tuple[TraceInjection, ...]
    dropped: Mapping[str, int]


def read_trace(
    config: TraceConfig,
    unit: Unit,
    cluster: ClusterConfig,
    base_dir: Path | None = None,
    data_dirs: Sequence[Path] = (),
    end_ns: int | None = None,
    *,
    ends: bool = True,
) -> TraceReading:
    """Read a failure trace and map its rows to injections in ``cluster``.

    ``end_ns`` is the end of the run: later rows are dropped and counted. ``ends`` says whether the fault has a duration,
    which the trace may supply. Raises ScenarioError for a missing file, for bad rows unless they are dropped, and when no
    row is injected.
    """
    known = _drop_unread_columns(resolve_format(config), unit, ends)
    path = find_data_file(known.file, base_dir, data_dirs, known.what_it_is)
    read = list(read_rows(path, known))
    listed = cluster.own_names
    full_names = {name.partition("/")[2]: name for name in sorted(listed)}
    if unit == "disk":
        disks = {label: name for name, label in cluster.disk_labels.items()}
        read = [_with_full_disk_name(row, disks) if isinstance(row, Row) else row for row in read]
    read = [_with_rack(row, full_names) if isinstance(row, Row) else row for row in read]
    given = [_join_location(row) for row in read if isinstance(row, Row)]
    is_own = any("/".join(name.split("/")[:2]) in listed for name in given) or all(map(_OWN_NAME.fullmatch, given))
    fit = config.fit or ("names" if is_own else "fold")
    unknown_rows = _find_unknown_parts(read, unit, cluster) if fit == "names" else {}
    read = [unknown_rows.get(row.line, row) for row in read]
    good = [row for row in read if isinstance(row, Row)]
    bad = [row for row in read if isinstance(row, BadRow)]
    if bad and config.on_bad_row == "error":
        raise ScenarioError(_describe_bad_rows(path, bad))
    reasons = {"does not parse": len(bad) - len(unknown_rows), "not in the cluster": len(unknown_rows)}
    dropped = {reason: count for reason, count in reasons.items() if count}
    start_ns = _start_ns(config, good)
    names = {"fold": _place_by_folding, "cut": _cut, "names": _place_by_name}[fit](good, unit, cluster)
    if good and not any(names):
        raise ScenarioError(f"{path}: fit: cut leaves nothing, since its names are no positions: write fit: fold")
    injections: list[TraceInjection] = []
    for row, name in zip(good, names, strict=True):
        time_ns = round((row.time_ns - start_ns) * config.time_scale)
        cause = (
            row.left_out
            or _explain_outside_run(config, row.time_ns - start_ns, time_ns, end_ns)
            or _explain_unplaced(name)
        )
        if cause or name is None:
            dropped[cause] = dropped.get(cause, 0) + 1
        else:
            injections.append(TraceInjection(time_ns, name, _scale_downtime(row.down_ns, config.time_scale), row.line))
    if not injections:
        affected = [row for row, name in zip(good, names, strict=True) if name is not None and not row.left_out]
        raise ScenarioError(f"{path}: {_explain_empty_trace(config, good, affected, start_ns, end_ns, dropped)}")
    injections.sort(key=lambda injection: (injection.time_ns, injection.line))
    return TraceReading(known.file, len(read), tuple(injections), dict(sorted(dropped.items())))


def read_trace_rows(
    config: TraceConfig, unit: Unit, *, ends: bool
) -> tuple[str, Callable[[Path], Iterator[Row | BadRow]]]:
    """Return the name of a trace's file, and the function that yields its rows as :func:`read_trace` reads them."""
    known = _drop_unread_columns(resolve_format(config), unit, ends)
    return known.file, partial(read_rows, known=known)


def check_trace(config: TraceConfig, base_dir: Path | None, data_dirs: Sequence[Path]) -> list[str]:
    """The problems of a trace's file, found without reading its rows; empty when there are none."""
    known = resolve_format(config)
    try:
        find_data_file(known.file, base_dir, data_dirs, known.what_it_is)
        if config.start is not None:
            start_instant_ns(config.start, known.time_format)
    except (ScenarioError, ValueError) as error:
        return [str(error)]
    return []


def _drop_unread_columns(known: TraceFormat, unit: Unit, ends: bool) -> TraceFormat:
    """Return the format without the columns that this fault does not read, so the trace may omit them."""
    unread: dict[str, Any] = {} if unit == "disk" else {"disk": ()}
    if not ends:
        unread["down_minutes"] = None
    return replace(known, columns=known.columns.model_copy(update=unread))


def _explain_empty_trace(
    config: TraceConfig,
    good: Sequence[Row],
    affected: Sequence[Row],
    start_ns: int,
    end_ns: int | None,
    dropped: Mapping[str, int],
) -> str:
    """Build the error message, with a suggested fix, for a trace from which no row is injected.

    ``affected`` holds the rows that a different window or a longer run would inject.
    """
    reasons = [f"{count} {reason}" for reason, count in sorted(dropped.items(), key=lambda entry: (-entry[1], entry[0]))]
    more = f", and {len(reasons) - _SHOWN} more reasons" if len(reasons) > _SHOWN else ""
    cause = f"{', '.join(reasons[:_SHOWN])}{more}"
    text = f"none of its {sum(dropped.values())} rows is injected in this run ({cause or 'there are no rows'})"
    if not good:
        return f"{text}: rows with a time are needed"
    by_time = sorted(good, key=lambda row: (row.time_ns, row.line))
    lasts = "" if end_ns is None else f", the run lasts {format_duration(end_ns)}"
    starts = config.start or "the midnight before the first"
    text += f": they are from {by_time[0].time} to {by_time[-1].time}{lasts} and starts at {starts}"
    if not affected:
        return f"{text}: keep more rows with trace.where, or take a larger cluster or fit: fold"
    # The next one after the start, if there is one.
    first = min(affected, key=lambda row: (row.time_ns < start_ns, row.time_ns, row.line))
    since_start_ns = first.time_ns - start_ns
    longer = ""
    if 0 <= since_start_ns < config.length:
        longer = f", or duration: {format_duration_past(round(since_start_ns * config.time_scale))}"
    return f'{text}. Write trace.start: "{first.time}"{longer}'


def _describe_bad_rows(path: Path, bad: Sequence[BadRow]) -> str:
    lines = [f"{path}:{row.line}: {row.what}" for row in bad[:_SHOWN]]
    if len(bad) > _SHOWN:
        lines.append(f"and {len(bad) - _SHOWN} more rows like these")
    return "\n".join([*lines, "correct the file, or leave such rows out with trace.on_bad_row: drop"])


def _start_ns(config: TraceConfig, good: Sequence[Row]) -> int:
    time_format = resolve_format(config).time_format
    if config.start is not None:
        try:
            return start_instant_ns(config.start, time_format)
        except ValueError as error:
            raise ScenarioError(f"trace.start: {error}") from None
    first = min(good, key=lambda row: (row.time_ns, row.line), default=None)
    return 0 if first is None else first.midnight_ns


def _explain_outside_run(config: TraceConfig, since_start_ns: int, time_ns: int, end_ns: int | None) -> str:
    if since_start_ns < 0:
        return "before the window"
    if since_start_ns >= config.length:
        return "after the window"
    return "after the end of the run" if end_ns is not None and time_ns >= end_ns else ""


def _explain_unplaced(name: str | None) -> str:
    return "beyond the cluster" if name is None else ""


def _scale_downtime(down_ns: int | None, scale: float) -> int | None:
    return None if down_ns is None else round(down_ns * scale)


# --- identities -----------------------------------------------------------------------------------


class _FirstSeen:
    """Numbers the children of each parent in the order of their first appearance."""

    def __init__(self) -> None:
        self._numbers: dict[tuple[Key, ...], int] = {}
        self._counts: dict[tuple[Key, ...], int] = {}

    def assign_number(self, *path: Key) -> int:
        if path not in self._numbers:
            parent = path[:-1]
            self._numbers[path] = self._counts.get(parent, 0)
            self._counts[parent] = self._numbers[path] + 1
        return self._numbers[path]


def _with_full_disk_name(row: Row, full_names: Mapping[str, str]) -> Row:
    """Replace the place of a row that calls a disk as the machine list does (``osd.3``)."""
    full = full_names.get(_join_location(row).rpartition("/")[2])
    if full is None:
        return row
    rack, machine, disk = full.split("/")
    return replace(row, rack=(rack,), machine=(machine,), disk=(disk,))


def _with_rack(row: Row, full_names: Mapping[str, str]) -> Row:
    """Add the rack to a row that names a machine only by its own name (``h1``, ``h1/d0``)."""
    full = full_names.get(row.machine[0].partition("/")[0]) if row.machine and not row.rack else None
    return row if full is None else replace(row, rack=(full.partition("/")[0],))


def _join_location(row: Row) -> str:
    """Join the row's location columns into one name; a column may include the earlier ones (r3, r3/m12)."""
    name = ""
    for part in (*row.rack, *row.machine, *row.disk):
        name = part if not name or part.startswith(f"{name}/") else f"{name}/{part}"
    return name


def _find_unknown_parts(read: Sequence[Row | BadRow], unit: Unit, cluster: ClusterConfig) -> dict[int, BadRow]:
    """Return a ``BadRow`` for each row that names a part missing from the cluster, keyed by line number."""
    where = build_places(cluster, {})
    names = where.disks if unit == "disk" else where.servers
    there = dict.fromkeys(names)
    strange = [row for row in read if isinstance(row, Row) and not row.left_out and _join_location(row) not in there]
    # Looking for the nearest name takes long, and only the first rows are shown.
    return {
        row.line: BadRow(row.line, describe_unknown(unit, _join_location(row), names) if place < _SHOWN else "")
        for place, row in enumerate(strange)
    }


def _place_by_name(good: Sequence[Row], _unit: Unit, _cluster: ClusterConfig) -> list[str | None]:
    return [_join_location(row) for row in good]


def _place_by_folding(good: Sequence[Row], unit: Unit, cluster: ClusterConfig) -> list[str | None]:
    seen = _FirstSeen()
    there = _list_servers(cluster)
    names: list[str | None] = []
    for row in good:
        lap, rack = divmod(seen.assign_number(row.rack), cluster.racks)
        lap, machine = divmod(seen.assign_number(row.rack, row.machine) + lap, len(there[rack]))
        _, disk = divmod(seen.assign_number(row.rack, row.machine, row.disk) + lap, max(1, there[rack][machine][1]))
        names.append(_name(unit, there[rack][machine][0], disk))
    return names


def _cut(good: Sequence[Row], unit: Unit, cluster: ClusterConfig) -> list[str | None]:
    racks = _rank_keys(row.rack for row in good)
    machines = _rank_keys(row.machine for row in good)
    disks = _rank_keys(row.disk for row in good)
    there = _list_servers(cluster)
    names: list[str | None] = []
    for row in good:
        rack, machine, disk = racks[row.rack], machines[row.machine], disks[row.disk]
        inside = rack < cluster.racks and machine < len(there[rack])
        if unit == "disk":
            inside = inside and disk < there[rack][machine][1]
        names.append(_name(unit, there[rack][machine][0], disk) if inside else None)
    return names


def _list_servers(cluster: ClusterConfig) -> list[list[tuple[str, int]]]:
    """Return the name and the number of disks of each server, grouped by rack."""
    names = (name for name, _ in cluster.inventory.list_servers())
    return [
        [(next(names), kind.machine.disk_count) for kind in kinds] for kinds in cluster.inventory.list_kinds_by_rack()
    ]


def _rank_keys(keys: Iterable[Key]) -> dict[Key, int]:
    distinct = dict.fromkeys(keys)
    return {key: rank for rank, key in enumerate(sorted(distinct, key=_build_natural_sort_key))}


def _build_natural_sort_key(key: Key) -> tuple[tuple[int, int, str], ...]:
    return tuple((0, int(part), part) if part.isdecimal() else (1, 0, part) for part in key)


def _name(unit: Unit, machine: str, disk: int) -> str:
    return f"{machine}/d{disk}" if unit == "disk" else machine
