"""An exception in any kind of plug-in names its file and line, whichever command runs it."""

import json
from pathlib import Path
from typing import Any, NamedTuple

import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.errors import PluginError
from feitian_sim.scenario import build, load
from feitian_sim.scenario.subsystems import SUBSYSTEMS

MINE = "mine.py:Mine"
#: The line of mine.py that raises.
PLACE = "mine.py:6:"


class Kind(NamedTuple):
    """A base class, the method that fails, and the sections of a scenario that calls it."""

    base: str
    method: str
    sections: dict[str, Any]


def jobs(*tasks: dict[str, Any], **fuxi: Any) -> dict[str, Any]:
    described = [{"kind": "dag", "name": "j", "tasks": {"t": {"instances": 2, **task}}} for task in tasks]
    return {"fuxi": fuxi, "load": [{"kind": "fuxi-jobs", "clients": 2, "jobs": described or [MINE]}]}


def service(role: dict[str, Any], **partitions: Any) -> dict[str, Any]:
    described = {"name": "kv", "roles": {"server": {"instances": 2, **role}}, "partitions": {"keys": 100, **partitions}}
    return {"fuxi": {}, "load": [{"kind": "fuxi-service", "clients": 1, "think": "100ms", "service": described}]}


def reads(**pangu: Any) -> dict[str, Any]:
    load = [{"kind": "read", "read_size": "4KiB", "clients": 4, "limit": 20}]
    return {"pangu": {"dataset": {"bytes": "1GB"}, **pangu}, "load": load}


def repairs(code: Any, **coding: Any) -> dict[str, Any]:
    pangu = {"redundancy": code, "coding": coding, "dataset": {"bytes": "2GB"}, "heartbeat": {"timeout": "9s"}}
    return {"pangu": pangu, "faults": [{"kind": "machine-loss", "at": "2s", "target": {"machine": "r2/m1"}}]}


_TASK = {"time": "1s"}
_CROWD = {"time": "1m", "instances": 20, "resources": {"cpu": 3}}
_URGENT = {"kind": "dag", "name": "urgent", "priority": 1, "tasks": {"t": _CROWD}}
KINDS = {
    "pangu.placement": Kind("pangu.placement:PlacementPolicy", "next_server", reads(placement=MINE)),
    "pangu.placement, batched": Kind("pangu.placement:PlacementPolicy", "place", reads(placement=MINE, model="batched")),
    "pangu.rebalance": Kind("pangu.rebalance:Rebalancer", "plan", reads(rebalance={"kind": MINE, "interval": "1s"})),
    "pangu.redundancy": Kind("pangu.redundancy:ErasureCode", "repair_reads", repairs({"kind": MINE, "k": 2, "m": 1})),
    "pangu.coding.repair_plan": Kind(
        "pangu.recovery.repair_plan:RepairPlan", "route", repairs("rs-2-1", repair_plan=MINE)
    ),
    "pangu.client.replica_selection": Kind(
        "pangu.reads.replica_selection:NearestReplica", "ended", reads(client={"replica_selection": MINE})
    ),
    "pangu.heartbeat.detector": Kind(
        "runtime.failure_detector:FixedTimeout", "heartbeat", reads(heartbeat={"detector": MINE, "elide": False})
    ),
    **{
        f"{name}.log.quorums": Kind("paxos.quorums:Majority", "is_phase2_quorum", {name: {"log": {"quorums": MINE}}})
        for name in ("nuwa", "pangu", "dayu")
    },
    "fault": Kind(
        "faults.custom:CustomFault", "inject", {"faults": [{"kind": MINE, "at": "1s", "target": {"machine": "r0/m0"}}]}
    ),
    "client policy": Kind("kuafu:ClientPolicy", "start", reads(client={"policy": MINE})),
    "admission policy": Kind(
        "runtime.admission:AdmissionPolicy", "admit", reads(admission={"policy": MINE, "threads": 1})
    ),
    "fuxi.schedule.fairness": Kind(
        "fuxi.scheduler.fairness:FairnessPolicy", "key", jobs(_CROWD, schedule={"fairness": MINE})
    ),
    "fuxi.schedule.fairness, batched": Kind(
        "fuxi.scheduler.fairness:FairnessPolicy",
        "key",
        jobs(_CROWD, schedule={"fairness": MINE}, model="batched") | {"pangu": None},
    ),
    "fuxi.schedule.machine_choice": Kind(
        "fuxi.scheduler.machine_choice:MachineChoice", "choose", jobs(_TASK, schedule={"machine_choice": MINE})
    ),
    "fuxi.schedule.preemption": Kind(
        "fuxi.scheduler.victim_choice:PreemptionPolicy",
        "rank",
        {
            "fuxi": {"schedule": {"preemption": MINE, "adjust_every": "5s"}},
            "load": [
                *jobs(_CROWD)["load"],
                {**jobs(_TASK)["load"][0], "name": "urgent", "start": "20s", "jobs": [_URGENT]},
            ],
        },
    ),
    "task program": Kind("fuxi.job.program:TaskProgram", "compute_ns", jobs({"program": MINE})),
    "job program": Kind("fuxi.job.program:JobProgram", "describe", jobs()),
    "role program": Kind("fuxi.service.plain_program:PlainProgram", "load", service({"program": MINE}, count=2)),
    "hotspot policy": Kind(
        "fuxi.service.hotspot:HotspotPolicy", "relieve", service({}, count=2, hot={"kind": MINE, "split_above": "1/s"})
    ),
    "shennong.rules": Kind(
        "shennong.rules.rule:Rule",
        "evaluator",
        {"shennong": {"rules": [{"name": "mine", "kind": MINE, "metric": "machine.cpu_busy_ratio", "above": 1}]}},
    ),
    "ots.storage.compaction": Kind(
        "services.ots.partition.compaction_policies:LevelledCompaction",
        "choose",
        {
            "fuxi": {},
            "ots": {
                "workers": 1,
                "tables": [{"name": "usertable"}],
                "storage": {"compaction": MINE, "memtable": "16KiB"},
            },
            "load": [{"kind": "ycsb", "workload": "a", "clients": 1, "think": "20ms"}],
        },
    ),
    "ecs.placement": Kind(
        "services.ecs.placement:HostPolicy",
        "choose",
        {"fuxi": {}, "ecs": {"placement": MINE}, "load": [{"kind": "ecs-instances", "clients": 1}]},
    ),
    "MapReduce program": Kind(
        "services.odps.map_reduce:MapReduceProgram",
        "map",
        {
            "fuxi": {},
            "odps": {},
            "load": [
                {
                    "kind": "odps-queries",
                    "clients": 1,
                    "queries": {
                        "create": "CREATE TABLE t (k BIGINT, v BIGINT)",
                        "fill": "INSERT INTO t VALUES (1, 2)",
                        "run": f"jar {MINE} t t",
                    },
                }
            ],
        },
    ),
}


