"""Reference pages from the functions behind ``feitian explain`` and ``feitian list``."""

import posixpath
from collections.abc import Iterable, Iterator
from dataclasses import replace
from functools import cache
from itertools import groupby

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario.invariants import list_invariants
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.reference.explain import (
    Explanation,
    _explain_key,
    explain,
    explain_model,
    explain_options,
    list_scenario_keys,
)
from feitian_sim.scenario.reference.glossary import CHOICES
from feitian_sim.scenario.reference.schema import build_scenario_schema

from .commands import render_commands
from .design_table import render_design_table
from .limits import render_limits
from .markup import definition, escaped, joined, labelled
from .plugins import render_api, render_components, render_types

#: Sections that are lists of many kinds, and their pages.
_LISTS = {"faults": "faults", "load": "loads"}


def pages() -> dict[str, str]:
    """The Markdown of each page by its path below docs/reference/, without ``.md``."""
    tree = _KeyTree()
    sections = [key for key in list_scenario_keys() if key not in _LISTS and _children(_explain_key(key))]
    return {
        "faults": tree.kinds_page("faults", "Faults", "feitian list faults"),
        "loads": tree.kinds_page("load", "Loads", "feitian list workloads"),
        **{f"keys/{key}": joined(*tree.section(_explain_key(key), 1)) for key in sections},
        "keys": _keys_page(sections),
        "metrics": _metrics_page(),
        "design-table": render_design_table(),
        "limits": render_limits(),
        "invariants": _invariants_page(),
        "policies": _policies_page(),
        "components": render_components(),
        "plugin-types": render_types(),
        "python-api": render_api(),
        "commands": render_commands(),
    }


def _facts(key: Explanation) -> dict[str, str]:
    return {"Type": key.type, "Default": "" if key.default == "see below" else key.default, "Allowed": key.allowed}


def _entry(key: Explanation) -> str:
    return definition(key.key.rpartition(".")[2], key.description, _facts(key))


@cache
def _children(key: Explanation) -> list[Explanation]:
    """The keys or kinds directly below a key. ``NAME`` stands for the names that the user gives in a mapping."""
    if any(not name.startswith("NAME.") for name, _ in key.inside) or "a mapping" not in key.type:
        return [_explain_key(f"{key.key}.{name}") for name, _ in key.inside]
    try:
        item = _explain_key(f"{key.key}.NAME")
    except ScenarioError:
        return []
    return [item] if item.inside else []


def _relative(key: Explanation) -> Explanation:
    """The explanation without its place in the scenario, for comparison with others."""
    return replace(key, key=key.key.rpartition(".")[2])


class _KeyTree:
    """Writes nested keys. A mapping that occurs again (a distribution, a target) links to its first occurrence."""

    def __init__(self) -> None:
        self._first: dict[tuple[Explanation, ...], str] = {}

    def section(self, key: Explanation, level: int, omit: Iterable[Explanation] = ()) -> Iterator[str]:
        """The paragraphs for a key and all keys below it, except the direct children in ``omit``."""
        yield f"{'#' * level} `{key.key}`"
        yield escaped(key.description)
        yield labelled(_facts(key)) if key.type != "a mapping" else ""
        yield from self._entries([child for child in _children(key) if _relative(child) not in omit], level)

    def _entries(self, children: list[Explanation], level: int) -> Iterator[str]:
        nested = []
        for child in children:
            below = tuple(map(_relative, _children(child)))
            if not below:
                yield _entry(child)
                continue
            first = self._first.setdefault(below, child.key)
            if first == child.key:
                nested.append(child)
            yield f"{_entry(child)} · *Keys:* [`{first}`]({_link_heading(first, origin=child.key)})"
        for child in nested:
            yield from self.section(child, min(level + 1, 3))

    def kinds_page(self, section: str, title: str, command: str) -> str:
        """The page of a list whose items have a ``kind``."""
        self._first[tuple(map(_relative, _children(_explain_key(section))))] = section
        kinds = sorted(_children(_explain_key(section)), key=lambda kind: kind.key)
        of_kind = [set(map(_relative, _children(kind))) for kind in kinds]
        common = [child for child in _children(kinds[0]) if all(_relative(child) in own for own in of_kind)]
        omit = set(map(_relative, common))
        return joined(
            f"# {title}",
            f"The items of a scenario's list `{section}`. Each has a `kind`, which is the last part of its heading here. "
            f"In a terminal: `{command}` and `feitian explain {section}.KIND`.",
            "## Keys of every kind" if common else "",
            *self._entries([_explain_key(f"{section}.{_relative(child).key}") for child in common], 2),
            *(paragraph for kind in kinds for paragraph in self.section(kind, 2, omit)),
        )


