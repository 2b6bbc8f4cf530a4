"""Applies the rule of :mod:`feitian_sim.kernel.settings.merge` to a scenario, and tracks where each value is written."""

from dataclasses import dataclass
from functools import lru_cache
from typing import Any, get_args

from pydantic import BaseModel

from feitian_sim.kernel.problem import Position
from feitian_sim.kernel.settings.merge import KIND, PRESET, REPLACE, MergeSchema, OneValue, merge
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.scenario.source.schema_walk import Branch, index_fields, list_branches, list_inner_annotations
from feitian_sim.scenario.source.yaml_nodes import Source, index_values

#: Keys that state the same thing in two ways, each with the name of the other.
_ALTERNATIVES: dict[KeyPath, str] = {("pangu", "dataset", "bytes"): "fill", ("pangu", "dataset", "fill"): "bytes"}
#: Sections that can be written as a number, each with the key that the number sets.
_NUMBER_KEYS: dict[KeyPath, str] = {("cluster", "zones"): "count"}
_MACHINE: KeyPath = ("cluster", "machine")
_MACHINE_LIST: KeyPath = ("cluster", "machine_list")
#: Untyped in the model, since it holds only some keys of a machine; it merges as ``cluster.machine`` does.
_LIST_OVERRIDE: KeyPath = (*_MACHINE_LIST, "override")


@dataclass(frozen=True)
class KeySchema(MergeSchema):
    """The schema of the value at ``path`` in a scenario, from the annotations of its ``model``."""

    model: type[BaseModel]
    path: KeyPath = ()

    def enter(self, key: str | int) -> KeySchema:
        """Return the schema of a key or list item of the value."""
        return KeySchema(self.model, (*self.path, key))

    def is_selector(self, key: str) -> bool:
        """Return whether ``key`` chooses among sets of options, unlike the ``kind`` of machine in ``cluster.added``."""
        allowed = _list_branches(self)
        if all(branch.annotation is Any for branch in allowed):
            return True
        if key == PRESET:
            return any(branch.model and PRESET in branch.model.model_fields for branch in allowed)
        return self._is_policy or len({branch.tag for branch in allowed if branch.tag}) > 1

    @property
    def is_layer(self) -> bool:
        """Whether the value is a named variant or condition."""
        return self.path[:-1] in (("variants",), ("conditions",))

    def is_one_value(self, value: Any) -> bool:
        """Return whether ``value`` is a target, a mix, a distribution or another mapping that a layer replaces whole."""
        allowed = _list_branches(self)
        if not any(map(is_one_value, allowed)):
            return False
        # A key can have several types: the ``service`` of a load is a distribution of times, or a service of Fuxi.
        sections = (branch.model for branch in allowed if branch.model and not is_one_value(branch))
        return not (isinstance(value, dict) and any(value.keys() <= index_fields(model).keys() for model in sections))

    def expand(self, value: Any) -> dict[str, Any]:
        """Return the mapping for which a number, or the name of a preset, kind or policy, is short."""
        if isinstance(value, int) and self.path in _NUMBER_KEYS:
            return {_NUMBER_KEYS[self.path]: value}
        if not isinstance(value, str):
            return {}
        allowed = _list_branches(self)
        if any(branch.model and PRESET in branch.model.model_fields for branch in allowed):
            return {PRESET: value}
        return {KIND: value} if self._is_policy or any(branch.tag == value for branch in allowed) else {}

    def find_default_kind(self) -> str | None:
        """Return the kind of the section's default, if it is one of several."""
        if not self.path:
            return None
        for parent in _list_branches(KeySchema(self.model, self.path[:-1])):
            field = index_fields(parent.model).get(str(self.path[-1])) if parent.model else None
            if field is not None and field.discriminator == KIND:
                return getattr(field.get_default(call_default_factory=True, validated_data={}), KIND, None)
        return None

    def find_alternative(self, key: str) -> str | None:
        """Return the key that ``key`` replaces, such as the dataset's ``fill`` for its ``bytes``."""
        return _ALTERNATIVES.get((*self.path, key))

    def accepts_key(self, key: str) -> bool:
        """Return whether the value can be a mapping with ``key``."""
        return any(branch.annotation is Any or list_inner_annotations(branch, key) for branch in _list_branches(self))

    @property
    def _is_policy(self) -> bool:
        return any(get_args(branch.annotation) == (str, Any) for branch in _list_branches(self))


def is_one_value(branch: Branch) -> bool:
    """Return whether a type is marked as :class:`~feitian_sim.kernel.settings.merge.OneValue`."""
    return issubclass(branch.model, OneValue) if branch.model else any(mark is OneValue for mark in branch.metadata)


@lru_cache(maxsize=1024)
def _list_branches(schema: KeySchema) -> tuple[Branch, ...]:
    if not schema.path:
        return tuple(list_branches(schema.model))
    if schema.path == _LIST_OVERRIDE:
        return _list_branches(KeySchema(schema.model, _MACHINE))
    parents = _list_branches(KeySchema(schema.model, schema.path[:-1]))
    annotations = [annotation for parent in parents for annotation in list_inner_annotations(parent, schema.path[-1])]
    return tuple(branch for annotation in annotations for branch in list_branches(annotation))


def merge_layer(data: dict[str, Any], layer: dict[str, Any], model: type[BaseModel]) -> dict[str, Any]:
    """Return the plain ``data`` of a scenario of ``model`` with ``layer`` applied.

    Beside a machine list, ``cluster.machine`` only fills in empty cells. A layer above the one that names the list wins
    over the list, as over any other value: its keys of ``cluster.machine`` are also set in ``machine_list.override``.
    """
    schema = KeySchema(model)
    machine = _get_mapping(layer, _MACHINE)
    is_above_list = _get_mapping(data, _MACHINE_LIST) and "file" not in _get_mapping(layer, _MACHINE_LIST)
    if machine and is_above_list and _get_mapping(layer, ("cluster",)).get(REPLACE) is not True:
        data = merge(data, {"cluster": {"machine_list": {"override": machine}}}, schema)
    merged: dict[str, Any] = merge(data, layer, schema)
    return merged


def _get_mapping(data: Any, path: KeyPath) -> dict[str, Any]:
    """Return the mapping at ``path``; an empty one if there is none."""
    for key in path:
        data = data.get(key) if isinstance(data, dict) else None
    return data if isinstance(data, dict) else {}


def apply_layer(source: Source, layer: Source, model: type[BaseModel]) -> None:
    """Merge ``layer`` into ``source``, a scenario of ``model``. Each value keeps the position where it is written."""
    before = index_values(source.data)
    source.data = merge_layer(source.data, layer.data, model)
    after = index_values(source.data)
    # The key to which a name was expanded is written where the name is.
    expanded: dict[KeyPath, Position] = {
        path: source.values[path[:-1]]
        for path in after
        if isinstance(before.get(path[:-1]), str | int) and path[:-1] in source.values
    }
    source.keys = {path: place for path, place in (source.keys | expanded | layer.keys).items() if path in after}
    source.values = {path: place for path, place in (source.values | expanded | layer.values).items() if path in after}
