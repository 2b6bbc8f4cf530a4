"""The showcase in ``results/reference/`` is complete, stamped and small."""

from __future__ import annotations

import csv
import re

from tests.digests import SCENARIOS
from tests.reference import REFERENCE, SHOWCASE, VALIDATION_TABLE


def test_the_showcase_has_exactly_its_files():
    expected = {"README.md", "validation.csv"} | {
        f"{name}/{file}"
        for name, figure in SHOWCASE.items()
        for file in ("VERSION", "summary.csv", "scenario.resolved.yaml", f"figures/{figure}.svg")
    }
    files = [path for path in REFERENCE.rglob("*") if path.is_file()]
    assert {path.relative_to(REFERENCE).as_posix() for path in files} == expected
    assert sum(path.stat().st_size for path in files) < 8_000_000


def test_every_result_is_stamped_and_listed():
    index = (REFERENCE / "README.md").read_text(encoding="utf-8")
    for name, figure in SHOWCASE.items():
        assert re.fullmatch(r"\d+\.\d+\.\d+\+[0-9a-f]{8}\n", (REFERENCE / name / "VERSION").read_text(encoding="utf-8"))
        assert f"({name}/figures/{figure}.svg)" in index


def test_the_validation_table_covers_every_validation_and_has_no_failure():
    with VALIDATION_TABLE.open(encoding="utf-8", newline="") as file:
        rows = list(csv.DictReader(file))
    files = SCENARIOS.glob("validation/*.yaml")
    names = {re.search(r"^name: (.*)", path.read_text(encoding="utf-8"), re.MULTILINE)[1] for path in files}
    assert {row["scenario"] for row in rows} == names
    assert [row for row in rows if row["verdict"] == "FAILED"] == []
