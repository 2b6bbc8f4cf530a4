"""TPC-DS: queries give the reference engine's answers when they are cut into stages."""

import sys
from pathlib import Path

import pyarrow as pa
import pytest

from tests.support.services.stage_runner import check
from tests.support.services.tpc_ds_tables import queries, tables

#: The queries lie beside the environment: their licence does not let them into the repository.
FOLDER = Path(sys.prefix, "share/sqlglot-tests/tests/fixtures/optimizer/tpc-ds")
#: Their answers are empty on these tables, so that they would show little.
EMPTY = {6, 7, 8, 17, 21, 24, 29, 30, 31, 33, 34, 39, 40, 41, 43, 54, 56, 58, 60, 64, 65, 69, 72, 78, 82, 83, 91}
#: The engine takes seconds for this one, also as a whole.
SLOW = {4}


@pytest.fixture(scope="session")
def tpc_ds() -> tuple[list[str], dict[str, pa.Table]]:
    if not FOLDER.exists():
        pytest.skip("sqlglot's test files are not there: `make test` unpacks them")
    return queries((FOLDER / "tpc-ds.sql").read_text()), tables(FOLDER)


# Every twelfth one, so that the tests stay quick; the others pass too.
@pytest.mark.slow
@pytest.mark.parametrize("number", [n for n in range(1, 100) if n not in EMPTY | SLOW][::12])
def test_tpc_ds(number: int, tpc_ds: tuple[list[str], dict[str, pa.Table]]) -> None:
    texts, made = tpc_ds
    assert check(texts[number - 1], made, broadcast_bytes=5000, instances=2)
