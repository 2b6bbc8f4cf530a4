"""The warnings and notes that the report of a run derives from the stored results."""

from collections.abc import Iterator, Mapping
from math import ceil

from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.answer.simulated_share import describe_sampling, describe_shared_layout
from feitian_sim.experiments.results.rollout_history import list_rollouts
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity, create_warning
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import format_number, pluralize
from feitian_sim.report.sections.details import describe_outcome
from feitian_sim.report.sections.estimates import format_count


def list_warnings(answer: Answer, run: Tables, values: Mapping[str, float], scope: str) -> Iterator[Diagnostic]:
    """Yield what was left in a bad state, and how the model limits the results.

    ``run`` has the facts of the first run, and ``values`` the means over all runs. ``scope`` is `` in run 0`` or empty.
    """
    yield from _warn_of_backlogs(answer, scope)
    if misplaced_count := values.get("pangu.misplaced_chunks_count"):
        chunks = pluralize(ceil(misplaced_count), "chunk") + (" on average" if scope else "")
        yield create_warning("placement-broken", f"at the end, the placement rule is still broken for {chunks}")
    if answer.failed_job_count:
        jobs = pluralize(answer.failed_job_count, "job")
        yield create_warning("jobs-failed", f"{jobs} failed{scope}: {answer.job_failure_reasons}")
    for rollout in list_rollouts(run):
        if rollout.paused_s is not None:
            message = f"the rollout of {rollout.what}{scope} was {describe_outcome(rollout)}"
            yield create_warning("rollout-paused", message, subject=rollout.what)
    sentences = describe_sampling([values])
    if answer.shares_layout:
        sentences.append(describe_shared_layout())
    for sentence in sentences:
        yield Diagnostic(code="method", severity=Severity.NOTE, message=sentence)


def _warn_of_backlogs(answer: Answer, scope: str) -> Iterator[Diagnostic]:
    for load in answer.loads:
        if (stats := load.total) is not None and stats.offered_per_s is not None:
            unfinished = format_count(stats.open, is_estimate=load.name in answer.sampled_loads)
            message = (
                f"the cluster is not keeping up with workload {load.name}{scope}: {format_number(stats.offered_per_s)} "
                f"{load.noun}s arrive per second, and {unfinished} were unfinished at the end"
            )
            yield create_warning("not-keeping-up", message, subject=load.name)
