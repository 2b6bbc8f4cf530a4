"""A record of the scenario keys that a run reads. Other runs do not pay for it."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from types import FrameType
from typing import Any

from pydantic import BaseModel

from feitian_sim.kernel.settings.types import StrictModel

#: Parts of the names of modules that only validate, lint or serialise a scenario, or note its limitations.
_NO_EFFECT = frozenset(("pydantic", "lint", "option_lint", "limitations"))


def format_field(model: type[BaseModel], field: str) -> str:
    """Return a name for a field that is the same in every process."""
    # The name of a plug-in's module depends on where its file is.
    module = model.__module__ if model.__module__.startswith("feitian_sim.") else "plugin"
    return f"{module}:{model.__name__.partition('[')[0]}.{field}"


def _has_effect(frame: FrameType | None) -> bool:
    while frame is not None:
        if not _NO_EFFECT.isdisjoint(frame.f_globals.get("__name__", "").split(".")):
            return False
        frame = frame.f_back
    return True


@contextmanager
def record_reads() -> Iterator[dict[tuple[int, str], BaseModel]]:
    """Record the fields of scenario models that are read in the block, as ``(id(model), field) -> model``."""
    reads: dict[tuple[int, str], BaseModel] = {}
    get = object.__getattribute__

    def get_and_record(model: BaseModel, name: str) -> Any:
        key = id(model), name
        if key not in reads and name in type(model).__pydantic_fields__ and _has_effect(sys._getframe(1)):
            reads[key] = model
        return get(model, name)

    type.__setattr__(StrictModel, "__getattribute__", get_and_record)
    try:
        yield reads
    finally:
        type.__delattr__(StrictModel, "__getattribute__")
