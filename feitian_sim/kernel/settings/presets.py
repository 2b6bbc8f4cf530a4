"""Sections that can start from a named set of values: ``{preset: ssd-1tb, seek: 80us}``."""

from collections.abc import Mapping
from typing import Any

from pydantic import Field

from feitian_sim.kernel.settings.merge import PRESET, MergeSchema, merge


class _ValueSchema(MergeSchema):
    """A key of a section with presets. Every mapping among them is one value."""

    def is_one_value(self, value: Any) -> bool:
        return True


class _SectionSchema(MergeSchema):
    """A section with presets."""

    def enter(self, key: str | int) -> MergeSchema:
        return _ValueSchema()


def declare_preset() -> Any:
    """Return the field ``preset`` of a section. It is input only: :func:`expand_preset` replaces it by its values."""
    return Field(
        default=None,
        exclude=True,
        repr=False,
        description="Preset that supplies the keys that are left out (a name); default none. Source: see "
        "`feitian list presets`.",
    )


def expand_preset(keys: Any, presets: Mapping[str, Any]) -> Any:
    """Return the plain ``keys`` of a section over those of the preset that they name, which is a mapping or a model.

    An unknown name stays, so that the field rejects it at its position.
    """
    name = keys.get(PRESET) if isinstance(keys, dict) else None
    if not isinstance(name, str) or name not in presets:
        return keys
    preset = presets[name]
    values = preset if isinstance(preset, Mapping) else preset.model_dump(mode="json")
    return merge({**values, PRESET: name}, keys, _SectionSchema()) | {PRESET: None}
