"""Applies ``--set a.b[2].c=VALUE`` options, which override any scenario key from the command line.

The value is YAML. Optional sections that the file leaves out are created as needed. An index one past the end of a list
appends to the list. A key that contains a dot is written ``sweep['pangu.placement']``. The key is validated with the rest
of the scenario, and its problems read ``--set key: message``.

An override is one more layer (see :mod:`feitian_sim.kernel.settings.merge`): ``a.b=3`` is the same as ``a: {b: 3}`` in a
file. Only an override can reach into a list, or set one field of a mapping that is one value.
"""

import json
import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from pydantic import BaseModel

from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.kernel.settings.merge import KIND, PRESET, REPLACE, mark_replacement, merge, merge_keys
from feitian_sim.kernel.settings.value_errors import describe
from feitian_sim.runtime.lint import KeyPath, ScenarioProblems, format_key_path
from feitian_sim.scenario.source.layers import KeySchema, apply_layer, merge_layer
from feitian_sim.scenario.source.parse import parse
from feitian_sim.scenario.source.yaml_nodes import Source, index_values

_PART = re.compile(r"\.?(?P<name>[A-Za-z_][\w-]*)|\[(?P<index>\d+)\]|\[(?P<quote>['\"])(?P<text>.+?)(?P=quote)\]")


def split(text: str) -> tuple[KeyPath, Any]:
    """Parse ``"a.b[2]=3"`` into ``(("a", "b", 2), 3)``. Raises ScenarioProblems."""
    name, equals, value = text.partition("=")
    if not equals or not name.strip():
        raise _create_error(text, "write key=value, for example cluster.racks=20")
    path = parse_key_path(name)
    if path is None:
        raise _create_error(name, "not a key: write, for example, pangu.replicas or faults[0].at")
    try:
        source, problems = parse(value, _place(name).file)
    except ScenarioProblems as error:
        raise _create_error(name, error.problems[0].message) from None
    if problems:
        raise _create_error(name, problems[0].message)
    return path, source.data


def parse_key_path(name: str) -> KeyPath | None:
    """Parse ``"a.b[2]"`` into ``("a", "b", 2)``, or return None if the text is not a valid key."""
    path: list[str | int] = []
    position, text = 0, name.strip()
    while position < len(text):
        part = _PART.match(text, position)
        if part is None or (not path and text[0] in ".["):
            return None
        path.append(int(part["index"]) if part["index"] else part["name"] or part["text"])
        position = part.end()
    return tuple(path) or None


def format_replacement(key: str, value: Any) -> str:
    """Return the override that sets ``key`` to exactly the plain ``value``, without merging."""
    return f"{key}={json.dumps(mark_replacement(value), ensure_ascii=False)}"


def index_overrides(overrides: Iterable[str]) -> dict[KeyPath, Any]:
    """Return every value that the overrides state, by key path, also those within mappings. Raises ScenarioProblems."""
    stated: dict[KeyPath, Any] = {}
    for path, value in map(split, overrides):
        stated |= index_values(value, path)
    return stated


def list_set_paths(path: KeyPath, value: Any, model: type[BaseModel]) -> Iterator[KeyPath]:
    """Yield the paths whose values the override of ``path`` with ``value`` may replace, in a scenario of ``model``."""
    schema = KeySchema(model, path)
    parent = KeySchema(model, path[:-1])
    key = str(path[-1])
    if isinstance(value, dict) and not schema.is_one_value(value):
        selects = any(selector in value and schema.is_selector(selector) for selector in (KIND, PRESET))
        if not selects and value.get(REPLACE) is not True:
            for name in filter(lambda name: name != REPLACE, value):
                yield from list_set_paths((*path, name), value[name], model)
            return
    edits_item = key == KIND and any(isinstance(part, int) for part in path)
    if key == REPLACE or (key in (KIND, PRESET) and parent.is_selector(key) and not edits_item):
        yield parent.path
        return
    yield path
    if alternative := parent.find_alternative(key):
        yield (*parent.path, alternative)


def apply(source: Source, overrides: Iterable[str], model: type[BaseModel]) -> list[Problem]:
    """Apply each ``key=value`` to ``source``, a scenario of ``model``. Return the problems of those that do not fit."""
    problems: list[Problem] = []
    settings: list[tuple[KeyPath, Any]] = []
    for override in overrides:
        try:
            settings.append(split(override))
        except ScenarioProblems as error:
            problems += error.problems
    for path, value in order_settings(settings):
        try:
            put(source, path, value, model)
        except ScenarioProblems as error:
            problems += error.problems
    return problems


def order_settings(settings: Iterable[tuple[KeyPath, Any]]) -> list[tuple[KeyPath, Any]]:
    """Move each ``a.kind`` before the ``a.option`` that it would drop: as in a mapping, their order does not matter."""
    ordered: list[tuple[KeyPath, Any]] = []
    for path, value in settings:
        position = len(ordered)
        if path[-1] in (KIND, PRESET, REPLACE):
            section = path[:-1]
            for index, (earlier, _) in reversed(list(enumerate(ordered))):
                if path[: len(earlier)] == earlier or earlier == (*section, REPLACE):
                    break
                if earlier[: len(section)] == section:
                    position = index
        ordered.insert(position, (path, value))
    return ordered


