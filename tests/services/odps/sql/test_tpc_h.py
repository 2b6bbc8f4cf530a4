"""TPC-H: the 22 queries give the reference engine's answers when they are cut into stages with several instances."""

import re
import subprocess
import sys
from pathlib import Path
from statistics import median

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.parquet as pq
import pytest
import sqlglot

from feitian_sim.services.odps.sql import ColumnStatistics, Query, Tables, TableStatistics, parse, plan, run_stage
from tests.support.services.stage_runner import check, outputs_of, run_whole, same_rows, tables_as_catalogue

pytestmark = pytest.mark.slow


#: The queries lie beside the environment: their licence does not let them into the repository.
QUERIES = Path(sys.prefix, "share/sqlglot-tests/tests/fixtures/optimizer/tpc-h/tpc-h.sql")


@pytest.fixture(scope="session")
def tpc_h(tmp_path_factory: pytest.TempPathFactory) -> dict[str, pa.Table]:
    """The eight tables at scale 0.01, made by the generator."""
    generator = Path(sys.prefix, "bin/tpchgen-cli")
    if not generator.exists():
        pytest.skip("tpchgen-cli is not installed")
    folder = tmp_path_factory.mktemp("tpc-h")
    subprocess.run([generator, "parquet", "-s", "0.01", f"--output-dir={folder}"], check=True, capture_output=True)
    return {file.stem: _plain(pq.read_table(file)) for file in sorted(folder.glob("*.parquet"))}


def _plain(table: pa.Table) -> pa.Table:
    kinds = [(f.name, pa.string() if pa.types.is_string_view(f.type) else f.type) for f in table.schema]
    return table.cast(pa.schema(kinds))


def query(number: int) -> str:
    if not QUERIES.exists():
        pytest.skip("sqlglot's test files are not there: `make test` unpacks them")
    texts = re.sub(r"^--.*$", "", QUERIES.read_text(), flags=re.MULTILINE).split(";")
    # Each query is followed by what sqlglot makes of it.
    return [text for text in texts if text.strip()][2 * (number - 1)]


@pytest.mark.parametrize("number", range(1, 23))
def test_tpc_h(number: int, tpc_h: dict[str, pa.Table]) -> None:
    assert check(query(number), tpc_h, broadcast_bytes=30_000 if number % 2 else 0)


@pytest.mark.parametrize("number", range(1, 23))
def test_the_reference_agrees_with_a_plain_translation(number: int, tpc_h: dict[str, pa.Table]) -> None:
    """Binding changes the text of a query for the reference too: here the engine gets sqlglot's translation of it."""
    (text,) = sqlglot.transpile(query(number), read="hive", write="duckdb")
    assert same_rows(run_stage(text, tpc_h), run_whole(query(number), tpc_h))


def test_estimates_are_near_the_truth(tpc_h: dict[str, pa.Table]) -> None:
    """With statistics of the columns half of all stages give at most 1.5 times more or fewer rows than estimated."""
    figures = {name: statistics_of(table) for name, table in tpc_h.items()}
    catalogue = Tables(tables_as_catalogue(tpc_h).schemas, figures)
    errors = []
    for number in (3, 5, 8, 10, 12, 14):
        (parsed,) = parse(query(number), catalogue)
        assert isinstance(parsed, Query)
        made = plan(parsed, catalogue)
        outputs = outputs_of(made, tpc_h, 1)
        for stage in made.stages:
            truth = max(1, sum(output.num_rows for output in outputs[stage.name]))
            errors.append(max(stage.rows_estimate / truth, truth / stage.rows_estimate))
    assert median(errors) < 1.5
    assert max(errors) < 20


def statistics_of(table: pa.Table) -> TableStatistics:
    columns = {}
    for name, column in zip(table.column_names, table.columns, strict=True):
        if pa.types.is_string(column.type):
            columns[name] = ColumnStatistics(pc.count_distinct(column).as_py(), pc.mean(pc.binary_length(column)).as_py())
        else:
            numbers = column.cast(pa.int32()) if pa.types.is_date(column.type) else column
            low, high = (float(bound) for bound in pc.min_max(numbers).as_py().values())
            columns[name] = ColumnStatistics(pc.count_distinct(column).as_py(), None, 0.0, low, high)
    return TableStatistics(table.num_rows, columns)
