"""Event trace files of a run: written into its folder, and read from there.

``events.parquet`` has the checkpoints (events so far, time, chained hash). ``event-facts.parquet`` has every canonical
fact with the number of the event that emitted it. ``event-lines.parquet`` has every event, if whole lines were requested:
its texts are dictionary-encoded and its numbers delta-encoded, so that an event takes a few bytes.
"""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from typing import Any

lazy import numpy as np
lazy import pyarrow as pa
lazy import pyarrow.parquet as pq

from feitian_sim.experiments.results.confinement import open_atomic_binary
from feitian_sim.kernel import EnvironmentFailure, EventRecorder
from feitian_sim.kernel.tracing.event_names import EventName
from feitian_sim.kernel.tracing.event_trace import Checkpoint, EventLine, FactLine

CHECKPOINTS, FACTS, LINES = "events.parquet", "event-facts.parquet", "event-lines.parquet"


def create_recorder(what: str) -> EventRecorder | None:
    """Return an event recorder for a mode: "" (none), ``checkpoints``, or ``lines`` (also every event)."""
    assert what in ("", "checkpoints", "lines"), what
    return EventRecorder(end=None if what == "lines" else 0) if what else None


def write_events(folder: Path, recorder: EventRecorder) -> None:
    """Write the event trace of a finished run into the run's folder."""
    recorder.finish()
    numbers, times, chains = zip(*recorder.checkpoints, strict=True)
    _write(folder / CHECKPOINTS, {"number": pa.array(numbers), "time_ns": pa.array(times), "chain": pa.array(chains)})
    facts = recorder.facts
    columns = {
        "number": pa.array([fact.number for fact in facts], pa.int64()),
        "time_ns": pa.array([fact.time_ns for fact in facts], pa.int64()),
        "line": pa.array([fact.line for fact in facts], pa.string()),
    }
    _write(folder / FACTS, columns)
    if recorder.end is None:
        _write(folder / LINES, _build_line_columns(recorder))


def _build_line_columns(recorder: EventRecorder) -> dict[str, Any]:
    times, which = (np.frombuffer(column, dtype=np.int64) for column in recorder.get_columns())
    columns = {"number": pa.array(np.arange(len(times)) + recorder.first), "time_ns": pa.array(times)}
    names = recorder.names
    for place, field in enumerate(("owner", "handler", "source")):
        # One dictionary of texts for each column: the number of a name is translated to that of its text.
        texts: dict[str, int] = {}
        of_name = np.array([texts.setdefault(name[place], len(texts)) for name in names], dtype=np.int32)
        codes = of_name[which] if len(names) else np.empty(0, dtype=np.int32)
        columns[field] = pa.DictionaryArray.from_arrays(pa.array(codes), pa.array(list(texts), pa.string()))
    columns["detail"] = pa.array(recorder.list_details(), pa.string())
    return columns


def _write(path: Path, columns: dict[str, Any]) -> None:
    table = pa.table(columns)
    texts = [field.name for field in table.schema if not pa.types.is_integer(field.type)]
    deltas = {name: "DELTA_BINARY_PACKED" for name in table.column_names if name not in texts}
    with open_atomic_binary(path.parent, path.name) as file:
        pq.write_table(table, file, compression="zstd", use_dictionary=texts, column_encoding=deltas)


@dataclass(frozen=True)
class StoredEvents:
    """The event trace in the folder of one run."""

    folder: Path

    @property
    def exists(self) -> bool:
        """Whether the run has an event trace."""
        return (self.folder / CHECKPOINTS).is_file()

    @property
    def has_lines(self) -> bool:
        """Whether the trace stores every event, not only checkpoints."""
        return (self.folder / LINES).is_file()

    @cached_property
    def checkpoints(self) -> tuple[Checkpoint, ...]:
        """The trace's hash checkpoints in order; the last one marks the end of the run."""
        columns = _read_columns(self.folder / CHECKPOINTS)
        return tuple(
            Checkpoint(*row) for row in zip(columns["number"], columns["time_ns"], columns["chain"], strict=True)
        )

    @cached_property
    def facts(self) -> tuple[FactLine, ...]:
        """All canonical facts (those included in the digest), in the order in which they were emitted."""
        columns = _read_columns(self.folder / FACTS)
        return tuple(FactLine(*row) for row in zip(columns["number"], columns["time_ns"], columns["line"], strict=True))

    def read_lines(self, first: int, end: int) -> Sequence[EventLine]:
        """Return the stored events numbered from ``first`` up to ``end`` (exclusive)."""
        wanted = [("number", ">=", first), ("number", "<", end)]
        with _reject_unreadable(self.folder / LINES) as path:
            rows = pq.read_table(path, filters=wanted).to_pydict()
        texts = zip(*(rows[field] for field in EventName._fields), strict=True)
        return [
            EventLine(number, time_ns, EventName(*name))
            for number, time_ns, name in zip(rows["number"], rows["time_ns"], texts, strict=True)
        ]


def _read_columns(path: Path) -> dict[str, list[Any]]:
    with _reject_unreadable(path):
        columns: dict[str, list[Any]] = pq.read_table(path).to_pydict()
    return columns


@contextmanager
def _reject_unreadable(path: Path) -> Iterator[Path]:
    try:
        yield path
    except (OSError, pa.ArrowException) as error:
        raise EnvironmentFailure(f"{path} cannot be read: {error}") from error
