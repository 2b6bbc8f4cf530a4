"""Describes the format that this version writes, one statement a line, and compares two such descriptions.

Files, fields and the columns of CSV tables are those of real folders. Where a type declares a document, its fields come
from that type, with their types and a ``?`` if they are optional. Facts and metrics come from their declarations.
"""

import contextlib
import csv
import io
import json
import re
import shutil
from collections.abc import Collection, Iterator, Mapping
from importlib import import_module
from pathlib import Path
from typing import Any

from pydantic import TypeAdapter

from feitian_sim.cli.main import invoke
from feitian_sim.experiments.answer.answer import Answer
from feitian_sim.experiments.planning.table.table import DesignTable
from feitian_sim.experiments.results.utilisation import RunUtilisation
from feitian_sim.experiments.sensitivity.findings import Findings
from feitian_sim.kernel.facts import Fact
from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.scenario.design_rows import DESIGN_ROWS
from feitian_sim.scenario.metrics import build_metric_table
from tests.support.old_results import FIXTURES
from tests.support.paths import REPOSITORY
from tests.tools.results_format.studies import SCENARIOS, STUDIES

#: The types of documents and of their parts, by a file and a path in it. ``*`` is any file.
_TYPES = {
    "summary.json .answer": Answer,
    "assessment.json ": DesignTable,
    "sensitivity.json ": Findings,
    "runs/*/utilisation.json ": RunUtilisation,
    "* .diagnostics[]": Diagnostic,
}
#: Parts that one of these types describes; what only tasks read, which another version never reuses; and the commit,
#: which only a checkout has.
_SKIPPED = re.compile(
    r"summary\.json \.answer\.|(assessment|sensitivity)\.json \.\w+[.\[]|durability\.json \.designs\.|.*\.diagnostics\[\]"
    r"|runs/\*/(?!summary\.json)|manifest\.json \.git_"
)
#: Objects whose keys are names, and no fields.
_MAPS = ("axes", "labels", "files", "inputs", "versions", "variants", "metrics", "figures", "at_most", "preset_keys")
#: A version may add such lines without a new format.
_OPEN_ENDED = ("fact ", "metric ")


def locate_description(number: int) -> Path:
    """Return the file with the description of a format."""
    return FIXTURES / f"format-{number}.txt"


def describe_declarations() -> set[str]:
    """Return the lines that need no simulation: typed fields, kinds of facts, and metrics."""
    lines = {f"metric {name}" for name in (*(metric.id for metric in build_metric_table()), *DESIGN_ROWS)}
    for path, declared in _TYPES.items():
        schema = TypeAdapter(declared).json_schema()
        lines.update(f"type {line}" for line in _describe_schema(schema, schema.get("$defs", {}), path))
    for file in sorted(REPOSITORY.glob("feitian_sim/**/*.py")):
        if "\n@fact(" in file.read_text(encoding="utf-8"):
            module = import_module(".".join(file.relative_to(REPOSITORY).with_suffix("").parts))
            facts = (kind for kind in vars(module).values() if isinstance(kind, type) and issubclass(kind, Fact))
            stored = (kind for kind in facts if hasattr(kind, "kind") and not kind.detail)
            lines.update(f"fact {kind.kind}: {' '.join(kind.field_names)}" for kind in stored)
    return lines


def _describe_schema(schema: Mapping[str, Any], definitions: Mapping[str, Any], path: str) -> Iterator[str]:
    if "$ref" in schema:
        yield from _describe_schema(definitions[schema["$ref"].rpartition("/")[2]], definitions, path)
    elif "anyOf" in schema:
        for alternative in schema["anyOf"]:
            yield from _describe_schema(alternative, definitions, path)
    elif "properties" in schema:
        for name, field in schema["properties"].items():
            optional = "" if name in schema.get("required", ()) else "?"
            yield from _describe_schema(field, definitions, f"{path}.{name}{optional}")
    elif isinstance(values := schema.get("additionalProperties"), dict):
        yield from _describe_schema(values, definitions, f"{path}.*")
    elif schema.get("type") == "array":
        for item in schema.get("prefixItems") or [schema.get("items", {})]:
            yield from _describe_schema(item, definitions, f"{path}[]")
    else:
        yield f"{path}: {' | '.join(map(str, schema['enum'])) if 'enum' in schema else schema.get('type', 'any')}"


def describe_study(study: str, scratch: Path) -> set[str]:
    """Run one of the studies in the folder ``scratch``, and return the lines on its files, fields and columns."""
    shutil.copytree(SCENARIOS, scratch, dirs_exist_ok=True)
    with contextlib.chdir(scratch), contextlib.redirect_stdout(io.StringIO()):
        invoke([*STUDIES[study].split(), "-j", "1", "-q", "-o", study, "--no-figures"])
    (folder,) = (path.parent for path in scratch.glob(f"{study}/*/manifest.json"))
    lines = set()
    for path in filter(Path.is_file, folder.rglob("*")):
        name = re.sub(r"^runs/.*?/((?:(?:facts|answers)/)?[^/]*)$", r"runs/*/\1", path.relative_to(folder).as_posix())
        lines.add(f"file {re.sub(r'(facts|answers)/.*(\.\w+)$', r'\1/*\2', name)}")
        if path.suffix == ".json":
            fields = _list_fields(json.loads(path.read_bytes()), f"{name} ")
            lines.update(f"field {field}" for field in fields if not _SKIPPED.match(field))
        elif path.suffix == ".csv" and path.parent.name not in ("answers", "inputs"):
            lines.add(f"columns {name}: {' '.join(next(csv.reader(path.read_text(encoding='utf-8').splitlines())))}")
    return {f"{study}: {line}" for line in lines}


def _list_fields(value: Any, path: str) -> Iterator[str]:
    if isinstance(value, dict):
        for key, item in value.items():
            is_field = key.isidentifier() and path.rpartition(".")[2] not in _MAPS
            yield from [f"{path}.{key}"] * is_field
            yield from _list_fields(item, f"{path}.{key if is_field else '*'}")
    elif isinstance(value, list):
        for item in value:
            yield from _list_fields(item, f"{path}[]")


def list_changes(described: Collection[str], found: Collection[str]) -> list[str]:
    """Return the lines that were removed (-) or added (+), except for new kinds of facts and new metrics."""
    removed = [f"- {line}" for line in described if line not in found]
    added = [f"+ {line}" for line in found if line not in described and not line.startswith(_OPEN_ENDED)]
    return sorted([*removed, *added], key=lambda line: line[2:])
