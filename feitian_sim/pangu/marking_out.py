"""Losses that Ceph does not repair until an operator marks their disks out (``pangu.repair.rack_needs_operator``).

The simulation repairs every loss after ``pangu.repair.delay``. This module finds where that assumes an operator.
"""

import math
from collections import defaultdict
from collections.abc import Iterable, Iterator
from itertools import islice

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.runtime.measured_run import MeasuredRun

#: Ceph marks an OSD out only while at least this share of all OSDs is in. Source: mon_osd_min_in_ratio.
_MIN_IN_RATIO = 0.75
#: The limit, as messages name it.
MIN_IN_LIMIT = f"less than {100 * _MIN_IN_RATIO:g} % of the disks are in (mon_osd_min_in_ratio)"

#: From and until when something lasts, in seconds.
type _Span = tuple[float, float]
#: A time in seconds, and the name of a server or a disk.
type _Event = tuple[float, str]


def count_automatic_outs(disks: int) -> int:
    """Return how many of ``disks`` Ceph marks out by itself. It tests the ratio before each, so the last crosses it."""
    return math.floor(disks * (1 - _MIN_IN_RATIO)) + 1


def warn_of_assumed_operator(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield a warning for each reason for which the real system would have waited for an operator."""
    if not run.get_config(PanguConfig).repair.rack_needs_operator:
        return
    tables = run.tables
    outages = _pair_events(
        tables, _list_events(tables, "pangu.server_dead"), _list_events(tables, "pangu.server_returned")
    )
    remedy = "if yours does, set pangu.repair.rack_needs_operator: false"
    if _has_marked_out_a_rack(run, outages):
        yield create_warning(
            "operator-assumed",
            "a whole rack was down, and the results assume an operator who marks it out after pangu.repair.delay. The "
            f"real system does not repair a rack by itself: {remedy}",
        )
    if _has_marked_out_too_many(run, outages):
        yield create_warning(
            "operator-assumed",
            "too many disks were down, and the results assume an operator who marks them out after pangu.repair.delay. "
            f"The real system does not repair a further disk by itself once {MIN_IN_LIMIT}: {remedy}",
            subject="mon_osd_min_in_ratio",
        )


def _has_marked_out_a_rack(run: MeasuredRun, outages: defaultdict[str, list[_Span]]) -> bool:
    """Return whether all servers of a rack were dead when the repair of one of them was due."""
    pangu = run.get_config(PanguConfig)
    joined_s = {server: time_s for time_s, server in _list_events(run.tables, "pangu.joined")}
    # A host without a rack is described as a rack of its own, which no rule names.
    min_servers = 1 if pangu.spread is not None and pangu.spread.rack is not None else 2
    inventory = run.scenario.cluster.inventory
    machines = inventory.list_servers()
    for kinds in inventory.list_kinds_by_rack():
        servers = [name for name, kind in islice(machines, len(kinds)) if kind.machine.disk_count]
        for dead_s, returned_s in (outage for server in servers for outage in outages[server]):
            due_s = dead_s + pangu.repair.delay / SECOND
            members = [server for server in servers if joined_s.get(server, 0.0) <= due_s]
            are_dead = (any(start_s <= due_s < end_s for start_s, end_s in outages[server]) for server in members)
            if due_s < returned_s and len(members) >= min_servers and all(are_dead):
                return True
    return False


def _has_marked_out_too_many(run: MeasuredRun, outages: defaultdict[str, list[_Span]]) -> bool:
    """Return whether the repair of a disk was due when Ceph would have marked no further one out."""
    absent: set[str] = set()
    drained: set[str] = set()
    lost: set[str] = set()
    disks_by_state = {"absent": absent, "drained": drained, "lost": lost}
    disk_count = run.scenario.cluster.disk_count
    # Disks that are absent or out. At equal times, the ends of states come first, and losses last.
    not_in: set[str] = set()
    for _, begins, state, disk in sorted(_list_changes(run, outages)):
        if begins:
            is_marked_out = state == "lost" and disk not in not_in
            if is_marked_out and len(not_in) - len(absent) >= count_automatic_outs(disk_count - len(absent)):
                return True
            disks_by_state[state].add(disk)
            not_in.add(disk)
        else:
            disks_by_state[state].remove(disk)
            if not any(disk in disks for disks in disks_by_state.values()):
                not_in.remove(disk)
    return False


def _list_changes(run: MeasuredRun, outages: defaultdict[str, list[_Span]]) -> Iterator[tuple[float, bool, str, str]]:
    """Yield the time in seconds, whether a state begins or ends, the state, and the disk.

    An ``absent`` disk is no part of the cluster: not yet added, or decommissioned. A ``drained`` or ``lost`` one is out.
    """
    tables = run.tables
    delay_s = run.get_config(PanguConfig).repair.delay / SECOND
    failed, replaced = (_list_events(tables, f"hardware.disk_{event}", "disk") for event in ("failed", "replaced"))
    failures = _pair_events(tables, failed, replaced)
    actions = tables.read_column("operations.requested", "action").tolist()
    requests = zip(_list_events(tables, "operations.requested", "machine"), actions, strict=True)
    added = [event for event, action in requests if action == "add"]
    drains = _pair_events(tables, _list_events(tables, "pangu.drain_started"), added)
    switched_off = _list_events(tables, "hardware.machine_switched_off", "machine")
    absences = _pair_events(tables, switched_off, _list_events(tables, "hardware.machine_switched_on", "machine"))
    for server, kind in run.scenario.cluster.inventory.list_servers():
        for disk in (f"{server}/d{index}" for index in range(kind.machine.disk_count)):
            losses = [(start_s + delay_s, end_s) for start_s, end_s in _merge_spans([*outages[server], *failures[disk]])]
            for state, spans in (("absent", absences[server]), ("drained", drains[server]), ("lost", losses)):
                for start_s, end_s in _merge_spans(spans):
                    yield start_s, True, state, disk
                    yield end_s, False, state, disk


def _list_events(tables: Tables, kind: str, column: str = "server") -> list[_Event]:
    return list(zip(tables.read_column(kind, "time_s").tolist(), tables.read_column(kind, column).tolist(), strict=True))


def _pair_events(tables: Tables, starts: Iterable[_Event], ends: Iterable[_Event]) -> defaultdict[str, list[_Span]]:
    """Return, by name, the span from each start until the next end, or until the end of the run."""
    ends_s = defaultdict(list)
    for time_s, name in ends:
        ends_s[name].append(time_s)
    spans = defaultdict(list)
    for start_s, name in starts:
        spans[name].append((start_s, next((time_s for time_s in ends_s[name] if time_s >= start_s), tables.duration_s)))
    return spans


def _merge_spans(spans: Iterable[_Span]) -> list[_Span]:
    """Return the union of the spans, as disjoint ones that are not empty."""
    merged: list[_Span] = []
    for start_s, end_s in sorted(spans):
        if merged and start_s <= merged[-1][1]:
            merged[-1] = merged[-1][0], max(merged[-1][1], end_s)
        elif start_s < end_s:
            merged.append((start_s, end_s))
    return merged
