"""The testbed without its servers: descriptions, the order of its steps, and recordings as validations."""

import json
import math
import re
import subprocess
import sys
from dataclasses import asdict
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.experiments.validation.validate import validate
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.scenario import load_text
from feitian_sim.scenario.recordings import read_recording
from tests.tools.digests import SCENARIOS
from tests.tools.testbed import campaign
from tests.tools.testbed.experiment import GROUP_MAP, OFFERED_LOAD, Experiment
from tests.tools.testbed.generator import CHOICES, EVENTS, draw_pair
from tests.tools.testbed.offered_load import draw_requests
from tests.tools.testbed.pairs import PairTimes, RepairTime, format_score
from tests.tools.testbed.results import Comparison, write_yaml
from tests.tools.testbed.storage_results import StorageResults, simulate
from tests.tools.testbed.system import read_offered_load, write_offered_load

#: 30 MiB are restored from 50 to 80 s. Clients get 2 MiB/s before the event, and 1 MiB/s from then on.
RECORDING = """# version: HDFS 2.7.3
# event_s: 40
time_s,restored_kib,client_kib
0,0,0
40,0,81920
50,0,92160
65,15360,107520
80,30720,122880
90,30720,133120
"""
SMALL = "{system: hdfs, objects: 60, object_kib: 64, throttle: 10, duration_s: 100}"


def test_the_quantities_of_a_recording(tmp_path: Path):
    path = tmp_path / "recording.csv"
    path.write_text(RECORDING)
    timeline = read_recording(path)
    quantities = ("repair-start", "repair-rate", "clients-before", "clients-during")
    assert [timeline.measure(quantity) for quantity in quantities] == [10, 2**20, 2 * 2**20, 2**20]


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("# event_s: 40\n", "", "expected the time of the fault"),
        ("65,15360", "65,many", r"recording.csv:7: expected a number"),
        ("restored_kib", "restored", "restored_kib"),
        ("50,0", "30,0", "increasing time_s"),
    ],
)
def test_a_malformed_recording_is_an_error_that_says_where(tmp_path: Path, old: str, new: str, message: str):
    path = tmp_path / "recording.csv"
    path.write_text(RECORDING.replace(old, new))
    with pytest.raises(ScenarioError, match=message):
        read_recording(path)


@pytest.mark.slow
@pytest.mark.parametrize("system", ["ceph", "hdfs"])
def test_drawn_pairs_differ_in_one_choice_and_give_valid_scenarios(system: str):
    pairs = [draw_pair(system, seed, number) for seed in range(40) for number in range(6)]
    differences = {tuple(dict(asdict(first).items() - asdict(second).items())) for first, second in pairs}
    assert differences == {(choice,) for choice in CHOICES[system]}
    experiments = [second for _, second in pairs[:6]]
    assert {experiment.event for experiment in experiments} == set(EVENTS[system])
    for experiment in experiments:
        scenario = load_text(json.dumps(experiment.build_scenario("drawn"))).scenario
        assert scenario.cluster.disk_count == experiment.servers * experiment.disks


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"load": "scan"}, "load: expected none, read, write"),
        ({"servers": 3}, "needs 3 and a spare"),
        ({"disks": 0}, "disks"),
        ({"racks": 4}, "equal racks"),
        ({"racks": 2, "failure_domain": "rack"}, "across racks needs 3"),
        ({"event_server": 6}, "event_server: expected a server from 0 to 5"),
        ({"event": "join", "event_server": 2}, "joins is the last"),
        ({"event": "second-failure", "event_server": 0}, "another server"),
        ({"slowdown": 5}, "needs `disk: hdd`"),
        ({"load": "read", "read_kib": 64}, "a rate_per_s"),
        ({"rate_per_s": 2}, "needs `load"),
        ({"event": "second-failure", "redundancy": "replicas-2"}, "survives two losses"),
    ],
)
def test_an_impossible_experiment_is_rejected(fields: dict, message: str):
    with pytest.raises(ValueError, match=message):
        Experiment(system="ceph", **fields)