def write(folder: Path, kind: Kind, error: str = "ValueError") -> Path:
    module, name = kind.base.split(":")
    (folder / "mine.py").write_text(
        f"from feitian_sim import ScenarioError\nfrom feitian_sim.{module} import {name}\n\n"
        f"class Mine({name}):\n    def {kind.method}(self, *arguments, **options):\n        raise {error}('planted')\n"
    )
    cluster = {"racks": 3, "machines_per_rack": 2, "machine": {"cores": 8, "memory": "32GiB"}, "clients": {"machines": 1}}
    scenario = {"name": "mine", "duration": "40s", "cluster": cluster, "pangu": {}, **kind.sections}
    (folder / "mine.yaml").write_text(
        json.dumps({key: value for key, value in scenario.items() if value is not None}, indent=1)
    )
    return folder / "mine.yaml"


def test_every_choice_is_covered() -> None:
    assert {choice.key for subsystem in SUBSYSTEMS for choice in subsystem.choices} <= KINDS.keys()


@pytest.mark.slow
@pytest.mark.parametrize("error", ["ValueError", "ScenarioError"])
@pytest.mark.parametrize("kind", KINDS)
def test_an_exception_names_its_file_and_line(kind: str, error: str, tmp_path: Path) -> None:
    with pytest.raises(ScenarioError) as caught:
        build(load(write(tmp_path, KINDS[kind], error))).run()
    assert f"{PLACE}1: {error}: planted" in str(caught.value)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "kind"),
    [
        ("run", "pangu.heartbeat.detector"),
        ("assess", "pangu.placement"),
        ("check --seeds 1", "pangu.placement"),
        ("check --seeds 1", "pangu.heartbeat.detector"),
        ("estimate", "pangu.heartbeat.detector"),
        pytest.param("compare --vary pangu.replicas=2,3", "pangu.heartbeat.detector", marks=pytest.mark.slow),
        pytest.param("sweep --vary pangu.replicas=2,3 -j 2", "pangu.heartbeat.detector", marks=pytest.mark.slow),
    ],
)
def test_a_command_prints_the_place(command: str, kind: str, tmp_path: Path, monkeypatch, capfd) -> None:
    monkeypatch.chdir(tmp_path)
    checked = KINDS[kind].sections | ({"check": {}} if command.startswith("check") else {})
    assert invoke([*command.split(), str(write(tmp_path, KINDS[kind]._replace(sections=checked)))]) != 0
    assert PLACE in "".join("".join(capfd.readouterr()).split())


