"""Reference pages of the Python API, the components, and the types in the annotations of plug-ins."""

import inspect
import re
import sys
from annotationlib import Format, get_annotations
from collections.abc import Iterable, Iterator, Sequence
from functools import cached_property
from pathlib import Path
from pkgutil import resolve_name
from typing import Any

from pydantic import BaseModel

from feitian_sim.scenario.plugins.components import list_components
from feitian_sim.scenario.subsystems import SUBSYSTEMS

from .docstrings import render_object
from .markup import joined

_API_OUTLINE = Path(__file__).with_name("python-api.md.in")
#: A line of the outline that stands for the documentation of an object: its dotted path, and optionally some members.
_OBJECT = re.compile(r"(?m)^::: ([\w.]+)(.*)")


def _render_class(cls: type, members: Sequence[str] = ()) -> str:
    return render_object(f"{cls.__module__}.{cls.__name__}", members)


def render_api() -> str:
    """Return the page of the Python API."""
    return _OBJECT.sub(lambda line: render_object(line[1], line[2].split()), _API_OUTLINE.read_text(encoding="utf-8"))


def render_components() -> str:
    """Return the page of the components."""
    paragraphs = [
        "# Components",
        "The decision classes that a scenario can [replace by a subclass](../how-to/replace-a-component.md). **They are "
        "less stable than the [policies](policies.md):** any release may change them, with a line in the changelog. See "
        "also [the types that they receive](plugin-types.md). In a terminal: `feitian list components`.",
    ]
    for name, kind in list_components(SUBSYSTEMS).items():
        methods = ", ".join(f"`{method}`" for method in kind.base.overridable)
        limit = f" Batched Pangu rejects it, because {kind.explicit_only}." * bool(kind.explicit_only)
        members = (*kind.base.overridable, *kind.base.readable)
        paragraphs += [f"## `{name}`", f"Override {methods}.{limit}", _render_class(kind.base, members)]
    return joined(*paragraphs)


def _list_mentioned(cls: type, members: Iterable[str]) -> Iterator[type]:
    """Yield our classes in the annotations of these members."""
    for name in members:
        member: Any = inspect.getattr_static(cls, name, None)
        member = member.func if isinstance(member, cached_property) else getattr(member, "fget", member)
        owner = member if inspect.isfunction(member) else cls
        hints = get_annotations(owner, format=Format.STRING)
        for word in re.findall(r"\w+", str(hints.get(name) if owner is cls else list(hints.values()))):
            value = getattr(sys.modules[owner.__module__], word, None)
            if isinstance(value, type) and value.__module__.startswith("feitian_sim."):
                yield value


def _list_public(names: Iterable[str]) -> list[str]:
    return [name for name in names if not name.startswith("_")]


def list_received_types() -> list[type]:
    """Return the types in the documented members of plug-ins, and in those types' fields, that no other page has.

    Sections of a scenario are left to the reference of keys.
    """
    text = _API_OUTLINE.read_text(encoding="utf-8").partition("## Policies")[2]
    objects = {resolve_name(path): members.split() for path, members in _OBJECT.findall(text)}
    documented = {cls: members for cls, members in objects.items() if inspect.isclass(cls)}
    for kind in list_components(SUBSYSTEMS).values():
        documented[kind.base] = [*kind.base.overridable, *kind.base.readable]
    pending = [
        mentioned
        for cls, members in documented.items()
        for mentioned in _list_mentioned(
            cls, members or _list_public([*vars(cls), *get_annotations(cls, format=Format.STRING)])
        )
    ]
    received: list[type] = []
    while pending:
        cls = pending.pop()
        if cls not in documented and cls not in received and not issubclass(cls, BaseModel):
            received.append(cls)
            members = [
                *get_annotations(cls, format=Format.STRING),
                *(vars(cls) if getattr(cls, "_is_protocol", False) else ()),
            ]
            pending += _list_mentioned(cls, _list_public(members))
    return sorted(received, key=lambda cls: (cls.__module__, cls.__name__))


def render_types() -> str:
    """Return the page of the types that plug-ins receive."""
    introduction = (
        "The arguments and results of [policies, loads and controllers](python-api.md#policies) and of "
        "[components](components.md) that those pages do not describe. Read them; do not change them."
    )
    sections = [f"## `{cls.__name__}`\n\n{_render_class(cls)}" for cls in list_received_types()]
    return joined("# Types that plug-ins receive", introduction, *sections)
