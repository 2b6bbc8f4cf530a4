"""Comparisons: paired differences, their intervals, and what the command makes of them."""

import csv
import json
import math
from pathlib import Path

import numpy as np
import pytest
from scipy.stats import dunnett

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.compare.compare import compare_results
from feitian_sim.experiments.compare.comparison import build_comparison
from feitian_sim.experiments.compare.document import write_csv
from feitian_sim.experiments.compare.paired import (
    bootstrap_mean_interval,
    compute_critical_value,
    estimate_difference,
    estimate_runs_needed,
)
from feitian_sim.experiments.results.manifest import RunRecord
from feitian_sim.experiments.runs.executors import LocalEngine
from feitian_sim.experiments.studies.study import build_study
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario.platform.warmup import mser5
from tests.support.studies import compare, run

CORES = {"cluster.machine.cores": ("1", "2", "4")}
WAIT = "workloads.request_wait_s.mean"

#: `assess` fills the disks to find their capacity.
FEW_ROWS = "--set=pangu.max_pieces=20000"
CELL = """
name: cell
duration: 1m
cluster: {racks: 8, machines_per_rack: 3, machine: {disks: 6, disk: hdd-2tb, nic: 10Gbit/s}}
pangu: {heartbeat: {timeout: 5s}, dataset: {bytes: 3GiB, file_size: 256MiB}, survey: {bursts: [3, 4, 6]}}
load:
  - kind: write
    name: ingest
    file_size: {kind: lognormal, median: 16MiB, sigma: 1}
    arrival: {kind: poisson, rate: 0.3/s}
faults:
  - {kind: machine-crash, at: 5s, duration: 1h, target: {role: pangu.chunkserver, mode: fixed, value: 1}}
"""

EMPTIEST = '''
import numpy as np
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.policy import free_servers, on_other_domains


class Emptiest(PlacementPolicy):
    """The emptiest server on another rack."""

    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed):
        free = free_servers(view, chosen, exclude, size_bytes)
        free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed)
        return int(free[np.argmin(view.used_ratio()[free])])
'''


PUBLISHED = f"""
validation:
  quantities:
    - {{quantity: M/M/2, class: analytic, metric: {WAIT}, given: {{cluster.machine.cores: 2}},
       published: 19.05ms, source: Erlang C}}
"""


@pytest.fixture
def cell(tmp_path: Path) -> Path:
    path = tmp_path / "cell.yaml"
    path.write_text(CELL, encoding="utf-8")
    return path


@pytest.mark.slow
@pytest.mark.parametrize(("variants", "freedom"), [(2, 9), (4, 30)])
def test_the_critical_value_is_dunnetts(variants: int, freedom: int):
    """Against scipy's procedure for unpaired samples, which has (k+1)(n-1) degrees of freedom."""
    size = freedom // (variants + 1) + 1 if freedom % (variants + 1) == 0 else None
    if size is None:
        size, freedom = 6, 5 * (variants + 1)
    draws = np.random.default_rng(variants)
    samples = [draws.normal(size=size) for _ in range(variants + 1)]
    found = dunnett(*samples[1:], control=samples[0], rng=np.random.default_rng(1)).confidence_interval(0.95)
    spread = math.sqrt(sum(float(np.var(sample, ddof=1)) for sample in samples) / (variants + 1))
    half = float(found.high[0] - found.low[0]) / 2
    assert compute_critical_value(variants, freedom) == pytest.approx(half / (spread * math.sqrt(2 / size)), rel=0.01)


@pytest.mark.slow
def test_intervals_hold_as_often_as_they_say():
    """Of all five true differences, at once, in 95 % of experiments; the draws are fixed."""
    draws, held = np.random.default_rng(7), 0
    for _ in range(400):
        common = draws.normal(scale=10, size=10)
        baseline = common + draws.normal(size=10)
        found = [
            estimate_difference("a", (common + k + draws.normal(size=10)).tolist(), baseline.tolist(), 5)
            for k in range(5)
        ]
        held += all(interval.low <= k <= interval.high for k, interval in enumerate(found))
    assert held / 400 == pytest.approx(0.95, abs=3 * math.sqrt(0.95 * 0.05 / 400))


