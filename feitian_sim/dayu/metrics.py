"""Metrics of Dayu: how long rollouts take, how far a bad version gets, and how long processes are down for them."""

from __future__ import annotations

from collections.abc import Mapping
from math import floor, log2
from typing import Any

import numpy as np

from feitian_sim.kernel.metric import AtLeast, Column, Durations, Kinds, Metric, Tables, count, lasted, rows
from feitian_sim.runtime.packages.metrics import package_metrics

_ENDED = "dayu.rollout_ended"
_ORDERED = "dayu.batch_ordered"
_INSTALLED = "dayu.installed"


def _down_s(tables: Tables) -> Durations | None:
    columns = tables.columns(_INSTALLED)
    return Durations(np.asarray(columns["down_s"], dtype=np.float64)) if columns else None


def _away_s(tables: Tables) -> Durations | None:
    """Machines that are away at the end count with the time until then."""
    left, back = tables.columns("dayu.node_away"), tables.columns("dayu.node_back")
    if not left:
        return None
    since_s = dict(zip(left["machine"].tolist(), left["time_s"].tolist(), strict=True))
    for machine, time_s in zip(back["machine"].tolist(), back["time_s"].tolist(), strict=True) if back else ():
        if since_s.get(machine, time_s) < time_s:
            del since_s[machine]
    open_s = tables.duration_s - np.array(list(since_s.values()), dtype=np.float64)
    return Durations(np.asarray(tables.column("dayu.node_back", "away_s"), dtype=np.float64), open_s)


def _hit(tables: Tables) -> float | None:
    """Machines that ran a version which was taken back, or a release with a defect that was not."""
    begun, ended = tables.columns("dayu.rollout_begun"), tables.columns(_ENDED)
    if not begun and not ended:
        return None
    aborted = {
        number: hit for number, outcome, hit in _tuples(ended, "rollout", "outcome", "machines_hit") if outcome != "done"
    }
    bad = {f"{module} {version}" for module, version in _tuples(tables.columns("dayu.bad_release"), "module", "version")}
    kept = {
        release
        for number, versions in _tuples(begun, "rollout", "versions")
        if number not in aborted
        for release in versions.split(", ")
        if release in bad
    }
    machines = {
        machine
        for machine, role, version in _tuples(tables.columns(_INSTALLED), "machine", "role", "version")
        if f"{role.partition('.')[0]} {version}" in kept
    }
    return float(sum(aborted.values()) + len(machines))


def _tuples(columns: Mapping[str, Column], *names: str) -> list[tuple[Any, ...]]:
    return list(zip(*(columns[name].tolist() for name in names), strict=True)) if columns else []


def _by_module(tables: Tables) -> dict[str, Tables]:
    """The tables for each module that rollouts have changed, with the facts about its roles alone."""

    def of(module: str) -> Tables:
        def read(kind: str) -> Mapping[str, Column]:
            columns = tables.columns(kind)
            if "role" not in columns:
                return columns
            ours = np.char.startswith(columns["role"].astype(str), f"{module}.")
            return {name: column[ours] for name, column in columns.items()}

        return Tables(read, duration_s=tables.duration_s, warmup_s=tables.warmup_s)

    roles = tables.column(_ORDERED, "role").tolist()
    return {module: of(module) for module in dict.fromkeys(role.partition(".")[0] for role in roles)}


def _phase_s(tables: Tables) -> float | None:
    ordered_s, installed_s = tables.column(_ORDERED, "time_s"), tables.column(_INSTALLED, "time_s")
    return float(np.max(installed_s) - np.min(ordered_s)) if len(ordered_s) and len(installed_s) else None


def _first_file_s(tables: Tables) -> float | None:
    """None without a deployment; a lower bound where no file was written."""
    ordered = rows(tables.columns("dayu.rollout_begun"), what="deploy")
    if not ordered or not len(ordered["time_s"]):
        return None
    ordered_s = float(ordered["time_s"][0])
    written = rows(tables.columns("pangu.operation"), op="write", ok=True)
    if not written or not len(written["time_s"]):
        return AtLeast(tables.duration_s - ordered_s)
    return float(np.min(written["time_s"])) - ordered_s


def _spread_ratio(tables: Tables) -> float | None:
    """The largest ratio of all packages that have come to more than one machine."""
    fetched, listed = tables.columns("dayu.package_fetched"), tables.columns("dayu.package_listed")
    found = []
    for place, package in enumerate(listed["package"].tolist() if fetched else ()):
        took_s = rows(fetched, package=package)["took_s"]
        if len(took_s) > 1:
            rounds = 1 + floor(log2(len(took_s))) / listed["pieces"][place]
            best_s = rounds * listed["size_bytes"][place] / listed["card_bytes_per_s"][place]
            found.append(float(np.max(took_s) / best_s))
    return max(found, default=None)


METRICS: tuple[Metric, ...] = (
    Metric(
        "dayu.rollout_s",
        "s",
        "Time from the order of a rollout to its end, however it ended (dayu.rollout_ended). One that had not ended "
        "counts with the time until the end of the run.",
        lasted(_ENDED, "began_s"),
        statistics=True,
    ),
    Metric(
        "dayu.phase_s",
        "s",
        "Time from the first batch (dayu.batch_ordered) until the last process had its version (dayu.installed). For one "
        "module ([pangu] after the name): of its processes.",
        _phase_s,
        kinds=Kinds("module", _by_module),
    ),
    Metric(
        "dayu.first_file_s",
        "s",
        "Time from the order to deploy the platform (dayu.rollout_begun) until the first file was written "
        "(pangu.operation).",
        _first_file_s,
    ),
    Metric(
        "dayu.down_s",
        "s",
        "Time for which a process did not serve because it got another version (dayu.installed).",
        _down_s,
        statistics=True,
    ),
    Metric(
        "dayu.away_s",
        "s",
        "Time from the last answer of a machine that rollouts went on without until it ran the versions that it should "
        "(dayu.node_back). One that had not returned counts with the time until the end of the run.",
        _away_s,
        statistics=True,
    ),
    Metric(
        "dayu.machines_hit_count",
        "",
        "Machines that ran a version which was rolled back or stopped (dayu.rollout_ended), or a release with a defect "
        "(dayu.bad_release) whose rollout completed or had not ended (dayu.installed).",
        _hit,
    ),
    Metric(
        "dayu.installed_count",
        "",
        "Processes that got another version (dayu.installed without an error).",
        count(_INSTALLED, error=""),
    ),
    Metric(
        "dayu.refused_count",
        "",
        "Rollouts that were refused before anything was touched (dayu.rollout_refused).",
        count("dayu.rollout_refused", if_any="dayu.rollout_begun"),
    ),
    Metric(
        "dayu.spread_over_best_ratio",
        "",
        "Time until the last machine had a package (dayu.package_fetched), over the shortest in which that is possible: "
        "(1 + floor(log2 N) / M) F / u, for N machines that each send u bytes a second, and a package of F bytes in M "
        "pieces. Of several packages the largest. Disks that are slower than network cards make it larger. Source: "
        "Mundinger, Weber and Weiss, Journal of Scheduling 11 (2008).",
        _spread_ratio,
    ),
    *package_metrics("dayu", "the order to install a package on a machine", "the one machine that has all packages"),
)
