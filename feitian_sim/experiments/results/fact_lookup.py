"""Finds the fact that reports the outcome of a request, a job or a chunk, in the tables of a finished run.

These tables are recognised by their fields. A fact about a request of a load has the fields ``start_ns`` and ``load``, or
an ``owner`` named after the load, such as ``pages-7``; a fact about a job or a chunk has a field of that name. So a new
kind of load is found as soon as it emits facts.
"""

from collections.abc import Mapping
from functools import cached_property
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np
lazy import pyarrow.parquet as pq

from feitian_sim.experiments.results.confinement import join_child
from feitian_sim.experiments.results.stored_files import open_facts
from feitian_sim.kernel import ScenarioError, Unfinished
from feitian_sim.kernel.measures.columns import create_view
from feitian_sim.kernel.measures.request_bins import BIN_SUFFIX, list_binned_kinds
from feitian_sim.kernel.measures.request_latency import has_requests, read_load_names
from feitian_sim.kernel.measures.tables import Column
from feitian_sim.kernel.measures.unfinished import Violated
from feitian_sim.kernel.shell import format_command
from feitian_sim.runtime.lint import format_names, format_suggestion


class RecordedFact(NamedTuple):
    """A fact of a run: its kind, and its row in the table of that kind."""

    kind: str
    row: int


class RequestRows(NamedTuple):
    """The finished requests of one load, as row indices into the table of the fact ``kind``."""

    load: str
    kind: str
    rows: Column


