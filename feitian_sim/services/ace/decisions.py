"""ACE's decisions in the summary of a run."""

from collections.abc import Iterator

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.runtime.decisions import Action, iterate_facts

#: More scaling steps of one application than this are summarized.
_MAX_STEPS = 6


def describe_decisions(tables: Tables) -> Iterator[Action]:
    """Yield the scaling steps of each application, and each release that was rolled back."""
    for application in dict.fromkeys(tables.read_column("ace.scaled", "application").tolist()):
        yield from _describe_scaling(tables, application)
    for release in iterate_facts(tables, "ace.release_ended", outcome="rolled-back"):
        text = f"rolls back version {release.version} of {release.application}: {release.reason}"
        yield Action(text, release.time_s, release.time_s)


def _describe_scaling(tables: Tables, application: str) -> Iterator[Action]:
    steps = list(iterate_facts(tables, "ace.scaled", application=application))
    if len(steps) <= _MAX_STEPS:
        for step in steps:
            text = f"scales {application} from {step.before:,} to {pluralize(step.after, 'instance')}"
            yield Action(text, step.time_s, step.time_s)
        return
    peak = max(steps[0].before, *(step.after for step in steps))
    text = (
        f"scales {application} from {steps[0].before:,} to {pluralize(steps[-1].after, 'instance')} "
        f"in {len(steps):,} steps, with a peak of {peak:,}"
    )
    yield Action(text, steps[0].time_s, steps[-1].time_s)
