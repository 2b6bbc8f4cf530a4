"""Every old name in the table is gone, and using it gives an error with its new name, which exists."""

import json
import re
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.planning.risk.figures import METRICS as DURABILITY_METRICS
from feitian_sim.faults.swarm.swarm import PROFILES
from feitian_sim.kernel import ScenarioError
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario.design_rows import DESIGN_ROWS
from feitian_sim.scenario.expectations import parse_expectation
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.reference.explain import explain, list_scenario_keys
from feitian_sim.scenario.reference.glossary import list_meanings
from feitian_sim.scenario.renamed import KEYS, METRICS, POLICY_OPTIONS, REMOVED, REMOVED_METRICS, VALUES
from tests.support.paths import TESTS
from tests.tools.released_names import list_keys, list_metrics

BASE = "name: old\nquestion: Why?\nduration: 1m\ncluster: {racks: 3, machines_per_rack: 3}\npangu: {}\n"


@pytest.mark.slow
@pytest.mark.parametrize(("old", "new"), KEYS.items())
def test_an_old_key_is_replaced_by_its_new_one(old: str, new: str) -> None:
    renamed = old.removesuffix(old.rpartition(".")[2]) + new
    assert explain(renamed).key == renamed
    with pytest.raises(ScenarioError) as found:
        list_meanings(old)
    assert str(found.value) == f"{old} was renamed to {renamed}"


@pytest.mark.parametrize(("old", "new"), VALUES.items())
def test_an_old_value_is_replaced_by_its_new_one(old: str, new: str) -> None:
    key, _, value = old.rpartition(".")
    allowed = PROFILES if key == "check.profile" else list_scenario_keys(key) or explain(key).allowed.split(", ")
    assert new in allowed
    assert value not in allowed


@pytest.mark.slow
@pytest.mark.parametrize(("old", "new"), METRICS.items())
def test_an_old_metric_is_replaced_by_its_new_one(old: str, new: str) -> None:
    ids = {*build_metric_table().list_ids(), *DESIGN_ROWS, *(metric.name for metric in DURABILITY_METRICS)}
    assert new in ids
    assert old not in ids
    with pytest.raises(ScenarioError, match=f"was renamed to '{new}'$"):
        list_meanings(old)
    with pytest.raises(ValueError, match=f"was renamed to '{new}'$"):
        parse_expectation(f"{old} == 0", build_metric_table())


@pytest.mark.parametrize("old", REMOVED_METRICS)
def test_a_removed_metric_is_an_error_with_its_remedy(old: str) -> None:
    with pytest.raises(ValueError, match=r"was removed: .*(design\.\w+|pangu\.copy_usage|\w+\.leaderless_s)"):
        parse_expectation(f"{old} == 0", build_metric_table())


@pytest.mark.parametrize("metric", ["durability.nines", "durability.lost_bytes", "durability.repair_read_bytes"])
def test_an_expectation_on_durability_names_the_target(metric: str) -> None:
    with pytest.raises(ScenarioProblems) as found:
        load_text(BASE + f"expect: [{metric} >= 1]")
    (problem,) = found.value.problems
    assert ":6:" in str(problem)
    assert "feitian durability FILE --target" in problem.message


@pytest.mark.parametrize(("old", "new"), [("plan", "feitian_sim.assess"), ("find", "feitian_sim.sweep")])
def test_a_removed_function_names_its_replacement(old: str, new: str) -> None:
    with pytest.raises(AttributeError, match=f"was removed: use {new}"):
        getattr(feitian_sim, old)


def test_every_name_of_the_last_release_exists_or_has_a_replacement() -> None:
    released = set((TESTS / "released_names.txt").read_text(encoding="utf-8").split())
    for name in sorted(released - list_keys() - list_metrics() - {*KEYS, *REMOVED, *METRICS, *REMOVED_METRICS}):
        if name.partition(".")[0] in REMOVED:
            with pytest.raises(ScenarioError, match="was removed: "):
                list_meanings(name)
            continue
        # A key that several sections share may now be listed under another path.
        assert name.endswith(tuple(POLICY_OPTIONS)) or list_meanings(name)


