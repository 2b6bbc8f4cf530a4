"""Randomised fault options, sampled for each injection: ``factor: {between: [2, 20]}``.

Any option whose type is annotated with :data:`DRAWN` accepts this syntax. The value is log-uniform: as often between 2
and 4 as between 10 and 20. Real slowdowns spread over orders of magnitude (Gunawi et al., "Fail-Slow at Scale", FAST
2018), and a uniform sample would nearly always be severe.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from pydantic import BaseModel, GetCoreSchemaHandler, GetJsonSchemaHandler, SerializerFunctionWrapHandler
from pydantic_core import CoreSchema, core_schema

from feitian_sim.kernel import portable_math

_KEY = "between"


@dataclass(frozen=True, slots=True)
class Between:
    """The range from which a randomised fault option is sampled. Both bounds are positive."""

    low: float
    high: float

    def interpolate(self, uniform: float) -> float:
        """Map a uniform draw to a log-uniform value between the bounds; an integer if the bounds are integers."""
        value = self.low * portable_math.power(self.high / self.low, uniform)
        return int(value) if isinstance(self.low, int) else min(value, self.high)


class _Drawn:
    """Pydantic annotation that allows ``{between: [low, high]}``; each bound is handled like the option itself."""

    def __get_pydantic_core_schema__(self, source: Any, handler: GetCoreSchemaHandler) -> CoreSchema:
        return core_schema.no_info_wrap_validator_function(
            _read,
            handler(source),
            serialization=core_schema.wrap_serializer_function_ser_schema(_write, schema=handler(source)),
        )

    def __get_pydantic_json_schema__(self, schema: CoreSchema, handler: GetJsonSchemaHandler) -> dict[str, Any]:
        value = handler(schema)
        bounds = {"type": "array", "items": value, "minItems": 2, "maxItems": 2}
        drawn = {"type": "object", "properties": {_KEY: bounds}, "required": [_KEY], "additionalProperties": False}
        return {"anyOf": [value, drawn | {"description": "Drawn for each injection: {between: [low, high]}."}]}


DRAWN = _Drawn()


def _read(value: Any, read: core_schema.ValidatorFunctionWrapHandler) -> Any:
    if isinstance(value, Between):
        return value
    if not isinstance(value, Mapping):
        return read(value)
    bounds = value.get(_KEY)
    if list(value) != [_KEY] or not isinstance(bounds, (list, tuple)) or len(bounds) != 2:
        raise ValueError("write one value, or {between: [low, high]} for one that is drawn for each injection")
    low, high = (read(bound) for bound in bounds)
    if not 0 < low < high:
        raise ValueError(f"between needs two values above 0, the smaller one first; found [{bounds[0]}, {bounds[1]}]")
    return Between(low, high)


def _write(value: Any, write: SerializerFunctionWrapHandler) -> Any:
    return {_KEY: [write(value.low), write(value.high)]} if isinstance(value, Between) else write(value)


def format_severity(fault: BaseModel) -> list[str]:
    """Return the options that say how severe a fault is, such as ``factor = 20`` or ``delay = 1ms to 5ms``."""
    names = {name for name, field in type(fault).model_fields.items() if DRAWN in field.metadata}
    phrases = []
    for name, value in fault.model_dump(include=names).items():
        bounds = value[_KEY] if isinstance(value, Mapping) else [value]
        texts = [f"{bound:g}" if isinstance(bound, float) else str(bound) for bound in bounds]
        phrases.append(f"{name} = {' to '.join(texts)}")
    return phrases


def get_upper_bound(value: float) -> float:
    """Return the upper bound if ``value`` is a ``Between`` range, otherwise ``value`` itself."""
    return value.high if isinstance(value, Between) else value
