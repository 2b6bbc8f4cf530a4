"""A comparison leads with the answer, shows every expectation, and marks a winner only where the runs prove one."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.compare.compare import compare_results
from feitian_sim.experiments.compare.comparison import Comparison
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.results.summary import evaluated, units_of
from feitian_sim.kernel.metric import AtLeast, Metric
from feitian_sim.report.comparison import Compared, pareto_optimal
from feitian_sim.report.kinds.compare import describe_comparison
from feitian_sim.report.model import Table
from feitian_sim.report.renderers.terminal import format_screen
from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.metrics import MetricTable
from tests.support.paths import TEST_DATA

HIDDEN = TEST_DATA / "metrics" / "compare-hides-expect.yaml"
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
        label: evaluated(expectations, [RunRecord(n, "", 0, 0, 0.0, 0.0, run) for n, run in own.items()])
        for label, own in runs.items()
    }
    return Comparison(tuple(runs), next(iter(runs)), runs, units_of(METRICS), verdicts=verdicts, declarations=METRICS)


def read_rows(compared: Comparison, title: str = "") -> list[list[str]]:
    """Return the cells of a table of the report; by default, of the main one."""
    sections = describe_comparison(compared.document({}), []).sections
    (table,) = [section for section in sections if isinstance(section, Table) and section.title == title]
    return [list(row.cells) for row in table.rows]


def best(compared: Comparison, name: str) -> tuple[str, ...]:
    return compared.best(compared.goal(name))


@pytest.mark.slow
def test_failed_expectations_are_shown_for_each_variant(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """1 MiB at under 300 MB/s takes more than 3 ms, so both variants miss p99 < 1 ms in both runs."""
    arguments = ["compare", str(HIDDEN), "--runs=2", "--vary=pangu.replicas=2,3", "-q", "-o", str(tmp_path)]
    assert invoke(arguments) == ExitCode.FAILED
    lines = capsys.readouterr().out.splitlines()
    assert lines[0].startswith("No variant meets the expectation: replicas=2 and replicas=3 fail")
    (row,) = [line for line in lines if "FAILED" in line]
    assert row.count("FAILED") == 2
    (folder,) = tmp_path.glob("*-compare")
    document = json.loads((folder / "comparison.json").read_text(encoding="utf-8"))
    assert [verdict["runs_failed"] for verdict in document["expectations"][0]["variants"].values()] == [2, 2]
    assert not document["recommended"]
    assert not any(row["best"] for row in document["metrics"])
    page = (folder / "report.html").read_text(encoding="utf-8")
    assert page.index("No variant meets") < page.index("<table")
    assert page.count("FAILED in 2 of 2 runs") == 2
    assert (folder / "figures" / "latency-cdf.svg").is_file()


@pytest.mark.slow
def test_a_sweep_shows_each_expectation_at_each_point(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    arguments = ["sweep", str(HIDDEN), "--runs=2", "--set=pangu.replicas=2,3", "-q", "--no-figures", "-o", str(tmp_path)]
    assert invoke(arguments) == ExitCode.FAILED
    _, head, table, *_ = capsys.readouterr().out.split("\n\n")
    assert " ".join(head.split()).count("in 2 of 2 runs") == table.count("FAILED") == 2
    invoke([*arguments, "--json"])
    rows = json.loads(capsys.readouterr().out)["expectations"]
    assert [(row["axes"]["pangu.replicas"], row["ok"]) for row in rows] == [("2", False), ("3", False)]


@pytest.mark.slow
def test_an_unfinished_repair_does_not_look_cheap(tmp_path: Path) -> None:
    """In full, rs-9-3 reads 200 GB * 12/9 / 16 * 9 = 150 GB, four times the 37.5 GB of replicas. The run ends earlier."""
    settings = ["--set=pangu.dataset.bytes=200GB", "--set=load[0].arrival.rate=1/min", "--set=show=[pangu.usable_ratio]"]
    options = ["--vary=pangu.redundancy=replicas-3,rs-9-3", "--runs=2", "--no-figures", "-q", "-o", str(tmp_path)]
    invoke(["compare", str(HIDDEN.with_name("unfinished-repair-looks-cheap.yaml")), *settings, *options])
    (folder,) = tmp_path.glob("*-compare")
    compared = Compared(folder)
    read, usable = compared.row("pangu.repair_read_bytes"), compared.row("pangu.usable_ratio")
    assert read is not None
    assert usable is not None
    assert read["variants"]["rs-9-3"]["at_least"]
    assert read["variants"]["rs-9-3"]["value"] < 150e9
    assert "rs-9-3" not in (*read["best"], *pareto_optimal(compared, read, usable))
    assert compared.document["goals"][0] == "pangu.usable_ratio"


def test_a_winner_must_beat_every_other_variant() -> None:
    """c - b is (-2, +1, -2): mean -1, standard error 1, a tie; both are about 30 below the baseline."""
    compared = comparison({"a": {PRICE: (40, 42, 44)}, "b": {PRICE: (11, 11, 13)}, "c": {PRICE: (9, 12, 11)}})
    assert best(compared, PRICE) == ()
    assert compared.document({})["recommended"] == ["b", "c"]
    # The variants overlap, but run by run b is a third lower.
    assert best(comparison({"a": {PRICE: (10, 20, 30)}, "b": {PRICE: (6.6, 13.3, 20)}}), PRICE) == ("b",)


@pytest.mark.parametrize(
    ("theirs", "phrase"),
    [
        ((9, 22, 27), "do not differ by more than 5 %"),
        ((1, 2, 33), "do not show a difference"),
        ((1,), "One run of each variant"),
    ],
)
def test_no_choice_without_evidence(theirs: tuple[int, ...], phrase: str) -> None:
    document = comparison({"a": {PRICE: (10, 20, 30)[: len(theirs)]}, "b": {PRICE: theirs}}).document({})
    assert phrase in document["answer"][-1]
    assert not document["recommended"]


@pytest.mark.parametrize(("failed", "recommended"), [(1, []), (4, ["safe"])])
def test_a_variant_that_fails_an_expectation_wins_nothing(failed: int, recommended: list[str]) -> None:
    """Of equivalent variants, a given one has the only failure in half of all cases, and all four in 5 of 210."""
    latencies = [0.201] * failed + [0.199] * (5 - failed)
    values = {"safe": {P99: [0.199] * 5, PRICE: [30.0] * 5}, "cheap": {P99: latencies, PRICE: [10.0] * 5}}
    compared = comparison(values, f"{P99} < 200ms")
    assert best(compared, PRICE) == ()
    document = compared.document({})
    met, _, price = document["answer"]
    assert met == f"Only safe meets the expectation: cheap fails latency, p99 < 200ms (201 ms, in {failed} of 5 runs)."
    assert price == "Price: worse with safe (30 USD) than with cheap (10 USD)."
    assert document["recommended"] == recommended


def test_the_answer_names_the_trade_off_and_show_is_no_objective() -> None:
    compared = comparison({"fast": {P99: [0.1] * 3, PRICE: [30] * 3}, "cheap": {P99: [0.2] * 3, PRICE: [10] * 3}})
    assert replace(compared, show=(PRICE,)).document({})["answer"] == [
        "It is a trade-off: each variant is worse in something. To choose, name an --objective.",
        "Price: worse with fast (30 USD) than with cheap (10 USD).",
        "Latency, p99: worse with cheap (200 ms) than with fast (100 ms).",
    ]


def test_a_small_lead_does_not_outweigh_a_large_one() -> None:
    compared = comparison({"a": {P99: [0.100] * 3, PRICE: [30] * 3}, "b": {P99: [0.101] * 3, PRICE: [10] * 3}})
    assert compared.document({})["recommended"] == ["b"]


@pytest.mark.slow
def test_less_redundancy_is_stated_with_its_risk(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Two replicas survive the loss of one disk, and three of two; also if stored results are compared."""
    settings = ["--set=expect=[]", "--set=pangu.survey={}", "--set=show=[pangu.usable_ratio]"]
    common = [*settings, "--runs=2", "-q", "--no-figures", "-o", str(tmp_path)]
    invoke(["compare", str(HIDDEN), "--vary=pangu.replicas=2,3", *common])
    said = " ".join(capsys.readouterr().out.split())
    assert "Tolerated disk losses: worse with replicas=2 (1) than with replicas=3 (2)." in said
    for replicas in (2, 3):
        invoke(["run", str(HIDDEN), f"--set=pangu.replicas={replicas}", f"--set=name=r{replicas}", *common])
    stored = compare_results(sorted(tmp_path.glob("r[23]-*")))
    assert [counts["disk losses"] for counts in stored.tolerated.values()] == [1, 2]


