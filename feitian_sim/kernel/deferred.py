"""Deferred validation: pydantic builds the validator of a part of a scenario only when a scenario has that part.

There are about a hundred kinds of faults and loads, and a dozen subsystems. A scenario names a few of them. Building the
validators of all took half a second of every process.
"""

from __future__ import annotations

from types import NoneType
from typing import Annotated, Any, get_args

from pydantic import BaseModel, Field, GetCoreSchemaHandler, GetJsonSchemaHandler, TypeAdapter
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema, core_schema


class Deferred:
    """Pydantic annotation that builds validators on first use, for ``Model | None`` or a ``kind`` union.

    Values, errors, dumps and the JSON Schema are those of the union itself.
    """

    def __get_pydantic_core_schema__(self, source: Any, handler: GetCoreSchemaHandler) -> CoreSchema:
        models = get_args(source)
        if NoneType in models:
            return core_schema.nullable_schema(_on_use(models[0]), metadata={"deferred": source})
        choices = {kind: _on_use(model) for model in models for kind in get_args(model.model_fields["kind"].annotation)}
        tagged = Annotated[source, Field(discriminator="kind")]
        return core_schema.tagged_union_schema(choices, "kind", from_attributes=True, metadata={"deferred": tagged})

    def __get_pydantic_json_schema__(self, schema: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        return handler(TypeAdapter(schema["metadata"]["deferred"]).core_schema)


def _on_use(model: type[BaseModel]) -> CoreSchema:
    dumped = core_schema.plain_serializer_function_ser_schema(_with_serializer)
    return core_schema.no_info_plain_validator_function(model.model_validate, serialization=dumped)


def _with_serializer(value: BaseModel) -> BaseModel:
    # A model that was unpickled has never been validated in this process.
    value.model_rebuild()
    return value
