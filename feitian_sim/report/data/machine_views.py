"""Machine views: per-machine quantities over time, used to colour the console's rack diagram.

A view is a list of changes, so its size grows with the number of changes, not with machines times samples.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from math import inf
from typing import Any, NamedTuple

import numpy as np
import numpy.typing as npt

from feitian_sim.experiments.answer.triggers import list_fault_windows
from feitian_sim.kernel.fault_traits import find_traits
from feitian_sim.kernel.measures.tables import Column
from feitian_sim.report.data.series import Floats, compute_natural_key
from feitian_sim.report.data.stored_run import NotRecorded, StoredRun

Ints = npt.NDArray[np.int64]
#: The setting that samples single machines.
SAMPLE_OPTION = """--set 'cluster.sample_machines=["*"]'"""
#: The value of a machine for which a view has no data.
UNKNOWN = -1
#: Shares are stored as integers in hundredths of a percent.
_WHOLE = 10_000


class Category(NamedTuple):
    """A discrete value of a view: its label, its colour name in the style sheet, and a symbol."""

    label: str
    tone: str
    sign: str = ""


#: Of several states that hold at once, a machine shows the last.
STATES = (
    Category("up", "neutral"),
    Category("under a fault", "yellow", "!"),
    Category("disk failed", "sky", "◆"),
    Category("cut off", "purple", "≠"),
    Category("down", "red", "✕"),
    Category("out of service", "empty", "–"),
)
_UNDER_FAULT, _DISK_FAILED, _CUT_OFF, DOWN, OFF = range(1, len(STATES))
_VERSION_TONES = (("blue", "●"), ("green", "■"), ("purple", "▲"), ("sky", "◆"))


class Changes(NamedTuple):
    """Value changes as parallel arrays: machine index ``places[i]`` has ``values[i]`` from ``times_s[i]`` on.

    Entries are sorted by machine index, then by time.
    """

    places: Ints
    times_s: Floats
    values: Ints


@dataclass(frozen=True, slots=True)
class View:
    """A per-machine quantity over time, with a list of changes for each option that the user can choose."""

    id: str
    title: str
    about: str
    choices: Mapping[str, Changes] = field(default_factory=dict)
    #: The meaning of the values. Without categories they are numbers.
    categories: Sequence[Category] = ()
    #: ``%`` for hundredths of a percent, else what is counted.
    unit: str = ""
    #: Which data the run is missing for this view, and how to record it.
    note: str = ""


def extract_changes(places: npt.ArrayLike, times_s: npt.ArrayLike, values: npt.ArrayLike) -> Changes:
    """Sort values by machine and time, and keep only the changes. At equal times the last value wins."""
    at, when_s, what = np.asarray(places, np.int64), np.asarray(times_s, np.float64), np.asarray(values, np.int64)
    order = np.lexsort((when_s, at))
    order = order[(np.diff(at[order], append=-1) != 0) | (np.diff(when_s[order], append=inf) != 0)]
    order = order[(np.diff(at[order], prepend=-1) != 0) | (np.diff(what[order], prepend=0) != 0)]
    return Changes(at[order], when_s[order], what[order])


def convert_rows_to_changes(rows: Iterable[tuple[int, float, int]]) -> Changes:
    """Like :func:`extract_changes`, but takes rows of machine index, time and value."""
    return extract_changes(*np.array(list(rows), dtype=np.float64).reshape(-1, 3).T)


def build_views(run: StoredRun) -> list[View]:
    """Return the state of the machines, then each other view for which the run has data."""
    views = [View("state", "State", _ABOUT_STATE, choices={"": trace_states(run)}, categories=STATES)]
    for name, title, about, build in _VIEWS:
        with suppress(NotRecorded):
            view = build(run, View(name, title, about))
            if any((changes.values != UNKNOWN).any() for changes in view.choices.values()):
                views.append(view)
    return views


def trace_states(run: StoredRun) -> Changes:
    """The state of each machine, as an index into :data:`STATES`."""
    # By machine and state: the names of the causes of that state, such as failed disks.
    reasons: dict[int, dict[int, set[str]]] = {}
    rows = [(place, 0.0, 0) for place in run.machines.values()]
    for time_s, name, state, reason, starts in sorted(_list_state_events(run), key=lambda event: event[0]):
        for place in run.list_named_machines(name):
            held = reasons.setdefault(place, {})
            (set.add if starts else set.discard)(held.setdefault(state, set()), reason)
            rows.append((place, time_s, max((held_state for held_state, reason in held.items() if reason), default=0)))
    return convert_rows_to_changes(rows)


def _list_state_events(run: StoredRun) -> Iterator[tuple[float, str, int, str, bool]]:
    for state, column, started, ended in (
        (DOWN, "machine", "hardware.machine_crashed", "hardware.machine_restarted"),
        (OFF, "machine", "hardware.machine_switched_off", "hardware.machine_switched_on"),
        (_DISK_FAILED, "disk", "hardware.disk_failed", "hardware.disk_replaced"),
        (_CUT_OFF, "switch", "hardware.switch_lost", "hardware.switch_restored"),
    ):
        # The starts and ends for one component alternate, even at equal times.
        turns: list[tuple[float, int, bool, str]] = []
        for kind in (started, ended):
            seen: Counter[str] = Counter()
            for time_s, name in run.list_rows(kind, "time_s", column):
                seen[name] += 1
                turns.append((time_s, seen[name], kind == ended, name))
        yield from ((time_s, name, state, name, not ends) for time_s, _, ends, name in sorted(turns))
    for number, window in enumerate(list_fault_windows(run.tables, run.duration_s)):
        if not find_traits(window.kind).is_reported_by_hardware and window.end_s > window.start_s:
            yield window.start_s, window.target, _UNDER_FAULT, str(number), True
            if window.end_s < run.duration_s:
                yield window.end_s, window.target, _UNDER_FAULT, str(number), False


def _index_machines(run: StoredRun, names: Column) -> Ints:
    return np.fromiter(map(run.machines.__getitem__, names.tolist()), np.int64, len(names))


def _compute_shares(parts: Column, wholes: Column) -> Ints:
    return np.where(wholes > 0, np.rint(_WHOLE * parts / np.maximum(wholes, 1)), UNKNOWN).astype(np.int64)


def _read_used_shares(run: StoredRun, used: str, installed: str) -> Changes:
    """Return each machine's sampled ``used`` column as a share of its ``installed`` capacity."""
    names, amounts = run.get_columns("hardware.machine_installed", "machine", installed)
    wholes = np.zeros(len(run.machines))
    wholes[_index_machines(run, names)] = amounts
    times_s, names, parts = run.get_columns("hardware.machine_use", "time_s", "machine", used)
    places = _index_machines(run, names)
    return extract_changes(places, times_s, _compute_shares(parts, wholes[places]))