@pytest.mark.slow
def test_bca_intervals_hold_about_as_often_as_they_say():
    draws, held = np.random.default_rng(8), 0
    for number in range(150):
        low, high = bootstrap_mean_interval(str(number), draws.lognormal(size=40).tolist(), 0.9)
        held += low <= math.exp(0.5) <= high
    assert 0.78 <= held / 150 <= 0.95
    assert bootstrap_mean_interval("x", [1.0, 2.0, 4.0] * 4, 0.95) == bootstrap_mean_interval(
        "x", [1.0, 2.0, 4.0] * 4, 0.95
    )


def test_differences_of_equals_and_of_too_few():
    assert estimate_difference("a", [1.0, 2.0], [1.0, 2.0], 3).method == "equal"
    assert estimate_difference("a", [1.0], [2.0], 3).low is None
    assert estimate_difference("a", [1.0, 2.0], [1.5, 1.0], 1).low < 0


def test_runs_for_a_precision():
    values = np.random.default_rng(1).normal(100, 10, size=200).tolist()
    # 1.96 * 10 / sqrt(n) = 1 at n = 384.
    assert estimate_runs_needed(values, 0.01) == pytest.approx(384, rel=0.25)
    assert estimate_runs_needed(values, 0.5) == 200
    with pytest.raises(ValueError, match="two runs"):
        estimate_runs_needed([1.0], 0.1)


def test_mser_finds_where_a_transient_ends():
    draws = np.random.default_rng(2)
    series = draws.normal(size=1000) + 20 * np.exp(-np.arange(1000) / 30)
    assert 60 <= mser5(series.tolist()) <= 200
    assert mser5([1.0] * 10) == 0


@pytest.mark.slow
def test_variants_meet_the_same_chance_whatever_carries_them_out(queue: Path, tmp_path: Path):
    found = [
        compare(queue, axes=CORES, runs=3, output=tmp_path / name, **engine)
        for name, engine in (("here", {}), ("two", {"engine": LocalEngine(2)}))
    ]
    here, two = found
    assert here.digest == two.digest
    tables = [(result.directory / "comparison.csv").read_bytes() for result in found]
    assert tables[0] == tables[1]
    served = [here.details.comparison.cell("workloads.request_wait_s.count", label) for label in ("1", "2", "4")]
    counts = [cell.estimate.value for cell in served if cell is not None]
    # All but those that the end found at a core.
    assert max(counts) - min(counts) < 3
    cell = here.details.comparison.cell(WAIT, "4")
    assert cell is not None
    assert cell.difference is not None
    assert cell.difference.method == "Dunnett"
    document = json.loads((here.directory / "comparison.json").read_text())
    assert document["baseline"] == "1"
    row = next(row for row in document["metrics"] if row["name"] == WAIT)
    assert min(row["variants"], key=lambda label: row["variants"][label]["value"]) == "4"
    assert "definition" in row


@pytest.mark.release
def test_c6_the_pairing_pays(cell: Path, tmp_path: Path):
    """A difference under common random numbers has an interval at least three times narrower than without."""
    axes = {"pangu.placement": ("rack-spread", "random")}
    name = "pangu.write_latency_s.mean"
    no_survey = "pangu.survey=null"
    paired = compare(cell, axes=axes, overrides=(no_survey,), runs=5, output=tmp_path / "a").details.comparison
    others = run(cell, overrides=(no_survey, "pangu.placement=random"), runs=5, seed=4242, output=tmp_path / "b").records
    cell_ = paired.cell(name, "random")
    assert cell_ is not None
    ours = cell_.difference
    theirs = estimate_difference(
        name,
        [record.metrics[name] for record in others],
        [paired.runs["rack-spread"][number][name] for number in range(5)],
        1,
    )
    assert ours is not None
    assert None not in (ours.low, ours.high, theirs.low, theirs.high)
    assert theirs.high - theirs.low > 3 * (ours.high - ours.low)


