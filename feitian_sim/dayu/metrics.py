"""Metrics of Dayu: how long rollouts take, how far a bad version gets, and how long processes are down for them."""

from collections.abc import Mapping
from math import floor, inf, log2
from typing import Any

import numpy as np

from feitian_sim.kernel.measures.incident import Period
from feitian_sim.kernel.measures.intervals import Interval, measure_lengths
from feitian_sim.kernel.measures.metric import (
    AtLeast,
    Column,
    Durations,
    Kinds,
    Metric,
    Tables,
    count,
    lasted,
    select_rows,
)
from feitian_sim.replog.metrics import create_elections_metric
from feitian_sim.runtime.leaderless import Leadership
from feitian_sim.runtime.packages.metrics import create_package_metrics

_ENDED = "dayu.rollout_ended"
_ORDERED = "dayu.batch_started"
_INSTALLED = "dayu.installed"


def _measure_downtime_s(tables: Tables) -> Durations | None:
    """Return process downtimes; after a failed install, the downtime lasts until an install succeeds."""
    new_roles = {role for role, version in tables.lookup("dayu.role_listed", "role", "version").items() if not version}
    downtimes: list[Interval] = []
    down_since_s: dict[tuple[str, str], float] = {}
    has_served: set[tuple[str, str]] = set()
    installs = _list_rows(tables.columns(_INSTALLED), "machine", "role", "time_s", "down_s", "error")
    for machine, role, time_s, down_s, error in installs:
        process = machine, role
        if role in new_roles and process not in has_served:
            # A process that has never served causes no downtime.
            has_served.update(() if error else (process,))
        elif not error:
            downtimes.append((down_since_s.pop(process, time_s - down_s), time_s))
        elif down_s:
            down_since_s.setdefault(process, time_s - down_s)
    downtimes += [(since_s, inf) for since_s in down_since_s.values()]
    return measure_lengths(downtimes, tables) if downtimes else None


def _measure_offline_s(tables: Tables) -> Durations | None:
    """Return how long Dayu found machines offline, counting those still offline up to the end of the run."""
    left = tables.columns("dayu.node_offline")
    if not left:
        return None
    back_s = tables.lookup("dayu.node_back", "machine", "time_s")
    since_s = [
        since_s
        for machine, time_s, since_s in _list_rows(left, "machine", "time_s", "since_s")
        if back_s.get(machine, -inf) <= time_s
    ]
    open_s = tables.duration_s - np.array(since_s, dtype=np.float64)
    return Durations(np.asarray(tables.read_column("dayu.node_back", "offline_s"), dtype=np.float64), open_s)


def _count_bad_version_machines(tables: Tables) -> float | None:
    """Count the machines that ran a rolled-back, stopped or defective release."""
    started, ended = tables.columns("dayu.rollout_started"), tables.columns(_ENDED)
    if not started and not ended:
        return None
    aborted = {
        number: hit
        for number, outcome, hit in _list_rows(ended, "rollout", "outcome", "machines_affected")
        if outcome != "done"
    }
    bad = {
        f"{module} {version}" for module, version in _list_rows(tables.columns("dayu.bad_release"), "module", "version")
    }
    kept = {
        release
        for number, versions in _list_rows(started, "rollout", "versions")
        if number not in aborted
        for release in versions.split(", ")
        if release in bad
    }
    machines = {
        machine
        for machine, role, version in _list_rows(tables.columns(_INSTALLED), "machine", "role", "version")
        if f"{role.partition('.')[0]} {version}" in kept
    }
    hit = float(sum(aborted.values()) + len(machines))
    # A rollout in progress may take its defect to more machines.
    last_releases = started["versions"][-1].split(", ") if started else ()
    return AtLeast(hit) if _is_in_progress(tables) and not kept.isdisjoint(last_releases) else hit


def _is_in_progress(tables: Tables) -> bool:
    return tables.count("dayu.rollout_started") > tables.count(_ENDED)


