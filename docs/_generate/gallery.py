"""The gallery: each shipped example with its question, its commands and its showcase figure."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import groupby
from pathlib import Path

from ruamel.yaml import YAML

from feitian_sim.experiments.shipped_scenarios import VALIDATION, ShippedScenario, shipped_scenarios

from .markup import escaped, joined

REPOSITORY = Path(__file__).resolve().parents[2]


def page() -> str:
    """The Markdown of docs/reference/gallery.md."""
    paragraphs = [
        "# Gallery of scenarios",
        "Each scenario answers one question. The first command copies it into the current folder; the second runs it. "
        "Some take minutes; `feitian estimate FILE` tells beforehand. The figures are from the "
        "[showcase](../../results/reference/README.md). Validation scenarios have [their own page](../validation.md).",
    ]
    for folder, scenarios in groupby(shipped_scenarios(), lambda scenario: scenario.id.rpartition("/")[0]):
        if folder != VALIDATION:
            paragraphs.append(f"## `{folder}/`" if folder else "## Start here")
            paragraphs += [paragraph for scenario in scenarios for paragraph in _entry(scenario)]
    return joined(*paragraphs)


def _entry(scenario: ShippedScenario) -> Iterator[str]:
    yield f"### `{scenario.id}`"
    yield f"{escaped(scenario.question)} ([file](../../scenarios/{scenario.id}.yaml))"
    yield f"```sh\nfeitian init --example {scenario.id}\nfeitian {_command(scenario)}\n```"
    for figure in sorted(REPOSITORY.glob(f"results/reference/{scenario.id}/figures/*.svg")):
        yield f"![The figure {figure.stem} of {scenario.id}](../../{figure.relative_to(REPOSITORY).as_posix()})"


def _command(scenario: ShippedScenario) -> str:
    """The command that the scenario's description gives for it, or else the one that its keys call for."""
    document = YAML(typ="safe").load(scenario.path)
    file = scenario.path.name
    given = re.search(rf"`feitian ([a-z ]+) \S*{re.escape(file)}([^`]*)`", document.get("description", ""))
    if given:
        return f"{given[1]} {file}{given[2]}"
    if scenario.id.startswith("check/"):
        return f"check {file}"
    if "sweep" in document:
        return f"{'compare' if document.get('runs', 1) > 1 else 'sweep'} {file}"
    return f"run {file}"
