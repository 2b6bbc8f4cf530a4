"""What any run behind an answer has to report reaches the reader, once, with the number of runs that have it."""

from collections.abc import Sequence
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.studies.basis import Basis, group_diagnostics
from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity, create_degraded
from feitian_sim.scenario import build, load
from feitian_sim.scenario.roles import assign_roles
from tests.support.paths import REPOSITORY

STATEMENTS = REPOSITORY / "tests" / "data" / "statements"
NO_LEADER = STATEMENTS / "later-run-ends-without-leader.yaml"
UNAVAILABLE = STATEMENTS / "summary-omits-unavailable-data.yaml"


def create_record(diagnostics: Sequence[Diagnostic]) -> RunRecord:
    return RunRecord(run=0, digest="", events=0, facts=0, cpu_seconds=0, wall_seconds=0, diagnostics=tuple(diagnostics))


@pytest.mark.parametrize(
    ("variants", "expected"),
    [
        ({"a": ["x"]}, ["x"]),
        ({"a": ["xy"]}, ["x", "y"]),
        ({"a": ["", "x", "x"]}, ["in 2 of 3 runs: x"]),
        ({"a": ["", "x", "y"]}, ["in 2 of 3 runs: x (example from run 1)"]),
        ({"a": ["x", "x"], "b": ["x", "x"]}, ["in all 4 runs: x"]),
        ({"a": ["x"], "b": [""], "c": ["y"]}, ["with a and c: x (example from a)"]),
        ({"a": ["x", ""], "b": ["x", "x"]}, ["with b, and in 1 of 2 runs with a: x"]),
        ({name: ["x", ""] for name in "abcdef"}, ["in 6 of 12 runs: x"]),
        ({name: ["x"] for name in "abcdef"} | {"g": [""]}, ["with a, b, c and d, and with 2 more variants: x"]),
    ],
)
def test_diagnostics_are_grouped_by_code(variants: dict[str, list[str]], expected: list[str]) -> None:
    """Each letter is the message of one diagnostic of a run."""
    basis = []
    outcomes = {}
    for name, runs in variants.items():
        tasks = tuple(Path(name, str(run)) for run in range(len(runs)))
        basis.append(Basis(name, tasks))
        for task, letters in zip(tasks, runs, strict=True):
            outcomes[task] = create_record([create_degraded("code", letter) for letter in letters])
    assert list(map(str, group_diagnostics(basis, outcomes))) == expected


@pytest.mark.parametrize(("used", "count"), [((), 1), (("a.p99",), 1), (("b.p99",), 0)])
def test_a_withheld_value_is_reported_only_if_the_answer_uses_it(used: tuple[str, ...], count: int) -> None:
    withheld = Diagnostic(code="shortfall", severity=Severity.WITHHELD, message="", metrics=("a.*",))
    assert len(group_diagnostics([Basis("", (Path(),), used)], {Path(): create_record([withheld])})) == count


@pytest.mark.slow
def test_the_runs_that_end_without_a_leader_are_counted(tmp_path: Path) -> None:
    results = feitian_sim.run(NO_LEADER, output=tmp_path, jobs=1)
    crashes = results.facts("faults.started")
    stopped = crashes[crashes["target"].isin(assign_roles(load(NO_LEADER).scenario)["nuwa.server"])].groupby("run").size()
    without_majority = stopped[stopped >= 2].index
    assert 0 not in without_majority
    assert f"in {len(without_majority)} of 8 runs: at the end, nuwa.server has no leader" in repr(results)


@pytest.mark.slow
def test_a_comparison_does_not_advise_waiting_for_a_lost_majority(tmp_path: Path) -> None:
    screen = " ".join(
        repr(feitian_sim.compare(NO_LEADER, {"nuwa.servers": [3, 7]}, runs=8, output=tmp_path, jobs=1)).split()
    )
    assert "in 3 of 8 runs with servers=3: at the end, nuwa.server has no leader" in screen
    assert "duration" not in screen


@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(
    ("setting", "code", "phrase"),
    [
        ("kind=machine-crash", "data-unreadable", "{} chunks of data cannot be read"),
        ("duration=20s", "data-was-unreadable", "up to {} chunks of data could not be read"),
        ("kind=machine-loss", "data-lost", "lost for good: {} of 4,096 chunks"),
    ],
)
@pytest.mark.slow
def test_lost_or_unreadable_data_comes_first(model: str, setting: str, code: str, phrase: str) -> None:
    result = build(load(UNAVAILABLE, [f"pangu.model={model}", f"faults[0].{setting}"])).run()
    chunks = round(result.metrics["pangu.chunks_unavailable_max_count"])
    # Both replicas are on two given machines of ten; the tolerance is three standard deviations.
    assert chunks == pytest.approx(4096 * 2 / (10 * 9), abs=29)
    first, *others = result.diagnostics
    assert (first.code, first.severity) == (code, Severity.DEGRADED)
    assert phrase.format(chunks) in first.message
    assert not [each for each in others if each.code.startswith("data-")]


def test_a_stopped_server_that_is_tolerated_raises_no_alarm() -> None:
    result = build(load(NO_LEADER, ["faults=[{kind: machine-crash, at: 10s, target: {leader: nuwa.server}}]"])).run()
    assert {each.severity for each in result.diagnostics} == {Severity.NOTE}
