"""The JSON Schema: draft 7, it accepts what the loader accepts, and every field is described."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.scenario import ScenarioProblems, list_scenario_keys, load_text
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.reference.explain import explain
from feitian_sim.scenario.source.parse import parse
from feitian_sim.scenario.source.schema_walk import index_fields, list_branches, rebuild_annotation
from tests.support.paths import REPOSITORY
from tests.support.scenario.schema_validator import list_schema_errors, read_schema

jsonschema = pytest.importorskip("jsonschema")

GOOD = (Path(__file__).parents[1] / "good.yaml").read_text(encoding="utf-8")
FULL = (Path(__file__).parents[1] / "full.yaml").read_text(encoding="utf-8")


@pytest.mark.slow
def test_the_schema_is_draft_7_and_accepts_good_scenarios() -> None:
    schema = read_schema()
    jsonschema.Draft7Validator.check_schema(schema)
    for text in (GOOD, FULL, load_text(FULL).format_resolved_yaml()):
        assert list_schema_errors(text) == []
    assert "prefixItems" not in str(schema)
    assert "discriminator" not in str(schema)


@pytest.mark.slow
@pytest.mark.parametrize("piece", [("seed: 1", "sede: 1"), ("racks: 4", "racks: x"), ("kind: tree", "kind: tre")])
def test_the_schema_rejects_broken_scenarios(piece: tuple[str, str]) -> None:
    assert list_schema_errors(GOOD.replace(*piece))


@pytest.mark.slow
def test_the_schema_accepts_what_a_check_writes() -> None:
    """A sample of the regressions shows its forms. The shipped files are in tests/contracts/test_scenarios.py."""
    for path in sorted(REPOSITORY.glob("tests/regressions/*.yaml"))[::8]:
        text = path.read_text(encoding="utf-8")
        # A file that extends another may leave out what the other says, at any depth.
        if "extends" not in parse(text, path.name)[0].data:
            assert list_schema_errors(text) == [], path


@pytest.mark.slow
@pytest.mark.parametrize(
    ("job", "accepted"),
    [
        ("own.py:Mine", True),
        ("{kind: own.py:Mine, wide: 3}", True),
        ("{weight: 2, job: own.py:Mine}", True),
        ("{weight: 2, job: {kind: own.py:Mine, wide: 3}}", True),
        ("{name: a, tasks: {map: {instances: 2, program: own.py:Mine}}}", True),
        ("{name: a, tasks: {map: {instances: 2, program: {kind: own.py:Mine, wide: 3}}}}", True),
        ("{kind: worcdount, maps: 1, reduces: 1}", False),
        ("{name: a, tasks: {map: {instancess: 2}}}", False),
    ],
)
def test_the_schema_knows_jobs_and_programs_of_the_users_own(job: str, accepted: bool) -> None:
    load = f"load: [{{kind: fuxi-jobs, clients: 1, jobs: [{job}]}}]"
    assert (not list_schema_errors(load)) == accepted


def fields(model: Any, seen: set[Any]) -> Iterator[tuple[str, Any]]:
    if model in seen:
        return
    seen.add(model)
    for name, field in index_fields(model).items():
        yield f"{model.__name__}.{name}", field
        for branch in list_branches(rebuild_annotation(field)):
            inner = [
                branch,
                *(part for item in getattr(branch.annotation, "__args__", ()) for part in list_branches(item)),
            ]
            for part in inner:
                if part.model is not None:
                    yield from fields(part.model, seen)


def test_every_field_is_described() -> None:
    bare = [name for name, field in fields(Scenario, set()) if not field.description and not name.endswith(".kind")]
    assert bare == []


def test_explain_reports_type_default_allowed_and_meaning() -> None:
    text = str(explain("cluster.machine.nic"))
    assert "type:    a bandwidth with a unit" in text
    assert "default: 10Gbit/s" in text
    assert "allowed: > 0" in text
    assert "NIC speed" in text


def test_explain_walks_kinds_lists_and_metrics() -> None:
    assert "A disk fails permanently" in str(explain("faults.disk-fail"))
    assert dict(explain("faults").inside).keys() >= {"disk-fail", "rack-power-loss"}
    assert "all, fixed" in str(explain("faults[0].disk-fail.target.mode"))
    assert explain("pangu.chunk_repair_after_detection_s.p95").unit == "s"
    assert explain("pangu.chunk_repair_after_detection_s.count").unit == "count"
    assert explain("fuxi.cpu_used_ratio").unit == "none (a ratio: 0.25 is 25%)"
    assert explain("shennong.recall_ratio[disk-slow]").unit == "none (a ratio: 0.25 is 25%)"
    assert "racks" in list_scenario_keys("cluster")


def test_explain_suggests_the_nearest() -> None:
    from feitian_sim.kernel import ScenarioError
    from feitian_sim.scenario.reference.glossary import list_meanings

    with pytest.raises(ScenarioError, match=r"did you mean 'pangu\.placement'"):
        explain("pangu.placment")
    with pytest.raises(ScenarioError, match=r"did you mean 'pangu\.chunks_lost'"):
        list_meanings("pangu.chunks_lst")


def test_explain_and_load_agree_on_keys() -> None:
    with pytest.raises(ScenarioProblems, match=", ".join(sorted(list_scenario_keys()))):
        load_text(GOOD.replace("seed: 1", "nothing_like_it_at_all: 1"))
