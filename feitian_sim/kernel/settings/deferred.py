"""Deferred validation: pydantic builds the validator of a part of a scenario only when a scenario has that part.

There are about a hundred kinds of faults and loads, and a dozen subsystems. A scenario names a few of them. Building the
validators of all took half a second of every process. With :func:`create_placeholder`, a part's model is not even
imported until it is needed.
"""

from collections.abc import Callable
from types import NoneType
from typing import Annotated, Any, Union, get_args

from pydantic import BaseModel, Field, GetCoreSchemaHandler, GetJsonSchemaHandler, TypeAdapter
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema, core_schema


class _Placeholder(type):
    find: Callable[[], type[BaseModel]]
    kind: str

    @property
    def __value__(cls) -> type[BaseModel]:
        return cls.find()


def create_placeholder(find: Callable[[], type[BaseModel]], kind: str = "") -> Any:
    """Return a type that stands for the model ``find()`` in a :class:`Deferred` union, in which its tag is ``kind``.

    Like a ``type`` alias, it is evaluated only when its ``__value__`` is read.
    """
    return _Placeholder("Placeholder", (), {"find": staticmethod(find), "kind": kind})


class Deferred:
    """Pydantic annotation that builds validators on first use, for ``Model | None`` or a ``kind`` union.

    Values, errors, dumps and the JSON Schema are those of the union itself. With ``custom``, a union also accepts the
    kind ``file.py:Class``, which that model validates.
    """

    def __init__(self, custom: type[BaseModel] | None = None) -> None:
        self._custom = custom

    def __get_pydantic_core_schema__(self, source: Any, handler: GetCoreSchemaHandler) -> CoreSchema:
        models = get_args(source)
        if NoneType in models:
            return core_schema.nullable_schema(_on_use(models[0]), metadata={"deferred": source})
        choices = {kind: _on_use(model) for model in models for kind in _list_kinds(model)}
        metadata = {"deferred": source}
        union = core_schema.tagged_union_schema(choices, "kind", from_attributes=True, metadata=metadata)
        if self._custom is None:
            return union
        dumped = core_schema.plain_serializer_function_ser_schema(_with_serializer)
        return core_schema.no_info_wrap_validator_function(self._validate, union, serialization=dumped, metadata=metadata)

    def _validate(self, value: Any, built_in: Callable[[Any], Any]) -> Any:
        kind = value.get("kind") if isinstance(value, dict) else getattr(value, "kind", None)
        is_custom = isinstance(kind, str) and ".py:" in kind
        return self._custom.model_validate(value) if self._custom is not None and is_custom else built_in(value)

    def __get_pydantic_json_schema__(self, schema: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        models = tuple(map(_resolve_model, get_args(schema["metadata"]["deferred"])))
        union: Any = Union[models]  # noqa: UP007
        whole: Any = union if NoneType in models else Annotated[union, Field(discriminator="kind")]
        described = handler(TypeAdapter(whole).core_schema)
        if self._custom is not None:
            kind = {"type": "string", "pattern": r"\.py:", "description": "A class of your own, as file.py:Class."}
            described["oneOf"].append({"type": "object", "properties": {"kind": kind}, "required": ["kind"]})
        return described


def _resolve_model(model: Any) -> Any:
    return model.__value__ if isinstance(model, _Placeholder) else model


def _list_kinds(model: Any) -> tuple[str, ...]:
    return (model.kind,) if isinstance(model, _Placeholder) else get_args(model.model_fields["kind"].annotation)


def _on_use(model: Any) -> CoreSchema:
    dumped = core_schema.plain_serializer_function_ser_schema(_with_serializer)

    def model_validate(value: Any) -> Any:
        return _resolve_model(model).model_validate(value)

    return core_schema.no_info_plain_validator_function(model_validate, serialization=dumped)


def _with_serializer(value: BaseModel) -> BaseModel:
    # A model that was unpickled has never been validated in this process.
    value.model_rebuild()
    return value