def _list_rows(columns: Mapping[str, Column], *names: str) -> list[tuple[Any, ...]]:
    return list(zip(*(columns[name].tolist() for name in names), strict=True)) if columns else []


def _split_by_module(tables: Tables) -> dict[str, Tables]:
    """Split the tables by upgraded module, keeping only the facts about each module's own roles."""

    def select_tables(module: str) -> Tables:
        def read(kind: str) -> Mapping[str, Column]:
            columns = tables.columns(kind)
            if kind == "dayu.rollout_started" and not roles[-1].startswith(f"{module}."):
                # Only the module of the last batch can be in progress.
                return {}
            if "role" not in columns:
                return columns
            ours = np.char.startswith(columns["role"].astype(str), f"{module}.")
            return {name: column[ours] for name, column in columns.items()}

        return Tables(read, duration_s=tables.duration_s, warmup_s=tables.warmup_s)

    roles = tables.read_column(_ORDERED, "role").tolist()
    return {module: select_tables(module) for module in dict.fromkeys(role.partition(".")[0] for role in roles)}


def _measure_phase_s(tables: Tables) -> float | None:
    ordered_s, installed_s = tables.read_column(_ORDERED, "time_s"), tables.read_column(_INSTALLED, "time_s")
    if not len(ordered_s):
        return None
    took_s = float(np.max(installed_s, initial=ordered_s[-1]) - ordered_s[0])
    return AtLeast(took_s) if _is_in_progress(tables) else took_s


def _measure_first_file_s(tables: Tables) -> float | None:
    """Return the time from the start of the deployment to the first file written.

    The result is None without a deployment, and a lower bound if no file was written.
    """
    ordered = select_rows(tables.columns("dayu.rollout_started"), what="deploy")
    if not ordered or not len(ordered["time_s"]):
        return None
    ordered_s = float(ordered["time_s"][0])
    written = select_rows(tables.columns("pangu.operation"), op="write", ok=True)
    if not written or not len(written["time_s"]):
        return AtLeast(tables.duration_s - ordered_s)
    return float(np.min(written["time_s"])) - ordered_s


def _spread_ratio(tables: Tables) -> float | None:
    """Return the worst ratio of actual to optimal distribution time, over packages sent to several machines."""
    fetched, listed = tables.columns("dayu.package_fetched"), tables.columns("dayu.package_listed")
    found: list[float] = []
    is_open = False
    for place, package in enumerate(listed["package"].tolist() if fetched else ()):
        took_s = select_rows(fetched, package=package)["took_s"]
        pending = select_rows(tables.columns("run.unfinished"), ends_as="dayu.package_fetched", what=package)
        open_s = tables.duration_s - pending.get("start_s", np.zeros(0))
        took_s = np.concatenate([took_s, open_s])
        if len(took_s) > 1:
            rounds = 1 + floor(log2(len(took_s))) / listed["pieces"][place]
            best_s = rounds * listed["size_bytes"][place] / listed["nic_bytes_per_s"][place]
            found.append(float(np.max(took_s) / best_s))
            is_open = is_open or bool(len(open_s))
    return AtLeast(max(found)) if is_open else max(found, default=None)


LEADERSHIP = Leadership(system="dayu", title="Dayu", noun="master", group="dayu")

