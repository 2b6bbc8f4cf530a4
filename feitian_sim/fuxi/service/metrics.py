"""Metrics of services and their partitions, computed from their facts."""

import math
from collections.abc import Collection, Iterator
from typing import Any, NamedTuple

from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_degraded
from feitian_sim.kernel.measures.incident import Effect, Period, join_periods
from feitian_sim.kernel.measures.intervals import measure_lengths
from feitian_sim.kernel.measures.metric import AtLeast, Measured, Metric, Tables, count, select_rows
from feitian_sim.kernel.measures.stalled import compute_stall_cutoff_s
from feitian_sim.kernel.number_format import pluralize

_LOADED, _UNLOADED, _MOVED = "fuxi.partition_loaded", "fuxi.partition_unloaded", "fuxi.partition_moved"
_STARTED = "fuxi.service_started"
#: A range of keys that no worker serves: since when, its first key, and the key after its last. Keys are hexadecimal.
_Gap = tuple[float, str, str]
#: The end of all keys, behind all digits.
_END = "~"


def _count_failed(tables: Tables) -> Measured:
    submitted = select_rows(tables.columns("fuxi.app_submitted"), app_kind="service")
    if not submitted or not len(submitted["app"]):
        return None
    ended = _read_rows(tables, "fuxi.app_ended", "reason", ok=False, app=tuple(submitted["app"].tolist()))
    return float(sum(reason != "stopped" for (reason,) in ended))


def find_wanted_services(tables: Tables) -> dict[str, float]:
    """Map the name of each service that was not stopped to its submission time.

    Submissions that no FuxiMaster has answered are included.
    """
    stopped = dict.fromkeys(app for (app,) in _read_rows(tables, "fuxi.app_ended", "app", reason="stopped"))
    requested = _read_rows(tables, "run.unfinished", "what", "start_s", ends_as="fuxi.app_submitted")
    submitted = _read_rows(tables, "fuxi.app_submitted", "app", "time_s", app_kind="service")
    return {app: time_s for app, time_s in (*requested, *submitted) if app not in stopped}


def _read_rows(tables: Tables, kind: str, *names: str, **values: object) -> list[tuple[Any, ...]]:
    """Return the columns ``names`` of the facts of one kind as row tuples, filtered by ``values``."""
    columns = select_rows(tables.columns(kind), **values)
    return list(zip(*(columns[name].tolist() for name in names), strict=True)) if columns else []


def _list_load_events(tables: Tables, **values: object) -> list[tuple[float, str, int, int, tuple[str, str]]]:
    """List the partition load events as (time, service, partition, token, key range)."""
    events = _read_rows(tables, _LOADED, "time_s", "app", "partition", "token", "low", "high", **values)
    return [(time_s, app, partition, token, (low, high or _END)) for time_s, app, partition, token, low, high in events]


class _Isolation(NamedTuple):
    """A time in which the worker that held a partition was paused, had no proxy, or was cut off."""

    #: The service, the partition and the token.
    ownership: tuple[str, int, int]
    start_s: float
    end_s: float
    #: Whether it lasted until the worker lost the partition, or until the end of the run.
    is_final: bool


def _list_isolations(tables: Tables) -> list[_Isolation]:
    """Return the isolations of workers, once for each partition that they held."""
    spells: dict[str, list[list[float]]] = {}
    for time_s, machine, is_isolated in _read_rows(tables, "fuxi.workers_isolated", "time_s", "machine", "is_isolated"):
        if is_isolated:
            spells.setdefault(machine, []).append([time_s, math.inf])
        else:
            spells[machine][-1][1] = time_s
    if not spells:
        return []
    unloaded = _read_rows(tables, _UNLOADED, "app", "partition", "token", "time_s", "closed_s")
    closed = {(app, partition, token): time_s - closed_s for app, partition, token, time_s, closed_s in unloaded}
    loaded = _read_rows(tables, _LOADED, "time_s", "machine", "app", "partition", "token")
    isolations = []
    for loaded_s, machine, app, partition, token in loaded:
        ownership = (app, partition, token)
        closed_s = closed.get(ownership, math.inf)
        isolations += [
            _Isolation(ownership, max(start_s, loaded_s), end_s, is_final=closed_s <= end_s)
            for start_s, end_s in spells.get(machine, ())
            if start_s < closed_s and loaded_s < end_s
        ]
    return isolations


def _find_isolated(tables: Tables) -> dict[tuple[str, int, int], float]:
    """Return the time from which each (service, partition, token) was isolated and never served again."""
    return {isolation.ownership: isolation.start_s for isolation in _list_isolations(tables) if isolation.is_final}


