"""Replaces former names (:mod:`.renamed`) in the scenario of a results folder that an earlier version wrote.

A user's own file is never upgraded: there an old name is an error that gives the new one.
"""

from __future__ import annotations

import re
from typing import Any

from pydantic import BaseModel, ValidationError

from feitian_sim.scenario.renamed import METRICS, POLICY_OPTIONS, REMOVED, new_name, new_operation
from feitian_sim.scenario.source.schema_walk import field_names, locate


def upgrade(data: dict[str, Any], model: type[BaseModel]) -> None:
    """Rename old keys, policy options, scripted operations and metric ids in ``data``, in place; drop removed keys."""
    for path in REMOVED:
        _drop_key(data, path)
    for key in ("expect", "expected_failures", "show", "validation"):
        if key in data:
            data[key] = _with_new_metrics(data[key])
    for load in _mappings(data.get("load")):
        for step in _mappings(load.get("script")):
            if new := new_operation(str(load.get("kind")), str(step.get("op"))):
                step["op"] = new
    for section in _mappings(list(data.values())):
        for policy in _mappings(list(section.values())):
            for option in list(policy):
                if new := POLICY_OPTIONS.get(f"{policy.get('kind')}.{option}"):
                    policy[new] = policy.pop(option)
    try:
        model.model_validate(data)
    except ValidationError as error:
        unknown = [locate(model, data, found["loc"]) for found in error.errors() if found["type"] == "extra_forbidden"]
        for place in unknown:
            parent: Any = data
            for part in place.path[:-1]:
                parent = parent[part]
            old = str(place.path[-1])
            allowed = [name for branch in place.parents if branch.model for name in field_names(branch.model)]
            if (new := new_name(old, allowed)) and not place.rest and old in parent and new not in parent:
                parent[new] = parent.pop(old)


def _drop_key(data: dict[str, Any], path: str) -> None:
    """Delete the key at a dotted path, if it is there."""
    key, _, rest = path.partition(".")
    if not rest:
        data.pop(key, None)
    elif isinstance(data.get(key), dict):
        _drop_key(data[key], rest)


def _mappings(items: Any) -> list[dict[str, Any]]:
    """Return the mappings in a list. The data is not validated yet, so ``items`` may be anything."""
    return [item for item in items if isinstance(item, dict)] if isinstance(items, list) else []


def _with_new_metrics(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _with_new_metrics(item) for key, item in value.items()}
    if isinstance(value, list):
        return [_with_new_metrics(item) for item in value]
    if isinstance(value, str):
        return re.sub(r"\b\w+\.\w+", lambda name: METRICS.get(name[0], name[0]), value)
    return value
