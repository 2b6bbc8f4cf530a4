"""Validates data against the committed JSON Schema, as an editor does."""

import json
from collections.abc import Iterator
from functools import cache
from typing import Any

import pytest

from feitian_sim.scenario.source.parse import parse
from tests.tools.digests import SCENARIOS


@cache
def read_schema() -> dict[str, Any]:
    """Return the committed schema. The result is shared: do not change it."""
    schema: dict[str, Any] = json.loads((SCENARIOS / "feitian.schema.json").read_text(encoding="utf-8"))
    return schema


def list_schema_errors(text: str) -> list[str]:
    """Return the JSON paths at which the schema rejects a YAML text."""
    return [error.json_path for error in _create_validator().iter_errors(parse(text, "scenario")[0].data)]


@cache
def _create_validator() -> Any:
    """Return a draft 7 validator that skips the branches of a ``oneOf`` for other kinds, which could only fail."""
    jsonschema = pytest.importorskip("jsonschema")
    check_one_of = jsonschema.Draft7Validator.VALIDATORS["oneOf"]

    def check_own_kind(validator: Any, branches: list[Any], instance: Any, schema: Any) -> Iterator[Any]:
        if isinstance(instance, dict) and "kind" in instance:
            branches = [branch for branch in branches if _admits_kind(branch, instance["kind"])]
        yield from check_one_of(validator, branches, instance, schema)

    return jsonschema.validators.extend(jsonschema.Draft7Validator, {"oneOf": check_own_kind})(read_schema())


def _admits_kind(branch: dict[str, Any], kind: object) -> bool:
    if "$ref" in branch:
        branch = read_schema()["$defs"][branch["$ref"].removeprefix("#/$defs/")]
    return bool(branch.get("properties", {}).get("kind", {}).get("const", kind) == kind)