@pytest.mark.parametrize(
    ("comparison", "holds", "is_within_factor_two"),
    [
        (Comparison("start", "s", 2, 4.5, 3), True, True),
        (Comparison("start", "s", 40, 51, 3), False, True),
        (Comparison("rate", "B/s", 2, 4.5, 3), False, False),
        (Comparison("rate", "B/s", 2, None, 3), False, False),
    ],
)
def test_only_a_time_holds_within_three_seconds(comparison: Comparison, holds: bool, is_within_factor_two: bool):
    assert (comparison.holds, comparison.is_within_factor_two) == (holds, is_within_factor_two)


def test_the_measurement_imports_only_the_standard_library():
    # With -S, no installed package can be imported.
    command = [sys.executable, "-S", "-c", "import tests.tools.testbed.measure"]
    process = subprocess.run(command, cwd=SCENARIOS.parent, capture_output=True, text=True, check=False)
    assert process.returncode == 0, process.stderr


def test_missing_packages_are_named_before_anything_runs(tmp_path: Path, monkeypatch, capsys):
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(SystemExit, match="2"):
        campaign.main(["--ceph", "1", "-o", str(tmp_path / "results")])
    assert "iproute2 util-linux python3 ceph-mon ceph-osd" in capsys.readouterr().err
    assert not (tmp_path / "results").exists()


@pytest.mark.slow
@pytest.mark.rendered
def test_the_prediction_precedes_the_recording_which_then_becomes_a_validation(tmp_path: Path, monkeypatch, capsys):
    description = tmp_path / "small.yaml"
    description.write_text(SMALL)
    arguments = [str(description), "-o", str(tmp_path)]
    folder = tmp_path / "small"
    folder.mkdir()
    # As HDFS would: 10 blocks every 3 s from 42 s after the crash. Of the 30 lost ones, the first ten end at once.
    samples = [f"{second},{640 * max(0, min(3, (second - 80) // 3))},0" for second in range(100)]
    recording = "\n".join([*RECORDING.splitlines()[:3], *samples])
    (folder / "recording.csv").write_text(recording)
    with pytest.raises(SystemExit, match="2"):
        campaign.main(arguments)
    assert "a recording without a prediction" in capsys.readouterr().err

    (folder / "recording.csv").unlink()
    assert campaign.main([*arguments, "--predict-only"]) == 0
    (folder / "recording.csv").write_text(recording)
    (tmp_path / "validation").mkdir()
    monkeypatch.setattr(campaign, "SCENARIOS", tmp_path)
    monkeypatch.setattr("tests.tools.testbed.results.BLIND_PREDICTIONS", tmp_path)
    assert campaign.main([*arguments, "--publish"]) == 0
    output = capsys.readouterr().out
    assert "explicit, time to the start of repair: 1 of 1 hold" in output
    assert "batched, time to the start of repair: 1 of 1 hold" in output
    assert (folder / "overlay.png").stat().st_size
    start, repair = validate(tmp_path / "validation" / "testbed-small.yaml", quick=False, data=(), listener=None)
    assert (start.class_, start.published, start.verdict) == ("recorded", 42, "ok")
    assert repair.published == 7
    assert repair.as_expected


def test_a_late_copy_is_the_tail_and_not_the_repair_time(tmp_path: Path):
    path = tmp_path / "recording.csv"
    path.write_text(RECORDING + "300,30800,133120\n")
    timeline = read_recording(path)
    assert (timeline.measure("repair-time"), timeline.measure("repair-tail")) == (30, 220)


def test_drawn_experiments_on_ceph_have_the_shape_of_production():
    drawn = [draw_pair("ceph", 1, number)[0] for number in range(12)]
    assert {(each.disk, each.slowdown, each.object_kib, each.link_mbit) for each in drawn} == {("hdd", 5, 4096, 10_000)}
    scenario = next(each for each in drawn if each.load == "read").build_scenario("drawn")
    disk = scenario["cluster"]["machine"]["disk"]
    assert (disk["seek"], disk["read_bandwidth"]) == ("63.5ms", "30MB/s")
    assert scenario["pangu"]["repair"]["dispatch_cost"] == "500ms"
    assert scenario["load"][0]["read_size"] == "64KiB"


