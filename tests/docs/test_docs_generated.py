"""The generated reference is current and complete, and needs no internal ids."""

import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from markdown_it import MarkdownIt

import feitian_sim
from docs._generate.docstrings import render_object
from docs._generate.markup import escaped
from feitian_sim import testing
from feitian_sim.scenario.reference.schema import build_scenario_schema
from tests.support.doc_examples import blocks, commands, parse
from tests.support.paths import REPOSITORY

REFERENCE = REPOSITORY / "docs" / "reference"


def described(schema: Any) -> Iterator[tuple[str, str]]:
    """Each property of a JSON Schema that has a description, with that description."""
    if isinstance(schema, dict):
        for name, value in schema.get("properties", {}).items():
            if isinstance(value, dict) and name != "kind" and isinstance(value.get("description"), str):
                yield name, value["description"]
    for child in schema.values() if isinstance(schema, dict) else schema if isinstance(schema, list) else ():
        yield from described(child)


@pytest.mark.slow
def test_the_committed_pages_are_current() -> None:
    # In a new process, because other tests register subsystems and faults.
    command = [sys.executable, "-m", "docs._generate", "--check"]
    result = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=False)
    assert result.returncode == 0, f"run `make generate`:\n{result.stdout}{result.stderr}"


def test_no_description_cites_a_requirement_id() -> None:
    """The reference has the text of every key, metric, fault, load, invariant and command.

    A Samsung F1 is a disk, and S3 among the synonyms is Amazon's object storage.
    """
    requirement = re.compile(r"[NKZPFSD](?<!\w.)(?<!Samsung F)(?<!synonyms: \[S)(?:1[0-4]|[1-9])\b")
    files = [
        *REFERENCE.rglob("*.md"),
        *REPOSITORY.glob("scenarios/**/*.yaml"),
        *REPOSITORY.glob("feitian_sim/**/*.yaml"),
        REPOSITORY / "scenarios" / "feitian.schema.json",
    ]
    assert [(path.name, cited) for path in files for cited in requirement.findall(path.read_text(encoding="utf-8"))] == []


@pytest.mark.slow
def test_every_key_of_the_json_schema_has_an_entry() -> None:
    text = "\n".join(page.read_text(encoding="utf-8") for page in REFERENCE.rglob("*.md"))
    entries = set(re.findall(r"^- \*\*`(\w+)`", text, re.MULTILINE))
    names = {name for name, _ in described(build_scenario_schema())}
    assert len(names) > 500
    assert sorted(names - entries) == []


@pytest.mark.slow
def test_the_gallery_has_valid_commands_for_every_example() -> None:
    shown = {}
    for block in blocks(REFERENCE / "gallery.md"):
        copy, use = (command.arguments for command in commands(block))
        parse(copy)
        parse(use)
        assert f"{Path(copy[-1]).name}.yaml" in use
        shown[copy[-1]] = use[0]
    root = REPOSITORY / "scenarios"
    files = {path.relative_to(root).with_suffix("").as_posix() for path in root.rglob("*.yaml")}
    assert set(shown) == {name for name in files if not name.startswith("validation/")}
    names = ("quickstart", "pangu/placement", "pangu/scale-out", "pangu/durability", "check/nuwa")
    assert [shown[name] for name in names] == ["run", "compare", "sweep", "durability", "check"]


def test_a_description_is_shown_as_it_is_written() -> None:
    html = MarkdownIt().renderInline(escaped("f<position>, 2*x*y, _a_, [r0](m), ``a_*``"))
    assert html == "f&lt;position&gt;, 2*x*y, _a_, [r0](m), <code>a_*</code>"


def test_the_api_page_has_every_top_level_name() -> None:
    page = (REPOSITORY / "docs/_generate/python-api.md.in").read_text(encoding="utf-8")
    names = re.findall(r"^::: feitian_sim\.(\w+)(?: .*)?$", page, re.MULTILINE)
    assert sorted(names) == sorted([*feitian_sim.__all__, "testing"])
    assert re.findall(r"^::: feitian_sim\.testing\.(check_\w+)$", page, re.MULTILINE) == testing.__all__


def test_a_class_is_shown_with_its_signatures_and_inherited_members() -> None:
    text = render_object("feitian_sim.paxos.election_timer.ElectionTimer", ["choose_timeout_ns", "now_s"])
    assert re.search(r"- `choose_timeout_ns\(.*\) -> int`\\\n  \w", text)
    assert "- `now_s: float`" in text
    assert "record_contact(" not in text
    with pytest.raises(KeyError):
        render_object("feitian_sim.paxos.election_timer.ElectionTimer", ["missing"])
