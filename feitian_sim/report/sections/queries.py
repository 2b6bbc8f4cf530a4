"""The first rows of each query's result in the report of a run."""

import csv
from io import StringIO
from itertools import islice
from pathlib import Path

from feitian_sim.experiments.results.csv_tables import read_rows
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.stored_files import read_csv_text
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.report.model import Priority, Row, Section, Table, Text

_MAX_ROWS = 10


def list_query_files(results: Results) -> list[Path]:
    """Return the files with the results of the first run's queries."""
    return [path for folder in results.run_folders[:1] for path in sorted(folder.glob("answers/*.csv"))]


def describe_query(path: Path, scope: str, priority: Priority) -> Section:
    """Return the first rows of a query's result. That of a failed query has none: its error is in the timeline."""
    title = f"Result of query {path.stem}{scope}"
    with StringIO(read_csv_text(path), newline="") as file:
        lines = read_rows(file)
        try:
            columns = next(lines, [])
            rows = [Row(cells) for cells in islice(lines, _MAX_ROWS) if len(cells) == len(columns)]
            more = sum(1 for _ in lines)
        except csv.Error:
            return Text(title=title, sentences=[f"{path.name} has a value that is too long to show."], priority=priority)
    if not rows:
        return Text(title=title, sentences=["No rows."], priority=priority)
    legend = f"{path.name} has {pluralize(more, 'more row')}." if more else ""
    return Table(title=title, columns=columns, rows=rows, legend=legend, priority=priority)
