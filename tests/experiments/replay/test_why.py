"""``feitian why`` leads from what a user sees back to the fault, and says clearly what it cannot find."""

import json
import shutil
from pathlib import Path

import pytest

from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.replay import why as why_module
from feitian_sim.experiments.replay.why import why
from feitian_sim.experiments.results.reader import Results
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.kernel.measures.tables import read_columns, write_columns
from feitian_sim.kernel.tracing.causes import Causes
from tests.support.paths import TEST_DATA
from tests.support.studies import run

#: Two faults: only the second is the reason for what fails.
SCENARIO = """\
name: writes
seed: 1
duration: 30s
cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}
pangu:
  heartbeat: {timeout: 5s}
  client: {deadline: 2s}
load:
  - {kind: write, name: ingest, file_size: 64MiB, arrival: {kind: poisson, rate: 5/s}}
faults:
  - {kind: machine-slow, at: 2s, duration: 20s, factor: 2, target: {machine: r3/m2}}
  - {kind: rack-power-loss, at: 10s, duration: 15s, target: {rack: r0}}
"""
POWER = "fault f1-rack-power-loss: rack-power-loss of r0"


@pytest.fixture(scope="module")
def writes(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Results of writes during which a rack, and with it the master, loses power."""
    folder = tmp_path_factory.mktemp("why")
    (folder / "writes.yaml").write_text(SCENARIO)
    return run(folder / "writes.yaml", output=folder / "results").directory


def _failed(results: Path) -> list[int]:
    table = Results(results).table("pangu.operation")
    return [int(row) for row in table.index[table.error != ""]]


@pytest.mark.slow
def test_a_failed_write_leads_back_to_the_power_of_the_rack_and_its_line(writes: Path) -> None:
    failed = _failed(writes)
    assert len(failed) > 5
    found = why(writes, "request", str(failed[0]))
    line = 1 + SCENARIO.splitlines().index(next(line for line in SCENARIO.splitlines() if "rack-power-loss" in line))
    assert found.root.startswith(POWER)
    assert found.root.endswith(f"writes.yaml:{line})")
    assert any("r0/m0 is down" in line.what for line in found.format_lines())
    assert found.format_lines()[-1].time_s == 10.0


def test_a_write_that_never_ended_leads_back_to_what_it_waited_for(tmp_path: Path) -> None:
    (tmp_path / "writes.yaml").write_text(SCENARIO.replace("duration: 30s", "duration: 11s"))
    results = run(tmp_path / "writes.yaml", output=tmp_path).directory
    table = Results(results).table("run.unfinished")
    row = table.index[(table.load == "ingest") & (table.what == "write") & (table.start_s > 10.3)][0]
    assert why(results, "fact", f"run.unfinished:{row}").root.startswith(POWER)


@pytest.mark.slow
def test_a_write_before_the_fault_leads_back_to_its_arrival(writes: Path) -> None:
    found = why(writes, "request", "ingest:3")
    assert found.root == "write of ingest started"
    assert found.hops[-1].step.time_ns == found.fields["start_ns"]
    # Every instant from its beginning to its end belongs to one step.
    assert sum(hop.took_ns for hop in found.hops) / 1e9 == pytest.approx(found.lasted_s)


@pytest.mark.slow
def test_the_repair_of_a_chunk_leads_back_to_the_silent_server(writes: Path) -> None:
    chunk = Results(writes).table("pangu.repair").chunk[0]
    found = why(writes, "chunk", str(chunk))
    assert found.root.startswith(POWER)
    assert any("pangu.server_dead r0/" in fact for line in found.format_lines() for fact in line.facts)


@pytest.mark.slow
def test_a_fact_is_found_by_its_row(writes: Path) -> None:
    found = why(writes, "fact", "pangu.master_ready:1")
    assert (found.fact, found.root.startswith(POWER)) == ("pangu.master_ready:1", True)


@pytest.mark.slow
def test_a_job_leads_back_to_the_machine_that_was_lost(tmp_path: Path) -> None:
    results = run(TEST_DATA / "job-loses-machines.yaml", output=tmp_path).directory
    found = why(results, "job", "etl.sort-0")
    assert "machine-loss of r2/m4" in found.root
    assert len(found.format_lines()) < 25 < len(found.format_lines(unfolded=True))


@pytest.mark.slow
def test_each_run_of_a_sweep_can_be_asked(queue: Path, tmp_path: Path) -> None:
    text = queue.read_text() + "sweep:\n  cluster.racks: [1, 2]\n"
    (tmp_path / "sweep.yaml").write_text(text)
    assert invoke(["sweep", str(tmp_path / "sweep.yaml"), "-o", str(tmp_path / "out"), "-q", "-j", "1"]) == ExitCode.DONE
    for number in (0, 1):
        found = why(tmp_path / "out", "fact", "hardware.request:5", number)
        assert found.root == "start of the simulation"
    with pytest.raises(ScenarioError, match=r"there is no run 2: .* has the runs 0 to 1"):
        why(tmp_path / "out", "fact", "hardware.request:5", 2)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("requested", "name", "message"),
    [
        ("request", "9999", r"request 9999 did not happen; the run has requests 0 to \d+ of load ingest"),
        ("request", "ingst:1", "no load 'ingst' has requests; did you mean 'ingest'"),
        ("chunk", "123456", "nothing happened to chunk 123456; the run has"),
        ("job", "sort", "nothing happened to job sort"),
        ("fact", "pangu.server_ded:0", "no fact of kind 'pangu.server_ded' happened; did you mean 'pangu.server_dead'"),
        ("fact", "faults.started:2", "faults.started:2 names no fact; there are faults.started:0 to faults.started:1"),
        ("fact", "faults.started", "faults.started names no fact; there are faults.started:0 to"),
    ],
)
def test_what_did_not_happen_is_rejected_with_what_did(
    writes: Path, requested: str, name: str, message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    with pytest.raises(ScenarioError, match=message):
        why(writes, requested, name)  # type: ignore[arg-type]
    assert invoke(["why", str(writes), f"--{requested}", name, "-q"]) == ExitCode.REJECTED
    assert capsys.readouterr().out == ""


def test_a_folder_without_results_and_two_questions_at_once_are_rejected(writes: Path, tmp_path: Path) -> None:
    assert invoke(["why", str(tmp_path), "--request", "1"]) == ExitCode.REJECTED
    assert invoke(["why", str(writes), "--request", "1", "--chunk", "2"]) == ExitCode.REJECTED


@pytest.mark.slow
def test_a_run_with_another_digest_is_rejected_with_both_digests(writes: Path, tmp_path: Path) -> None:
    shutil.copytree(writes, tmp_path / "other")
    manifest = tmp_path / "other" / "manifest.json"
    document = json.loads(manifest.read_text())
    document["digests"] = ["0123"]
    manifest.write_text(json.dumps(document))
    with pytest.raises(EnvironmentFailure, match=r"its digest was 0123, now it is .*; its scenario, .* has changed"):
        why(tmp_path / "other", "fact", "zhongkui.totals:0")


def _record_causes(monkeypatch) -> list[Causes]:
    recorded = []
    monkeypatch.setattr(why_module, "Causes", lambda: recorded.append(Causes()) or recorded[-1])
    return recorded


@pytest.mark.slow
def test_a_run_is_repeated_only_up_to_the_fact(writes: Path, monkeypatch) -> None:
    recorded = _record_causes(monkeypatch)
    early = why(writes, "request", "ingest:3")
    assert early.time_s < recorded[0].times[-1] / 1e9 + 1e-9 <= early.time_s + 1
    assert len(recorded[0]) < Results(writes).manifest["runs_finished"][0]["events"] / 2


@pytest.mark.slow
@pytest.mark.parametrize("change", ["value", "lost row", "added kind"])
def test_a_run_that_differs_before_the_fact_is_rejected(writes: Path, tmp_path: Path, change: str, monkeypatch) -> None:
    monkeypatch.setattr("feitian_sim.experiments.replay.partial_replay.name_other_code", lambda _: "")
    other = shutil.copytree(writes, tmp_path / "other")
    path = next(other.glob("runs/base/*/facts/faults.started.parquet"))
    columns = read_columns(path)
    if change == "value":
        columns["time_s"] = columns["time_s"] + 1e-9
    elif change == "lost row":
        columns = {name: column[1:] for name, column in columns.items()}
    else:
        path = path.with_stem("faults.other")
    write_columns(path, columns)
    table = Results(writes).table("pangu.operation")
    with pytest.raises(EnvironmentFailure, match=f"its fact {path.stem}:0 differs from the stored one"):
        why(other, "fact", f"pangu.operation:{table.index[table.time_s > 2][0]}")


@pytest.mark.slow
def test_the_command_prints_the_chain_and_what_can_be_asked(writes: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert invoke(["why", str(writes)]) == ExitCode.DONE
    assert f"--request ingest:{_failed(writes)[0]}" in capsys.readouterr().out
    arguments = ["why", str(writes), "--request", str(_failed(writes)[0]), "-q"]
    assert invoke(arguments) == ExitCode.DONE
    printed = capsys.readouterr().out
    assert printed.splitlines()[-1].startswith(f"Root  {POWER}")
    assert invoke([*arguments, "--json"]) == ExitCode.DONE
    document = json.loads(capsys.readouterr().out)
    assert document["root"].startswith(POWER)
    assert document["chain"][-1]["time_s"] == 10.0


@pytest.mark.slow
def test_the_replay_waits_for_the_late_answer_that_explains_a_timeout(tmp_path: Path, monkeypatch) -> None:
    slow = "  - {kind: machine-slow, at: 1500ms, duration: 5s, factor: 100000, target: {machine: r%d/m0}}\n"
    (tmp_path / "slow.yaml").write_text(
        "name: slow\nduration: 12s\npangu: {}\n"
        "cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 1}}\n"
        "load: [{kind: write, name: ingest, file_size: 1MiB, arrival: {kind: constant, rate: 1/s}}]\n"
        "faults:\n" + "".join(slow % rack for rack in range(3))
    )
    results = run(tmp_path / "slow.yaml", output=tmp_path).directory
    recorded = _record_causes(monkeypatch)
    found = why(results, "fact", "nuwa.deposed:0")
    # The server answers only when the fault has ended, at 6.5 s.
    assert found.time_s < 5 < 6.5 < max(hop.step.time_ns for hop in found.hops) / 1e9
    assert recorded[0].times[-1] / 1e9 < 11