@pytest.mark.parametrize(("order", "note"), [(("done", "open"), "> -20"), (("open", "done"), "< +25")])
def test_unfinished_work_wins_nothing(order: tuple[str, str], note: str, tmp_path: Path) -> None:
    """At least 40 GB against 50 GB is at least -20 %, or the other way round at most +25 %."""
    values = {
        "done": {READ: (50e9,) * 3, TRAFFIC: (9e9,) * 3, PRICE: (30,) * 3},
        "open": {READ: (AtLeast(40e9),) * 3, TRAFFIC: (5e9,) * 3, PRICE: (10,) * 3},
    }
    compared = comparison({label: values[label] for label in order})
    assert (best(compared, READ), best(compared, TRAFFIC), best(compared, PRICE)) == ((), (), ("open",))
    document = compared.document({})
    assert compared.answer.diagnostics[-1].code == "unfinished-variant"
    only_reads = replace(compared, selected=(READ,))
    assert read_rows(only_reads) == [["repair reads, GB", *("> 40" if label == "open" else "50" for label in order)]]
    assert read_rows(only_reads, "Intervals and differences")[-1][3] == note
    (tmp_path / "comparison.json").write_text(json.dumps(document), encoding="utf-8")
    rows = {row["name"]: row for row in document["metrics"]}
    assert pareto_optimal(Compared(tmp_path), rows[READ], rows[PRICE]) == ["done"]