@pytest.mark.slow
def test_an_exception_in_a_probe_fails_the_study(tmp_path: Path, monkeypatch, capfd) -> None:
    monkeypatch.chdir(tmp_path)
    sections = reads(heartbeat={"detector": MINE, "elide": False})
    file = write(tmp_path, KINDS["pangu.heartbeat.detector"]._replace(sections=sections))
    plugin = tmp_path / "mine.py"
    # The plug-in works with the scenario as it is written, and fails once the study has changed a setting.
    condition = "if Path('results').exists() and any(Path('results').glob('.*/runs/changed')): raise"
    text = plugin.read_text().replace("import ScenarioError", "import ScenarioError; from pathlib import Path")
    plugin.write_text(text.replace("raise", condition) + "        return super().heartbeat(*arguments, **options)\n")
    options = (
        "--set duration=4s --metric pangu.read_latency_s.mean --key load[0].clients --max-runs 6 --runs 2 --no-figures"
    )
    assert invoke(["sensitivity", str(file), *options.split()]) == ExitCode.SOME_FAILED
    assert PLACE in "".join("".join(capfd.readouterr()).split())


def test_an_inherited_method_of_a_class_from_python_is_named(tmp_path: Path) -> None:
    file = write(tmp_path, KINDS["pangu.heartbeat.detector"])
    names: dict[str, Any] = {"__name__": "session"}
    exec(compile((tmp_path / "mine.py").read_text(), str(tmp_path / "mine.py"), "exec"), names)
    derived = type("Derived", (names["Mine"],), {"__module__": __name__})
    with pytest.raises(ScenarioError, match=PLACE):
        feitian_sim.run(file, overrides={"pangu.heartbeat.detector": derived}, output=tmp_path)


def test_a_method_inherited_from_a_neighbouring_file_is_named(tmp_path: Path) -> None:
    file = write(tmp_path, KINDS["pangu.heartbeat.detector"])
    (tmp_path / "derived.py").write_text("from mine import Mine\n\nclass Derived(Mine):\n    pass\n")
    with pytest.raises(ScenarioError, match=PLACE):
        feitian_sim.run(file, overrides={"pangu.heartbeat.detector": "derived.py:Derived"}, output=tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
def test_a_wrong_signature_is_rejected_at_load(kind: str, tmp_path: Path) -> None:
    file = write(tmp_path, KINDS[kind])
    source = tmp_path / "mine.py"
    source.write_text(source.read_text().replace("*arguments, **options", "*, unknown"))
    with pytest.raises(ScenarioError, match=rf"mine.py:5:1: .* write `def {KINDS[kind].method}\(self"):
        load(file)


WRONG_RESULTS = [
    (name, result)
    for name, kind in KINDS.items()
    for result in ("object()", "[object()]")
    # Two methods have no result. A rank may hold anything, and a row that does not fit fails only its query.
    if kind.method not in ("ended", "heartbeat") and (result == "object()" or kind.method not in ("rank", "map"))
]


@pytest.mark.slow
@pytest.mark.parametrize(("kind", "result"), WRONG_RESULTS)
def test_a_wrong_result_names_the_method(kind: str, result: str, tmp_path: Path) -> None:
    file = write(tmp_path, KINDS[kind])
    source = tmp_path / "mine.py"
    source.write_text(source.read_text().replace("raise ValueError('planted')", f"return {result}"))
    with pytest.raises(PluginError, match=r"mine.py:5"):
        build(load(file)).run()


@pytest.mark.slow
@pytest.mark.parametrize("body", ["raise ValueError('planted')", "return None", "return 999"])
def test_a_broken_policy_beside_a_sound_one_fails_an_assessment(body: str, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    (tmp_path / "mine.py").write_text(
        "from feitian_sim.pangu.placement import PlacementPolicy\n\n"
        f"class Mine(PlacementPolicy):\n    def next_server(self, *arguments, **options):\n        {body}\n"
    )
    (tmp_path / "small.yaml").write_text(
        "name: small\nduration: 1m\n"
        "cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1, disk: {capacity: 1GB}}}\n"
        "pangu: {model: batched, dataset: {fill: 20%}}\n"
    )
    options = f"--quick --vary pangu.placement=pangu,{MINE} --incidents disk --no-figures -j 1"
    assert invoke(["assess", "small.yaml", *options.split()]) == ExitCode.SOME_FAILED
