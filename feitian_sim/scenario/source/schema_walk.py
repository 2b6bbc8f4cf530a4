"""Walks the pydantic annotations of a scenario by key, list item and ``kind``.

Error messages and ``explain`` both need to know which models, and therefore which keys and kinds, are allowed at a key
path. The answer comes from the models' own annotations, so nothing is written down twice.
"""

import types
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Annotated, Any, Literal, Union, get_args, get_origin

from pydantic import BaseModel, Tag
from pydantic.fields import FieldInfo

from feitian_sim.runtime.lint import KeyPath


@dataclass(frozen=True, slots=True)
class Branch:
    """One alternative of an annotation: its tag in a tagged union (or None) and its type."""

    tag: str | None
    annotation: Any
    metadata: tuple[Any, ...] = ()

    @property
    def model(self) -> type[BaseModel] | None:
        """The branch's type if it is a pydantic model; otherwise None."""
        found = self.annotation
        return found if isinstance(found, type) and issubclass(found, BaseModel) else None


def list_branches(annotation: Any, metadata: tuple[Any, ...] = ()) -> Iterator[Branch]:
    """Yield the alternatives of ``annotation``, flattening unions and unwrapping ``Annotated``."""
    origin = get_origin(annotation)
    if hasattr(annotation, "__value__"):
        yield from list_branches(annotation.__value__, metadata)
    elif origin is Annotated:
        inner, *more = get_args(annotation)
        yield from list_branches(inner, (*metadata, *more))
    elif origin in (Union, types.UnionType):
        for part in get_args(annotation):
            # What annotates the whole union (a default, a discriminator) says nothing about one branch.
            yield from list_branches(part)
    else:
        tag = next((item.tag for item in metadata if isinstance(item, Tag)), None)
        yield Branch(tag or _get_kind(annotation), annotation, metadata)


def _get_kind(annotation: Any) -> str | None:
    if not (isinstance(annotation, type) and issubclass(annotation, BaseModel)):
        return None
    field = annotation.model_fields.get("kind")
    values = get_args(field.annotation) if field and get_origin(field.annotation) is Literal else ()
    return str(values[0]) if values else None


def index_fields(model: type[BaseModel]) -> dict[str, FieldInfo]:
    """The fields of a model by the name that a scenario uses."""
    return {field.alias or name: field for name, field in model.model_fields.items()}


def rebuild_annotation(field: FieldInfo) -> Any:
    """The annotation of a field with its metadata."""
    return field.rebuild_annotation()


def list_inner_annotations(branch: Branch, part: str | int) -> list[Any]:
    """Return the type annotation of key or index ``part`` inside ``branch``, as a list of zero or one item."""
    if branch.model is not None:
        field = index_fields(branch.model).get(str(part))
        return [rebuild_annotation(field)] if field is not None else []
    origin, args = get_origin(branch.annotation), get_args(branch.annotation)
    if isinstance(origin, type) and issubclass(origin, Mapping):
        return [args[1]]
    if isinstance(origin, type) and issubclass(origin, Sequence) and isinstance(part, int):
        return [args[0]]
    return []


@dataclass(frozen=True, slots=True)
class Place:
    """The location of a pydantic error in the scenario.

    ``path`` is the prefix of the location that exists in the data, and ``rest`` is the remainder. ``allowed`` holds the
    types allowed at the location, and ``parents`` the types allowed for its container.
    """

    path: KeyPath
    rest: KeyPath
    allowed: tuple[Branch, ...]
    parents: tuple[Branch, ...]


def locate(model: type[BaseModel], data: Any, loc: Sequence[str | int]) -> Place:
    """Follow a pydantic ``loc`` through data and annotations. Union tags in ``loc`` narrow the allowed types."""
    allowed: list[Branch] = list(list_branches(model))
    parents: list[Branch] = []
    path: list[str | int] = []
    rest: list[str | int] = []
    narrowed = True
    for part in loc:
        tagged = [branch for branch in allowed if branch.tag == part]
        if tagged and not narrowed:
            allowed, narrowed = tagged, True
            continue
        below = [found for branch in allowed for found in list_inner_annotations(branch, part)]
        if not rest and _has(data, part):
            data = data[part]
            path.append(part)
        elif not rest and below and _is_left_out(allowed, part):
            # The value that the model wraps is written directly.
            pass
        elif below or not _is_type_name(part):
            rest.append(part)
        else:
            continue
        parents = allowed
        allowed = [branch for annotation in below for branch in list_branches(annotation)]
        narrowed = len(allowed) < 2
    return Place(tuple(path), tuple(rest), tuple(allowed), tuple(parents))


def _has(data: Any, part: str | int) -> bool:
    if isinstance(data, dict):
        return part in data
    return isinstance(data, list) and isinstance(part, int) and part < len(data)


def _is_left_out(allowed: Sequence[Branch], part: str | int) -> bool:
    """Return whether a scenario may write the value of key ``part`` as shorthand for its whole mapping."""
    return any(getattr(branch.model, "short_for", None) == part for branch in allowed)


def _is_type_name(part: str | int) -> bool:
    # In a plain union pydantic puts the name of the tried type into the loc: "str", "function-before[...]".
    return isinstance(part, str) and (
        part[:1].isupper() or "[" in part or part in {"str", "int", "float", "bool", "date"}
    )
