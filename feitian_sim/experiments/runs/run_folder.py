"""Folder of one run: its facts, its metrics, its query answers, and ``DONE``, with the hashes of these files.

The folder is written under a temporary name and then renamed. So if two processes execute the same run (one was presumed
dead), the result of the first to finish is kept, and a killed run leaves only a hidden folder, with the
facts that it had flushed.
"""

import json
import math
import os
import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from time import time_ns
from typing import Any

from feitian_sim.experiments.answer.loads import list_table_workloads
from feitian_sim.experiments.results.confinement import (
    join_child,
    join_inside,
    list_folders_with,
    make_folder,
    move,
    remove,
    write_file,
)
from feitian_sim.experiments.results.csv_tables import escape_table
from feitian_sim.experiments.results.event_files import write_events
from feitian_sim.experiments.results.manifest import RunRecord, hash_files
from feitian_sim.experiments.results.ownership import read_cost
from feitian_sim.experiments.results.stored_files import open_facts, read_document
from feitian_sim.experiments.results.summary import dump_number, write_json
from feitian_sim.experiments.runs.single_run import Done
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.measures.diagnostic import dump_diagnostics, read_diagnostics
from feitian_sim.kernel.measures.metric import AtLeast, Column, Tables
from feitian_sim.kernel.measures.shortfall import Shortfall
from feitian_sim.kernel.measures.tables import FactTables
from feitian_sim.runtime.workload_metrics import list_workloads

_UNFINISHED = ".run="
#: The kind of fact with the answer of a query, in the form of a file.
_ANSWER = "odps.answer"


def run_folder(folder: Path, number: int) -> Path:
    """Return the path of run ``number`` under ``folder``."""
    return folder / f"run={number:04}"


@contextmanager
def stage_run(final: Path) -> Iterator[Path]:
    """Name the hidden folder to which the task of the folder ``final`` writes; it is removed unless it was moved."""
    # With the time, since a killed process with the same id may have left its folder behind.
    path = join_child(final.parent, f"{_UNFINISHED}{final.name.removeprefix('run=')}-{os.getpid()}-{time_ns():x}")
    try:
        yield path
    finally:
        remove(final.parent, path.name)


def write_run(path: Path, final: Path, done: Done) -> None:
    """Complete the folder ``path`` from :func:`stage_run`, and rename it to ``final``."""
    make_folder(path.parent, path.name)
    record, measured = done.record, list_workloads(done.record.metrics)
    write_facts(path, done.facts)
    _write_answers(path / "answers", done.tables)
    if done.recorder is not None:
        write_events(path, done.recorder)
    write_json(
        path / "summary.json",
        {
            "run": record.run,
            "digest": record.digest,
            "duration_s": done.tables.duration_s,
            "warmup_s": done.tables.warmup_s,
            "events": record.events,
            "diagnostics": dump_diagnostics(record.diagnostics),
            **({"violation": record.violation} if record.violation else {}),
            **({"shortfalls": list(map(_describe_shortfall, record.shortfalls))} if record.shortfalls else {}),
            "metrics": {name: dump_number(value) for name, value in record.metrics.items()},
            "idle_totals": record.idle_totals,
            "workloads": [
                {"name": name, "is_withheld": name not in measured}
                for name in list_table_workloads(record.metrics, record.shortfalls)
            ],
            # For each value that is a lower bound, its upper bound; null when that is not known.
            "at_most": {
                name: dump_number(value.maximum) for name, value in record.metrics.items() if isinstance(value, AtLeast)
            },
        },
    )
    cost = {"facts": record.facts, "cpu_seconds": record.cpu_seconds, "wall_seconds": record.wall_seconds}
    publish(path, final, record.digest, cost)


def _describe_shortfall(shortfall: Shortfall) -> dict[str, str]:
    return {name: getattr(shortfall, name) for name in Shortfall.field_names}


def write_facts(path: Path, facts: FactTables) -> None:
    """Write the tables of facts into the folder of a run."""
    facts.write_parquet(join_inside(path, "facts"))


def publish(path: Path, final: Path, digest: str, cost: Mapping[str, Any]) -> None:
    """Write ``DONE`` into the folder ``path`` from :func:`stage_run`, and rename the folder to ``final``."""
    write_file(path, "DONE", f"{digest}\n{json.dumps({**cost, 'files': hash_files(path, 'DONE')})}\n")
    try:
        move(path.parent, path.name, final.name)
    except OSError:
        # Another process may have written the same result first.
        if not (final / "DONE").is_file():
            raise


def is_intact(path: Path) -> bool:
    """Whether a task has finished, and its folder has exactly the files that it wrote."""
    hashes = read_cost(path).get("files")
    return hashes is not None and hashes == hash_files(path, "DONE")


def answer_files(tables: Tables) -> dict[str, str]:
    """Return each query's result text, keyed by its file name, ``LOAD.NAME.csv``."""
    found = zip(*(tables.read_column(_ANSWER, column).tolist() for column in ("load", "name", "text")), strict=True)
    # A name may have characters that no file may have.
    return {re.sub(r"[^\w.-]", "_", f"{load}.{name}.csv"): text for load, name, text in found}


def _write_answers(path: Path, tables: Tables) -> None:
    for name, text in answer_files(tables).items():
        make_folder(path.parent, path.name)
        write_file(path, name, escape_table(text))


def list_run_folders(folder: Path) -> list[Path]:
    """Folders of the finished runs under ``folder``, in order; other processes may write or move runs meanwhile."""
    return [path for path in list_folders_with(folder, "DONE") if not path.name.startswith(_UNFINISHED)]


def open_stored_tables(folder: Path, duration_s: float, warmup_s: float) -> Tables:
    """The facts in the folder of a run; each column is read when it is needed."""

    def read(kind: str) -> Mapping[str, Column]:
        path = join_inside(folder, "facts", f"{kind}.parquet")
        return open_facts(path) if path.is_file() else {}

    return Tables(read, duration_s=duration_s, warmup_s=warmup_s)


def open_run(folder: Path) -> Tables:
    """Return the facts of the finished run in ``folder``. Raises EnvironmentFailure."""
    summary = read_document(folder / "summary.json")
    return open_stored_tables(folder, summary["duration_s"], summary["warmup_s"])


def read_record(path: Path) -> RunRecord | None:
    """The record of a finished run from its folder; None when it is not finished or cannot be read."""
    try:
        about = read_document(path / "summary.json")
        spent = read_cost(path)
        metrics = {name: math.nan if value is None else value for name, value in about["metrics"].items()}
        for name, limit in about["at_most"].items():
            metrics[name] = AtLeast(metrics[name], math.inf if limit is None else limit)
        return RunRecord(
            about["run"],
            about["digest"],
            about["events"],
            spent["facts"],
            spent["cpu_seconds"],
            spent["wall_seconds"],
            metrics,
            about["warmup_s"],
            read_diagnostics(about),
            tuple(about.get("violation", ())),
            tuple(Shortfall(**fields) for fields in about.get("shortfalls", ())),
            tuple(about.get("idle_totals", ())),
        )
    except EnvironmentFailure, ValueError, KeyError, TypeError, AttributeError:
        return None


def remove_unfinished(folder: Path) -> None:
    """Remove the partial folders of killed runs under ``folder``."""
    for path in sorted(folder.rglob(f"{_UNFINISHED}*")):
        remove(folder, path.relative_to(folder).as_posix())