def put(source: Source, path: KeyPath, value: Any, model: type[BaseModel]) -> None:
    """Apply the layer that has only the plain ``value`` at ``path``. Raises ScenarioProblems."""
    existing = index_values(source.data)
    ancestors = (path[:depth] for depth in range(1, len(path)))
    created = [ancestor for ancestor in ancestors if existing.get(ancestor) is None]
    places = dict.fromkeys([*created, *index_values(value, path)], _place(format_key_path(path)))
    layer = _build_layer(source.data, path, value, KeySchema(model))
    apply_layer(source, Source(layer, places, places), model)


def merge_value(data: dict[str, Any], path: KeyPath, value: Any, model: type[BaseModel]) -> dict[str, Any]:
    """Return the plain ``data`` as :func:`put` leaves it, without the cost of positions. Raises ScenarioProblems."""
    return merge_layer(data, _build_layer(data, path, value, KeySchema(model)), model)


def _build_layer(base: Any, path: KeyPath, value: Any, schema: KeySchema) -> Any:
    """Return the layer over ``base``, which is at ``schema.path``, that has ``value`` at ``path``."""
    depth = len(schema.path)
    if depth == len(path):
        return value
    part = path[depth]
    inner = schema.enter(part)
    if isinstance(part, int):
        items = [] if base is None else base
        _check_fits(items, part, path, depth)
        item = items[part] if part < len(items) else None
        changed = merge(item, _build_layer(item, path, value, inner), inner)
        return [*items[:part], changed, *items[part + 1 :]]
    written = base
    if base is None or (not isinstance(base, dict | list) and (schema.expand(base) or schema.accepts_key(part))):
        base = {}
    _check_fits(base, part, path, depth)
    layer = {part: _build_layer(base.get(part), path, value, inner)}
    if schema.is_layer:
        is_whole = depth + 1 == len(path) and KeySchema(schema.model, parse_key_path(part) or ()).is_one_value(value)
        return base | {part: merge(None if is_whole else base.get(part), layer[part])}
    if part == KIND and any(isinstance(outer, int) for outer in schema.path):
        # `faults[0].kind` edits an item, whose time and target no layer below could supply.
        layer = base | layer
    return merge_keys(written, layer, schema) if schema.is_one_value(written) else layer


def _check_fits(container: Any, part: str | int, path: KeyPath, depth: int) -> None:
    name, whole = format_key_path(path[:depth]), format_key_path(path)
    if isinstance(part, str) and not isinstance(container, dict):
        raise _create_error(whole, f"{name} is {describe(container)}, not a mapping with a key {part!r}")
    if isinstance(part, int) and not isinstance(container, list):
        raise _create_error(whole, f"{name} is {describe(container)}, not a list with an item {part}")
    if isinstance(part, int) and part > len(container):
        raise _create_error(whole, f"{name} has {len(container)} items, so there is no {name}[{part}]; they count from 0")


def locate_override(override: str) -> Position:
    """Return the position that the problems of ``key=value`` have."""
    name = override.partition("=")[0]
    path = parse_key_path(name)
    return _place(format_key_path(path) if path else name)


def _place(name: str) -> Position:
    return Position(f"--set {name.strip()}")


def _create_error(name: str, message: str) -> ScenarioProblems:
    return ScenarioProblems([Problem(_place(name), message, name)])


def split_axes(settings: Sequence[str], varied: Sequence[str] = ()) -> tuple[tuple[str, ...], dict[str, tuple[str, ...]]]:
    """Split a sweep's ``--set`` options into single-value settings and axes with comma-separated values.

    A comma within brackets, braces or quotes belongs to its value. Further values for the key of an axis are added to
    it. Each of ``varied`` is an axis, even with one value. Raises ScenarioProblems.
    """
    single: list[str] = []
    axes: dict[str, tuple[str, ...]] = {}
    for setting in (*settings, *varied):
        key, equals, text = setting.partition("=")
        if not equals or not key.strip():
            raise _create_error(setting, "write key=value, or an axis as key=value,value")
        values = _split_at_top_level(text)
        if len(values) == 1 and key.strip() not in axes and setting not in varied:
            single.append(setting)
            continue
        if not all(values):
            raise _create_error(key, f"the axis {text!r} has an empty value")
        earlier = axes.get(key.strip(), ())
        axes[key.strip()] = (*earlier, *(value for value in values if value not in earlier))
    return tuple(single), axes


def _split_at_top_level(text: str) -> list[str]:
    parts, depth, quote = [""], 0, ""
    for letter in text:
        if quote:
            quote = "" if letter == quote else quote
        elif letter in "'\"":
            quote = letter
        elif letter in "[{":
            depth += 1
        elif letter in "]}":
            depth -= 1
        if letter == "," and depth == 0 and not quote:
            parts.append("")
        else:
            parts[-1] += letter
    return [part.strip() for part in parts]
