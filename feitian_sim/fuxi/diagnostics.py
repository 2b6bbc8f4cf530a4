"""What the reader of a run must know about Fuxi, in either model."""

from collections.abc import Iterator

from feitian_sim.fuxi.limitations import LIMITATIONS
from feitian_sim.fuxi.metrics import list_warnings
from feitian_sim.fuxi.service.metrics import find_degraded
from feitian_sim.fuxi.stalls import find_stalls
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity
from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.runtime.health import diagnose_stalls
from feitian_sim.runtime.limitations import diagnose_limitations, select_names
from feitian_sim.runtime.measured_run import MeasuredRun

_MAX_NAMED_TASKS = 3


def diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield degraded services, stalled work, what the run has left out, and limitations."""
    yield from find_degraded(run.tables)
    yield from diagnose_stalls(run, find_stalls(run.tables))
    yield from list_warnings(run.tables)
    yield from _diagnose_compute_times(run)
    yield from diagnose_limitations(run, LIMITATIONS)


def _diagnose_compute_times(run: MeasuredRun) -> Iterator[Diagnostic]:
    """Yield a note if tasks state no compute time. In a trace, a time of 0 is a measurement."""
    phases = select_rows(run.tables.columns("fuxi.task_phases"), has_compute_time=False)
    if not len(phases.get("job", ())):
        return
    templates = run.tables.lookup("fuxi.job_sent", "job", "template")
    loads = run.tables.lookup("fuxi.job_sent", "job", "load")
    tasks = zip(phases["job"].tolist(), phases["task"].tolist(), strict=True)
    names = list(dict.fromkeys(f"{loads[job]}.{templates[job]}.{task}" for job, task in tasks if templates.get(job)))
    if names:
        more = f" and {len(names) - _MAX_NAMED_TASKS} more" if names[_MAX_NAMED_TASKS:] else ""
        yield Diagnostic(
            code="no-compute-time",
            severity=Severity.NOTE,
            message=f"no compute time is stated for {', '.join(names[:_MAX_NAMED_TASKS])}{more}, so real jobs would "
            "take longer: give each task a time or a rate",
            metrics=tuple(select_names(run.values, "fuxi.job_completion_s.* fuxi.makespan_s fuxi.task_*_ratio")),
            weight=2.0,
        )