def _build_disk_view(run: StoredRun, view: View) -> View:
    if "hardware.machine_use" in run.facts:
        return replace(view, choices={"": _read_used_shares(run, "disk_bytes", "disk_bytes")}, unit="%")
    times_s, names, used, capacity = run.get_columns(
        "hardware.disk_use", "time_s", "machine", "used_bytes", "capacity_bytes"
    )
    note = f"Known only at the start and the end. To sample disk use, CPU and degraded chunks, run with {SAMPLE_OPTION}"
    changes = extract_changes(_index_machines(run, names), times_s, _compute_shares(used, capacity))
    return replace(view, choices={"": changes}, unit="%", note=note)


def _build_cpu_view(run: StoredRun, view: View) -> View:
    return replace(view, choices={"": _read_used_shares(run, "cores", "cores")}, unit="%")


def _add_missing_chunks(run: StoredRun, view: View) -> View:
    times_s, names, chunks = run.get_columns("pangu.short_chunks", "time_s", "server", "chunks")
    return replace(view, choices={"": extract_changes(_index_machines(run, names), times_s, chunks)}, unit="chunks")


def _build_version_view(run: StoredRun, view: View) -> View:
    first = dict(run.list_rows("dayu.role_listed", "role", "version"))
    if not first or not run.roles:
        return view
    installed = list(run.list_rows("dayu.installed", "time_s", "machine", "role", "version", "error"))
    old = [version for version in dict.fromkeys(first.values()) if version]
    new = sorted({row[3] for row in installed}.difference(old), key=compute_natural_key)
    categories = [Category(version, "neutral") for version in old]
    categories += [Category(version, *_VERSION_TONES[place % len(_VERSION_TONES)]) for place, version in enumerate(new)]
    codes = {category.label: code for code, category in enumerate(categories)}
    mixed, broken, codes[""] = range(len(categories), len(categories) + 3)
    categories += [
        Category("mixed", "yellow", "◐"),
        Category("did not start", "red", "!"),
        Category("bare", "empty", "–"),
    ]

    def trace_versions(roles: Sequence[str]) -> Changes:
        running: dict[str, dict[str, int]] = {name: {} for name in run.servers}
        rows = []
        at_start = [(0.0, name, role, first[role], "") for role in roles for name in run.roles.get(role, ())]
        for time_s, machine, role, version, error in (*at_start, *installed):
            if role in roles and machine in running:
                running[machine][role] = broken if error else codes[version]
                running_codes = set(running[machine].values())
                code = broken if broken in running_codes else mixed if len(running_codes) > 1 else running_codes.pop()
                rows.append((run.machines[machine], time_s, code))
        return convert_rows_to_changes(rows)

    touched = {row[2] for row in installed}
    modules = {module: [role for role in first if role.startswith(f"{module}.")] for module in _list_modules(first)}
    choices = {"changed roles": trace_versions([role for role in first if role in touched])} if touched else {}
    choices |= {module: trace_versions(roles) for module, roles in modules.items()}
    return replace(view, choices=choices, categories=categories)


