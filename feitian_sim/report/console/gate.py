"""Builds Dayu's rollout page: the steps, the health check results and the operator's choices."""

from collections import Counter
from collections.abc import Sequence
from typing import Any

from feitian_sim.dayu.plan import PACKAGE, Batch
from feitian_sim.experiments.results.rollout_history import BatchHistory, RolloutHistory, format_upgraded_count
from feitian_sim.experiments.rollouts.rollout import RolloutResult, RolloutState, list_answers
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.console.page import build_document
from feitian_sim.report.data.machine_views import Category, View, convert_rows_to_changes
from feitian_sim.report.data.stored_run import StoredRun

_STEP_CATEGORIES = (
    Category("waits", "neutral"),
    Category("in this step", "yellow", "▶"),
    Category("has more steps", "sky", "◐"),
    Category("done", "green", "✓"),
    Category("rolled back", "purple", "↩"),
)
_WAITS, _IN_STEP, _HAS_MORE, _DONE, _BACK = range(len(_STEP_CATEGORIES))
_TONES = {"done": "good", "rolled-back": "bad", "stopped": "bad", "rejected": "bad"}
_MAX_NAMES = 8


def build_gate_document(steered: RolloutResult, plan: Sequence[Batch]) -> dict[str, Any]:
    """Return the page data for a rollout's current state. ``plan`` lists the batches of the last rollout."""
    kept = steered.kept
    run = StoredRun(steered.results_folder)
    last = kept.rollouts[-1] if kept.rollouts else RolloutHistory(versions={}, started_s=0, ended_s=None, outcome="")
    # Package installs restart nothing, and have a gate only if they fail.
    started = [batch for batch in last.batches if batch.verdict or not batch.role.endswith(PACKAGE)]
    remaining = [] if last.ended_s is not None else _list_remaining_batches(plan, started)
    page_data = build_document(run, more_views=[_step_view(run, last, started, remaining)])
    if kept.gate is not None:
        # Expectations cover the whole run, which has not ended.
        page_data["expectations"] = []
    rollout = {
        "title": f"Rollout: {last.what}" if kept.rollouts else "No rollout started before the end of the run",
        "outcome": "waits at a gate" if kept.gate is not None else last.outcome.replace("-", " "),
        "found": kept.gate is not None and bool(kept.gate.found),
        "tone": _TONES.get(last.outcome, ""),
        "summary": [*_summarize_rollout(kept, last, page_data["alarms"]), ("Results", steered.describe_results())],
        "offers": [{"answer": answer, "rejection_reason": rejection} for answer, rejection in list_answers(kept).items()],
        "steps": [*map(_describe_started_step, started), *map(_describe_planned_step, remaining)],
    }
    return page_data | {"rollout": rollout, "firstView": "step" if kept.gate is not None else "version"}


def _list_remaining_batches(plan: Sequence[Batch], started: Sequence[BatchHistory]) -> list[Batch]:
    """Return the planned rollout batches not issued yet. Each role's batches are issued in plan order."""
    ordered = Counter(batch.role for batch in started if not batch.is_rollback)
    found = []
    for batch in plan:
        ordered[batch.role] -= 1
        if ordered[batch.role] < 0 and not batch.role.endswith(PACKAGE):
            found.append(batch)
    return found


def _step_view(
    run: StoredRun, rollout: RolloutHistory, started: Sequence[BatchHistory], remaining: Sequence[Batch]
) -> View:
    left = Counter(name for batch in started if not batch.is_rollback for name in batch.machines)
    # The controller chooses which server of a group is next, so the plan lists all of them in each batch.
    had = {(batch.role, name) for batch in started for name in batch.machines}
    left.update(name for _, name in {(batch.role, name) for batch in remaining for name in batch.machines} - had)
    rows = [(run.machines[name], 0.0, _WAITS) for name in left]
    for batch, end_s in zip(started, [*(batch.ordered_s for batch in started[1:]), rollout.ended_s], strict=False):
        for name in batch.machines:
            left[name] -= 1
            rows.append((run.machines[name], batch.ordered_s, _IN_STEP))
            if end_s is not None:
                rows.append(
                    (run.machines[name], end_s, _BACK if batch.is_rollback else _HAS_MORE if left[name] else _DONE)
                )
    about = "Progress of each machine in the plan of the last rollout."
    return View("step", "Step", about, {"": convert_rows_to_changes(rows)}, _STEP_CATEGORIES)


def _summarize_rollout(
    kept: RolloutState, rollout: RolloutHistory, alarms: Sequence[Sequence[Any]]
) -> list[tuple[str, str]]:
    gate = kept.gate
    lines = [("Reason", rollout.reason)]
    if gate is not None:
        batch = gate.batch
        lines = [
            (
                "Gate",
                f"at {format_seconds(gate.at_s)}: {batch.role} {batch.version} runs on "
                f"{_format_first_names(batch.machines)}",
            ),
            ("Found", gate.found or "no alarm, and every process serves"),
            ("Offline", _format_first_names(gate.offline)),
        ]
    firing = [f"{rule} about {subject}" for rule, subject, _, end_s in alarms if end_s is None]
    return [*lines, ("Alarms", _format_first_names(firing) or "none fires"), ("Answers", ", ".join(kept.all_answers))]


def _format_first_names(names: Sequence[str]) -> str:
    more = f" and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else ""
    return ", ".join(names[:_MAX_NAMES]) + more


def _describe_started_step(batch: BatchHistory) -> dict[str, Any]:
    missing = f"reached {format_upgraded_count([batch])}" if batch.installed < len(batch.machines) else ""
    return {
        "role": batch.role + (", back" if batch.is_rollback else ", canary" if batch.is_canary else ""),
        "version": batch.version,
        "machines": batch.machines,
        "count": len(batch.machines),
        "started": batch.ordered_s,
        "gate": ", ".join(filter(None, (batch.verdict, "found trouble" if batch.found else "", missing))),
        "found": batch.found,
        "state": "open" if batch.verdict == "waits" else "",
    }


def _describe_planned_step(batch: Batch) -> dict[str, Any]:
    return {
        "role": batch.role + (", canary" if batch.is_canary else ""),
        "version": batch.version,
        "machines": batch.machines,
        "count": batch.count,
        "started": None,
        "gate": "",
        "found": "",
        "state": "planned",
    }
