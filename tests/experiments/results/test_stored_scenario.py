"""The stored scenario is the run: a results folder repeats from its resolved file, and names one input only."""

import ast
from pathlib import Path

import pytest
from ruamel.yaml import YAML

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.experiments.replay.repetition import list_finished_runs, reload_scenario
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.store import locate
from feitian_sim.experiments.studies.study import Point, build_study
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import Loaded, load, load_text
from feitian_sim.scenario.resolved import compute_overrides
from tests.support.paths import TEST_DATA
from tests.tools.digests import from_resolved

CASES = TEST_DATA / "robustness"
DIFFERS = CASES / "ycsb-resolved-differs.yaml"
#: Names by which code learns which keys were written. The resolved file writes all keys, so it would run differently.
_WRITTEN_KEYS = {"model_fields_set", "__pydantic_fields_set__", "__fields_set__", "exclude_unset"}
#: Modules that may use them, each with the reason why the resolved file still runs, with the same results and warnings.
_ALLOWED = {"hardware/machine_list.py": "It only refuses lists that leave the disks to a default which nobody chose."}

_ACE = ("ecs={}", "oss={}", "ace={applications: [{name: shop, pages: {home: {steps: [{kind: compute, time: 5ms}]}}}]}")
_RDS = ("ecs={}", "oss={}", "rds={databases: [{name: db}]}")
_WEB = "kind: web, application: shop, arrival: {kind: poisson, rate: 1/s}"
_SORT = "load=[{kind: fuxi-jobs, clients: 1, jobs: [{kind: sort, input: [/a], reduces: 2}]}]"
_KINDS = "cluster.machines=[{name: a, per_rack: 1}, {name: b, per_rack: 1, machine: {gpus: 0, gpu: null}}]"


def _case(*settings: str) -> Loaded:
    return load(DIFFERS, settings)


def test_no_code_asks_which_keys_were_written() -> None:
    """Compare values instead, or expand the preset in a validator with ``mode="before"``."""
    package = Path(feitian_sim.__file__).parent
    found = set()
    for path in package.rglob("*.py"):
        text = path.read_text(encoding="utf-8")
        if any(name in text for name in _WRITTEN_KEYS):
            names = {getattr(node, "attr", None) or getattr(node, "arg", None) for node in ast.walk(ast.parse(text))}
            if names & _WRITTEN_KEYS:
                found.add(path.relative_to(package).as_posix())
    assert found == set(_ALLOWED)


@pytest.mark.slow
@pytest.mark.parametrize("name", ["ycsb-resolved-differs", "ycsb-resolved-refused"])
def test_a_run_of_a_core_workload_verifies(name: str, tmp_path: Path) -> None:
    """Workload A of YCSB is 50 % reads and 50 % updates of zipfian keys; the table gives the number of records."""
    folder = Path(feitian_sim.run(CASES / f"{name}.yaml", output=tmp_path).directory)
    (stored,) = YAML(typ="safe").load(folder / "scenario.resolved.yaml")["load"]
    assert (stored["readproportion"], stored["updateproportion"], stored["requestdistribution"]) == (0.5, 0.5, "zipfian")
    assert "recordcount" not in stored
    assert invoke(["verify", str(folder), "-q"]) == ExitCode.DONE


@pytest.mark.slow
@pytest.mark.parametrize(
    "settings",
    [
        pytest.param(["load=[{kind: ycsb, clients: 1, file: a.properties, fieldcount: 10}]"], id="ycsb-file"),
        pytest.param(["load[0].workload=e"], id="ycsb-scans"),
        pytest.param(["oss={}", "load=[{kind: objects, clients: 1, file: a.xml}]"], id="objects-file"),
        pytest.param([*_RDS, "load=[{kind: rds-oltp, database: db, clients: 1, file: a.xml}]"], id="rds-file"),
        pytest.param([*_ACE, f"load=[{{{_WEB}, day: {{file: a.csv}}}}]"], id="web-file"),
        pytest.param(["cluster.machine.gpus=1", "cluster.machine.gpu=T4", _KINDS], id="null-in-a-kind"),
        pytest.param(
            ["cluster.network={kind: tree}", "sweep={cluster.network.kind: [tree, fat-tree]}"], id="axis-of-kinds"
        ),
        pytest.param([_SORT, "sweep={'load[0].jobs[0].reduces': [1, 2]}"], id="axis-in-a-short-form"),
        pytest.param(["pangu.redundancy=replicas-2"], id="redundancy"),
    ],
)
def test_the_resolved_text_is_the_same_scenario(settings: list[str]) -> None:
    source = _case(*settings)
    again = from_resolved(source)
    assert (again.scenario, again.config_hash) == (source.scenario, source.config_hash)
    assert [warning.key for warning in again.warnings] == [warning.key for warning in source.warnings]