@pytest.mark.parametrize("system", ["ceph", "hdfs"])
def test_any_server_can_fail_and_it_is_the_same_in_both_experiments_of_a_pair(system: str):
    failed = set()
    for seed in range(100):
        first, second = draw_pair(system, seed, 0)
        if first.event != "join":
            assert first.list_steps() == second.list_steps()
            assert first.find_weight(first.event_host) == second.find_weight(second.event_host)
            failed.add(first.list_steps()[0].host)
    assert failed == set(range(6))


@pytest.mark.slow
def test_the_real_clients_get_the_requests_that_the_prediction_simulates(tmp_path: Path):
    experiment = Experiment(
        system="ceph", servers=4, disk="hdd", objects=10, load="read", rate_per_s=1, read_kib=64, duration_s=41
    )
    # The real objects 0 to 2 are in the first group.
    (tmp_path / GROUP_MAP).write_text("group,disks,objects\n1.0,r0/m0 r1/m0 r2/m0,3\n1.1,r1/m0 r2/m0 r0/m0,7\n")
    scenario = tmp_path / "scenario.yaml"
    write_yaml(scenario, experiment.build_scenario("small", GROUP_MAP))
    write_offered_load(tmp_path / OFFERED_LOAD, draw_requests(scenario, experiment))
    # A run reports only the requests that have ended, which the last ones have not.
    count = 30
    offered = read_offered_load(tmp_path / OFFERED_LOAD)[:count]

    (tables,) = simulate(scenario, experiment, "explicit", runs=1)
    reads = select_rows(tables.columns("pangu.operation"), op="read")
    order = np.argsort(reads["start_s"])[:count]
    assert [request.start_s for request in offered] == pytest.approx(reads["start_s"][order], abs=1e-4)
    files = [int(re.findall(r"\d+", path)[-1]) for path in reads["path"][order]]
    # The files are dealt to the groups with a stride of 7 in 10.
    assert [request.object_number < 3 for request in offered] == [file * 7 % 10 < 3 for file in files]
    assert len({request.object_number for request in offered}) == len(set(files))


@pytest.mark.parametrize(
    ("second", "count", "verdict"),
    [
        (RepairTime(200, 110), 1, "met"),
        (RepairTime(200, 110), 2, "MISSED"),
        (RepairTime(125, 99), 1, "MISSED"),
        (RepairTime(120, 99), 6, "met"),
        (RepairTime(math.nan, 100), 2, "MISSED"),
    ],
)
def test_a_round_may_miss_one_ratio_but_no_clear_order(second: RepairTime, count: int, verdict: str):
    exact = RepairTime(100, 100)
    assert format_score([PairTimes(exact, second)] * count + [PairTimes(exact, exact)] * (6 - count)).endswith(verdict)


def test_ceph_is_predicted_after_its_map_is_known_and_before_its_event(tmp_path: Path, monkeypatch, capsys):
    folder = tmp_path / "mine"
    measurement = tmp_path / "measure.sh"
    measurement.write_text(f"#!/bin/sh\necho '[\"map\"]'\nread line\ncat {folder}/prediction.npy >&2\nexit 1\n")
    measurement.chmod(0o755)

    def predict(files: StorageResults) -> None:
        files.prediction.write_text("predicted from the " + (folder / "groups.csv").read_text())

    monkeypatch.setattr(StorageResults, "predict", predict)
    monkeypatch.setattr(campaign, "_find_system_python", lambda: str(measurement))
    monkeypatch.setattr(campaign, "list_missing", lambda _: [])
    (tmp_path / "mine.yaml").write_text("system: ceph")
    assert campaign.main([str(tmp_path / "mine.yaml"), "-o", str(tmp_path)]) == 1
    assert "mine: FAILED: predicted from the map" in capsys.readouterr().err
    assert "map: groups.csv" in (folder / "scenario.yaml").read_text()
