"""Distinguishes the user's modules, classes and methods from those of the simulator and of installed libraries."""

import sys
from collections.abc import Iterator
from inspect import unwrap
from pathlib import Path
from types import FunctionType
from typing import Any


def is_user_source(file: Path) -> bool:
    """Return whether a file is Python source outside the folders of installed packages."""
    return file.suffix == ".py" and not {"site-packages", "dist-packages"} & set(file.parts)


def is_user_module(name: str) -> bool:
    """Return whether a module is not part of the simulator, of Python, or of an installed package that is loaded."""
    package = name.partition(".")[0]
    if package == "feitian_sim" or package in sys.stdlib_module_names:
        return False
    file = getattr(sys.modules.get(name), "__file__", None)
    return file is None or name == "__main__" or is_user_source(Path(file))


def list_user_bases(plugin: type[Any]) -> list[type[Any]]:
    """Return the classes that the user wrote among ``plugin`` and its bases, in the order of method resolution."""
    # A class that a call of type() derives from an abstract class gets the module "abc".
    return [
        base
        for base in plugin.__mro__
        if is_user_module(base.__module__) or (base is plugin and base.__module__ == "abc")
    ]


def is_written_function(value: object) -> bool:
    """Return whether a value is a function, other than the one that Python generates to evaluate annotations."""
    return isinstance(value, FunctionType) and value.__name__ != "__annotate__"


def list_methods(owner: type[Any]) -> Iterator[FunctionType]:
    """Yield the methods that are written in a class, undecorated, and without those that a decorator generates."""
    for member in vars(owner).values():
        method = unwrap(member) if is_written_function(member) else None
        if isinstance(method, FunctionType) and method.__code__.co_qualname.startswith(owner.__qualname__):
            yield method
