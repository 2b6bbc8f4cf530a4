"""The Expectations in the report of a run: a violated invariant, or each expectation with its mark and its value."""

from collections.abc import Iterator, Sequence
from textwrap import dedent

from feitian_sim.experiments.answer.text import format_measured_value
from feitian_sim.experiments.results.summary import Verdict
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.report.model import Cell, Listing, Mark, Priority, Row, Section, Table, Text


def describe_violation(violation: str, *, is_history: bool) -> Iterator[Section]:
    """Yield the sections that replace the expectations if an invariant was violated.

    ``is_history``: whether a load's model was violated. Then the lines after the first are the operations that conflict.
    """
    first_line, _, operations = violation.partition("\n")
    extent = "The history was judged at the end of the run" if is_history else "The results end there"
    sentences = [
        f"An invariant was violated: {first_line if is_history else violation}.",
        f"{extent}, and no expectation was evaluated.",
    ]
    yield Text(title="Expectations", sentences=sentences, verdict="FAILED", is_summary=True)
    if is_history:
        yield Listing(title="Operations that conflict", text=dedent(operations), priority=Priority.SHOWN, is_summary=True)


def tabulate_expectations(verdicts: Sequence[Verdict], run_count: int) -> Table:
    """Return a row for each expectation, in the order of the scenario."""
    passed_count = sum(verdict.held for verdict in verdicts)
    scope = f" in all {run_count:,} runs" if run_count > 1 else ""
    has_means = run_count > 1 and passed_count > 0
    return Table(
        title=f"Expectations: {passed_count} of {len(verdicts)} passed{scope}",
        columns=("", "", ""),
        rows=[
            Row((_mark(verdict), verdict.text, format_measured_value(verdict)), [verdict.metric]) for verdict in verdicts
        ],
        legend="The value of an expectation that passed is the mean over the runs." if has_means else "",
        is_beside_figure=True,
    )


def describe_success(verdicts: Sequence[Verdict]) -> str:
    """Return a phrase if there are expectations and all of them passed, and otherwise an empty string."""
    has_passed = bool(verdicts) and all(verdict.held for verdict in verdicts)
    return f"{len(verdicts)} of {pluralize(len(verdicts), 'expectation')} passed" if has_passed else ""


def list_failures(verdicts: Sequence[Verdict]) -> list[str]:
    """Return a sentence for each expectation that failed or is undecided."""
    return [
        f"Expectation {_mark(verdict).text}: {verdict.text}. Result: {format_measured_value(verdict)}."
        for verdict in verdicts
        if not verdict.held
    ]


def _mark(verdict: Verdict) -> Cell:
    if verdict.held:
        return Cell("ok")
    return Cell("failed" if verdict.runs_failed else "undecided", Mark.FAILING)