def _list_modules(roles: Iterable[str]) -> list[str]:
    return list(dict.fromkeys(role.partition(".")[0] for role in roles))


def _build_alarm_view(run: StoredRun, view: View) -> View:
    if "shennong.watched" not in run.facts:
        return view
    fired: list[tuple[Any, ...]] = [(*row, 1) for row in run.list_rows("shennong.alarm_fired", "time_s", "subject")]
    resolved: list[tuple[Any, ...]] = [
        (*row, -1) for row in run.list_rows("shennong.alarm_resolved", "time_s", "subject")
    ]
    firing = [0] * len(run.machines)
    rows = [(place, 0.0, 0) for place in range(len(run.servers))]
    for time_s, subject, step in sorted([*fired, *resolved]):
        for place in run.list_named_machines(subject):
            firing[place] += step
            rows.append((place, time_s, min(max(firing[place], 0), 2)))
    categories = (Category("no alarm", "neutral"), Category("1 alarm", "yellow", "!"), Category("2 or more", "red", "‼"))
    return replace(view, choices={"": convert_rows_to_changes(rows)}, categories=categories)


_ABOUT_STATE = "The true state of each machine, whatever the masters know."
_VIEWS: tuple[tuple[str, str, str, Callable[[StoredRun, View], View]], ...] = (
    ("disk", "Disk use", "Bytes on the disks of each machine, as a share of their capacity.", _build_disk_view),
    (
        "processor",
        "CPU",
        "Cores that are busy or held by workers at the last sample, as a share of all.",
        _build_cpu_view,
    ),
    (
        "missing",
        "Chunks degraded",
        "Chunks on each machine that are missing a replica, or a shard of their stripe.",
        _add_missing_chunks,
    ),
    ("version", "Version", "The version that the processes of each machine run.", _build_version_view),
    ("alarms", "Alarms", "Alarms of Shennong about each machine, one of its parts, or its rack.", _build_alarm_view),
)
