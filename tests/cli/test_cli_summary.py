"""The summary of `feitian run` answers the scenario's question, in a fixed order."""

import json
import re
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.api import execution
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.results.reader import Results
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.scenario.platform.requests import collect_load_requests
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.load_requests import measure_whole_run
from tests.support.paths import REPOSITORY
from tests.support.studies import run

INCIDENT = """
name: incident
question: What do readers feel when a machine dies?
duration: 40s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1}, clients: {machines: 1}}
pangu: {heartbeat: {every: 1s, timeout: 5s}, dataset: {bytes: 256MiB, file_size: 64MiB}}
load:
  - {kind: read, name: serving, read_size: 64KiB, arrival: {kind: constant, rate: 2/s}}
faults:
  - {kind: machine-crash, at: 10s, target: {machine: r3/m0}}
expect:
  - pangu.chunks_lost == 0
"""


@pytest.fixture
def incident(tmp_path: Path) -> Path:
    path = tmp_path / "incident.yaml"
    path.write_text(INCIDENT, encoding="utf-8")
    return path


def _run(path: Path, *arguments: str) -> ExitCode:
    return invoke(["run", str(path), "-o", str(path.parent / "out"), "-q", *arguments])


def _heads(text: str) -> list[str]:
    return [line.split()[0] for line in text.splitlines() if not line.startswith(" ")]


