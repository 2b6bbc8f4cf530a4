"""Reads YAML 1.2 and records the position of every key and value.

``ruamel.yaml`` (pure, safe) parses the text into a graph of nodes with source positions. The graph is converted to plain
data, plus the positions of the key and the value for every key path. YAML 1.2 does not misread ``no``, ``1:30`` and
``010``. Resource limits are enforced early: file size before reading, depth while composing, and the number of values
while aliases are expanded.
"""

import re
import stat
import warnings
from functools import lru_cache
from pathlib import Path

from ruamel.yaml import YAML
from ruamel.yaml.error import MarkedYAMLError, YAMLError
from ruamel.yaml.nodes import Node
from ruamel.yaml.reader import ReaderError

from feitian_sim.kernel import limits
from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.kernel.settings.shipped_files import list_matching_names
from feitian_sim.kernel.settings.value_errors import describe
from feitian_sim.runtime.lint import find_nearest
from feitian_sim.scenario.source.yaml_nodes import Source, Walk, create_error, mark

_TOO_DEEP = limits.SCENARIO_DEPTH.describe_excess(limits.SCENARIO_DEPTH.maximum + 1)
#: A comment, or an entry of a list or a mapping, which ends at a comma or with its line.
_COMMENT_OR_ENTRY = re.compile(r"#.*|(\w)[^,#\n]*")
#: The longest text, in characters, whose nodes are cached. They take far more memory than the text.
_MAX_CACHED_LENGTH = 1 << 16


def read(path: Path, shown: str | None = None) -> tuple[Source, list[Problem]]:
    """The scenario file at ``path``, and its non-fatal problems (duplicate keys).

    ``shown`` is the name for messages. Raises ScenarioProblems when reading cannot continue.
    """
    name = shown or str(path)
    source, problems = parse(_read_text(path, name), name)
    if source.data is None:
        message = "the file is empty: a scenario needs at least name, duration and cluster"
        raise create_error(Position(name, 1, 1), message)
    if not isinstance(source.data, dict):
        found = describe(source.data)
        raise create_error(source.values[()], f"a scenario is a mapping of keys to values; found {found}")
    # Keys that start with "x-" hold anchors for use elsewhere in the file.
    for key in [key for key in source.data if key.startswith("x-")]:
        del source.data[key]
        source.forget((key,))
    return source, problems


def parse(text: str, name: str) -> tuple[Source, list[Problem]]:
    """Parse a YAML document with data of any type. Raises ScenarioProblems if the text is not YAML."""
    walk = Walk(name)
    root = _compose(text, name)
    data = None if root is None else walk.convert_node(root, ())
    walk.values.setdefault((), Position(name, 1, 1))
    return Source(data, walk.keys, walk.values), walk.problems  # type: ignore[arg-type]


def _read_text(path: Path, name: str) -> str:
    whole = Position(name)
    try:
        status = path.stat()
        if stat.S_ISDIR(status.st_mode):
            raise create_error(whole, "this is a folder; give the scenario file inside it")
        if not stat.S_ISREG(status.st_mode):
            raise create_error(whole, "not a regular file")
        if status.st_size > limits.SCENARIO_BYTES.maximum:
            raise create_error(whole, limits.SCENARIO_BYTES.describe_excess(status.st_size))
        raw = path.read_bytes()
    except FileNotFoundError:
        raise create_error(whole, f"there is no such file{_suggest_nearby_file(path)}{_suggest_example(path)}") from None
    except (OSError, ValueError) as error:
        reason = getattr(error, "strerror", None) or error
        raise create_error(whole, f"the file cannot be read: {reason}") from None
    try:
        return raw.decode("utf-8-sig")
    except UnicodeDecodeError as error:
        before = raw[: error.start]
        line = before.count(b"\n") + 1
        column = len(before[before.rfind(b"\n") + 1 :].decode("utf-8-sig", "replace")) + 1
        message = f"the file is not UTF-8 (byte 0x{raw[error.start]:02x}): save it as UTF-8"
        raise create_error(Position(name, line, column), message) from None


def _suggest_nearby_file(path: Path) -> str:
    try:
        names = sorted(other.name for other in path.parent.iterdir() if other.suffix in {".yaml", ".yml"})
    except OSError:
        return f" (nor the folder {path.parent})"
    near = find_nearest(path.name, names)
    return f"; did you mean {path.with_name(near)}?" if near else ""


def _suggest_example(path: Path) -> str:
    commands = " or ".join(f"`feitian init --example {name}`" for name in list_matching_names(path))
    return f" (an example has this name: {commands} copies it to {path.stem}.yaml)" if commands else ""


def _compose_nodes(text: str) -> Node | None:
    yaml = YAML(typ="safe", pure=True)
    yaml.max_depth = limits.SCENARIO_DEPTH.maximum
    with warnings.catch_warnings():
        # YAML 1.2 lets an anchor be defined again.
        warnings.simplefilter("ignore")
        root: Node | None = yaml.compose(text)
        return root


#: A study loads the same texts for each of its variants. The nodes are shared, and must not be changed.
_compose_cached = lru_cache(maxsize=32)(_compose_nodes)


def _compose(text: str, name: str) -> Node | None:
    # Parsing too many values would take many seconds, so they are first counted roughly.
    if (count := sum(map(bool, _COMMENT_OR_ENTRY.findall(text)))) > limits.SCENARIO_VALUES.maximum:
        raise create_error(Position(name), limits.SCENARIO_VALUES.describe_excess(count))
    try:
        return _compose_cached(text) if len(text) <= _MAX_CACHED_LENGTH else _compose_nodes(text)
    except ReaderError as error:
        before = text[: error.position]
        position = Position(name, before.count("\n") + 1, len(before) - before.rfind("\n"))
        raise create_error(position, f"character U+{ord(text[error.position]):04X} is not allowed in YAML") from None
    except MarkedYAMLError as error:
        raise create_error(mark(name, error.problem_mark or error.context_mark), _describe_yaml_error(error)) from None
    except RecursionError:
        raise create_error(Position(name), _TOO_DEEP) from None
    except (YAMLError, ValueError, TypeError, AttributeError, IndexError, AssertionError) as error:
        raise create_error(Position(name), f"not YAML: {error}") from None


def _describe_yaml_error(error: MarkedYAMLError) -> str:
    problem = str(error.problem or "").strip()
    if "another document" in problem:
        return "a second document starts here: a scenario file holds one (remove the line ---)"
    if "maximum depth" in problem:
        return _TOO_DEEP
    if "undefined alias" in problem:
        return f"{problem}: no anchor (&name) of this name comes before it"
    hint = ""
    if "'\\t'" in problem:
        hint = ": indent with spaces, not tabs"
    elif "cannot start any token" in problem:
        hint = ": put the text in quotes"
    elif "mapping values are not allowed" in problem:
        hint = ": a colon inside text needs quotes; else check the indentation"
    context = f"{str(error.context).strip()}, " if error.context else ""
    return f"not YAML: {context}{problem}{hint}"