def _find_page(key: str) -> str:
    section = _part(key)
    return f"/{_LISTS[section]}.md" if section in _LISTS else f"/keys/{section}.md"


def _link_heading(key: str, *, origin: str) -> str:
    """Return the link to the heading of ``key`` from the page of the key ``origin``."""
    page = posixpath.relpath(_find_page(key), posixpath.dirname(_find_page(origin)))
    return page if key in _LISTS else f"{page}#{key.lower().replace('.', '')}"


def _keys_page(sections: list[str]) -> str:
    targets = {key: f"keys/{key}" for key in sections} | _LISTS
    return joined(
        "# Scenario keys",
        "The top-level keys of a scenario file. A key's type gives its unit, and its description gives the source of its "
        "default. In a terminal: `feitian explain KEY`.",
        *(
            _entry(_explain_key(key)) + (f" · *Keys:* [`{key}`]({targets[key]}.md)" if key in targets else "")
            for key in list_scenario_keys()
        ),
        # The loader resolves this key before the model sees the scenario, so only the schema describes it.
        definition("extends", build_scenario_schema()["properties"]["extends"]["description"], {}),
    )


def _metrics_page() -> str:
    paragraphs = [
        "# Metrics",
        "The numbers in a run's summary, for use in `expect` and `show`. A metric with statistics is named with one of "
        "them, as in `pangu.read_latency_s.p99`. In a terminal: `feitian list metrics` and `feitian explain METRIC`.",
    ]
    for part, metrics in groupby(
        sorted(build_metric_table(), key=lambda metric: metric.id), lambda metric: _part(metric.id)
    ):
        paragraphs.append(f"## `{part}`")
        for metric in metrics:
            facts = {
                "Unit": explain(metric.id).unit,
                "Statistics": ", ".join(metric.statistic_names),
                "Needs": ", ".join(f"`{key}`" for key in metric.needs),
            }
            paragraphs.append(definition(metric.id, metric.definition, facts))
    return joined(*paragraphs)


def _part(name: str) -> str:
    return name.partition(".")[0]


def _invariants_page() -> str:
    paragraphs = [
        "# Invariants",
        "What `feitian check` verifies. Safety invariants must hold at all times, and recovery invariants after the "
        "faults have ended. An id is accepted wherever a name is. In a terminal: `feitian list invariants` and "
        "`feitian explain ID`.",
    ]
    for part, invariants in groupby(sorted(list_invariants(), key=lambda item: item.name), lambda item: _part(item.name)):
        paragraphs.append(f"## `{part}`")
        for item in invariants:
            kind = "recovery" if item.when == "liveness" else "safety"
            facts = {"Id": item.id, "Kind": kind, "To have it checked": item.suggest_remedy()}
            paragraphs.append(definition(item.name, item.claim, facts))
    return joined(*paragraphs)


def _policies_page() -> str:
    paragraphs = [
        "# Policies",
        "The built-in policies, by the key that selects them. Write the name alone, or `{kind: NAME, OPTION: VALUE}`. "
        "`file.py:Class` selects a class of your own; the [Python API](python-api.md#policies) has the base classes. "
        "In a terminal: `feitian list policies` and `feitian explain NAME`.",
    ]
    for key, table in CHOICES.items():
        paragraphs.append(f"## `{key}`")
        for name, model in table.items():
            paragraphs += [f"### `{name}`", escaped(explain_model(name, model, "").description)]
            paragraphs += map(_entry, explain_options(model))
    return joined(*paragraphs)
