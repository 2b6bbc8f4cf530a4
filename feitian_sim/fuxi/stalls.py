"""Stall detection: jobs, services and drains without progress near the end of a run, and what they wait for.

A job makes progress when the job, a task or an instance starts or ends, and while an instance runs. A job that waits for
resources is not stalled while other jobs make progress: they will end and free theirs, unless the reason persists
whichever jobs end. An unfinished drain is stalled if it started long ago.
"""

from collections.abc import Iterator, Mapping

import numpy as np

from feitian_sim.fuxi.job.metrics import list_open_jobs
from feitian_sim.fuxi.service.metrics import find_wanted_services, list_unserved
from feitian_sim.kernel import SECOND, Stalled, compute_stall_cutoff_s
from feitian_sim.kernel.measures.metric import Tables, select_rows

_MAX_NAMES = 3
#: Facts that are a job's progress, and the column with its name; the longest table last.
_MOVES = {
    "fuxi.app_submitted": "app",
    "fuxi.app_started": "app",
    "fuxi.app_ended": "app",
    "fuxi.job_started": "job",
    "fuxi.task_started": "job",
    "fuxi.task_ended": "job",
    "fuxi.instance_ended": "job",
}


def find_stalls(tables: Tables) -> Iterator[Stalled]:
    """Yield the stalled jobs, services and drains; jobs and services are grouped by reason."""
    before_s = compute_stall_cutoff_s(tables)
    wanted = _find_waiting_apps(tables)
    no_master = _explain_no_master(tables)
    for what, found in (
        ("jobs", _find_stalled_jobs(tables, before_s, wanted, no_master)),
        ("services", _find_stalled_services(tables, before_s, wanted, no_master)),
    ):
        by_reason: dict[str, dict[str, float]] = {}
        for app, since_s, reason in found:
            by_reason.setdefault(reason, {})[app] = since_s
        for reason, since in sorted(by_reason.items(), key=lambda entry: (-len(entry[1]), entry[0])):
            apps = ", ".join(sorted(since)[:_MAX_NAMES]) + (", ..." if len(since) > _MAX_NAMES else "")
            name = f"{what if len(since) > 1 else what[:-1]} ({apps})"
            yield Stalled("fuxi", name, len(since), round(max(since.values()) * SECOND), reason)
    drains = select_rows(tables.columns("run.unfinished"), ends_as="fuxi.machine_drained")
    if drains:
        for since_s, reason in zip(drains["start_s"].tolist(), drains["what"].tolist(), strict=True):
            if since_s < before_s:
                yield Stalled("fuxi", "drain of a machine", 1, round(since_s * SECOND), f"waiting for {reason}")


def _find_stalled_jobs(
    tables: Tables, before_s: float, wanted: Mapping[str, tuple[float, str, bool]], no_master: str
) -> Iterator[tuple[str, float, str]]:
    """Yield the name, the time of the last progress and the reason for waiting, for each stalled job."""
    there = list_open_jobs(tables)
    still = {job: since_s for job, since_s in there.items() if since_s < before_s}
    moving = dict.fromkeys(tables.read_column("fuxi.instance_open", "job").tolist())
    for kind, name in _MOVES.items():
        still = {job: since_s for job, since_s in still.items() if job not in moving}
        if not still:
            return
        columns = tables.columns(kind)
        if columns:
            moving |= dict.fromkeys(columns[name][columns["time_s"] >= before_s].tolist())
    known = _explain_job_waits(tables)
    accepted = dict.fromkeys(tables.read_column("fuxi.app_submitted", "app").tolist())
    later = sum(job not in accepted and since_s >= before_s for job, since_s in there.items())
    if no_master and later:
        no_master += f"; jobs that were submitted later and wait for one too: {later}"
    for job, moved_s in _find_last_progress_s(tables, {job: still[job] for job in still if job not in moving}).items():
        _, reason, is_for_ever = wanted.get(job, (0.0, "", False))
        if reason and moving and not is_for_ever:
            # Other jobs make progress, and will free resources.
            continue
        yield (
            job,
            moved_s,
            (f"waiting for {reason}" if reason else no_master or known.get(job, "waiting for its master to come up")),
        )


def _explain_job_waits(tables: Tables) -> dict[str, str]:
    """Return the likely reason for waiting of each job whose master runs and requests no resources."""
    started = dict.fromkeys(tables.read_column("fuxi.job_started", "job").tolist(), "waiting for its workers to come up")
    up = dict.fromkeys(tables.read_column("fuxi.app_started", "app").tolist(), "its master is locating its input")
    backing_off = select_rows(tables.columns("fuxi.job_open"), is_backing_off=True).get("job", ())
    return up | started | dict.fromkeys(map(str, backing_off), "waiting for its retry delay (fuxi.jobs.backoff)")


def _find_last_progress_s(tables: Tables, since_s: dict[str, float]) -> dict[str, float]:
    """The time of the last progress of each job; ``since_s``: the jobs and their submission times."""
    progress_s = dict(since_s)
    for kind, name in _MOVES.items() if progress_s else ():
        columns = tables.columns(kind)
        if columns:
            is_selected = np.isin(columns[name].astype(str), list(since_s))
            for job, time_s in zip(
                columns[name][is_selected].tolist(), columns["time_s"][is_selected].tolist(), strict=True
            ):
                progress_s[job] = max(progress_s[job], time_s)
    return progress_s


def _find_stalled_services(
    tables: Tables, before_s: float, wanted: Mapping[str, tuple[float, str, bool]], no_master: str
) -> Iterator[tuple[str, float, str]]:
    """Yield the name, start time and reason of each service's stall, such as a missing worker or unserved keys."""
    for app, submitted_s in find_wanted_services(tables).items():
        since_s, reason, _ = wanted.get(app, (0.0, "", False))
        gaps = list_unserved(tables, app)
        # A service that serves everything without the workers of lost machines is only degraded.
        is_blocked = gaps or not all(select_rows(tables.columns("fuxi.units_wanted"), app=app).get("awaits_machines", ()))
        if reason and since_s < before_s and is_blocked:
            yield app, since_s, f"waiting for {reason}"
        elif gaps and min(gaps) < before_s:
            yield app, min(gaps), no_master or f"partitions that no worker serves: {len(gaps)}"
        elif submitted_s < before_s and app not in tables.read_column("fuxi.service_started", "app").tolist():
            yield app, submitted_s, no_master or "waiting for its master to come up"


def _find_waiting_apps(tables: Tables) -> dict[str, tuple[float, str, bool]]:
    """For each application that waits for resources: since when, the reason, and whether it will never get them."""
    columns = tables.columns("fuxi.units_wanted")
    if not columns:
        return {}
    names = ("app", "since_s", "reason", "is_permanent")
    rows = zip(*(columns[name].tolist() for name in names), strict=True)
    return {app: (since_s, reason, is_for_ever) for app, since_s, reason, is_for_ever in rows}


def _explain_no_master(tables: Tables) -> str:
    """Return a message explaining why no FuxiMaster is active at the end of the run; empty if one is."""
    ready, stopped = tables.columns("fuxi.master_ready"), tables.columns("fuxi.master_stopped")
    epoch = int(np.max(ready["epoch"])) if ready else 0
    if stopped and int(np.max(stopped["epoch"])) >= epoch:
        return "no FuxiMaster serves: the last one has stopped, and no other was elected"
    return "" if ready else "no FuxiMaster has ever served"
