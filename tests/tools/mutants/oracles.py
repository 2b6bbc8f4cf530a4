"""What each invariant is for: the bugs that it finds first every time, and those that nobody else finds."""

from collections.abc import Iterator, Mapping, Sequence

from feitian_sim.experiments.check.run_trial import UNHANDLED
from feitian_sim.scenario.invariants import list_invariant_ids
from tests.tools.mutants.row import Row


def format_finder(rows: Sequence[Row]) -> Iterator[str]:
    """For each invariant the bugs that it is the first to find from every beginning, and those that nobody else finds."""
    yield "invariant    first to find, from every beginning (with --ablate, * marks a bug that no other invariant finds)"
    for oracle in (*list_invariant_ids(), UNHANDLED):
        found = [_word(row, oracle) for row in rows if row.caught and row.by == {oracle: row.restarts}]
        if found:
            yield f"{oracle:13}{', '.join(found)}"


def format_idle(rows: Sequence[Row], justified: Mapping[str, str]) -> Iterator[str]:
    """Those that are the first to find nothing from every beginning, and what they are for."""
    for oracle in idle(rows):
        helped = [row.id for row in rows if oracle in row.by]
        sometimes = f" (found from some beginnings: {', '.join(helped)})" if helped else ""
        yield f"idle: {oracle}: {justified.get(oracle, 'NOT JUSTIFIED')}{sometimes}"


def idle(rows: Sequence[Row]) -> tuple[str, ...]:
    """Invariants that were the first finder of no bug from every beginning."""
    busy = {oracle: None for row in rows if row.caught for oracle in row.by if row.by == {oracle: row.restarts}}
    return tuple(oracle for oracle in list_invariant_ids() if oracle not in busy)


def unjustified(rows: Sequence[Row], justified: Mapping[str, str]) -> tuple[str, ...]:
    """Those of them whose place nobody has argued for."""
    return tuple(oracle for oracle in idle(rows) if oracle not in justified)


def _word(row: Row, oracle: str) -> str:
    alone = row.alone.get(oracle)
    if alone is None:
        return row.id
    return f"{row.id}*" if not alone.by else f"{row.id} (else {alone.by} in {alone.seeds})"
