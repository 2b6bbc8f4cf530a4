"""Planted bugs that are one edit of a function's source text."""

import ast
import inspect
import textwrap
from collections.abc import Callable
from typing import Any

from tests.tools.mutants.mutant import Hit, Patch

Plant = Callable[[Patch, Hit], None]


def edit(function: Any, old: str, new: str) -> Plant:
    """The bug that ``function`` has ``new`` in place of ``old``, which must be once in its source. Each call is a hit."""
    function = inspect.unwrap(function)
    source = textwrap.dedent(inspect.getsource(function))

    def plant(patch: Patch, hit: Hit) -> None:
        assert source.count(old) == 1, f"{function.__qualname__} has {old!r} {source.count(old)} times"
        tree = ast.parse(source.replace(old, new))
        definition = tree.body[0]
        assert isinstance(definition, ast.FunctionDef)
        definition.decorator_list = []
        definition.body[:0] = ast.parse("planted_hit()").body
        made: dict[str, Any] = {}
        exec(compile(tree, f"<edited {function.__qualname__}>", "exec"), function.__globals__, made)
        patch.setitem(function.__globals__, "planted_hit", hit)
        patch.setattr(function, "__code__", made[function.__name__].__code__)

    return plant


def together(*plants: Plant) -> Plant:
    """The bug that consists of all these."""

    def plant(patch: Patch, hit: Hit) -> None:
        for part in plants:
            part(patch, hit)

    return plant
