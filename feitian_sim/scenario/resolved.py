"""Produces the resolved scenario, with defaults, extended files and overrides written out, and its hash.

The resolved dump is itself a scenario and loads to the same model. The hash identifies results. It covers everything that
determines them, including the contents of the files that the scenario names.

A run may therefore depend only on the model's values, never on which keys the user wrote explicitly. A preset, or a
default that depends on another key, is expanded by a validator with ``mode="before"``.
"""

import io
import json
import re
from collections.abc import Iterator, Mapping
from hashlib import sha256
from typing import Any

from pydantic import BaseModel
from ruamel.yaml import YAML

from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel.settings.merge import KIND, PRESET
from feitian_sim.kernel.settings.types import FileOrKeys
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.source.overrides import format_replacement

_HASH_DIGITS = 8
#: A key that can be a part of a dotted path.
_NAME = re.compile(r"[a-z][a-z0-9_]*")
#: Fields in which an absent key inherits a value from elsewhere, so that null must be written.
_INHERITING = ((ClusterConfig, "machines"),)


def dump_data(scenario: Scenario) -> dict[str, Any]:
    """The scenario as plain data with units; keys that are absent by default are left out."""
    found = _prune(scenario, scenario.model_dump(mode="json", by_alias=True))
    assert isinstance(found, dict)
    return found


def format_yaml(data: Mapping[str, Any]) -> str:
    """Resolved data as YAML."""
    yaml = YAML(typ="safe", pure=True)
    yaml.default_flow_style = False
    yaml.sort_base_mapping_type_on_output = False  # type: ignore[assignment]
    yaml.width = 110
    yaml.allow_unicode = True
    text = io.StringIO()
    yaml.dump(data, text)
    return text.getvalue()


def hash_config(scenario: Scenario, files: Mapping[str, str], leave_out: tuple[str, ...] = ()) -> str:
    """Return an eight-digit hex hash of a scenario and of ``files``, the hashes of its input files."""
    data: dict[str, Any] = scenario.model_dump(mode="json", by_alias=True)
    for key in leave_out:
        del data[key]
    # Keys are not sorted: the order of a mapping can decide a run, as that of key columns or of weighted pages does.
    canonical = json.dumps([data, sorted(files.items())], separators=(",", ":"), ensure_ascii=True)
    return sha256(canonical.encode()).hexdigest()[:_HASH_DIGITS]


def compute_overrides(base: dict[str, Any], variant: Scenario) -> tuple[str, ...]:
    """Return the ``--set`` options that turn the resolved data ``base`` into ``variant``, minus its sweep axes.

    The variant's original options are not enough, because a resolved file stores derived values explicitly. Those values
    no longer follow the key from which they were derived.
    """
    new: dict[str, Any] = dump_data(variant) | {"sweep": {}, "variants": {}, "conditions": {}, "expected_failures": []}
    if "check" in new:
        new["check"]["knobs"] = {}
    return tuple(setting for key in base | new for setting in _list_settings(key, base.get(key), new.get(key)))


def _list_settings(key: str, old: Any, new: Any) -> Iterator[str]:
    text = json.dumps(new, ensure_ascii=False)
    if text == json.dumps(old, ensure_ascii=False):
        return
    if isinstance(old, dict) and isinstance(new, dict) and _can_set_by_key(old, new):
        for name in new:
            yield from _list_settings(f"{key}.{name}", old[name], new[name])
    elif isinstance(old, list) and isinstance(new, list) and len(old) == len(new):
        for index, items in enumerate(zip(old, new, strict=True)):
            yield from _list_settings(f"{key}[{index}]", *items)
    else:
        if isinstance(old, dict) and isinstance(new, str):
            # A name is short for a mapping. If the old mapping has the same name, setting the name alone would keep the
            # old options (:mod:`feitian_sim.kernel.settings.merge`), so clear the key first.
            yield f"{key}=null"
        yield format_replacement(key, new)


def _can_set_by_key(old: dict[str, Any], new: dict[str, Any]) -> bool:
    is_same_kind = all(old.get(key) == new.get(key) for key in (KIND, PRESET))
    return is_same_kind and list(old) == list(new) and all(map(_NAME.fullmatch, new))


def _prune(value: Any, dumped: Any) -> Any:
    """Return ``dumped`` without unset optional keys, and without keys whose values come from a file."""
    if isinstance(value, BaseModel) and isinstance(dumped, dict):
        result, model = dict(dumped), type(value)
        unused = value.unused_keys if isinstance(value, FileOrKeys) else ()
        for name, field in model.model_fields.items():
            key, inner = field.alias or name, getattr(value, name)
            if name in unused or (inner is None and field.default is None):
                result.pop(key, None)
            elif key in result and (model, name) not in _INHERITING:
                result[key] = _prune(inner, result[key])
        return result
    if isinstance(value, tuple) and isinstance(dumped, list):
        return [_prune(inner, item) for inner, item in zip(value, dumped, strict=True)]
    return dumped
