"""All keys that the models of a scenario declare."""

from annotationlib import Format, get_annotations
from collections.abc import Iterator
from functools import cache
from typing import Any, get_args

from pydantic import BaseModel

from feitian_sim.scenario import Scenario

#: A model that declares a field, and the field.
Key = tuple[type[BaseModel], str]


@cache
def declaring_model(model: type[BaseModel], field: str) -> type[BaseModel]:
    """Return the class that declares a field of ``model``: the model itself, or one of its bases."""
    return next(base for base in model.__mro__ if field in get_annotations(base, format=Format.FORWARDREF))


def _models(annotation: Any) -> Iterator[type[BaseModel]]:
    annotation = getattr(annotation, "__value__", annotation)
    if isinstance(annotation, type) and issubclass(annotation, BaseModel):
        yield annotation
    for argument in get_args(annotation):
        yield from _models(argument)


def list_models(*annotations: Any) -> set[type[BaseModel]]:
    """Return the models at any depth of these types."""
    models = set()
    pending = [model for annotation in annotations for model in _models(annotation)]
    while pending:
        if (model := pending.pop()) not in models:
            models.add(model)
            pending += [inner for field in model.model_fields.values() for inner in _models(field.annotation)]
    return models


def list_declared_keys() -> set[Key]:
    models = list_models(Scenario)
    assert len(models) > 200
    # The key `kind` selects the model, and `preset` is replaced by its values.
    return {
        (declaring_model(model, name), name)
        for model in models
        for name in model.model_fields
        if name not in ("kind", "preset")
    }
