"""``explain`` knows every name, and says what it means in words."""

import re
from collections.abc import Iterator

import pytest

from feitian_sim.kernel import Fact, ScenarioError
from feitian_sim.scenario import list_scenario_keys
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.reference.explain import Explanation, explain
from feitian_sim.scenario.reference.glossary import CHOICES, ROLES, collect_fact_kinds, list_meanings
from feitian_sim.scenario.reference.search import Entry, search
from feitian_sim.scenario.roles import PROXY_ROLE
from feitian_sim.scenario.subsystems import SUBSYSTEMS

PYTHON = re.compile(r"<class|<func|typing|Annotated|Literal|feitian_sim\.|NoneType|FieldInfo|\b(dict|tuple|list)\[|``")


def all_keys() -> Iterator[Explanation]:
    """Every key of the scenario; what is under two keys alike is followed once."""
    seen: set[tuple[object, ...]] = set()
    todo = list(list_scenario_keys())
    while todo:
        found = explain(todo.pop())
        yield found
        alike = (found.type, found.description, found.inside)
        if alike not in seen:
            seen.add(alike)
            todo += [f"{found.key}.{name}" for name, _ in found.inside]


@pytest.mark.slow
def test_every_key_is_explained_as_text() -> None:
    found = list(all_keys())
    assert len(found) > 1000
    assert [entry.key for entry in found if PYTHON.search(str(entry))] == []
    assert [entry.key for entry in found if len(dict(entry.inside)) < len(entry.inside)] == []


@pytest.mark.release
def test_every_fact_policy_fault_load_and_metric_is_explained_as_text() -> None:
    ids = [name for table in CHOICES.values() for name in table]
    names = (*collect_fact_kinds(), *ids, *list_scenario_keys("faults"), *list_scenario_keys("load"))
    # Looking for further meanings of a name is slow, and there are many metrics.
    explanations = [
        *(found for name in names for found in list_meanings(name)),
        *map(explain, build_metric_table().list_ids()),
    ]
    assert [found.key for found in explanations if not found.description or PYTHON.search(str(found))] == []


def test_the_description_of_a_fact_names_its_columns_as_the_table_has_them() -> None:
    (found,) = list_meanings("pangu.at_risk")
    assert "since_s" in dict(found.inside)
    assert "since_s" in found.description
    assert "since_ns" not in found.description


def test_every_fact_that_a_run_can_emit_is_known() -> None:
    from feitian_sim.scenario.platform import wiring

    assert wiring
    known = set(collect_fact_kinds())  # First, since it imports the modules of loads that no earlier test may have run.
    declared = {what.kind for what in Fact.__subclasses__() if "kind" in vars(what) and what.__module__[:7] == "feitian"}
    assert declared == known


def test_a_name_with_two_meanings_has_both() -> None:
    key, facts = list_meanings("pangu.repair")
    assert "rate" in dict(key.inside)
    assert dict(facts.inside)["queued_s"] == "s"
    assert [found.key for found in list_meanings("nuwa")] == ["nuwa", "load.nuwa"]
    assert len(list_meanings("nuwa.log")) == 1


@pytest.mark.parametrize(
    ("key", "phrase"),
    [
        ("load[0].file_size", "a size with a unit"),
        ("load.file_size", "a size with a unit"),
        ("faults.target.mode", "allowed: one, all, fixed, percent\n"),
        ("fuxi.schedule.groups.X.minimum", "a share"),
        ("sweep", "a list of values"),
    ],
)
def test_keys_inside_lists_and_mappings(key: str, phrase: str) -> None:
    assert phrase in str(explain(key))


@pytest.mark.parametrize(
    ("wrong", "right"),
    [
        ("copysett", "copyset"),
        ("machine-crsh", "machine-crash"),
        ("pangu.repair_faild", "pangu.repair_failed"),
        ("fuxi-jbos", "fuxi-jobs"),
        ("load.file_sze", "load.file_size"),
    ],
)
def test_an_unknown_name_gives_the_nearest_of_any_kind(wrong: str, right: str) -> None:
    with pytest.raises(ScenarioError, match=f"did you mean '{re.escape(right)}'"):
        list_meanings(wrong)


def test_a_kind_is_not_confused_with_a_key_of_another_kind() -> None:
    found = [explain(f"{section}.{kind}") for section in ("load", "faults") for kind in list_scenario_keys(section)]
    assert [entry.key for entry in found if (entry.type, entry.default) != ("a mapping", "")] == []
    assert "part" in dict(explain("load.fuxi-jobs.jobs.job.sort.sort").inside)
    assert explain("load.read").description == "Reads of existing files."


def test_exactly_the_declared_roles_are_described() -> None:
    assert set(ROLES) == {
        PROXY_ROLE,
        *(role for subsystem in SUBSYSTEMS for role in (*subsystem.roles, *subsystem.guest_roles)),
    }


def test_a_search_ranks_names_before_descriptions_and_matches_starts_of_words() -> None:
    among = [
        Entry("late", "key", "Filler words. " * 20 + "Limits the rate."),
        Entry("early", "key", "Rates of disks."),
        Entry("none", "key", "Separate disks."),
        Entry("a.b.read_rate", "key", ""),
        Entry("a.rate", "key", ""),
    ]
    found = search("RATE", among)
    assert [entry.name for entry in found] == ["a.rate", "a.b.read_rate", "early", "late"]
    assert found[-1].meaning.endswith("Limits the rate.")
    assert [entry.name for entry in search("disk rate", among)] == ["early"]


@pytest.mark.parametrize(("name", "expected"), [("machine-add", "Adds machines"), ("ssd-1tb", "read_bandwidth")])
def test_operations_and_disks_are_explained_by_their_name(name: str, expected: str) -> None:
    (explanation,) = list_meanings(name)
    assert expected in str(explanation)