METRICS: tuple[Metric, ...] = (
    Metric(
        "dayu.rollout_s",
        "s",
        "Time from the request of a rollout to its end, however it ended (dayu.rollout_ended). One that had not ended "
        "counts with the time until the end of the run.",
        lasted(_ENDED, "started_s"),
        statistics=True,
        label="rollout time",
        category="duration",
        better="lower",
        headline=("max",),
    ),
    Metric(
        "dayu.rolled_back_count",
        "",
        "Rollouts that were rolled back to the previous version (dayu.rollout_ended: rolled-back).",
        count(_ENDED, if_any="dayu.rollout_started", outcome="rolled-back"),
        label="rollouts rolled back",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "dayu.stopped_count",
        "",
        "Rollouts that were stopped without a rollback (dayu.rollout_ended: stopped).",
        count(_ENDED, if_any="dayu.rollout_started", outcome="stopped"),
        label="rollouts stopped",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "dayu.bad_version_machines_count",
        "",
        "Machines that ran a version which was rolled back or stopped (dayu.rollout_ended), or a release with a defect "
        "(dayu.bad_release) whose rollout completed or had not ended (dayu.installed).",
        _count_bad_version_machines,
        label="machines with a bad version",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "dayu.completed_count",
        "",
        "Rollouts that completed with the new version (dayu.rollout_ended: done).",
        count(_ENDED, if_any="dayu.rollout_started", outcome="done"),
        label="rollouts completed",
        category="total",
        better="higher",
        headline=True,
    ),
    Metric(
        "dayu.down_s",
        "s",
        "Time for which a process did not serve because it got another version (dayu.installed). If that version "
        "did not serve, until an install succeeded or the run ended. The first deployment of a role does not count.",
        _measure_downtime_s,
        statistics=True,
        label="process downtime in a rollout",
        category="duration",
        better="lower",
        headline=("max",),
    ),
    Metric(
        "dayu.installed_count",
        "",
        "Processes that got another version (dayu.installed without an error).",
        count(_INSTALLED, error=""),
        label="processes installed or upgraded",
        category="total",
        headline=True,
    ),
    Metric(
        "dayu.phase_s",
        "s",
        "Time from the first batch (dayu.batch_started) until the last process had its version (dayu.installed). For one "
        "module ([pangu] after the name): of its processes. A lower bound while the rollout is in progress.",
        _measure_phase_s,
        kinds=Kinds("module", _split_by_module),
        label="rollout phase time",
        category="duration",
        better="lower",
    ),
    Metric(
        "dayu.first_file_s",
        "s",
        "Time from the command to deploy the platform (dayu.rollout_started) until the first file was written "
        "(pangu.operation).",
        _measure_first_file_s,
        label="deployment until the first file",
        category="duration",
        better="lower",
    ),
    Metric(
        "dayu.node_offline_s",
        "s",
        "Time from when Dayu began to wait for a machine that rollouts then skipped as offline, until it ran its "
        "desired versions (dayu.node_back). Dayu has no heartbeats, so downtime before it had work for the machine does "
        "not count. One that had not returned counts with the time until the end of the run.",
        _measure_offline_s,
        statistics=True,
        label="node offline in a rollout",
        category="duration",
        better="lower",
    ),
    Metric(
        "dayu.rejected_count",
        "",
        "Rollouts that were rejected before anything was touched (dayu.rollout_rejected).",
        count("dayu.rollout_rejected", if_any="dayu.rollout_started"),
        label="rollouts rejected",
        category="total",
        better="lower",
    ),
    Metric(
        "dayu.spread_over_optimal_ratio",
        "",
        "Time until the last machine had a package (dayu.package_fetched), over the shortest in which that is possible: "
        "(1 + floor(log2 N) / M) F / u, for N machines that each send u bytes a second, and a package of F bytes in M "
        "pieces. Of several packages the largest. Disks that are slower than NICs make it larger. Source: "
        "Mundinger, Weber and Weiss, Journal of Scheduling 11 (2008).",
        _spread_ratio,
        label="package spread over optimum",
        category="level",
        better="lower",
    ),
    *create_package_metrics(
        "dayu", "the command to install a package on a machine", "the one machine that has all packages"
    ),
    LEADERSHIP.create_metric(),
    create_elections_metric(system="dayu", title="Dayu", group=LEADERSHIP.group),
)


def list_periods(tables: Tables) -> list[Period]:
    """Return the periods without a master."""
    return LEADERSHIP.list_periods(tables)
