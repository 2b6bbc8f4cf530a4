"""Values for any node of the scenario's JSON Schema: typical ones, and boundaries.

Nothing here lists keys, so a new key is fuzzed as soon as its model declares it. The exception is a string that names
something else in the scenario, which the schema cannot express: :attr:`Values.references` has those by key.
"""

import re
from collections.abc import Iterator, Sequence
from functools import cache
from typing import Any

from hypothesis import strategies as st

from feitian_sim.kernel.units import parse_bandwidth, parse_duration, parse_frequency, parse_ratio, parse_size
from feitian_sim.scenario.reference.schema import build_scenario_schema
from feitian_sim.scenario.subsystems import SUBSYSTEMS

Node = dict[str, Any]
KeyPath = tuple[str | int, ...]

#: The share of values that are boundaries, in percent.
_BOUNDARY_PERCENT = 35
#: Typical values are the default times one of these.
_FACTORS = (0.5, 2, 0.1, 10, 0.9, 3)
#: The schema identifies the unit of a string by its first example.
_UNITS = {"10s": "time", "64MiB": "size", "2/s": "frequency", "10Gbit/s": "bandwidth", "40%": "share"}
_BOUNDARIES = {
    "time": ("0s", "0s", "1ns", "1us", "1ms", "1d", "100year", "1000year"),
    "size": ("0B", "0B", "1B", "1023B", "4097B", "1TB", "1000PB"),
    "frequency": ("0/s", "1/year", "1%/year", "1000/s", "1000000/s"),
    "bandwidth": ("0B/s", "1B/s", "1kB/s", "1000TB/s"),
    "share": ("0%", "100%", "0.0001%", "99.99%"),
}
#: For strings that are one of several things, such as a count or a share.
_UNTYPED = (0, 1, 2, "0%", "10%", "50%", "100%", "1s")
#: Keys that name files, code or scripts, whose contents the schema does not describe.
_EXTERNAL = frozenset(("file", "trace", "machine_list", "script"))
_EXTERNAL_KINDS = frozenset(("file", "own"))
_POLICIES = {choice.key: choice.table for subsystem in SUBSYSTEMS for choice in subsystem.choices}


@cache
def schema() -> Node:
    """The JSON Schema of a scenario, generated from the models."""
    return build_scenario_schema()


def variants(node: Node, definitions: Node) -> list[Node]:
    """The alternatives of a node without ``null``, with references resolved; each inherits the node's annotations."""
    if "$ref" in node:
        return variants(definitions[node["$ref"].rpartition("/")[2]], definitions)
    alternatives = node.get("anyOf") or node.get("oneOf")
    if alternatives is None:
        return [] if node.get("type") == "null" else [node]
    inherited = {key: node[key] for key in ("default", "examples", "description") if key in node}
    return [inherited | found for alternative in alternatives for found in variants(alternative, definitions)]


def kind_of(node: Node) -> str | None:
    """The tag of a variant that has exactly one."""
    kind: str | None = node.get("properties", {}).get("kind", {}).get("const")
    return kind


@cache
def kinds(section: str) -> dict[str, Node]:
    """The variants of the items of ``load``, ``faults`` or ``operations``, by kind."""
    items = variants(schema()["properties"][section]["items"], schema()["$defs"])
    return {kind: node for node in items if (kind := kind_of(node))}


