"""Results of different inputs never share a place, and what was opened stays what it was."""

import json
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.replay.verify import verify
from feitian_sim.experiments.results.summary import CSV_COLUMNS
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.scenario import load
from feitian_sim.trust import Trust, use_trust
from tests.support.studies import sweep

LOST_MACHINE = """\
name: seeds-apart
seed: 1
duration: 45m
cluster:
  racks: 4
  machines_per_rack: 4
  machine: {disks: 4, nic: 10Gbit/s}
pangu:
  repair: {per_server: 2, disk_share: 10%, dispatch_cost: 1.9s}
  replicas: 3
  placement: rack-spread
  heartbeat: {timeout: 1m}
  dataset: {bytes: 40GB, file_size: 1GiB}
faults:
  - {kind: machine-loss, at: 5m, target: {machine: r2/m3}}
"""
PLACED = """\
name: placed
duration: 1s
cluster: {racks: 4, machines_per_rack: 2}
pangu: {placement: "mine.py:Mine", dataset: {bytes: 10GB, file_size: 1GiB}}
"""
MINE = """\
from feitian_sim.pangu.placement.rack_spread import RackSpreadPlacement
from beside import WIDTH


class Mine(RackSpreadPlacement):
    width: int = WIDTH
"""
TRACED = """\
name: traced
duration: 1s
cluster: {racks: 2, machines_per_rack: 2}
load:
  - {kind: flows, file: flows.csv}
"""
FLOWS = "id,start_s,src,dst,bytes\n0,0,0,1,1000000\n"


@pytest.fixture
def placed(tmp_path: Path) -> Path:
    """A scenario with a policy of its own, which imports a file beside it."""
    (tmp_path / "mine.py").write_text(MINE)
    (tmp_path / "beside.py").write_text("WIDTH = 1\n")
    path = tmp_path / "placed.yaml"
    path.write_text(PLACED)
    return path


@pytest.mark.slow
def test_runs_of_three_seeds_keep_their_own_figures(tmp_path: Path) -> None:
    path = tmp_path / "seeds-apart.yaml"
    path.write_text(LOST_MACHINE)
    kept = {seed: feitian_sim.run(path, seed=seed, output=tmp_path / "results") for seed in (1, 2, 3)}
    restored_s = {seed: run.metrics["pangu.restore_after_detection_s"] for seed, run in kept.items()}
    assert restored_s == pytest.approx({1: 61.1, 2: 53.7, 3: 73.2}, abs=0.1)
    assert len({len(run.table("pangu.repair")) for run in kept.values()} | {run.digest for run in kept.values()}) > 3


@pytest.mark.slow
def test_the_names_say_which_is_which(queue: Path, tmp_path: Path) -> None:
    """The file's own seed and runs are not said; whoever gives them anyway means the same."""
    out = tmp_path / "results"

    def name(**options: int) -> str:
        return feitian_sim.run(queue, output=out, **options).directory.name.rpartition("-")[0]

    reported: list[dict[str, int]] = [{}, {"seed": 7, "runs": 1}, {"seed": 2}, {"seed": 2, "runs": 2}, {"runs": 2}]
    assert [name(**options) for options in reported] == [
        "queue", "queue", "queue-seed2", "queue-seed2-runs2", "queue-runs2",
    ]  # fmt: skip
    assert len(list(out.iterdir())) == 4
    queue.write_text(queue.read_text().replace("seed: 7", "seed: 8"))
    assert name() == "queue"
    assert len(list(out.iterdir())) == 5


@pytest.mark.slow
@pytest.mark.parametrize("file", ["mine.py", "beside.py"])
def test_a_changed_policy_or_what_it_imports_is_another_input(placed: Path, tmp_path: Path, file: str) -> None:
    before = load(placed).result_name
    assert load(placed).result_name == before
    (tmp_path / file).write_text((tmp_path / file).read_text() + "# changed\n")
    assert load(placed).result_name != before


def test_a_changed_trace_is_another_input_wherever_it_lies(tmp_path: Path) -> None:
    path = tmp_path / "traced.yaml"
    path.write_text(TRACED)
    names = []
    for folder, text in (("a", FLOWS), ("b", FLOWS), ("c", FLOWS + "1,0,1,0,1000000\n")):
        (tmp_path / folder).mkdir()
        (tmp_path / folder / "flows.csv").write_text(text)
        names.append(load(path, data=[tmp_path / folder]).result_name)
    assert names[0] == names[1] != names[2]


@pytest.mark.slow
def test_sweeps_of_other_seeds_or_policies_stand_apart(placed: Path, tmp_path: Path) -> None:
    """Also where only a point of an axis names the policy."""
    placed.write_text(PLACED.replace('"mine.py:Mine"', "random"))
    out = tmp_path / "results"
    axes = {"pangu.placement": ("random", "mine.py:Mine")}

    def swept(seed: int) -> Path:
        return sweep(placed, axes=axes, seed=seed, output=out).directory

    first = swept(1)
    assert {swept(1), swept(2)} - {first} == {out / path.name for path in out.glob("placed-seed2-*-sweep")}
    (tmp_path / "beside.py").write_text("WIDTH = 2\n")
    assert swept(1) != first
    assert len(list(out.iterdir())) == 3
    with use_trust(Trust.ALL):
        assert verify(first).ok


@pytest.mark.slow
def test_a_result_is_verified_with_what_its_policy_imported(placed: Path, tmp_path: Path) -> None:
    done = feitian_sim.run(placed, output=tmp_path / "results")
    (tmp_path / "beside.py").unlink()
    with use_trust(Trust.ALL):
        assert verify(done.directory).ok


@pytest.mark.slow
def test_a_run_without_figures_keeps_those_of_the_same_numbers(queue: Path, tmp_path: Path) -> None:
    out = tmp_path / "results"
    page = feitian_sim.run(queue, output=out, figures=True).directory / "report.html"
    figures = sorted(page.parent.glob("figures/*"))
    drawn = page.read_bytes()
    again = feitian_sim.run(queue, output=out)
    assert page.read_bytes() == drawn
    assert sorted(page.parent.glob("figures/*")) == figures
    assert "report.html" in again.manifest["files"]
    # The code gave other numbers before.
    manifest = page.parent / "manifest.json"
    manifest.write_text(json.dumps({**again.manifest, "digest": "0" * 32}))
    feitian_sim.run(queue, output=out)
    assert not page.exists()
    assert not (page.parent / "figures").exists()


@pytest.mark.slow
def test_what_was_opened_stays_when_its_folder_is_written_again(queue: Path, tmp_path: Path) -> None:
    first = feitian_sim.run(queue, output=tmp_path / "results")
    again = feitian_sim.run(queue, output=tmp_path / "results", figures=True)
    assert first.directory == again.directory
    assert len(first.table("hardware.request")) == len(again.table("hardware.request"))
    # As if other code had been at work meanwhile.
    manifest = first.directory / "manifest.json"
    manifest.write_text(manifest.read_text().replace(first.digest, "0" * 32))
    assert first.metrics == again.metrics
    assert list(first.summary.columns) == list(CSV_COLUMNS)
    for read in (lambda: first.table("hardware.request"), lambda: first.tables(0), lambda: first.plot):
        with pytest.raises(EnvironmentFailure, match="has changed since it was opened"):
            read()


@pytest.mark.slow
def test_several_results_may_match_where_one_is_named(queue: Path, tmp_path: Path) -> None:
    out = tmp_path / "results"
    for seed in (1, 2):
        feitian_sim.run(queue, seed=seed, output=out)
    assert invoke(["verify", *map(str, sorted(out.iterdir())), "-q"]) == ExitCode.DONE
