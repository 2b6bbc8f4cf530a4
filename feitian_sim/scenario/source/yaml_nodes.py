"""Converts a YAML node graph to plain data, recording the position of every key and value.

Alias expansion is limited, because a small alias bomb can expand enormously and a cycle would expand forever.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any

from ruamel.yaml.nodes import MappingNode, Node, ScalarNode, SequenceNode

from feitian_sim.kernel import limits
from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.runtime.lint import KeyPath, ScenarioProblems, format_key_path

_TAG = "tag:yaml.org,2002:"


@dataclass(slots=True)
class Source:
    """Plain data of a scenario, and the position of each part of it."""

    data: dict[str, Any]
    #: The position of each key (for an item of a list: of the item).
    keys: dict[KeyPath, Position] = field(default_factory=dict)
    #: The start position of each value.
    values: dict[KeyPath, Position] = field(default_factory=dict)
    #: The preset that it extends, also through other files; empty if none. That preset may extend another.
    preset: str = ""

    def key(self, path: KeyPath) -> Position:
        """Return the position of the key at ``path``, falling back to its nearest ancestor."""
        return self._find_nearest(path, self.keys)

    def locate_value(self, path: KeyPath) -> Position:
        """Return the position of the value at ``path``, falling back to its nearest ancestor."""
        return self._find_nearest(path, self.values)

    def extract_part(self, path: KeyPath) -> Source:
        """Return the mapping at ``path`` as a separate :class:`Source`, with key paths relative to it."""
        data, depth = self.data, len(path)
        for key in path:
            data = data[key]  # type: ignore[index]
        keys, values = (
            {known[depth:]: place for known, place in places.items() if known[:depth] == path}
            for places in (self.keys, self.values)
        )
        return Source(data, keys, {(): self.locate_value(path), **values})

    def _find_nearest(self, path: KeyPath, places: dict[KeyPath, Position]) -> Position:
        for length in range(len(path), -1, -1):
            place = places.get(path[:length])
            if place is not None:
                return place
        return self.values[()]

    def forget(self, path: KeyPath) -> None:
        """Drop the positions at and below ``path``."""
        for places in (self.keys, self.values):
            for known in [known for known in places if known[: len(path)] == path]:
                del places[known]


def index_values(data: Any, path: KeyPath = ()) -> dict[KeyPath, Any]:
    """Return the plain ``data`` at ``path`` and every value within it, by key path."""
    values = {path: data}
    if isinstance(data, dict | list):
        for part, value in data.items() if isinstance(data, dict) else enumerate(data):
            values |= index_values(value, (*path, part))
    return values


def create_error(position: Position, message: str) -> ScenarioProblems:
    """Return an exception for a single fatal problem."""
    return ScenarioProblems([Problem(position, message)])


def mark(name: str, place: Any) -> Position:
    """Convert a ruamel mark, which counts from 0, to a position."""
    return Position(name) if place is None else Position(name, place.line + 1, place.column + 1)


class Walk:
    """Converts YAML nodes to plain data, recording positions and expanding aliases within limits."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.keys: dict[KeyPath, Position] = {}
        self.values: dict[KeyPath, Position] = {}
        self.problems: list[Problem] = []
        self._count = 0
        self._open: list[Node] = []

    def convert_node(self, node: Node, path: KeyPath) -> Any:
        """Convert the YAML ``node`` at key path ``path`` to plain data."""
        position = mark(self.name, node.start_mark)
        self._spend(position)
        if any(node is outer for outer in self._open):
            raise create_error(position, "an alias (*name) contains itself")
        self.values[path] = position
        if isinstance(node, ScalarNode):
            self.values[path] = replace(position, text=str(node.value))
            return self._convert_scalar(node, path, position)
        if len(self._open) >= limits.ALIAS_DEPTH.maximum:
            raise create_error(position, limits.ALIAS_DEPTH.describe_excess(len(self._open) + 1))
        if str(node.tag) not in {f"{_TAG}map", f"{_TAG}seq"}:
            self._note(position, f"the tag {node.tag} is not allowed here: leave it out", path)
        self._open.append(node)
        try:
            return (
                self._convert_sequence(node, path)
                if isinstance(node, SequenceNode)
                else self._convert_mapping(node, path)
            )
        finally:
            self._open.pop()

    def _convert_sequence(self, node: SequenceNode, path: KeyPath) -> list[Any]:
        for index, item in enumerate(node.value):
            self.keys[*path, index] = mark(self.name, item.start_mark)
        return [self.convert_node(item, (*path, index)) for index, item in enumerate(node.value)]

    def _convert_mapping(self, node: Node, path: KeyPath) -> dict[str, Any]:
        result: dict[str, Any] = {}
        own: dict[str, Position] = {}
        for key_node, value_node in self._list_pairs(node):
            position = mark(self.name, key_node.start_mark)
            key = str(key_node.value)
            if key in own:
                first = f"line {own[key].line}, column {own[key].column}"
                message = f"{key!r} is given twice: it first appears in {first}"
                self._note(position, message, (*path, key))
                continue
            own[key] = position
            self.keys[*path, key] = position
            result[key] = self.convert_node(value_node, (*path, key))
        for inherited in self._list_merged_nodes(node):
            self._inherit(inherited, path, result)
        return result

    def _list_pairs(self, node: Node) -> Iterator[tuple[Node, Node]]:
        for key_node, value_node in node.value:
            if not isinstance(key_node, ScalarNode):
                self.problems.append(Problem(mark(self.name, key_node.start_mark), "a key must be plain text"))
            elif str(key_node.tag) != f"{_TAG}merge":
                yield key_node, value_node

    def _list_merged_nodes(self, node: Node) -> Iterator[Node]:
        for key_node, value_node in node.value:
            if not isinstance(key_node, ScalarNode) or str(key_node.tag) != f"{_TAG}merge":
                continue
            for part in value_node.value if isinstance(value_node, SequenceNode) else [value_node]:
                if isinstance(part, MappingNode):
                    yield part
                else:
                    self.problems.append(Problem(mark(self.name, part.start_mark), "<< needs a mapping (*name)"))

    def _inherit(self, node: Node, path: KeyPath, result: dict[str, Any]) -> None:
        if any(node is outer for outer in self._open):
            raise create_error(mark(self.name, node.start_mark), "an alias (*name) contains itself")
        self._spend(mark(self.name, node.start_mark))
        self._open.append(node)
        for key_node, value_node in self._list_pairs(node):
            key = str(key_node.value)
            if key not in result:
                self.keys[*path, key] = mark(self.name, key_node.start_mark)
                result[key] = self.convert_node(value_node, (*path, key))
        for inherited in self._list_merged_nodes(node):
            self._inherit(inherited, path, result)
        self._open.pop()

    def _convert_scalar(self, node: ScalarNode, path: KeyPath, position: Position) -> Any:
        tag = str(node.tag).removeprefix(_TAG)
        try:
            return _parse_tagged(tag, node.value)
        except ValueError:
            self._note(position, f"{node.value!r} is not of the type !!{tag}", path)
        except KeyError:
            self._note(position, f"the tag {node.tag} is not allowed here: leave it out", path)
        return node.value

    def _spend(self, position: Position) -> None:
        self._count += 1
        if self._count > limits.SCENARIO_VALUES.maximum:
            raise create_error(position, limits.SCENARIO_VALUES.describe_excess(self._count))

    def _note(self, position: Position, message: str, path: KeyPath) -> None:
        self.problems.append(Problem(position, message, format_key_path(path)))


def _parse_tagged(tag: str, text: str) -> Any:
    if tag in {"str", "timestamp"}:
        return text
    if tag == "null":
        return None
    if tag == "bool":
        return text.lower() in {"true", "yes", "on"}
    if tag == "int":
        return _parse_integer(text)
    if tag == "float":
        return float(re.sub(r"\.(inf|nan)$", r"\1", text.lower().replace("_", "")))
    raise KeyError(tag)


def _parse_integer(text: str) -> int:
    plain = text.replace("_", "").lower()
    base = {"0x": 16, "0o": 8, "0b": 2}.get(plain.lstrip("+-")[:2], 10)
    return int(plain, base)
