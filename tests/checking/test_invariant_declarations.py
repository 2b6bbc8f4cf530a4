"""Invariants have unique ids and names, and the annotation of each handler matches the facts that it subscribes to."""

import inspect
import re
import sys
from annotationlib import Format

from feitian_sim.checking import protocols
from feitian_sim.kernel import FactBus
from feitian_sim.scenario import load
from feitian_sim.scenario.invariants import list_ids_and_names, list_invariants
from feitian_sim.scenario.platform.wiring import create_checker
from feitian_sim.scenario.reference.glossary import collect_fact_kinds, list_meanings
from tests.support.paths import REPOSITORY

_NUWA = REPOSITORY / "scenarios" / "check" / "nuwa.yaml"


def test_ids_and_names_are_unique():
    keys = list_ids_and_names(list_invariants())
    assert len(set(keys)) == len(keys)
    assert [name for name in keys[1::2] if not re.fullmatch(r"[a-z]+\.[a-z]+(-[a-z]+)*", name)] == []


def test_a_name_is_accepted_in_place_of_an_id():
    assert "RD3" in str(list_meanings("rds.no-lost-commits"))
    checker = create_checker(load(_NUWA, ["check.invariants=[replog.agreement, NW6]"]).scenario, FactBus(lambda: 0))
    assert checker is not None
    assert list(checker.applicable) == ["NW1", "NW6"]


def test_handlers_are_annotated_with_their_facts():
    """Handlers are subscribed by kind, so mypy cannot check this."""
    for invariant in list_invariants():
        for kind, handler in invariant.build_subscriptions().items():
            if kind not in invariant._handlers:  # subscribed by its own subscriptions()
                continue
            annotation = list(inspect.signature(handler, annotation_format=Format.STRING).parameters.values())[
                1
            ].annotation
            if annotation == "Fact":
                continue
            fact = collect_fact_kinds()[kind]
            found = [name for name in annotation.split(" | ") if name.rpartition(".")[2].lstrip("_") == fact.__name__]
            assert found, f"{invariant.id} handles {kind} as {annotation}"
            if found[0].startswith(("_", "protocols.")):
                module = sys.modules[handler.__module__] if found[0].startswith("_") else protocols
                fields = inspect.get_annotations(getattr(module, found[0].rpartition(".")[2]), format=Format.STRING)
                assert fields.items() <= {"kind": "str", **inspect.get_annotations(fact, format=Format.STRING)}.items(), (
                    invariant.id,
                    kind,
                )