def test_keys_that_a_file_replaces_are_not_stored() -> None:
    assert "ratios" not in _case("oss={}", "load=[{kind: objects, clients: 1, file: a.xml}]").format_resolved_yaml()


def test_the_options_of_a_custom_alarm_rule_are_stored(tmp_path: Path) -> None:
    (tmp_path / "mine.py").write_text(
        "from feitian_sim.shennong.rules.threshold import ThresholdRule\n"
        "class Mine(ThresholdRule):\n    kind: str = 'mine'\n    limit: int = 1\n"
    )
    rule = "shennong.rules=[{kind: 'mine.py:Mine', name: mine, metric: disk.busy_ratio, above: 0.5, limit: 7}]"
    source = load_text(DIFFERS.read_text(), tmp_path, overrides=[rule])
    assert from_resolved(source).scenario == source.scenario


@pytest.mark.slow
@pytest.mark.parametrize("check", ["{}", "{converge: 5s}"])
def test_a_check_of_the_resolved_text_waits_as_long(check: str) -> None:
    """The default of converge, 5s, grows to three times Pangu's timeout of 15m; a written 5s stays."""
    source = _case("duration=1h", f"check={check}")
    expected_s = 2700 if check == "{}" else 5
    assert [TrialGenerator(loaded).check.converge / 1e9 for loaded in (source, from_resolved(source))] == [expected_s] * 2


@pytest.mark.parametrize(
    ("first", "second"),
    [
        ("load[0].workload=a", "load[0].readproportion=0.95"),
        ("load=[{kind: ycsb, clients: 1, file: a}]", "load=[{kind: ycsb, clients: 1, file: a, readproportion: 0.95}]"),
        ("ots.tables[1]={name: t, key: {a: string, b: string}}", "ots.tables[1]={name: t, key: {b: string, a: string}}"),
        ("check={}", "check={converge: 5s}"),
    ],
)
def test_different_inputs_have_different_folders(first: str, second: str) -> None:
    assert _case(first).result_name != _case(second).result_name


def test_a_list_of_hosts_is_an_input(tmp_path: Path) -> None:
    packing = ["ecs={}", "load=[{kind: instance-packing, format: azure-vm, file: vms.csv, hosts: hosts.csv}]"]
    names = set()
    for cores in (8, 16):
        (tmp_path / "hosts.csv").write_text(f"name,cores\nh1,{cores}\n" + "\n" * cores)
        names.add(load_text(DIFFERS.read_text(), tmp_path, overrides=packing).result_name)
    assert len(names) == 2


def test_different_values_of_an_axis_have_different_folders() -> None:
    assert len({Point((("load", "x" * 100 + end),)).folder for end in "ab"}) == 2
    with pytest.raises(ScenarioError, match="'a/b' and 'a_b' of the axis question would share the folder"):
        build_study("sweep", DIFFERS, (), {"question": ("a/b", "a_b")}, None, None, ())


def test_a_workload_that_its_keys_replace_gets_a_warning() -> None:
    (warning,) = load_text(_case().format_resolved_yaml(), overrides=["load[0].workload=c"]).warnings
    assert warning.message.startswith("load[0].workload has no effect")


@pytest.mark.slow
@pytest.mark.parametrize(
    "setting",
    ["load[0].workload=c", "cluster.machine.cores=16", "pangu.repair={rate: 5MB/s}", "pangu.redundancy=null", "load=[]"],
)
def test_a_variant_follows_from_the_resolved_text_and_its_settings(setting: str) -> None:
    common = (_KINDS, "pangu.redundancy=replicas-2")
    base, variant = _case(*common), _case(*common, setting)
    again = load_text(
        base.format_resolved_yaml(), overrides=compute_overrides(base.dump_resolved_data(), variant.scenario)
    )
    assert (again.scenario, again.config_hash) == (variant.scenario, variant.config_hash)


@pytest.mark.slow
def test_a_sweep_over_a_preset_verifies(tmp_path: Path) -> None:
    """Workloads A and C have 50 % and 100 % reads, though the stored scenario has the proportions of A written out."""
    command = ["sweep", str(CASES / "ycsb-resolved-refused.yaml"), "--set", "load[0].workload=a,c", "-j", "1"]
    assert invoke([*command, "--no-figures", "-q", "-o", str(tmp_path)]) == ExitCode.DONE
    results = Results(locate(tmp_path))
    loads = [reload_scenario(results, run.overrides).scenario.load[0] for run in list_finished_runs(results)]
    assert [getattr(workload, "readproportion", None) for workload in loads] == [0.5, 1.0]
    assert invoke(["verify", str(results.directory), "-q"]) == ExitCode.DONE
