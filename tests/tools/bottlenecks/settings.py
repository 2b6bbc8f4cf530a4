"""Reads, scales and sets the keys of a scenario in plain data."""

import json
import re
from collections.abc import Iterator
from copy import deepcopy
from typing import Any

from feitian_sim.kernel.units import format_size, parse_size
from feitian_sim.runtime.lint import KeyPath, format_key_path
from feitian_sim.scenario.load import Loaded, load_text
from feitian_sim.scenario.resolved import dump_data
from feitian_sim.scenario.source.overrides import parse_key_path

Node = dict[str, Any]

_QUANTITY = re.compile(r"(\d+(?:\.\d+)?)\s*(\D+)")
#: The parameters of distributions that have the unit of their values.
_SCALES = ("value", "mean", "median", "low", "high", "scale")


def load_data(scenario: Node) -> Loaded:
    """Load a scenario. Raises ScenarioError if it is not valid."""
    return load_text(json.dumps(scenario))


def find_values(scenario: Node, key: str) -> dict[str, Any]:
    """Return the stated or default values of ``key`` by full key. A list without an index stands for all its items."""
    path = parse_key_path(key) or ()
    return dict(_walk(scenario, path, ())) or dict(_walk(dump_data(load_data(scenario).scenario), path, ()))


def _walk(node: Any, rest: KeyPath, path: KeyPath) -> Iterator[tuple[str, Any]]:
    if not rest:
        if node is not None:
            yield format_key_path(path), node
    elif isinstance(node, list):
        for index, item in enumerate(node):
            if rest[0] == index:
                yield from _walk(item, rest[1:], (*path, index))
            elif isinstance(rest[0], str):
                yield from _walk(item, rest, (*path, index))
    elif isinstance(node, dict) and rest[0] in node:
        yield from _walk(node[rest[0]], rest[1:], (*path, rest[0]))


def scale_value(value: Any, factor: float) -> Any:
    """Multiply a count (to at least 1), a number, a quantity such as ``20us``, or a distribution.

    A switch is on for a factor above 1. Raises ValueError for anything else.
    """
    if isinstance(value, bool):
        return factor > 1
    if isinstance(value, int):
        return max(1, round(value * factor))
    if isinstance(value, float):
        return value * factor
    if isinstance(value, dict) and value.keys() & _SCALES:
        return value | {name: scale_value(value[name], factor) for name in _SCALES if name in value}
    if isinstance(value, str) and value.endswith("B"):
        return format_size(max(1, round(parse_size(value) * factor)))
    if isinstance(value, str) and (match := _QUANTITY.fullmatch(value)):
        return f"{float(match[1]) * factor:.9f}".rstrip("0").rstrip(".") + match[2]
    raise ValueError(f"{value!r} is not a quantity")


def set_value(scenario: Node, key: str, value: Any) -> Node:
    """Return a copy of the scenario in which the full key ``key`` has this value."""
    changed = deepcopy(scenario)
    *parents, last = parse_key_path(key) or ()
    node: Any = changed
    for part in parents:
        node = node[part] if isinstance(part, int) else node.setdefault(part, {})
    node[last] = value
    return changed
