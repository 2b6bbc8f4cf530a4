"""Decides from the source of a plug-in whether the hash of a scenario covers everything that the plug-in can read.

The hash covers the plug-in's file and the modules beside it. Watching a run could not find the rest: native libraries
open files unseen, and a library may have read them before the run. So a plug-in counts as covered only if it uses
nothing but modules that compute. This guards against mistakes, not against code that hides what it does.
"""

import ast
import re
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from feitian_sim.scenario.plugins.loader import find_local_imports

#: Modules that read no file, environment variable or clock, apart from the members in ``_READERS``.
_PURE_MODULES = frozenset({
    "__future__", "abc", "array", "bisect", "cmath", "collections", "contextlib", "copy", "dataclasses", "decimal",
    "enum", "feitian_sim", "fractions", "functools", "graphlib", "hashlib", "heapq", "itertools", "json", "math",
    "networkx", "numbers", "numpy", "operator", "pydantic", "re", "scipy", "simpy", "statistics", "string", "struct",
    "textwrap", "typing", "zlib",
})  # fmt: skip
#: The dotted names in these modules that give access to files.
_READERS = re.compile(
    r"""( numpy\.(.*\.)?(load\w*|genfromtxt|fromfile|fromregex|memmap|lib|ctypeslib|f2py)
        | scipy\.(io|datasets|sparse\.load_npz)
        | networkx\.(.*\.)?read\w*
        | pydantic\.(.*\.)?(\w*Path|ImportString)
        | feitian_sim\.(api|cli|experiments|report|scenario|testing)
        | feitian_sim\.(check|compare|durability|load|place|resume|run|sensitivity|sweep|why|\w*Results)
        | feitian_sim\..*\.(traces|tables|data_files|datasets|shipped_files|job_file|flow_rows)
        )(\..*)?""",
    re.VERBOSE,
)
_PACKAGES_WITH_READERS = frozenset({"feitian_sim", "networkx", "numpy", "pydantic", "scipy"})
_READING_BUILTINS = frozenset({"open", "input", "eval", "exec", "__import__", "__builtins__", "__file__"})
#: The attributes by which the simulator hands out paths.
_PATH_ATTRIBUTES = frozenset({"data_file", "data_dirs", "base_dir"})


def find_unhashed_input(plugin_file: Path) -> str:
    """Return the first use of something that the scenario's hash does not cover, with its place; "" if there is none."""
    neighbours = find_local_imports(plugin_file)
    local_modules = {path.relative_to(plugin_file.parent).parts[0].removesuffix(".py") for path in neighbours}
    if preloaded := sorted(local_modules & sys.modules.keys() - _PURE_MODULES):
        return f"{plugin_file.name} imports {preloaded[0]}, which this process loaded earlier"
    trees = {file: _parse(file) for file in (plugin_file, *neighbours)}
    imports = {file: list(_list_imports(tree, local_modules | {plugin_file.stem})) for file, tree in trees.items()}
    # One file may import a module from another, under the name that it has there.
    aliases = {entry.alias: entry.name for entries in imports.values() for entry in entries}
    for file, tree in trees.items():
        uses = [(entry.line, entry.name) for entry in imports[file] if not entry.is_pure]
        uses += _find_readers(tree, aliases | {entry.alias: entry.name for entry in imports[file]})
        if uses:
            line, name = min(uses)
            return f"{file.name}:{line} uses {name}"
    return ""


class _Import(NamedTuple):
    line: int
    #: The full dotted name, and the name that it has in the file.
    name: str
    alias: str

    @property
    def is_pure(self) -> bool:
        return self.name.partition(".")[0] in _PURE_MODULES and self.alias != "*" and not _READERS.fullmatch(self.name)


def _parse(file: Path) -> ast.Module:
    try:
        return ast.parse(file.read_bytes())
    except SyntaxError, ValueError:
        # It cannot be imported, so it reads nothing.
        return ast.parse("")


def _list_imports(tree: ast.Module, local_modules: set[str]) -> Iterator[_Import]:
    for node in ast.walk(tree):
        if isinstance(node, ast.Import) or (isinstance(node, ast.ImportFrom) and not node.level):
            for alias in node.names:
                name = alias.name if isinstance(node, ast.Import) else f"{node.module}.{alias.name}"
                if name.partition(".")[0] not in local_modules:
                    yield _Import(line=node.lineno, name=name, alias=alias.asname or alias.name)


def _find_readers(tree: ast.Module, aliases: dict[str, str]) -> Iterator[tuple[int, str]]:
    """Yield the line and the name of each function or attribute in a file that gives access to other files."""
    qualifiers = {node.value for node in ast.walk(tree) if isinstance(node, ast.Attribute)}
    for node in ast.walk(tree):
        if isinstance(node, ast.Name):
            if node.id in _READING_BUILTINS:
                yield node.lineno, node.id
            elif node not in qualifiers and aliases.get(node.id) in _PACKAGES_WITH_READERS:
                yield node.lineno, f"{aliases[node.id]} as a value"
        elif isinstance(node, ast.Attribute):
            parts = ast.unparse(node).split(".")
            # Any part can be a module, as in helpers.np.load.
            names = [".".join([aliases.get(part, part), *parts[index + 1 :]]) for index, part in enumerate(parts[:-1])]
            if node.attr in _PATH_ATTRIBUTES or any(map(_READERS.fullmatch, names)):
                yield node.lineno, names[0]
