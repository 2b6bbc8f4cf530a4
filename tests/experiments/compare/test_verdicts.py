"""A comparison shows every expectation, marks what may be chance, and chooses only by the user's requirements."""

import json
import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.compare.compare import resolve_objective
from feitian_sim.experiments.compare.comparison import Comparison
from feitian_sim.experiments.compare.document import build_document
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.results.summary import evaluate_expectations, index_units
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import AtLeast, Metric
from feitian_sim.report.commands.compare import describe_comparison
from feitian_sim.report.figures.study.comparison import Compared
from feitian_sim.report.formats.terminal import format_screen
from feitian_sim.report.model import Table
from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.metrics import MetricTable
from tests.support.paths import TEST_DATA

HIDDEN = TEST_DATA / "metrics" / "compare-hides-expect.yaml"
STATEMENTS = TEST_DATA / "statements"
ADVICE = re.compile(
    r"\b(choose|recommend\w*|best|winner|wins|leads|worse with|trade-offs?|ringed)\b|\* \d", re.IGNORECASE
)
LOST, P99, READ, PRICE, TRAFFIC = "a.lost", "a.latency_s.p99", "a.read_bytes", "a.usd", "b.traffic_bytes"


def metric(name: str, unit: str, label: str, **declared: Any) -> Metric:
    return Metric(
        name,
        unit,
        "",
        lambda _: None,
        label=label,
        **{"category": "level", "better": "lower", "headline": True, **declared},
    )


METRICS = (
    metric(TRAFFIC, "B", "traffic", category="total"),
    metric("a.latency_s", "s", "latency", statistics=True, headline=("p99",)),
    metric(READ, "B", "repair reads", category="total"),
    metric(PRICE, "USD", "price"),
    metric(LOST, "", "data lost", category="loss"),
    metric("a.detail", "", "detail", headline=False, better=None),
)


def comparison(values: Mapping[str, Mapping[str, Sequence[float]]], *expect: str) -> Comparison:
    """``values``: by variant and metric, the value in each run."""
    runs = {
        label: {n: dict(zip(columns, row, strict=True)) for n, row in enumerate(zip(*columns.values(), strict=True))}
        for label, columns in values.items()
    }
    expectations = [parse_expectation(text, MetricTable(METRICS)) for text in expect]
    verdicts = {
        label: evaluate_expectations(expectations, [RunRecord(n, "", 0, 0, 0.0, 0.0, run) for n, run in own.items()])
        for label, own in runs.items()
    }
    show = tuple(next(iter(values.values())))
    return Comparison(
        tuple(runs), next(iter(runs)), runs, index_units(METRICS), verdicts=verdicts, show=show, declarations=METRICS
    )


def read_rows(compared: Comparison, title: str = "") -> list[list[str]]:
    """Return the cells of a table of the report; by default, of the main one."""
    sections = describe_comparison(build_document(compared, {})).sections
    (table,) = [section for section in sections if isinstance(section, Table) and section.title == title]
    return [list(map(str, row.cells)) for row in table.value_rows]


