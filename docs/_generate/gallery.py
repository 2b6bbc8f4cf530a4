"""The gallery: each shipped example with its question, its commands and its showcase figure."""

from collections.abc import Iterator
from itertools import groupby
from pathlib import Path

from feitian_sim.cli.init import _choose_subcommand
from feitian_sim.experiments.shipped_scenarios import VALIDATION, ShippedScenario, list_shipped_scenarios

from .markup import escaped, joined

REPOSITORY = Path(__file__).resolve().parents[2]


def page() -> str:
    """The Markdown of docs/reference/gallery.md."""
    paragraphs = [
        "# Gallery of scenarios",
        "Each scenario answers one question. The first command copies it into the current folder; the second runs it. "
        "Some take minutes; `feitian estimate FILE` estimates the time. The figures are from the "
        "[showcase](../../results/reference/README.md). Validation scenarios have [their own page](../validation.md).",
    ]
    for folder, scenarios in groupby(list_shipped_scenarios(), lambda scenario: scenario.id.rpartition("/")[0]):
        if folder != VALIDATION:
            paragraphs.append(f"## `{folder}/`" if folder else "## Start here")
            paragraphs += [paragraph for scenario in scenarios for paragraph in _entry(scenario)]
    return joined(*paragraphs)


def _entry(scenario: ShippedScenario) -> Iterator[str]:
    yield f"### `{scenario.id}`"
    yield f"{escaped(scenario.question)} ([file](../../scenarios/{scenario.id}.yaml))"
    command = _choose_subcommand(scenario, scenario.path.read_text(encoding="utf-8"))
    yield f"```sh\nfeitian init --example {scenario.id}\nfeitian {command} {scenario.path.name}\n```"
    if scenario.outside_data:
        files = ", ".join(f"`{name}`" for name in scenario.outside_data)
        link = "[published data](../how-to/install.md#get-outside-data)"
        yield f"Add `--data DIR`. It needs {link} that is not shipped: {files}."
    for figure in sorted(REPOSITORY.glob(f"results/reference/{scenario.id}/figures/*.svg")):
        yield f"![The figure {figure.stem} of {scenario.id}](../../{figure.relative_to(REPOSITORY).as_posix()})"
