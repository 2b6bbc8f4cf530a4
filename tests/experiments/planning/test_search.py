"""The search and the check of requirements, without any simulation."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from feitian_sim.experiments.planning.find import _row
from feitian_sim.experiments.planning.requirements import Result, check_figure, check_requirement, check_runs
from feitian_sim.experiments.planning.search import Answer, Found, Query, Search, drive, search
from feitian_sim.experiments.studies.result import Steps
from feitian_sim.kernel.metric import AtLeast
from feitian_sim.report.kinds.find import _explain_miss
from feitian_sim.scenario.expectations import Expectation

ENOUGH = Expectation("a >= 0", "a", ">=", 0, "")
OTHER = Expectation("b >= 0", "b", ">=", 0, "")
FAST = Expectation("t < 10", "t", "<", 10, "")


def solve(steps: Search, evaluate: Callable[[Query], Answer]) -> Found:
    def without_tasks(query: Query) -> Steps[Answer]:
        yield from ()
        return evaluate(query)

    with pytest.raises(StopIteration) as stop:
        next(drive(steps, without_tasks))
    return stop.value.value


def searched(candidates: range, evaluate: Callable[[Query], Answer], gallop: bool = True) -> tuple[Found, list[Query]]:
    queries: list[Query] = []

    def counted(query: Query) -> Answer:
        queries.append(query)
        return evaluate(query)

    return solve(search(candidates, gallop=gallop), counted), queries


@pytest.mark.parametrize("gallop", [True, False])
@pytest.mark.parametrize("sign", [1, -1])
def test_every_threshold_equals_the_full_grid_with_a_third_of_the_evaluations(gallop: bool, sign: int) -> None:
    grid = range(4, 52)[::sign]
    for edge in range(3, 53):
        found, queries = searched(
            grid,
            lambda query, edge=edge: [check_requirement(ENOUGH, sign * (query.value - edge))],  # type: ignore[misc]
            gallop,
        )
        assert found.value == next((value for value in grid if sign * (value - edge) >= 0), None)
        assert len(queries) <= len(grid) / 3
        assert not found.non_monotonic
        if found.value is None:
            assert found.nearest == grid[-1]
        elif found.value != grid[0]:
            assert queries[-2:] == [Query(edge, confirm=True), Query(edge - sign, confirm=True)]


@pytest.mark.parametrize("confirmed_edge", [17, 23, 55])
def test_the_search_continues_when_a_confirmation_changes_the_answer(confirmed_edge: int) -> None:
    found, queries = searched(
        range(60), lambda query: [check_requirement(ENOUGH, query.value - (confirmed_edge if query.confirm else 20))]
    )
    assert (found.value, found.neighbour) == (confirmed_edge, confirmed_edge - 1)
    assert len(queries) < 30


def test_an_uncertain_candidate_is_not_the_answer() -> None:
    found, _ = searched(
        range(60), lambda query: [check_requirement(ENOUGH, query.value - 20, (query.value - 22, query.value - 18))]
    )
    assert (found.value, found.binding.result) == (22, Result.UNCERTAIN)


def test_a_requirement_that_falls_with_size_starts_a_scan() -> None:
    # Galloping visits 15 and 31, on both sides of the window from 20 to 22.
    found, _ = searched(
        range(60), lambda query: [check_requirement(ENOUGH, query.value - 20), check_requirement(OTHER, 22 - query.value)]
    )
    assert (found.value, found.non_monotonic, found.binding.expectation) == (20, (OTHER.text,), ENOUGH)


def test_a_skipped_peak_starts_a_scan() -> None:
    found, _ = searched(range(60), lambda query: [check_requirement(ENOUGH, 1 - abs(query.value - 21))])
    assert (found.value, found.non_monotonic) == (20, (ENOUGH.text,))


@pytest.mark.parametrize(
    ("values", "result"),
    [
        # With three runs the half width is 4.303 s / sqrt(3): 2.48 for s = 1.
        ([6, 7, 8], Result.MET),
        ([7, 8, 9], Result.UNCERTAIN),
        ([9, 10, 11], Result.UNCERTAIN),
        ([12, 13, 14], Result.MISSED),
        ([11, 50, 90], Result.MISSED),
        ([1] * 19 + [11], Result.UNCERTAIN),
        ([1, 1, AtLeast(1)], Result.UNCERTAIN),
        ([1, 1, None], Result.MISSED),
    ],
)
def test_runs_are_checked_by_their_interval(values: list[float | None], result: Result) -> None:
    assert check_runs(FAST, [{} if value is None else {"t": value} for value in values]).result is result


@pytest.mark.parametrize(
    ("last", "ending"),
    [(11, ", because 1 of 20 runs violated it"), (2, ")")],
)
def test_a_result_that_is_worse_than_its_interval_says_why(last: float, ending: str) -> None:
    check = _row(check_runs(FAST, [{"t": 1}] * 19 + [{"t": last}]))
    assert _explain_miss({"error": "", "requirements": [check]}, FAST.text).endswith(ending)


def test_one_run_with_a_loss_misses_an_equality() -> None:
    assert check_runs(Expectation("n == 0", "n", "==", 0, ""), [{"n": 0}, {"n": 0}, {"n": 1}]).result is Result.MISSED


@pytest.mark.parametrize(("left_out", "result"), [("", Result.MET), ("rack failures", Result.UNCERTAIN)])
def test_nines_that_leave_losses_out_are_uncertain(left_out: str, result: Result) -> None:
    figures = {"a": {"value": 12, "interval": [11, None], "method": "cycles"}}
    assert check_figure(ENOUGH, {"figures": figures, "method": "cycles", "left_out": left_out}).result is result


@pytest.mark.parametrize(("guessed", "max_queries"), [(37, 3), (35, 6), (0, 16), (99, 16)])
def test_a_right_guess_saves_evaluations_and_a_wrong_one_does_not_change_the_answer(
    guessed: int, max_queries: int
) -> None:
    queries: list[int] = []

    def evaluate(query: Query) -> Answer:
        queries.append(query.value)
        return [check_requirement(ENOUGH, query.value - 37)]

    steps = search(range(4, 100), confirm=False, guess=lambda among: min(max(guessed, among[0]), among[-1]))
    assert solve(steps, evaluate).value == 37
    assert len(queries) <= max_queries