class Values:
    """Draws values for one scenario that lasts ``duration_ns``."""

    def __init__(self, draw: st.DrawFn, duration_ns: int) -> None:
        self._draw = draw
        self._definitions = dict(schema()["$defs"])
        self.duration_ns = duration_ns
        #: The values that exist in this scenario for keys that refer to something, by the last part of the key.
        self.references: dict[str, Sequence[Any]] = {}

    def pick[T](self, choices: Sequence[T]) -> T:
        """One of ``choices``."""
        # Hypothesis mixes constants of the project's code into ranges beyond 100, so that edits would change the cases.
        index = self._draw(st.integers(0, min(len(choices), 100) - 1))
        if len(choices) > 100:
            index = (index + 100 * self._draw(st.integers(0, 99))) % len(choices)
        return choices[index]

    def chance(self, percent: int) -> bool:
        """True in this share of the cases."""
        return self._draw(st.integers(0, 99)) >= 100 - percent

    def time(self, *shares: float) -> str:
        """One of these shares of the scenario's duration."""
        return f"{round(self.duration_ns * self.pick(shares) / 1e6)}ms"

    def value(self, node: Node, path: KeyPath, *, typical: bool = False) -> Any:
        """A value for the key at ``path``; ``typical`` excludes boundaries."""
        key = next(part for part in reversed(path) if isinstance(part, str))
        found = [variant for variant in variants(node, self._definitions) if not _is_external(variant)]
        if (policies := _POLICIES.get(".".join(map(str, path)))) and found[0].get("type") != "array":
            return self.policy(policies, path)
        if key == "target" and any("properties" in variant for variant in found):
            return {"machine": self.pick(self.references["machine"])}
        if self.references.get(key) and any(_is_name(variant) for variant in found) and self.chance(90):
            return self.pick(self.references[key])
        constant = next((variant for variant in found if "value" in variant.get("properties", ())), None)
        if constant is not None and kind_of(constant) == "constant" and (typical or self.chance(60)):
            # The short form of a distribution.
            return self.value(constant["properties"]["value"] | {"default": node.get("default")}, path, typical=typical)
        # A list of types marks a short form, whose syntax the schema does not give.
        variant = self.pick([variant for variant in found if not isinstance(variant.get("type"), list)] or found or [{}])
        return self._of_variant(variant, path, typical or not self.chance(_BOUNDARY_PERCENT))

    def policy(self, policies: Any, path: KeyPath) -> Any:
        """The id of a policy, or the policy with one of its options."""
        name = self.pick(list(policies))
        if self.chance(50):
            return name
        node = policies[name].model_json_schema()
        self._definitions |= node.get("$defs", {})
        options = [key for key in node["properties"] if key != "kind"]
        keys = [*node.get("required", ()), *([self.pick(options)] if options else ())]
        return {"kind": name} | {key: self.value(node["properties"][key], (*path, key)) for key in keys}

    def required(self, node: Node, path: KeyPath, given: Node | None = None, *, typical: bool = True) -> Node:
        """An object with the ``given`` keys and all others that its schema requires."""
        found = ({"kind": kind_of(node)} if kind_of(node) else {}) | (given or {})
        for key in node.get("required", ()):
            if key not in found:
                found[key] = self.value(node["properties"][key], (*path, key), typical=typical)
        return found

    def slots(self, node: Node, value: Any, path: KeyPath) -> Iterator[tuple[KeyPath, Node]]:
        """Every key that can be set at or below ``path``, given its present ``value``, with its schema."""
        found = variants(node, self._definitions)
        if isinstance(value, list):
            for array in (variant for variant in found if "items" in variant):
                for index, item in enumerate(value):
                    yield from self.slots(array["items"], item, (*path, index))
            return
        objects = [variant for variant in found if "properties" in variant]
        if isinstance(value, dict):
            matching = [variant for variant in objects if set(value) <= set(variant["properties"])]
            objects = [variant for variant in matching if kind_of(variant) in (None, value.get("kind", kind_of(variant)))]
        else:
            objects = [variant for variant in objects if value is None and not variant.get("required")]
        if objects:
            for key, inner in objects[0]["properties"].items():
                if key not in _EXTERNAL and key not in ("kind", "name"):
                    below = list(self.slots(inner, (value or {}).get(key), (*path, key)))
                    if not below or len(variants(inner, self._definitions)) > 1:
                        yield (*path, key), inner
                    yield from below
        elif isinstance(value, dict):
            for mapping in (variant for variant in found if isinstance(variant.get("additionalProperties"), dict)):
                for key, item in value.items():
                    yield from self.slots(mapping["additionalProperties"], item, (*path, key))

    def _of_variant(self, node: Node, path: KeyPath, typical: bool) -> Any:
        if "const" in node:
            return node["const"]
        if "enum" in node:
            return self.pick(node["enum"])
        if unit := _unit(node):
            return self._quantity(unit, node.get("default")) if typical else self.pick(_BOUNDARIES[unit])
        match node.get("type"):
            case "boolean":
                return not node["default"] if isinstance(node.get("default"), bool) else self.chance(50)
            case "integer" | "number":
                return self._number(node, typical)
            case "array" if "prefixItems" in node:
                return [self.value(item, (*path, 0), typical=typical) for item in node["prefixItems"]]
            case "array":
                count = min(node.get("minItems", 0) + self.pick((1, 2) if typical else (0, 1)), node.get("maxItems", 9))
                items = [self.value(node["items"], (*path, index), typical=typical) for index in range(count)]
                return _ascending(items)
            case "object" if "items" in node.get("properties", {}).get("between", ()):
                bound = node["properties"]["between"]["items"]
                bounds = _ascending(list({self.value(bound, path, typical=typical): None for _ in range(4)}))
                return {"between": [bounds[0], bounds[-1]]}
            case "object" if "properties" in node:
                return self.required(node, path, typical=typical)
            case "object" if isinstance(node.get("additionalProperties"), dict):
                name = self.pick(self.references.get(f"{path[-1]}.*") or ("extra",))
                return {name: self.value(node["additionalProperties"], (*path, name), typical=typical)}
            case "object":
                return {}
        return self._text(node)

    def _text(self, node: Node) -> Any:
        if node.get("examples"):
            return self.pick(node["examples"])
        if "pattern" in node:
            return next((text for text in ("extra", "1.1") if re.search(node["pattern"], text)), "extra")
        # Descriptions list the legal names of a string that is validated by code.
        listed = re.search(r"((?:[a-z0-9-]+, )+(?:or )?[a-z0-9-]+)", node.get("description", ""))
        if listed and isinstance(node.get("default"), str) and node["default"] in listed[1]:
            return self.pick(re.split(r", (?:or )?", listed[1]))
        return self.pick(_UNTYPED) if isinstance(node.get("type"), list) else "extra"

    def _quantity(self, unit: str, default: Any) -> str:
        parse, suffix = {
            "time": (parse_duration, "ns"),
            "size": (parse_size, "B"),
            "bandwidth": (parse_bandwidth, "bit/s"),
            "frequency": (parse_frequency, "/s"),
        }.get(unit, (None, ""))
        scaled = round(parse(default) * self.pick(_FACTORS)) if parse and isinstance(default, str) else 0
        # A time that is longer than the run would never be reached.
        if scaled and (unit != "time" or scaled < self.duration_ns):
            return f"{scaled}{suffix}"
        if unit == "time":
            return self.time(0.1, 0.002, 0.02, 0.3, 0.6, 1)
        if unit == "frequency":
            return f"{self.pick((5, 1, 30)) * 86400e9 / self.duration_ns:f}/d"
        typical = {"size": ("64KiB", "1kB", "1MiB", "20MB"), "bandwidth": ("100MB/s", "1MB/s", "40Gbit/s")}
        return self.pick(typical.get(unit, ("50%", "5%", "90%")))

    def _number(self, node: Node, typical: bool) -> int | float:
        is_whole = node["type"] == "integer"
        step = 1 if is_whole else 1e-9
        low = node["exclusiveMinimum"] + step if "exclusiveMinimum" in node else node.get("minimum", -1)
        high = node["exclusiveMaximum"] - step if "exclusiveMaximum" in node else node.get("maximum", 10**12)
        default = node.get("default")
        if not typical:
            # Counts allocate objects, so a large one only measures this machine.
            value = self.pick((low, low, 0, 1, low + 1, min(high, max(200, 10 * (default or 0))) if is_whole else high))
        elif isinstance(default, int | float) and default:
            value = default * self.pick(_FACTORS)
        else:
            value = self.pick((2, 1, 3, 5) if is_whole or high > 1 else (0.5, 0.1, 0.9))
        value = min(max(value, low), high)
        return round(value) if is_whole else float(value)


def _unit(node: Node) -> str | None:
    examples = node.get("examples")
    return _UNITS.get(examples[0]) if examples and isinstance(examples[0], str) else None


def _is_name(node: Node) -> bool:
    return "string" in node.get("type", ()) and "enum" not in node and not _unit(node)


def _is_external(node: Node) -> bool:
    tag = node.get("properties", {}).get("kind", {})
    return kind_of(node) in _EXTERNAL_KINDS or "pattern" in tag or bool(_EXTERNAL & set(node.get("required", ())))


def _ascending(items: list[Any]) -> list[Any]:
    """Sorted if they are quantities of one unit, since ranges and edges must be."""
    for parse in (parse_ratio, float, parse_duration, parse_size, parse_bandwidth):
        try:
            return sorted(items, key=lambda item: parse(str(item)))
        except ValueError:
            continue
    return items
