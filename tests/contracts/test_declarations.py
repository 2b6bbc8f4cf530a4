"""No fact or message of the package is left undeclared, and each fact that ends a request says whose it is."""

import re
from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.faults.fault import When
from feitian_sim.kernel import Fact
from feitian_sim.kernel.measures.request_latency import has_requests
from feitian_sim.scenario.declarations import collect_facts, find_message, list_message_names
from feitian_sim.scenario.lint.trigger_names import find_name_problem
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.support.echo.subsystem import ECHO

pytestmark = pytest.mark.slow

_PACKAGE = Path(feitian_sim.__file__).parent


@cache
def _read_sources():
    paths = {".".join(path.relative_to(_PACKAGE.parent).with_suffix("").parts): path for path in _PACKAGE.rglob("*.py")}
    return {module: path.read_text(encoding="utf-8") for module, path in paths.items()}


def _find_classes(pattern, text):
    return set(re.findall(pattern, text, re.MULTILINE))


def test_every_fact_is_declared():
    sources = {module: text for module, text in _read_sources().items() if "\n@fact(" in text}
    written = {
        (module, name) for module, text in sources.items() for name in _find_classes(r"^class (\w+)\(Fact\)", text)
    }
    assert written == {(what.__module__, what.__name__) for what in collect_facts().values()}


def test_every_message_is_declared():
    """A message is a record in a module of messages, or one that the module which defines it serves."""
    written = set()
    for module, text in _read_sources().items():
        if "messages" in module or ".serve(" in text:
            records = _find_classes(r"^@(?:record|dataclass).*\nclass ([A-Z]\w*)", text)
            served = records if "messages" in module else _find_classes(r"\.serve\(\s*(\w+),", text)
            written |= {(module, name) for name in records & served}
    declared = [find_message(name) for name in list_message_names()]
    assert len(written) > 300
    assert written - {(what.__module__, what.__name__) for what in declared} == set()


def test_every_fact_that_ends_a_request_names_its_load():
    silent = [
        kind
        for kind, what in collect_facts().items()
        if has_requests(kind, [name.replace("start_ns", "start_s") for name in what.field_names])
        and what.find_served_load is Fact.find_served_load
    ]
    # A crowd has a load and a start, but is no request.
    assert silent == ["workloads.crowd"]


@pytest.mark.parametrize(
    ("key", "right", "wrong"), [("fact", "echo.answered", "echo.answerd"), ("message", "messages.Say", "messages.Sai")]
)
def test_the_names_of_another_subsystem_are_checked_if_it_declares_them(key, right, wrong):
    """A message from outside the package is named after its module."""
    declaring, silent = (*SUBSYSTEMS, ECHO), (*SUBSYSTEMS, replace(ECHO, facts=(), messages=()))
    assert find_name_problem(When(**{key: right}), declaring) == ""
    assert f"did you mean {right}?" in find_name_problem(When(**{key: wrong}), declaring)
    assert find_name_problem(When(**{key: "echo.anything"}), silent) == ""