class FactLookup:
    """Finds facts in one run's folder. Methods raise ScenarioError if nothing matches.

    A caller that has read all tables of the run passes them as ``tables``, by kind, and no file is read again.
    """

    def __init__(self, run_folder: Path, tables: Mapping[str, Mapping[str, Column]] | None = None) -> None:
        self._folder = run_folder / "facts"
        self._tables = tables
        self._read = dict(tables or {})

    def resolve_fact(self, name: str) -> RecordedFact:
        """Find a fact by its name, which has the form ``kind:row``."""
        kind, _, row = name.partition(":")
        if kind not in self._kinds:
            raise ScenarioError(f"no fact of kind {kind!r} happened{format_suggestion(kind, list(self._kinds))}")
        count = len(self._load_columns(kind)["time_s"])
        if not row.isdigit() or int(row) >= count:
            raise ScenarioError(f"{name} names no fact; there are {kind}:0 to {kind}:{count - 1}")
        return RecordedFact(kind, int(row))

    def request(self, name: str) -> RecordedFact:
        """Find a request by its name: ``load:row``, or just ``row`` if that is unambiguous."""
        load, _, row = name.rpartition(":")
        loads = self.list_requests()
        named = [entry for entry in loads if entry.load == load] if load else loads
        if not loads and (binned := self.list_binned_kinds()):
            raise ScenarioError(
                f"request {name} cannot be traced: the batched model records latency histograms "
                f"({binned[0]}{BIN_SUFFIX}), not single requests. Run a smaller scenario with `pangu.model: explicit`"
            )
        if not loads:
            raise ScenarioError("no request of a load has ended in this run")
        if not named:
            raise ScenarioError(
                f"no load {load!r} has requests{format_suggestion(load, [entry.load for entry in loads])}"
            )
        found = [entry for entry in named if row.isdigit() and int(row) in entry.rows]
        if len(found) == 1:
            return RecordedFact(found[0].kind, int(row))
        if found:
            names = ", ".join(f"{entry.load}:{row}" for entry in found)
            raise ScenarioError(f"request {row}: several loads have one, name one of {names}")
        there = "; ".join(f"{entry.rows[0]} to {entry.rows[-1]} of load {entry.load} ({entry.kind})" for entry in named)
        raise ScenarioError(f"request {name} did not happen; the run has requests {there}")

    def list_requests(self) -> list[RequestRows]:
        """The requests of each load."""
        request_rows = []
        for kind in self.request_kinds():
            loads = read_load_names(self._load_columns(kind))
            request_rows += [
                RequestRows(load, kind, np.flatnonzero(loads == load)) for load in sorted(set(loads)) if load
            ]
        return request_rows

    def request_kinds(self) -> list[str]:
        """The kinds of facts that end single requests."""
        return [kind for kind, names in self._kinds.items() if has_requests(kind, names)]

    def list_binned_kinds(self) -> list[str]:
        """The kinds of requests of which the run recorded only histograms."""
        return list_binned_kinds(self._kinds)

    def list_examples(self) -> list[tuple[str, str]]:
        """Suggest ``feitian why`` options: a violation, each load's slowest and first failed request, the longest job."""
        suggestions = []
        if Violated.kind in self._kinds:
            suggestions.append(
                (f"--fact {Violated.kind}:0", f"the violation: {self._load_columns(Violated.kind)['text'][0]}")
            )
        for load, kind, rows in self.list_requests():
            columns = self._load_columns(kind)
            lasted_s = columns["time_s"][rows] - columns["start_s"][rows]
            slowest = int(np.argmax(lasted_s))
            about = f"the slowest of {len(rows)} requests of {load}: {lasted_s[slowest]:.3g} s"
            suggestions.append((format_command("--request", f"{load}:{rows[slowest]}"), about))
            errors = columns["error"][rows] if "error" in columns else np.full(len(rows), "")
            failed = np.flatnonzero(errors != "")
            if len(failed):
                about = f"the first of {len(failed)} requests of {load} that failed: {errors[failed[0]]}"
                suggestions.append((format_command("--request", f"{load}:{rows[failed[0]]}"), about))
        if Unfinished.kind in self._kinds:
            columns = self._load_columns(Unfinished.kind)
            waiting = np.flatnonzero((columns["load"] != "") & (columns["what"] != ""))
            for load in sorted(set(columns["load"][waiting])):
                rows = waiting[columns["load"][waiting] == load]
                about = f"the first of {len(rows)} requests of {load} that had not ended with the run"
                suggestions.append((f"--fact {Unfinished.kind}:{rows[0]}", about))
        for kind in (kind for kind, names in self._kinds.items() if {"job", "ran_s"} <= names):
            columns = self._load_columns(kind)
            longest = int(np.argmax(columns["ran_s"]))
            about = f"the longest of {len(columns['job'])} jobs: {columns['ran_s'][longest]:.3g} s after its start"
            suggestions.append((format_command("--job", columns["job"][longest]), about))
        return suggestions

    def find_last_about(self, field: str, name: str) -> RecordedFact:
        """Return the last fact whose ``field`` equals ``name``; on ties, prefer a fact with a duration."""
        latest: tuple[float, bool, RecordedFact] | None = None
        known: dict[Any, None] = {}
        for kind, names in self._kinds.items():
            if field not in names:
                continue
            columns = self._load_columns(kind)
            texts = columns[field].astype(str)
            known.update(dict.fromkeys(columns[field].tolist()))
            rows = np.flatnonzero(texts == name)
            if len(rows):
                row = int(rows[-1])
                candidate = (
                    float(columns["time_s"][row]),
                    not names.isdisjoint(("ran_s", "start_s")),
                    RecordedFact(kind, row),
                )
                latest = candidate if latest is None else max(latest, candidate)
        if latest is None:
            there = f"; the run has {format_names([str(value) for value in sorted(known)], 8)}" if known else ""
            raise ScenarioError(f"nothing happened to {field} {name}{there}")
        return latest[2]

    @cached_property
    def _kinds(self) -> dict[str, frozenset[str]]:
        """The columns of each table."""
        if self._tables is not None:
            return {kind: frozenset(columns) for kind, columns in self._tables.items()}
        paths = sorted(self._folder.glob("*.parquet"))
        return {path.stem: frozenset(pq.ParquetFile(path).schema_arrow.names) for path in paths}

    def _load_columns(self, kind: str) -> Mapping[str, Column]:
        if kind not in self._read:
            self._read[kind] = open_facts(join_child(self._folder, f"{kind}.parquet"))
        return create_view(self._read[kind])