def list_unserved(tables: Tables, app: str) -> list[float]:
    """Return the outage start time of each key range that is still unserved at the end of the run.

    For a partition that was never loaded, the outage starts when the service's master starts.
    """
    loaded = _list_load_events(tables, app=app)
    spans = {(partition, token): span for _, _, partition, token, span in loaded}
    # At one instant ends come first, as in _owners.
    events = [(time_s, 1, (partition, token)) for time_s, _, partition, token, _ in loaded]
    unloaded = _read_rows(tables, _UNLOADED, "time_s", "partition", "token", app=app)
    events += [(time_s, 0, (partition, token)) for time_s, partition, token in unloaded]
    # An ownership ends with the first of its events; one that was isolated from its start ends right after it.
    events += [
        (time_s, 2, (partition, token)) for (of, partition, token), time_s in _find_isolated(tables).items() if of == app
    ]
    there: dict[tuple[int, int], tuple[str, str]] = {}
    gaps: list[_Gap] = []
    for time_s, event, key in sorted(events):
        if event == 1:
            there[key] = spans[key]
            gaps = _subtract_range(gaps, *spans[key])
        elif key in there:
            left = [(time_s, *there.pop(key))]
            for others in there.values():
                left = _subtract_range(left, *others)
            gaps += left
    # The first master of a service numbers its partitions from 1 on.
    started = _read_rows(tables, _STARTED, "time_s", "partitions", app=app)
    known = dict.fromkeys(partition for partition, _ in spans)
    never = [started[0][0] for number in range(1, started[0][1] + 1) if number not in known] if started else []
    return [since_s for since_s, _, _ in gaps] + never


def _subtract_range(gaps: list[_Gap], low: str, high: str) -> list[_Gap]:
    """Subtract the key range from ``low`` to ``high`` from the ranges in ``gaps``."""
    parts = [part for since_s, first, last in gaps
             for part in ((since_s, first, min(last, low)), (since_s, max(first, high), last))]  # fmt: skip
    return [part for part in parts if part[1] < part[2]]


def _count_unowned(tables: Tables) -> Measured:
    services = find_wanted_services(tables)
    if not services:
        return None
    count = float(sum(len(list_unserved(tables, app)) for app in services))
    started = dict.fromkeys(tables.read_column(_STARTED, "app").tolist())
    without = sum(app not in started for app in services)
    # The number of partitions of a service is unknown until its master has run.
    return AtLeast(count + without) if without else count


class Pause(NamedTuple):
    """A time for which no worker served a range of keys. ``end_s`` is infinity if none did when the run ended."""

    service: str
    start_s: float
    end_s: float


def list_pauses(tables: Tables) -> list[Pause]:
    """Return the pauses of all services. The wait for a first worker counts only if the run ends during it."""
    started = dict.fromkeys(tables.read_column(_STARTED, "app").tolist())
    unfinished = [
        Pause(app, start_s, math.inf)
        for app, submitted_s in find_wanted_services(tables).items()
        for start_s in (list_unserved(tables, app) if app in started else [submitted_s])
    ]
    resumed = [
        Pause(isolation.ownership[0], isolation.start_s, isolation.end_s)
        for isolation in _list_isolations(tables)
        if not isolation.is_final
    ]
    return _list_ended_pauses(tables) + resumed + unfinished


def list_partition_periods(tables: Tables, system: str, services: Collection[str]) -> list[Period]:
    """Return the pauses of these services as periods of ``system``."""
    if not services:
        return []
    pauses = [(pause.start_s, pause.end_s) for pause in list_pauses(tables) if pause.service in services]
    return join_periods(system, "partitions unavailable", Effect.OUTAGE, pauses)


def _measure_pauses(tables: Tables) -> Measured:
    pauses = list_pauses(tables)
    if not pauses and not tables.count(_UNLOADED):
        return None
    return measure_lengths([(pause.start_s, pause.end_s) for pause in pauses if pause.end_s >= tables.warmup_s], tables)


def _list_ended_pauses(tables: Tables) -> list[Pause]:
    loaded = _list_load_events(tables)
    # A partition is dropped later than it is closed: after its last requests, or when a paused worker resumes.
    unloaded = _read_rows(tables, _UNLOADED, "time_s", "closed_s", "app", "partition", "token")
    stops = {(app, partition, token): (time_s, closed_s) for time_s, closed_s, app, partition, token in unloaded}
    stops |= {ownership: (time_s, 0.0) for ownership, time_s in _find_isolated(tables).items()}
    ranges = {(app, partition): span for _, app, partition, _, span in loaded}
    closed = sorted(
        (time_s - closed_s, time_s, closed_s, app, *ranges[app, partition], partition, token)
        for (app, partition, token), (time_s, closed_s) in stops.items()
    )
    pauses = []
    for time_s, app, partition, token, (low, high) in loaded:
        before = [
            closure
            for closure in closed
            if closure[0] <= time_s and closure[3] == app and closure[4] < high and low < closure[5]
        ]
        before = [stop for stop in before if stop[6:] != (partition, token)]
        if before:
            pauses.append(Pause(app, before[-1][0], time_s))
    return pauses