@pytest.mark.parametrize(
    ("prices", "optimal"),
    [((20, 31, 24), ["fast", "slow"]), ((29.99,) * 3, ["fast"]), ((40, 29, 36), ["fast"])],
    ids=["perhaps cheaper", "equal within the margin", "perhaps more expensive"],
)
def test_an_undecided_lead_keeps_a_variant_pareto_optimal(
    tmp_path: Path, prices: tuple[float, ...], optimal: list[str]
) -> None:
    compared = comparison({"fast": {P99: (1, 1, 1), PRICE: (30, 30, 30)}, "slow": {P99: (3, 3, 3), PRICE: prices}})
    document = compared.document({})
    (tmp_path / "comparison.json").write_text(json.dumps(document), encoding="utf-8")
    rows = {row["name"]: row for row in document["metrics"]}
    assert rows[PRICE]["wins"] == []
    assert pareto_optimal(Compared(tmp_path), rows[P99], rows[PRICE]) == optimal


def test_order_of_the_rows() -> None:
    """Shown first, losses, expected values, headlines; equal rows last, and the first to be dropped."""
    names = (TRAFFIC, P99, READ, PRICE, LOST, "a.detail")
    values = {label: {name: (1, 1) if name == P99 else (at, at) for name in names} for label, at in (("a", 1), ("b", 2))}
    compared = replace(comparison(values, f"{PRICE} < 5"), show=("a.detail",))
    assert [goal.metric for goal in compared.goals] == ["a.detail", LOST, PRICE, READ, TRAFFIC, P99]
    assert read_rows(compared)[-1][0] == "latency, p99, s"


@pytest.mark.slow
def test_four_variants_with_many_expectations_fit_one_screen() -> None:
    values = {
        f"placement-{k}": {
            name: [(k + 1 if number % 2 else 5 - k) * 123.4 + 0.1 * k * run for run in range(5)]
            for number, name in enumerate((TRAFFIC, P99, READ, PRICE))
        }
        for k in range(4)
    }
    expect = [f"{P99} < 400s", *(f"{PRICE} < {limit}" for limit in range(1000, 1030))]
    document = replace(comparison(values, *expect), question="Which one? " * 16).document({})
    lines = format_screen(describe_comparison(document, [])).splitlines()
    assert len(lines) <= 30
    assert max(map(len, lines)) <= 100
    assert any(line.count("PASS") == 3 and "FAILED" in line for line in lines)


@pytest.mark.parametrize("lost", [(0, 0), (0, 3)])
def test_a_lower_bound_is_explained_without_untested_advice(lost: tuple[int, int]) -> None:
    """Only the losses of the unfinished variant count."""
    values: dict[str, dict[str, Sequence[float]]] = {
        "done": {READ: (50e9, 50e9), LOST: (1, 1)},
        "open": {READ: (AtLeast(40e9), AtLeast(40e9)), LOST: lost},
    }
    advice = comparison(values).answer.diagnostics[-1].message
    assert ("duration" in advice, "data that open lost is never restored" in advice) == (False, any(lost))