@pytest.mark.release
def test_a_policy_of_ones_own_takes_part(cell: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    (cell.parent / "emptiest.py").write_text(EMPTIEST, encoding="utf-8")
    vary = "--vary=pangu.placement=rack-spread,emptiest.py:Emptiest"
    arguments = ["compare", str(cell), vary, "--runs", "2", "-o", str(tmp_path / "out"), "-q"]
    assert invoke(arguments) == ExitCode.DONE
    reported = capsys.readouterr().out
    assert "emptiest.py:Emptiest" in reported
    assert "rack-spread" in reported
    (page,) = tmp_path.glob("out/cell-*-compare/report.html")
    text = page.read_text(encoding="utf-8")
    assert "emptiest.py:Emptiest" in text
    assert "Pangu" not in text or "http://" not in text.replace("http://www.w3.org", "")
    figures = sorted(path.name for path in (page.parent / "figures").glob("*.svg"))
    names = "latency-cdf latency-tail latency recovery-curves recovery sweep throughput"
    assert figures == [f"{name}.svg" for name in names.split()]
    assert (
        invoke(["assess", "--quick", str(cell), "-o", str(cell.parent), "--set=pangu.max_pieces=5000", vary])
        == ExitCode.DONE
    )
    assert "emptiest.py:Emptiest" in capsys.readouterr().out
    assert invoke(["resume", str(page.parent), "--trust", "-q", "--json", "--no-figures"]) == ExitCode.DONE
    assert json.loads(capsys.readouterr().out)["baseline"] == "rack-spread"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("body", "wrong"),
    [
        ("raise ValueError('no idea')", "no idea"),
        ("return tuple([0] * replicas)", "twice"),
        ("return tuple(range(100, 100 + replicas))", "is no server"),
        ("return (0,)", "1 server where 3"),
    ],
)
def test_a_policy_that_is_wrong_is_named(
    cell: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str], body: str, wrong: str
):
    (cell.parent / "bad.py").write_text(
        "from feitian_sim.pangu.placement import PlacementPolicy\n\n\nclass Bad(PlacementPolicy):\n"
        f"    def place(self, view, replicas, stream, **more):\n        {body}\n",
        encoding="utf-8",
    )
    vary = "--vary=pangu.placement=rack-spread,bad.py:Bad"
    code = invoke(["compare", str(cell), vary, "--runs", "1", "-o", str(tmp_path / "out"), "-q", "--no-figures"])
    reported = " ".join(capsys.readouterr().out.split())
    assert code == ExitCode.SOME_FAILED, reported
    assert "bad.py" in reported
    assert wrong in reported
    (summary,) = tmp_path.glob("out/*/summary.json")
    assert len(json.loads(summary.read_text())["points"]) == 1


