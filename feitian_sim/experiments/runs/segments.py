"""``segments.csv``: the statistics of every load in every segment of every run.

Each run stores its own rows, and a study joins them. The cuts differ between runs, so rows are never averaged or paired.
"""

from collections.abc import Iterator, Mapping
from pathlib import Path

from feitian_sim.experiments.answer.text import label_phases
from feitian_sim.experiments.results.confinement import join_child, open_atomic_text
from feitian_sim.experiments.results.csv_tables import read_rows, write_rows
from feitian_sim.experiments.results.reader import SEGMENT_COLUMNS, SEGMENTS_FILE
from feitian_sim.experiments.runs.single_run import Done
from feitian_sim.runtime.segment_stats import WindowStats

#: The values of a row, by column. A missing one is blank.
SegmentRow = Mapping[str, object]


def list_segment_rows(done: Done) -> list[SegmentRow]:
    """Return a row for each segment of each load that records requests."""
    labels = label_phases(done.timeline)
    return [
        {
            "run": done.record.run,
            "load": load.name,
            "start_s": segment.start_s,
            "end_s": segment.end_s,
            "in_force": text,
            **_list_values(stats),
        }
        for load in done.loads
        if load.segments
        for segment, text, stats in zip(done.timeline.segments, labels, load.segments, strict=True)
    ]


def write_segments(run_folder: Path, rows: list[SegmentRow]) -> None:
    """Write the rows of one run, if it has any."""
    if not rows:
        return
    with open_atomic_text(run_folder, SEGMENTS_FILE) as file:
        columns = SEGMENT_COLUMNS[1:]
        write_rows(file, columns, (map(row.get, columns) for row in rows))


def join_segments(folder: Path, variants: Mapping[Path, str]) -> None:
    """Write the rows of all runs of a study, if there are any. ``variants`` has the variant of each task's folder."""
    paths = {path: variant for task, variant in variants.items() if (path := join_child(task, SEGMENTS_FILE)).is_file()}
    if not paths:
        return
    with open_atomic_text(folder, SEGMENTS_FILE) as file:
        write_rows(file, SEGMENT_COLUMNS, _read_run_rows(paths))


def _read_run_rows(variants: Mapping[Path, str]) -> Iterator[list[str]]:
    """Yield the rows of each file, after the name of its variant."""
    for path, variant in variants.items():
        with path.open(encoding="utf-8", newline="") as source:
            rows = read_rows(source)
            next(rows)
            yield from ([variant, *row] for row in rows)


def _list_values(stats: WindowStats | None) -> SegmentRow:
    if stats is None:
        return {"requests": 0}
    return {
        "requests": stats.count,
        "failed": stats.errors,
        "open": stats.open,
        "answers_per_s": stats.rate_per_s,
        "p50_s": stats.p50_s,
        "p99_s": stats.p99_s,
        "max_s": stats.max_s,
        "lower_bounds": " ".join(stats.lower_bounds),
    }
