"""The rule by which a layer of settings changes the settings below it.

A layer is a file that extends another, the keys beside a preset, an override, or a value of a sweep's axis.

- Mappings merge key by key. Lists, scalars and null replace the value below.
- A mapping whose type is one value, such as a target, a mix or a distribution, replaces the value below.
- Another ``kind`` or ``preset`` replaces the mapping, since each has its own options.
- A name is short for a mapping: repeating it keeps its options, and a mapping over it adds options.
- A mapping with ``_replace: true`` replaces the value below.
"""

from collections.abc import Mapping
from typing import Any

KIND = "kind"
PRESET = "preset"
#: No option can have this name, since the fields of a model cannot start with an underscore.
REPLACE = "_replace"


class OneValue:
    """Marks a type whose keys only have a meaning together, so that a layer replaces it whole.

    A model inherits from this class. A plain mapping is written ``Annotated[Mapping[str, float], OneValue]``.
    """


class MergeSchema:
    """What :func:`merge` needs to know about the type of a value. This base class describes untyped data."""

    def enter(self, key: str | int) -> MergeSchema:
        """Return the schema of a key or list item of the value."""
        return self

    def is_selector(self, key: str) -> bool:
        """Return whether ``key``, which is ``kind`` or ``preset``, decides what the other keys of the mapping mean."""
        return True

    @property
    def is_layer(self) -> bool:
        """Whether the value is itself a layer, to be applied later. It is kept as written, and replaces the one below."""
        return False

    def is_one_value(self, value: Any) -> bool:
        """Return whether the type of ``value`` is marked as :class:`OneValue`."""
        return False

    def expand(self, value: Any) -> dict[str, Any]:
        """Return the mapping for which a scalar is short; an empty one if there is none."""
        return {}

    def find_default_kind(self) -> str | None:
        """Return the kind of a mapping that needs one and states none."""
        return None

    def find_alternative(self, key: str) -> str | None:
        """Return the key that states the same thing as ``key`` in another way, and that ``key`` therefore replaces."""
        return None


_UNTYPED = MergeSchema()


def merge(base: Any, layer: Any, schema: MergeSchema = _UNTYPED) -> Any:
    """Return the plain data ``base`` with ``layer`` applied. Neither is modified; the result may share their parts."""
    if schema.is_layer:
        return layer
    return merge_keys(None if schema.is_one_value(base) else base, layer, schema)


def merge_keys(base: Any, layer: Any, schema: MergeSchema) -> Any:
    """Like :func:`merge`, but keep the other keys of ``base`` even if it is one value, as a dotted path into it does."""
    if not isinstance(layer, dict):
        if not isinstance(base, dict):
            return layer
        if isinstance(layer, str) and any(base.get(key) == layer and schema.is_selector(key) for key in (KIND, PRESET)):
            return base
        expanded = schema.expand(layer)
        return base | expanded if expanded and not _replaces(base, expanded, schema) else layer

    merged = dict(base) if isinstance(base, dict) else schema.expand(base)
    if _replaces(merged, layer, schema):
        merged = {}
    if not merged and KIND not in layer and (kind := schema.find_default_kind()):
        merged[KIND] = kind
    for key, value in layer.items():
        # With any other value the key stays, so that validation rejects it at its position.
        if key == REPLACE and isinstance(value, bool):
            continue
        alternative = schema.find_alternative(key)
        if value is not None and alternative is not None and alternative not in layer:
            merged.pop(alternative, None)
        merged[key] = merge(merged.get(key), value, schema.enter(key))
    return merged


def mark_replacement(value: Any) -> Any:
    """Return the layer that sets exactly ``value``, whatever is below it."""
    return {REPLACE: True, **value} if isinstance(value, dict) else value


def _replaces(base: Mapping[str, Any], layer: Mapping[str, Any], schema: MergeSchema) -> bool:
    return layer.get(REPLACE) is True or any(
        key in layer and layer[key] != base.get(key) and schema.is_selector(key) for key in (KIND, PRESET)
    )