def test_bad_questions_are_rejected(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    output = ["-o", str(tmp_path / "out"), "-q"]
    for arguments, words in (
        (["--vary", "cluster.machine.kores=1,2"], "did you mean"),
        (["--vary", "cluster.machine.cores=1,2", "--baseline", "3"], "there is no variant '3'"),
        (["--set", "cluster.machine.cores=1"], "nothing to vary"),
        (["--vary", "cluster.machine.cores=1,2", "--precision", "x"], "is not a share"),
        (["--vary", "cluster.machine.cores=1,2", "--metric", "pangu.recovery"], "did you mean"),
    ):
        assert invoke(["compare", str(queue), *arguments, *output]) == ExitCode.REJECTED
        assert words in capsys.readouterr().err
    with pytest.raises(ScenarioError, match="at least two variants"):
        compare(queue, axes={"cluster.machine.cores": ("1",)}, output=tmp_path)
    with pytest.raises(ScenarioError, match=r"Path exists only in this process.*'file\.py:Path'"):
        feitian_sim.compare(queue, {"pangu.placement": [Path]}, jobs=2, output=tmp_path)
    assert not list((tmp_path / "out").glob("*")) if (tmp_path / "out").exists() else True


@pytest.mark.release
def test_assess_continues_after_a_policy_that_fails_and_names_it(cell: Path, capsys: pytest.CaptureFixture[str]):
    (cell.parent / "full.py").write_text(
        "from feitian_sim.pangu.placement import PlacementImpossible, PlacementPolicy\n\n\n"
        "class Full(PlacementPolicy):\n"
        "    def place(self, view, replicas, stream, **more):\n        raise PlacementImpossible('no room')\n",
        encoding="utf-8",
    )
    assert (
        invoke(
            [
                "assess",
                "--quick",
                str(cell),
                "-o",
                str(cell.parent),
                "--set=pangu.placement=full.py:Full,random",
                FEW_ROWS,
                "--json",
            ]
        )
        == ExitCode.DONE
    )
    reported = capsys.readouterr()
    assert [column["name"] for column in json.loads(reported.out)["columns"] if column["cells"]] == ["random"]
    assert "full.py:Full is rejected: " in reported.err
    assert "no room" in reported.err
    assert (
        invoke(["assess", "--quick", str(cell), "-o", str(cell.parent), "--set=pangu.placement=full.py:Full"])
        == ExitCode.REJECTED
    )
    assert "the dataset cannot be placed" in capsys.readouterr().err


@pytest.mark.release
def test_a_value_that_is_set_replaces_the_files_axis(cell: Path, capsys: pytest.CaptureFixture[str]):
    cell.write_text(f"{CELL}sweep: {{pangu.placement: [rack-spread, copyset]}}\n", encoding="utf-8")
    assert (
        invoke(
            ["assess", "--quick", str(cell), "-o", str(cell.parent), "--set=pangu.placement=random", FEW_ROWS, "--json"]
        )
        == ExitCode.DONE
    )
    assert [column["name"] for column in json.loads(capsys.readouterr().out)["columns"]] == ["random"]
    study = build_study("sweep", cell, ("pangu.placement=random",), {}, None, None, ())
    assert [point.label for point in study.points] == ["random"]


@pytest.mark.release
def test_no_spare_rack_is_said_before_anything_is_run(cell: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    vary = "--vary=pangu.placement=rack-spread,hdfs"
    arguments = [str(cell), vary, "--set=cluster.racks=3", "--runs=1", "-o", str(tmp_path / "out"), "-q", "--no-figures"]
    arguments.append("--set=faults[0].target={_replace: true, rack: r0, mode: all}")
    assert invoke(["compare", *arguments]) == ExitCode.DONE
    assert capsys.readouterr().err.count("no spare failure domain") == 1
    assert (
        invoke(["assess", "--quick", str(cell), "-o", str(cell.parent), FEW_ROWS, vary, "--set=cluster.racks=3"])
        == ExitCode.DONE
    )
    assert capsys.readouterr().out.startswith("With rack-spread, after the loss of one rack, the repair ")


@pytest.mark.slow
def test_two_results_side_by_side(queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]):
    one = run(queue, output=tmp_path / "a", runs=3).directory
    other = run(queue, output=tmp_path / "b", runs=3, overrides=("cluster.machine.cores=2",)).directory
    found = compare_results([one, other])
    assert found.cell(WAIT, found.labels[1]).difference.pairs == 3
    unlike = run(queue, output=tmp_path / "c", runs=3, seed=99).directory
    assert (
        compare_results([one, unlike]).cell(WAIT, unlike.name if unlike.name != one.name else str(unlike)).difference
        is None
    )
    assert invoke(["compare", str(one), str(other), "--metric", WAIT]) == ExitCode.DONE
    assert "Mean queueing time" in capsys.readouterr().out


def test_how_often_something_was_lost(tmp_path: Path):
    def record(number: int, lost: float, used: float) -> RunRecord:
        return RunRecord(number, "", 0, 0, 0.0, 0.0, {"pangu.chunks_lost": lost, "pangu.usable_ratio": used})

    records = [("a", record(n, float(n == 0), 0.9)) for n in range(10)] + [("b", record(n, 0.0, 0.8)) for n in range(10)]
    found = build_comparison(records, ["a", "b"], "b", {})
    assert found.cell("pangu.chunks_lost", "a").difference.is_within_chance
    assert found.count_runs_with_loss("a")[:2] == (1, 10)
    assert found.count_runs_with_loss("b")[3] == pytest.approx(-math.log(0.05) / 10)
    write_csv(found, tmp_path / "t.csv")
    rows = list(csv.DictReader((tmp_path / "t.csv").read_text().splitlines()))
    assert [row["method"] for row in rows] == ["Dunnett", "", "equal", ""] or rows[0]["method"] == "t"


@pytest.mark.slow
def test_published_numbers_stand_beside_the_variants_that_they_are_of(
    queue: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
):
    text = queue.read_text(encoding="utf-8")
    queue.write_text(f"{text}\n{PUBLISHED}", encoding="utf-8")
    requested = ["compare", str(queue), "--runs", "2", "-o", str(tmp_path), "-q", "--metric", WAIT]
    assert invoke([*requested, "--vary", "cluster.machine.cores=1,2"]) == ExitCode.DONE
    lines = capsys.readouterr().out.splitlines()
    place = next(number for number, line in enumerate(lines) if "Mean queueing time" in line)
    assert lines[place + 1].split() == ["Reference:", "M/M/2", "-", "19.1", "ms"]
    (page,) = tmp_path.glob("*/report.html")
    assert "M/M/2" in page.read_text(encoding="utf-8")
    # They are those of the scenario as the file has it.
    assert invoke([*requested, "--vary", "cluster.machine.cores=1,2", "--set", "duration=30s"]) == ExitCode.DONE
    assert "M/M/2" not in capsys.readouterr().out