def _measure_max_owners(tables: Tables) -> Measured:
    """Return the maximum number of workers that reported having the same key loaded at the same time."""
    loaded = _list_load_events(tables)
    if not loaded:
        return None
    events = [(time_s, 1, (app, partition, token), span) for time_s, app, partition, token, span in loaded]
    unloaded = _read_rows(tables, _UNLOADED, "time_s", "app", "partition", "token")
    events += [(time_s, 0, (app, partition, token), ("", "")) for time_s, app, partition, token in unloaded]
    # At one instant ends come first: after a split, the halves start when the parent has ended.
    events.sort(key=lambda event: event[:2])
    loaded_spans: dict[tuple[str, int, int], tuple[str, str]] = {}
    maximum = 0
    for _, starts, key, span in events:
        if starts:
            others = [
                other
                for other_key, other in loaded_spans.items()
                if other_key[0] == key[0] and other[0] < span[1] and span[0] < other[1]
            ]
            maximum = max(maximum, 1 + len(others))
            loaded_spans[key] = span
        else:
            loaded_spans.pop(key, None)
    return float(maximum)


SERVICE_METRICS: tuple[Metric, ...] = (
    Metric(
        "fuxi.concurrent_owners_max_count",
        "",
        "The maximum number of workers that served one key at the same instant (fuxi.partition_loaded, "
        "fuxi.partition_unloaded). 1 when no key ever had two owners.",
        _measure_max_owners,
        label="peak concurrent owners of a key",
        category="level",
        better="lower",
    ),
    Metric(
        "fuxi.services_failed_count",
        "",
        "Services that failed, for the reason in fuxi.app_ended; those that a user stopped are left out.",
        _count_failed,
        label="failed Fuxi services",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "fuxi.partitions_split_count",
        "",
        "Partitions that were split.",
        count("fuxi.partition_split", if_any=_STARTED),
        label="partition splits",
        category="total",
    ),
    Metric(
        "fuxi.partitions_merged_count",
        "",
        "Pairs of partitions that were merged into one.",
        count("fuxi.partitions_merged", if_any=_STARTED),
        label="partition merges",
        category="total",
    ),
    Metric(
        "fuxi.partitions_migrated_count",
        "",
        "Partitions that moved from one worker to another (fuxi.partition_moved with reason=moved).",
        count(_MOVED, if_any=_STARTED, reason="moved"),
        label="partition migrations",
        category="total",
    ),
    Metric(
        "fuxi.leases_expired_count",
        "",
        "Partitions that a worker dropped because its lease had expired (fuxi.partition_unloaded with reason=lease).",
        count(_UNLOADED, if_any=_STARTED, reason="lease"),
        label="expired partition leases",
        category="failure",
        better="lower",
    ),
    Metric(
        "fuxi.writes_fenced_count",
        "",
        "Times that a worker stopped serving a partition because a write was rejected: another worker had taken over the "
        "partition's log (fuxi.partition_unloaded with reason=fenced).",
        count(_UNLOADED, if_any=_STARTED, reason="fenced"),
        label="fenced partition owners",
        category="failure",
    ),
    Metric(
        "fuxi.partition_pause_s",
        "s",
        "Each time for which no worker served the keys of a partition: until a worker loads keys that were served "
        "before, also after a split (fuxi.partition_loaded, _unloaded), or until their worker continues. A worker that "
        "is paused, has no proxy or is cut off from most of the cluster serves nothing, whether or not it keeps its "
        "lease (fuxi.workers_isolated). Keys that no worker serves at the end of the run count with the time until then, "
        "also those that no worker ever served.",
        _measure_pauses,
        label="partition outage",
        category="duration",
        better="lower",
        headline=("max",),
        statistics=True,
    ),
    Metric(
        "fuxi.partitions_unowned_count",
        "",
        "Partitions that no worker serves at the end of the run, of services that were not stopped "
        "(fuxi.partition_loaded, _unloaded, fuxi.service_started). A service whose master has never run counts as one "
        "partition, a lower bound.",
        _count_unowned,
        label="partitions unserved at the end",
        category="level",
        better="lower",
    ),
)


def find_degraded(tables: Tables) -> Iterator[Diagnostic]:
    """Yield the services, OTS included, that end the run short of workers, or with unserved partitions (FX7L)."""
    for app in find_wanted_services(tables):
        if gaps := list_unserved(tables, app):
            yield create_degraded(
                "keys-unserved",
                f"at the end, service {app} has {pluralize(len(gaps), 'unserved key range')}",
                subject=app,
            )
        wanted = select_rows(tables.columns("fuxi.units_wanted"), app=app, awaits_machines=True)
        if wanted and (wanted["since_s"] < compute_stall_cutoff_s(tables)).any():
            workers = pluralize(int(wanted["count"].sum()), "worker")
            yield create_degraded(
                "workers-missing", f"at the end, service {app} lacks {workers} while a machine is down", subject=app
            )