@pytest.mark.slow
@pytest.mark.parametrize("key", REMOVED)
def test_a_removed_key_is_an_error_with_its_remedy(key: str) -> None:
    data: Any = 1
    for part in reversed(key.split(".")):
        data = {part: data}
    cluster = {"racks": 3, "machines_per_rack": 3}
    text = json.dumps({"name": "old", "duration": "1m", "cluster": cluster, "pangu": {}, **data})
    remedy = re.escape(f"was removed: {REMOVED[key]}")
    with pytest.raises(ScenarioProblems, match=remedy):
        load_text(text)
    with pytest.raises(ScenarioProblems, match=remedy):
        load_text(BASE, overrides=[f"{key}=1"])
    with pytest.raises(ScenarioProblems, match=remedy):
        load_text(BASE + f"sweep: {{{key}: [1, 2]}}")
    with pytest.raises(ScenarioError, match=f"{remedy}$"):
        list_meanings(key)


@pytest.mark.parametrize(
    ("line", "new"),
    [
        ("twin: true", "baseline"),
        ("dayu: {patience: 1s}", "node_timeout"),
        ("fuxi: {tubo: {patience: 1s}}", "allocation_timeout"),
        ("shennong: {rules: [{kind: absence, name: lost, figure: process.up, above: 1m}]}", "metric"),
        ("faults: [{kind: clock-freeze, at: 1s, duration: 1s, target: {machine: r0/m0}, then: goes-on}]", "resumes"),
        ("load: [{kind: wrong-requests, service: pangu}]", "invalid-requests"),
        ("load: [{kind: nuwa-history, ratios: {fresh: 1}}]", "linearizable_read"),
        ("load: [{kind: nuwa-history, script: [{client: 0, at: 1s, op: fresh, key: f0}]}]", "linearizable_read"),
        ("faults: [{kind: disk-fail, rate: 1/year, together: true, target: {rack: r0}}]", "correlated"),
        ("check: {sometimes: {}}", "load_probability"),
        ("expect: [pangu.chunks_unavailable_max == 0]", "pangu.chunks_unavailable_max_count"),
        ("show: [pangu.restored_s]", "pangu.restore_after_detection_s"),
        ("show: [fuxi.instance_read_ratio]", "fuxi.task_read_ratio"),
        ("show: [nuwa.failed_count]", "nuwa.operations_failed_count"),
        ("check: {profile: duels}", "leader-conflicts"),
        ("sweep: {kuafu.largest: [32MiB, 64MiB]}", "max_message_size"),
        ("expect: [replog.leaderless_s.max < 1s]", "nuwa.leaderless_s"),
        ("show: [pangu.chunks_short_count]", "pangu.under_replicated_chunks_count"),
    ],
)
def test_a_scenario_with_an_old_name_gets_one_error_with_the_line(line: str, new: str) -> None:
    with pytest.raises(ScenarioProblems) as found:
        load_text(BASE + line)
    (problem,) = found.value.problems
    assert ":6:" in str(problem)
    assert f"was renamed to {new!r}" in problem.message


@pytest.mark.parametrize(
    ("command", "options", "new"),
    [
        ("run", ["--set=kuafu.largest=32MiB"], "max_message_size"),
        ("run", ["--set=pangu.placement={kind: crush, tries: 9}"], "attempts"),
        (
            "compare",
            ["--vary=pangu.replicas=2,3", "--precision=5%", "--of=nuwa.failed_count"],
            "nuwa.operations_failed_count",
        ),
        ("compare", ["--vary=kuafu.largest=32MiB,64MiB"], "max_message_size"),
        ("compare", ["--vary=pangu.replicas=2,3", "--metric=faults.absorbed_count"], "faults.no_effect_count"),
    ],
)
def test_an_option_with_an_old_name_gets_an_error(
    command: str, options: list[str], new: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    file = tmp_path / "old.yaml"
    file.write_text(BASE, encoding="utf-8")
    assert invoke([command, str(file), *options, f"--output={tmp_path}"])
    assert f"was renamed to {new!r}" in " ".join(capsys.readouterr().err.split())


def test_a_key_that_two_sections_renamed_differently_gets_the_name_of_its_section() -> None:
    with pytest.raises(ScenarioProblems, match="renamed to 'deadline'"):
        load_text(BASE + "fuxi: {}\nots: {client: {timeout: 1s}}\n")


def test_a_kind_that_is_written_as_a_key_is_explained() -> None:
    with pytest.raises(ScenarioProblems, match="write `kind: tree`, and its keys beside that"):
        load_text(BASE, overrides=["cluster.network.tree.uplink=1Gbit/s"])