@pytest.mark.slow
def test_the_sections_come_in_order_and_before_the_figures(
    incident: Path, capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    before_drawing = []
    monkeypatch.setattr(execution, "draw", lambda folder: before_drawing.append(capsys.readouterr().out) or [])
    assert _run(incident) == ExitCode.DONE
    parts = (
        "What do",
        "Summary",
        "Expectations: 1 of 1 passed",
        "machine r3/m0 crashes",
        "Workloads",
        "Note",
    )
    assert sorted(parts, key=before_drawing[0].index) == list(parts)
    footer = capsys.readouterr().out
    assert _heads(footer.strip()) == ["Results", "Explore"]
    assert "feitian explore" in footer


@pytest.mark.slow
def test_a_load_has_its_rate_before_and_during_the_incident(incident: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Two reads a second arrive throughout, and the two other replicas serve all of them."""
    _run(incident, "--no-figures", "--json")
    answer = json.loads(capsys.readouterr().out)["answer"]
    (load,) = answer["loads"]
    assert answer["timeline"]["triggers"][0]["start_s"] == 10
    assert [stats["rate_per_s"] for stats in (load["segments"][0], load["total"])] == pytest.approx([2, 2], rel=0.1)
    assert load["total"]["errors"] == 0


@pytest.mark.slow
def test_show_adds_to_the_summary_and_all_prints_everything(incident: Path, capsys: pytest.CaptureFixture[str]) -> None:
    _run(incident, "--no-figures", "--set", "show=[pangu.servers_dead_count, pangu.read_latency_s]")
    lines = capsys.readouterr().out.splitlines()
    # The timeline still shows the repair time.
    assert any(line.startswith("Note") and "longer to repair" in line for line in lines)
    summary = Results(incident.parent / "out").document["answer"]["summary"]
    assert summary[0]["name"] == "pangu.chunks_lost"
    assert [entry["name"] for entry in summary[-2:]] == ["pangu.servers_dead_count", "pangu.read_latency_s.p99"]
    assert all(any(entry["label"] in line for line in lines) for entry in summary)
    _run(incident, "--no-figures", "--all")
    everything = capsys.readouterr().out
    assert "hardware.disk_read_bytes" in everything
    assert re.search("digest +[0-9a-f]{32}", everything)


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("pangu.chunk_lost", "did you mean 'pangu.chunks_lost'"),
        ("pangu.chunks_lost.p99", "is a single value"),
        ("rds.failover_s", "the scenario has no rds"),
    ],
)
def test_show_is_checked_before_the_run(
    incident: Path, name: str, message: str, capsys: pytest.CaptureFixture[str]
) -> None:
    assert _run(incident, "--set", f"show=[{name}]") == ExitCode.REJECTED
    assert message in capsys.readouterr().err


@pytest.mark.slow
def test_a_failed_expectation_suggests_why(incident: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _run(incident, "--no-figures", "--set", "expect=[pangu.servers_dead_count == 0]") == ExitCode.FAILED
    assert capsys.readouterr().out.splitlines()[-1].startswith("Explain   feitian why")


@pytest.mark.release
@pytest.mark.parametrize(("rack", "has_election"), [("r3", True), ("r0", False)])
def test_the_tour_stalls_until_detection_with_or_without_an_election(
    rack: str, has_election: bool, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    options = ["-q", "--no-figures", "-o", str(tmp_path), "--set", f"nuwa.first_leader.rack={rack}"]
    assert invoke(["run", str(REPOSITORY / "scenarios/tour.yaml"), *options]) == ExitCode.DONE
    screen = capsys.readouterr().out
    assert "--all" not in screen
    assert bool(re.search("Nuwa +no leader", screen)) == has_election
    segments = Results(tmp_path).segments
    lengths_s = segments.end_s - segments.start_s
    answers = (segments.answers_per_s * lengths_s).tolist()
    repair = segments.in_force.tolist().index("r3 power loss, repair")
    before, repairing, after = segments.answers_per_s[[0, repair, len(segments) - 1]]
    assert sum(answers[1:repair]) / sum(lengths_s[1:repair]) < repairing < min(before, after)


@pytest.mark.slow
def test_a_closed_pipe_does_not_cost_the_results(incident: Path) -> None:
    def closed(_: object) -> None:
        raise BrokenPipeError

    with pytest.raises(BrokenPipeError):
        run(incident, output=incident.parent / "out", on_result=closed)
    assert len(list(incident.parent.glob("out/incident-*/manifest.json"))) == 1


def test_the_table_of_loads_treats_failures_as_the_metrics_of_the_service_do() -> None:
    """NoSuchKey is an answer. A request that fails fast counts as at least as slow as the slowest answer."""
    facts = {
        "load": np.full(3, "web"),
        "op": np.full(3, "get"),
        "start_s": np.array([0.0, 1.0, 2.0]),
        "time_s": np.array([0.5, 1.25, 2.125]),
        "error": np.array(["", "NoSuchKey", "InternalError"]),
    }
    tables = Tables(lambda kind: facts if kind == "oss.operation" else {}, duration_s=3.0)
    requests = collect_load_requests(tables, "web", ["oss.operation"], SUBSYSTEMS)
    assert requests is not None
    stats = measure_whole_run(requests)
    assert stats is not None
    assert (stats.succeeded, stats.errors, stats.p50_s) == (2, 1, 0.5)


@pytest.mark.slow
def test_an_overloaded_load_says_so_and_passes_no_latency_limit(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    """One core serves 10 requests a second and 20 arrive: half of them pile up, and their latency has no upper bound."""
    path = tmp_path / "overload.yaml"
    path.write_text(
        """
name: overload
duration: 20s
cluster: {racks: 1, machines_per_rack: 1, machine: {cores: 1}}
load: [{kind: requests, machine: r0/m0, arrival: {kind: constant, rate: 20/s}, service: 100ms}]
expect: [workloads.request_response_s.max < 1m]
""",
        encoding="utf-8",
    )
    assert _run(path, "--no-figures") == ExitCode.FAILED
    shown = capsys.readouterr().out
    assert re.search("Expectations: 0 of 1 passed\n.* undecided ", shown)
    assert re.search("Warning .* not keeping up with workload requests: 20 ", shown)


def test_a_share_above_one_is_rejected(incident: Path, capsys: pytest.CaptureFixture[str]) -> None:
    assert _run(incident, "--set", "expect=[pangu.fill_ratio < 50]") == ExitCode.REJECTED
    assert "write 50% or 0.5" in capsys.readouterr().err


def _zone_loss(tmp_path: Path, capsys: pytest.CaptureFixture[str], model: str, fault: str) -> str:
    """Run 2+2 replicas in two zones, of which z0 has the majorities, and return the summary."""
    file = tmp_path / "sites.yaml"
    file.write_text(
        "name: sites\nduration: 5m\ncluster: {zones: 2, racks: 4, machines_per_rack: 2}\n"
        f"pangu: {{model: {model}, redundancy: replicas-4, spread: {{zone: 2}}, "
        "heartbeat: {timeout: 30s}, dataset: {bytes: 640MiB, file_size: 64MiB}}\n"
        f"faults: [{{at: 10s, {fault}}}]\n"
    )
    assert invoke(["run", str(file), "--no-figures", "--all", "-o", str(tmp_path)]) == 0
    return " ".join(capsys.readouterr().out.split())


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_misplaced_chunks_are_in_the_timeline(tmp_path: Path, capsys: pytest.CaptureFixture[str], model: str) -> None:
    out = _zone_loss(tmp_path, capsys, model, "kind: zone-loss, target: {zone: z1}")
    assert re.search(r"> \d+ s Pangu replicas misplaced", out)
    assert "Warning at the end, the placement rule is still broken" in out
    assert "% full at the end" in out


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["zone-loss", "rack-power-loss, by: zone, duration: 2m"])
def test_a_lost_majority_leaves_no_leader_and_no_master(
    tmp_path: Path, capsys: pytest.CaptureFixture[str], kind: str
) -> None:
    out = _zone_loss(tmp_path, capsys, "explicit", f"kind: {kind}, target: {{zone: z0}}")
    assert re.search(r"10 s (> 290|12\d) s Nuwa no leader", out)
    assert re.search(r"10 s (> 290|1[23]\d) s Pangu no master", out)
