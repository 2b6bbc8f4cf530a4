"""Detects rollouts that were still blocked when the run ended: at a health gate, or by servers that are down."""

from collections.abc import Iterator
from dataclasses import dataclass

from feitian_sim.kernel import SECOND, Stalled, compute_stall_cutoff_s
from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.runtime.health import diagnose_stalls
from feitian_sim.runtime.measured_run import MeasuredRun


@dataclass(frozen=True, slots=True)
class Wait:
    """Restarts of a role have been deferred since ``since_s``."""

    role: str
    since_s: float
    reason: str


def find_open_wait(tables: Tables) -> Wait | None:
    """Return the wait of a restart that lasted at the end of the run. It counts from the role's last install."""
    deferred = tables.columns("dayu.restart_deferred")
    if not deferred or deferred["until_s"][-1] < tables.duration_s:
        return None
    role = str(deferred["role"][-1])
    installed_s = max(select_rows(tables.columns("dayu.installed"), role=role).get("time_s", ()), default=0.0)
    times_s = select_rows(deferred, role=role)["time_s"]
    times_s = times_s[times_s >= installed_s]
    return Wait(role, float(times_s[0]), str(deferred["reason"][-1])) if len(times_s) else None


def find_stalls(tables: Tables) -> Iterator[Stalled]:
    """Yield a stall if a rollout has been blocked for a long time."""
    wait = find_open_wait(tables)
    if wait is not None and wait.since_s < compute_stall_cutoff_s(tables):
        yield Stalled("dayu", "rollout", 1, round(wait.since_s * SECOND), f"restarts of {wait.role} wait: {wait.reason}")
    blocked = tables.columns("dayu.gate_blocked")
    if not blocked:
        return
    since_s = float(blocked["time_s"][-1])
    steps = ("dayu.batch_started", "dayu.gate_evaluated", "dayu.gate_waits", "dayu.rollout_ended")
    if since_s < compute_stall_cutoff_s(tables) and not any(
        (tables.read_column(kind, "time_s") >= since_s).any() for kind in steps
    ):
        yield Stalled("dayu", "rollout", 1, round(since_s * SECOND), f"its gate is closed: {blocked['reason'][-1]}")


def diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield a warning for a stalled rollout."""
    yield from diagnose_stalls(run, find_stalls(run.tables))