@pytest.mark.slow
def test_failed_expectations_are_shown_for_each_variant(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """1 MiB at under 300 MB/s takes more than 3 ms, so both variants miss p99 < 1 ms in both runs."""
    arguments = ["compare", str(HIDDEN), "--runs=2", "--vary=pangu.replicas=2,3", "-q", "-o", str(tmp_path)]
    assert invoke(arguments) == ExitCode.FAILED
    lines = capsys.readouterr().out.splitlines()
    assert "No variant meets the expectations." in lines
    (row,) = [line for line in lines if "p99 < 1ms" in line]
    assert row.count("✗") == row.count("2 of 2 runs") == 2
    (folder,) = tmp_path.glob("*-compare")
    document = json.loads((folder / "comparison.json").read_text(encoding="utf-8"))
    assert [verdict["runs_failed"] for verdict in document["expectations"][0]["variants"].values()] == [2, 2]
    assert not document["recommended"]
    page = (folder / "report.html").read_text(encoding="utf-8")
    assert "No variant meets" in page
    assert page.count("(2 of 2 runs)") == 2
    assert (folder / "figures" / "latency-cdf.svg").is_file()


@pytest.mark.slow
def test_a_sweep_shows_each_expectation_at_each_point(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    arguments = ["sweep", str(HIDDEN), "--runs=2", "--set=pangu.replicas=2,3", "-q", "--no-figures", "-o", str(tmp_path)]
    assert invoke(arguments) == ExitCode.FAILED
    assert capsys.readouterr().out.count("(2 of 2 runs)") == 2
    invoke([*arguments, "--json"])
    rows = json.loads(capsys.readouterr().out)["expectations"]
    assert [(row["axes"]["pangu.replicas"], row["ok"]) for row in rows] == [("2", False), ("3", False)]


@pytest.mark.release
def test_an_unfinished_repair_does_not_look_cheap(tmp_path: Path) -> None:
    """In full, rs-9-3 reads 200 GB * 12/9 / 16 * 9 = 150 GB, four times the 37.5 GB of replicas. The run ends earlier."""
    settings = ["--set=pangu.dataset.bytes=200GB", "--set=load[0].arrival.rate=1/min"]
    settings += ["--set=expect=[]", "--objective=pangu.repair_read_bytes"]
    options = ["--vary=pangu.redundancy=replicas-3,rs-9-3", "--runs=2", "--no-figures", "-q", "-o", str(tmp_path)]
    invoke(["compare", str(HIDDEN.with_name("unfinished-repair-looks-cheap.yaml")), *settings, *options])
    (folder,) = tmp_path.glob("*-compare")
    compared = Compared(folder)
    read = compared.find_row("pangu.repair_read_bytes")
    assert read is not None
    assert read["variants"]["rs-9-3"]["at_least"]
    assert read["variants"]["rs-9-3"]["value"] < 150e9
    assert "rs-9-3" not in compared.document["recommended"]
    assert compared.document["unrepaired"]["rs-9-3"] == "not yet"


@pytest.mark.parametrize(("order", "note"), [(("done", "open"), "> -20"), (("open", "done"), "< +25")])
def test_unfinished_work_wins_nothing(order: tuple[str, str], note: str) -> None:
    """At least 40 GB against 50 GB is at least -20 %, or the other way round at most +25 %."""
    values = {
        "done": {READ: (50e9,) * 3, TRAFFIC: (9e9,) * 3, PRICE: (30,) * 3},
        "open": {READ: (AtLeast(40e9),) * 3, TRAFFIC: (5e9,) * 3, PRICE: (10,) * 3},
    }
    compared = comparison({label: values[label] for label in order})
    chosen = [build_document(replace(compared, objective=name), {})["recommended"] for name in (READ, TRAFFIC, PRICE)]
    assert chosen == [[], [], ["open"]]
    only_reads = replace(compared, selected=(READ,))
    assert read_rows(only_reads) == [["Repair reads", *("> 40 GB" if label == "open" else "50 GB" for label in order)]]
    assert read_rows(only_reads, "Intervals and differences")[-1][3] == note


@pytest.mark.slow
def test_every_expectation_has_a_row() -> None:
    values = {
        f"placement-{k}": {
            name: [(k + 1 if number % 2 else 5 - k) * 123.4 + 0.1 * k * run for run in range(5)]
            for number, name in enumerate((TRAFFIC, P99, READ, PRICE))
        }
        for k in range(4)
    }
    expect = [f"{P99} < 400s", *(f"{PRICE} < {limit}" for limit in range(1000, 1030))]
    document = build_document(replace(comparison(values, *expect), question="Which one? " * 16), {})
    lines = format_screen(describe_comparison(document)).splitlines()
    assert all(any(text in line for line in lines) for text in expect)
    assert max(map(len, lines)) <= 100
    assert any(line.count("ok ") == 3 and "✗" in line for line in lines)


@pytest.mark.slow
def test_a_difference_within_chance_is_marked() -> None:
    """b - a is (-2, +1, -2): a mean of -1 with a standard error of 1. c is half of a in each run."""
    compared = comparison({"a": {PRICE: (40, 42, 44)}, "b": {PRICE: (38, 43, 42)}, "c": {PRICE: (20, 21, 22)}})
    assert read_rows(compared) == [["Price", "42 USD", "~ 41 USD", "21 USD"]]
    screen = format_screen(describe_comparison(build_document(compared, {})))
    assert "~ marks a difference from a that is within chance." in screen


@pytest.mark.slow
def test_differences_of_equivalent_variants_are_marked_in_95_of_100_rows() -> None:
    draws = np.random.default_rng(3)
    samples = [{label: {PRICE: draws.normal(100, 10, 5).tolist()} for label in "abc"} for _ in range(400)]
    rows = [build_document(comparison(values), {})["metrics"][0] for values in samples]
    marked = sum(all(row["variants"][label]["difference"]["within_chance"] for label in "bc") for row in rows)
    # Three standard deviations of a binomial count.
    assert marked == pytest.approx(380, abs=13)


def test_one_run_cannot_tell() -> None:
    compared = comparison({"a": {PRICE: (10,)}, "b": {PRICE: (30,)}})
    assert build_document(compared, {})["method"] == [
        "One run of each variant cannot separate a difference from chance: use --runs 5 or more.",
    ]


def test_the_objective_chooses_among_those_that_meet_the_expectations() -> None:
    values = {
        "safe": {P99: [0.1] * 3, PRICE: [30] * 3},
        "fair": {P99: [0.15] * 3, PRICE: [20] * 3},
        "cheap": {P99: [0.15, 0.3, 0.15], PRICE: [10] * 3},
    }
    compared = comparison(values, f"{P99} < 200ms")
    document = build_document(replace(compared, objective=PRICE), {})
    assert document["recommended"] == ["fair"]
    assert document["answer"] == [
        "Choose fair: it has the lowest price (20 USD) of those that meet the expectations.",
    ]
    assert read_rows(compared)[-1] == [f"{P99} < 200ms", "ok 100 ms", "ok 150 ms", "✗ 300 ms (1 of 3 runs)"]
    assert build_document(compared, {})["answer"][0] == "safe and fair meet the expectations."
    assert build_document(compared, {})["recommended"] == []
    assert build_document(comparison(values, f"{P99} < 120ms"), {})["recommended"] == ["safe"]
    with pytest.raises(ScenarioError, match="neither lower nor higher"):
        resolve_objective("pangu.fill_ratio")


def test_an_objective_does_not_choose_by_chance() -> None:
    compared = comparison({"a": {PRICE: (40, 42, 44)}, "b": {PRICE: (11, 11, 13)}, "c": {PRICE: (9, 12, 11)}})
    document = build_document(replace(compared, objective=PRICE), {})
    assert document["recommended"] == ["c", "b"]
    assert document["answer"][0].startswith("Choose c or b: c has the lowest")


@pytest.mark.parametrize("seed", range(5))
def test_no_values_lead_to_advice_without_a_requirement(seed: int) -> None:
    """The first variant is better in everything, by up to a factor of 30."""
    draws = np.random.default_rng(seed)
    values = {
        label: {name: (scale * draws.uniform(1, 1.1, 1 + 2 * seed)).tolist() for name in (TRAFFIC, P99, PRICE, LOST)}
        for label, scale in (("a", 1), ("b", draws.uniform(2, 30)))
    }
    document = build_document(replace(comparison(values), show=(PRICE,) * (seed % 2)), {})
    assert not document["recommended"]
    assert not ADVICE.search(repr(describe_comparison(document).sections))


@pytest.mark.slow
@pytest.mark.parametrize("command", ["compare", "sweep"])
def test_no_output_gives_advice_without_a_requirement(
    command: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """Twice the slots repair in about half the time, at no cost."""
    arguments = [command, str(STATEMENTS / "nic-is-not-the-limit.yaml"), "--vary=pangu.repair.per_cluster=2,4"]
    assert invoke([*arguments, "--runs=3", "-j1", "-q", "--all", "-o", str(tmp_path)]) == ExitCode.DONE
    (folder,) = tmp_path.glob(f"*-{command}")
    files = [path.read_text(encoding="utf-8") for path in (*folder.glob("*.csv"), folder / "report.html")]
    for text in (capsys.readouterr().out, *files):
        assert not ADVICE.search(re.sub(r"(?s)<(script|style).*?</\1>", "", text))


@pytest.mark.release
def test_backups_do_not_count_against_backups(tmp_path: Path) -> None:
    """On the slow machine an instance takes 10 x 40 s. Its backup starts after some 80 s, and takes 40 s."""
    path = STATEMENTS / "backups-count-against-backups.yaml"
    results = feitian_sim.compare(path, runs=2, output=tmp_path)
    without, with_backups = results.values("fuxi.job_completion_s.mean").values()
    assert (without, with_backups) == pytest.approx((400, 125), rel=0.05)
    assert re.search(r"Mean job completion time +40\d s", results.answer)
    decided = feitian_sim.compare(path, runs=2, objective="fuxi.job_completion_s.mean", output=tmp_path)
    assert decided.directory == results.directory
    assert decided.recommended == ["enabled: true"]
