"""Markdown for modules, classes and functions, in place of Sphinx's autodoc, whose pages are empty in a checkout.

Signatures come from the source text, so they are as written, and the same under every version of Python.
"""

import ast
import inspect
import re
import sys
from collections.abc import Iterator, Sequence
from functools import cache
from itertools import takewhile
from pkgutil import resolve_name
from textwrap import indent
from typing import NamedTuple

from .markup import escaped


class Member(NamedTuple):
    """A function, class, attribute or constant, with its description in Markdown."""

    name: str
    signature: str
    description: str


def render_object(path: str, members: Sequence[str] = ()) -> str:
    """Return the documentation of what a dotted path names: with these members, or else with all public ones.

    Of a module, only the docstring is shown. Raises KeyError for an unknown member.
    """
    target = resolve_name(path)
    if inspect.ismodule(target):
        return _convert(target.__doc__)
    if not inspect.isclass(target):
        module, _, name = path.rpartition(".")
        module = getattr(target, "__module__", module)
        definitions = {member.name: member for member in _read_members(module, _parse(module).body)}
        return _render_member(definitions[name])
    known = _list_members(target)
    title = f"**class `{path}`** ([source](../../{target.__module__.replace('.', '/')}.py))"
    entries = [_render_member(known[name]) for name in members or known if members or not name.startswith("_")]
    return "\n\n".join([title, _convert(ast.get_docstring(_find_class(target))), *entries])


def _list_members(cls: type) -> dict[str, Member]:
    """Return the members of a class by name, with those that it inherits from this project's classes."""
    members: dict[str, Member] = {}
    for base in cls.__mro__:
        if base.__module__.startswith("feitian_sim."):
            for member in _read_members(base.__module__, _find_class(base).body):
                first = members.get(member.name, member)
                # A method that a factory has made has no docstring in the source.
                value = vars(base).get(member.name)
                docstring = _convert(value.__doc__) if inspect.isfunction(value) else ""
                members[member.name] = first._replace(description=first.description or member.description or docstring)
    # These configure pydantic.
    return {name: member for name, member in members.items() if name not in ("model_config", "model_post_init")}


def _render_member(member: Member) -> str:
    return f"- `{member.signature}`" + (f"\\\n{indent(member.description, '  ')}" if member.description else "")


@cache
def _read_lines(module: str) -> list[str]:
    return inspect.getsource(sys.modules[module]).splitlines()


@cache
def _parse(module: str) -> ast.Module:
    return ast.parse("\n".join(_read_lines(module)))


def _find_class(cls: type) -> ast.ClassDef:
    return next(
        node for node in _parse(cls.__module__).body if isinstance(node, ast.ClassDef) and node.name == cls.__name__
    )


def _read_members(module: str, body: Sequence[ast.stmt]) -> Iterator[Member]:
    for node in body:
        if isinstance(node, ast.Assign | ast.AnnAssign):
            yield _read_attribute(module, node)
        elif isinstance(node, ast.FunctionDef):
            yield _read_function(node)
            if node.name == "__init__":
                # Of the attributes that a constructor sets, only those with a comment are part of the interface.
                yield from (member for member in _read_members(module, node.body) if member.description)


def _read_function(node: ast.FunctionDef) -> Member:
    result = ast.unparse(node.returns) if node.returns else "Any"
    decorators = [ast.unparse(decorator) for decorator in node.decorator_list]
    description = _convert(ast.get_docstring(node))
    if any(decorator.endswith("property") for decorator in decorators):
        return Member(node.name, f"{node.name}: {result}", description)
    if "abstractmethod" in decorators:
        description = f"*Abstract.* {description}"
    parameters = re.sub(r"^(self|cls)\b(, )?", "", ast.unparse(node.args))
    return Member(node.name, f"{node.name}({parameters}) -> {result}", description)


def _read_attribute(module: str, node: ast.Assign | ast.AnnAssign) -> Member:
    """Read an assignment. Its description is the ``#:`` comment above it, or that of its pydantic field."""
    target = node.target if isinstance(node, ast.AnnAssign) else node.targets[0]
    name = ast.unparse(target).removeprefix("self.")
    signature = f"{name}: {ast.unparse(node.annotation)}" if isinstance(node, ast.AnnAssign) else name
    if isinstance(target, ast.Name) and isinstance(node.value, ast.Constant | ast.UnaryOp | ast.Tuple):
        signature += f" = {ast.unparse(node.value)}"
    for keyword in getattr(node.value, "keywords", ()):
        if keyword.arg == "description" and isinstance(keyword.value, ast.Constant):
            return Member(name, signature, escaped(keyword.value.value))
    above = (line.strip() for line in reversed(_read_lines(module)[: node.lineno - 1]))
    comment = [line.removeprefix("#:").strip() for line in takewhile(lambda line: line.startswith("#:"), above)]
    return Member(name, signature, _convert("\n".join(reversed(comment))))


def _convert(docstring: str | None) -> str:
    """Convert the reStructuredText of a docstring. Its lists, emphasis and indented code are Markdown already."""
    text = re.sub(r":\w+:`(?:~[\w.]*\.|\.)?", "`", inspect.cleandoc(docstring or ""))
    # A definition list becomes a plain one.
    text = re.sub(r"(?m)^(``.*``)\n    ", r"- \1: ", text)
    return text.replace("``", "`").replace("::\n", ":\n")
