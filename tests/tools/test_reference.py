"""The showcase in ``results/reference/`` is complete, stamped and small."""

import csv
import re
from pathlib import Path

import pytest
from ruamel.yaml import YAML

from docs._generate import validation
from feitian_sim.experiments.validation.agreement import count_agreement
from feitian_sim.experiments.validation.validate import Validated
from tests.support.doc_examples import blocks
from tests.tools import validation_figure
from tests.tools.digests import SCENARIOS
from tests.tools.evidence import read_published_pairs
from tests.tools.readme import EVIDENCE_PAGES, README, excerpt_purchase, format_evidence
from tests.tools.reference import (
    REFERENCE,
    SHOWCASE,
    VALIDATION_TABLE,
    read_predictions,
    replace_rows,
)
from tests.tools.testbed.results import BLIND_PREDICTIONS


def test_the_showcase_has_exactly_its_files():
    pictures = {"recovery.svg", "tour-report.png", "tour-console.png", "testbed.svg", "validation.svg"}
    expected = {"README.md", "validation.csv", *pictures} | {
        f"{name}/{file}"
        for name, figure in SHOWCASE.items()
        for file in ("VERSION", "summary.csv", "scenario.resolved.yaml", f"figures/{figure}.svg")
    }
    files = [path for path in REFERENCE.rglob("*") if path.is_file()]
    assert {path.relative_to(REFERENCE).as_posix() for path in files if BLIND_PREDICTIONS not in path.parents} == expected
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


def test_the_readme_has_the_counts_of_the_testbed_and_the_validation_table():
    evidence = format_evidence(read_published_pairs(), count_agreement(row[1:] for row in read_predictions()))
    for page in EVIDENCE_PAGES:
        assert evidence in page.read_text(encoding="utf-8"), "run `python -m tests.tools.reference validation/mm1`"


def test_the_outputs_in_the_readme_fit_100_columns_and_its_table_ends_in_a_purchase():
    table, verdict = (block.text for block in blocks(README) if block.language == "text")
    assert max(map(len, (table + verdict).splitlines())) <= 100
    assert "<- impossible" in verdict
    # The text below the table says that ``pangu`` and ``hdfs`` cost the same.
    assert re.search(r"Price of the purchase +- +(\S+) +\1 ", table)
    assert re.search(r"\nBuy .* and use pangu\.\n\Z", table)


def test_the_excerpt_of_a_purchase_has_whole_rows_and_ends_with_what_to_buy():
    screen = (
        "Today's cluster is full.\nBuy 2 machines,\nfor $9.\nThe machines go to r0.\n\n"
        "Rows that differ\n              a\n  Group\n    Loss      1\n    Loss      2\n      of racks\n    Price     3\n"
    )
    assert excerpt_purchase(screen, ["Price", "Loss of racks"]) == (
        "          a\nPrice     3\nLoss      2\n  of racks\n\nToday's cluster is full.\nBuy 2 machines,\nfor $9.\n"
    )


def test_the_figure_shows_misses_and_counts_what_log_axes_cannot_show():
    values, ratios = validation_figure.draw([("a", 10, 10), ("a", 10, 90), ("a", 0, 1)]).axes
    assert list(ratios.lines[0].get_xdata()) == [1, 9]
    assert "Not drawn: 1 " in values.texts[0].get_text()


def test_replacing_the_rows_of_one_validation_keeps_the_others(tmp_path):
    table = tmp_path / "validation.csv"
    a, b = (Validated(name, "q", 1, 1, "", 0, "analytic", "s", True, None) for name in "ab")
    replace_rows(table, [a, a, b], "old", kept=())
    replace_rows(table, [a], "new", kept=("a", "b"))
    rows = csv.DictReader(table.read_text(encoding="utf-8").splitlines())
    assert [(row["scenario"], row["version"]) for row in rows] == [("a", "new"), ("b", "old")]


@pytest.mark.slow
def test_the_validation_table_has_the_classes_of_the_scenarios():
    with VALIDATION_TABLE.open(encoding="utf-8", newline="") as file:
        listed = [(row["scenario"], row["quantity"], row["class"]) for row in csv.DictReader(file) if row["class"]]
    files = [YAML(typ="safe").load(path) for path in SCENARIOS.glob("validation/*.yaml")]
    stated = [(keys["name"], row["quantity"], row["class"]) for keys in files for row in keys["validation"]["quantities"]]
    assert sorted(listed) == sorted(stated)


def render_validation_page(folder: Path, rows: str) -> str:
    table = folder / "validation.csv"
    header = "scenario,quantity,class,published,simulated,tolerance,bound,accepted,unit,verdict,source,reason,version\n"
    table.write_text(header + rows, encoding="utf-8")
    return validation.page(table)


def test_the_validation_page_counts_only_rows_that_ran_as_holding(tmp_path):
    page = render_validation_page(
        tmp_path,
        "mm1,held,prediction,10,11,2,,,,ok,s,,1\n"
        "mm1,missed,prediction,10,20,2,,20,,gap,s,why,1\n"
        "mm1,missed earlier,prediction,10,,2,,30,,left out,s,why,1\n"
        "mm1,skipped,prediction,10,,2,,,,left out,s,,1\n"
        "mm1,fitted,calibrated,10,10,2,,,,ok,s,,1\n"
        "mm1,badly fitted,calibrated,10,20,2,,20,,gap,s,why,1\n"
        "mm1,inexpressible,,10,,,,,,not expressed,s,why,1\n",
    )
    summary, classes, scenarios = page.split("\n## ")
    assert "6 reference values" in summary
    assert "Version 1 made all results." in summary
    counts = re.findall(r"(?m)^\| (\w+) \|.*\| (\d.*) \|$", classes)
    assert counts == [("prediction", "1 of 4 (1 not run)"), ("calibrated", "1 of 2")]
    assert "| prediction: 1 of 4 (1 not run); calibrated: 1 of 2 |" in scenarios


def test_the_validation_page_names_the_scenarios_that_another_version_ran(tmp_path):
    page = render_validation_page(
        tmp_path,
        "mm1,a,analytic,10,10,2,,,,ok,s,,2\n"
        "testbed-etcd-1-0,a,recorded,10,10,2,,,,ok,s,,2\n"
        "testbed-etcd-1-1,a,recorded,10,20,2,,,,FAILED,s,,2\n"
        "mmc,a,analytic,10,10,2,,,,ok,s,,1\n",
    )
    assert "Version 2 made most results, but version 1 made those of `mmc`." in page
    assert re.search(r"\| `testbed-etcd-\*` \|.*\| recorded: 1 of 2 \|", page)


def test_no_figure_of_the_showcase_shows_the_markup_of_a_tick():
    """Matplotlib writes each text as a comment. Markup that it has not parsed also needs the glyph of a backslash."""
    figures = {path: path.read_text(encoding="utf-8") for path in REFERENCE.rglob("*.svg")}
    assert [path for path, text in figures.items() if "mathdefault" in text and 'id="DejaVuSans-5c"' in text] == []
