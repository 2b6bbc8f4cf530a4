"""The table of a sweep hides nothing: no workload, no failed request, and no kind of fault or period."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.requests import measure_after_warmup
from feitian_sim.experiments.runs.run_folder import open_stored_tables
from feitian_sim.experiments.runs.stored_requests import find_workload_requests
from feitian_sim.scenario.subsystems import SUBSYSTEMS

CLUSTER = {"racks": 4, "machines_per_rack": 2, "machine": {"disks": 2, "disk": "ssd-1tb"}}
ARRIVAL = {"kind": "poisson", "rate": "4/s"}
READS = {"kind": "read", "name": "readers", "read_size": "64KiB", "arrival": ARRIVAL}
TABLE_STORE = {
    "pangu": {"dataset": {"bytes": "256MiB", "file_size": "16MiB"}},
    "fuxi": {},
    "ots": {"workers": 4, "tables": [{"name": "usertable", "records": 1000}]},
}
BATCHED = {
    "duration": "10m",
    "cluster": {"racks": 5, "machines_per_rack": 1, "machine": {"disks": 1}},
    "pangu": {"model": "batched", "dataset": {"bytes": "2GB"}},
    "operations": [{"kind": "machine-drain", "at": "10s", "target": {"machine": "r1/m0"}}],
}


def crash(**target: str) -> dict[str, Any]:
    return {"kind": "machine-crash", "at": "8s", "target": target}


SWEEPS: dict[str, dict[str, Any]] = {
    "nuwa": {
        "nuwa": {},
        "load": [{"kind": "nuwa", "ratios": {"get": 1, "put": 1}, "name": "users", "arrival": ARRIVAL}],
        "faults": [crash(leader="nuwa.server")],
        "sweep": {"cluster.machine.nic": ["1Gbit/s", "10Gbit/s"]},
    },
    "pangu": {
        "pangu": {"dataset": {"bytes": "512MiB", "file_size": "64MiB"}, "heartbeat": {"timeout": "10s"}},
        "load": [READS, {"kind": "write", "name": "writers", "file_size": "64KiB", "arrival": ARRIVAL}],
        "faults": [crash(machine="r3/m1"), {"kind": "disk-fail", "at": "12s", "target": {"disk": "r2/m1/d0"}}],
        "sweep": {"pangu.replicas": [1, 3]},
    },
    "ots": {
        **TABLE_STORE,
        "duration": "45s",
        "load": [{"kind": "ycsb", "name": "users", "workload": "a", "arrival": ARRIVAL}],
        "faults": [crash(application="ots", mode="one")],
        "sweep": {"fuxi.services.lease": ["10s", "60s"]},
    },
    "oss": {
        "pangu": {},
        "fuxi": {},
        "ots": {},
        "oss": {},
        "load": [{"kind": "objects", "size": "12kB", "name": "users", "arrival": ARRIVAL}],
        "faults": [crash(application="ots", mode="one")],
        "sweep": {"fuxi.services.lease": ["10s", "60s"]},
    },
    "rds": {
        "pangu": {},
        "fuxi": {},
        "ecs": {},
        "rds": {"databases": [{"name": "orders", "dataset": {"kind": "records"}}]},
        "load": [
            {
                "kind": "rds-oltp",
                "name": "shop",
                "database": "orders",
                "weights": {"insert_record": 1},
                "arrival": ARRIVAL,
            }
        ],
        "faults": [{**crash(role="rds.primary"), "at": "15s"}],
        "sweep": {"rds.defaults.replication.session": ["4s", "15s"]},
    },
    "fuxi": {
        "fuxi": {},
        "load": [
            {
                "kind": "fuxi-jobs",
                "name": "jobs",
                "arrival": {"kind": "poisson", "rate": "0.3/s"},
                "jobs": [{"name": "short", "tasks": {"map": {"instances": 2, "time": "2s", "resources": {"cpu": 1}}}}],
            }
        ],
        "faults": [crash(leader="fuxi.master")],
        "sweep": {"cluster.machine.nic": ["1Gbit/s", "10Gbit/s"]},
    },
}


class Screen:
    """What a study prints, as the cells of each row by its group and its label."""

    def __init__(self, folder: Path, capsys: pytest.CaptureFixture[str], scenario: dict[str, Any], *options: str) -> None:
        path = folder / "study.yaml"
        path.write_text(json.dumps({"name": "study", "duration": "30s", "cluster": CLUSTER, **scenario}))
        invoke(["sweep", str(path), "-j1", "-q", "--no-figures", "-o", str(folder), *options])
        self.text, errors = capsys.readouterr()
        assert self.text, errors
        self.groups: dict[str, dict[str, list[str]]] = {}
        rows: dict[str, list[str]] = {}
        for line in filter(None, self.text.splitlines()):
            label, *cells = re.split(r" {2,}", line.strip())
            if cells:
                rows.setdefault(label, []).extend(cells)
            else:
                rows = self.groups.setdefault(label, {})


@pytest.mark.release
@pytest.mark.parametrize("system", SWEEPS)
def test_each_workload_fault_and_period_is_on_the_screen(system: str, tmp_path: Path, capsys) -> None:
    screen = Screen(tmp_path, capsys, SWEEPS[system])
    (values,) = SWEEPS[system]["sweep"].values()
    for column, value in enumerate(values):
        (folder,) = tmp_path.glob(f"study-*-sweep/runs/*={str(value).replace('/', '_')}/run=0000")
        tables = open_stored_tables(folder, json.loads((folder / "summary.json").read_text())["duration_s"], 0.0)
        loads = dict(find_workload_requests(folder))
        for load in SWEEPS[system]["load"]:
            stats = measure_after_warmup(loads[load["name"]], 0.0)
            assert stats is not None
            rows = screen.groups[f"Workload {load['name']}"]
            assert (rows["requests"][column], rows["failed"][column]) == (f"{stats.count:,}", f"{stats.errors:,}")
        timeline = build_timeline(tables, SUBSYSTEMS, {})
        assert timeline.periods
        occurred = [
            label.lower() for label, cells in screen.groups["Timeline"].items() if cells[column] not in ("0", "0 s")
        ]
        # The Summary has the total time of this state.
        if (cells := screen.groups.get("Pangu (storage)", {}).get("Time degraded")) and cells[column] != "0 s":
            occurred.append("chunks degraded")
        for name in (*(fault["kind"] for fault in SWEEPS[system]["faults"]), *(each.state for each in timeline.periods)):
            assert any(name.lower() in label for label in occurred), name
    if system == "ots":
        # Requests give up after 30 s: before the long lease ends, but not before the short one does.
        short, long = map(int, screen.groups["Workload users"]["failed"])
        assert short == 0 < long


@pytest.mark.release
def test_a_sweep_of_hot_keys_states_the_rate_once(tmp_path: Path, capsys) -> None:
    """Ordered keys go to one of four workers, which writes two rows at a time in 50 ms."""
    scenario = {
        **TABLE_STORE,
        "duration": "15s",
        "load": [{"kind": "ycsb", "name": "writers", "insertproportion": 1, "clients": 32}],
        "sweep": {"load[0].insertorder": ["hashed", "ordered"]},
    }
    screen = Screen(tmp_path, capsys, scenario, "--set=ots.cost.write=50ms")
    rates = screen.groups["Workload writers"]["req/s"]
    assert [float(rate) for rate in rates] == pytest.approx([160, 40], rel=0.15)
    assert len(re.findall(rf"{rates[0]}(/s)? +{rates[1]}", screen.text)) == 1


@pytest.mark.slow
def test_repeated_alarms_are_not_called_equal(tmp_path: Path, capsys) -> None:
    """Each gap of 90 s in the samples ends the alarm if they are stale after 10 s, but not if after 2 min."""
    rule = {"name": "memory", "kind": "threshold", "metric": "machine.memory_used_ratio", "above": 0.05}
    leak = {"kind": "memory-leak", "at": "10s", "leak_rate": "40MB/s", "duration": "30m"}
    scenario = {
        "duration": "14m",
        "extends": "prometheus",
        "cluster": {"racks": 4, "machines_per_rack": 2},
        "shennong": {"inspect": "10s", "period": "10s", "rules": [{**rule, "aggregate": "last", "stale_after": "10s"}]},
        "faults": [
            {**leak, "target": {"machine": "r3/m1", "role": "shennong.agent"}},
            {"kind": "network-partition", "every": "5m", "duration": "90s", "groups": [["r3/m1"]]},
        ],
        "sweep": {"shennong.rules[0].stale_after": ["10s", "2m"]},
    }
    screen = Screen(tmp_path, capsys, scenario)
    assert screen.groups["Shennong (monitoring)"]["Alarms fired"] == ["3", "1"]
    assert "do not differ" not in screen.text


@pytest.mark.release
@pytest.mark.parametrize("count", [12, 13])
def test_many_variants_have_blocks_or_else_their_extremes(count: int, tmp_path: Path, capsys) -> None:
    scenario = {**BATCHED, "sweep": {"pangu.drain.rate": [f"{rate}MB/s" for rate in range(5, 5 + count)]}}
    screen = Screen(tmp_path, capsys, scenario)
    cells = screen.groups["Pangu (storage)"]["Longest drain time"]
    assert max(len(line) for line in screen.text.splitlines() if str(tmp_path) not in line) <= 100
    if count == 13:
        assert cells[1::2] == ["17MB/s", "5MB/s"]
        cells = Screen(tmp_path, capsys, scenario, "--all").groups["Pangu (storage)"]["Longest drain time"][len(cells) :]
    times_s = [float(cell.removesuffix(" s")) for cell in cells]
    assert len(times_s) == count
    assert times_s == sorted(times_s, reverse=True)


@pytest.mark.release
def test_sampled_counts_are_rounded_and_marked(tmp_path: Path, capsys) -> None:
    load = {**READS, "read_size": "4KiB", "arrival": {"kind": "poisson", "rate": "50/s"}}
    scenario = {**BATCHED, "load": [load], "sweep": {"pangu.request_budget": [10_000, 100_000]}}
    screen = Screen(tmp_path, capsys, {**scenario, "show": ["pangu.read_latency_s.count"]})
    (requested,) = screen.groups["Requested metrics"].values()
    assert [cell.startswith("≈") for cell in requested] == [True, False]
    sampled, exact = screen.groups["Workload readers"]["requests"]
    assert re.fullmatch(r"≈ \d\d,\d00", sampled)
    assert int(exact.replace(",", "")) == pytest.approx(50 * 600, rel=0.02)
    assert "p99 latency during drain" in screen.groups["Workload readers"]
