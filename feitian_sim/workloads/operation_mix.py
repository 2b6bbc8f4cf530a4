"""Operation mixes. In every load, a mix that names some operations sets the others to zero."""

from typing import Any

from pydantic import Field, model_validator

from feitian_sim.kernel import StrictModel

#: Marks the fields that :func:`declare_weight` returns.
_WEIGHT = "operation weight"


def declare_weight(operations: str, default: float = 0, *, alias: str | None = None, source: str = "") -> Any:
    """Return a field of an :class:`OperationMix` for the relative frequency of ``operations`` (no unit)."""
    condition = ", or 0 if the weight of another operation is given" if default else ""
    description = f"Weight of {operations}; default {default:g}{condition}. {source}".rstrip()
    field: Any = Field(default=default, ge=0, alias=alias, description=description)
    field.metadata.append(_WEIGHT)
    return field


class OperationMix(StrictModel):
    """A section with :func:`declare_weight` fields. Their defaults apply only if none of them is given."""

    @model_validator(mode="before")
    @classmethod
    def _zero_unnamed_weights(cls, data: Any) -> Any:
        return cls.complete_mix(data) if isinstance(data, dict) else data

    @classmethod
    def complete_mix(cls, data: dict[str, Any]) -> dict[str, Any]:
        """Return ``data`` with 0 for each weight that it leaves out or null, provided that it gives one."""
        keys = [field.alias or name for name, field in cls.model_fields.items() if _WEIGHT in field.metadata]
        unnamed = [key for key in keys if data.get(key) is None]
        return data if unnamed == keys else data | dict.fromkeys(unnamed, 0.0)
