"""The CSV tables of results: text stays text, numbers keep every digit, and no cell starts a formula."""

import csv
import math
from io import StringIO

import pandas as pd
import pytest

from feitian_sim.experiments.results.csv_tables import escape_table, load_overview, load_table, read_rows, write_rows
from feitian_sim.kernel.measures.metric import AtLeast

FORMULAS = ["=1+1", "+1", "-1+1", "@SUM(A1)", "\t=1", "\r=1", "\n=1", " =1", "\uff1d1", '=HYPERLINK("a","b")', "-"]
HARMLESS = ["None", "NA", "nan", "007", "1.10", "true", "-1.5", "'", "'a", "a=b", 'a,"=b"', "a\r\n=b", " "]
LOOK_ESCAPED = ["'=1", "''=1", "'-1"]


def write(columns, rows):
    text = StringIO()
    write_rows(text, columns, rows)
    return text.getvalue()


def test_a_text_is_loaded_unchanged_as_a_cell_and_as_a_header():
    texts = [*FORMULAS, *HARMLESS, *LOOK_ESCAPED]
    written = write(["run", "variant"], enumerate(texts))
    assert load_table(written)["variant"].tolist() == texts
    assert [cell for _, cell in read_rows(StringIO(written))] == ["variant", *texts]
    assert list(load_table(write(texts, []))) == texts


def test_only_a_text_that_starts_a_formula_or_looks_escaped_gets_an_apostrophe():
    texts = [*FORMULAS, *LOOK_ESCAPED, *HARMLESS]
    expected = [*(f"'{text}" for text in (*FORMULAS, *LOOK_ESCAPED)), *HARMLESS]
    assert list(csv.reader(StringIO(write(texts, [texts])))) == [expected, expected]


def test_escaping_a_plain_table_gives_what_the_writer_writes():
    rows = [[*FORMULAS, *LOOK_ESCAPED, *HARMLESS, None, -2, -1e-9, -math.inf, "=" * 200_000]] * 2
    plain = StringIO()
    csv.writer(plain, lineterminator="\n").writerows(rows)
    assert escape_table(plain.getvalue()) == write(rows[0], rows[1:])


def test_numbers_keep_every_digit():
    values = [0.1 + 0.2, -1.5, 1.0131228416378886, 5e-324, -math.inf, AtLeast(2.5)]
    table = load_table(write(["run", "value"], enumerate([*values, math.nan, None])))
    assert table["value"].tolist()[:-2] == values
    assert table["value"][-2:].isna().all()
    assert table["run"].dtype == "int64"
    assert load_table("value\nnan\n1\n")["value"].isna().tolist() == [True, False]


@pytest.mark.parametrize(
    ("axis", "cells", "expected"),
    [
        ("cluster.racks", ["4", "-8"], [4, -8]),
        ("cluster.racks", ["4", ""], [4.0, math.nan]),
        ("kuafu.proxies", ["true", "false"], [True, False]),
        ("limit", ["None", "3"], ["None", "3"]),
        ("limit", ["nan", "3"], ["nan", "3"]),
        ("limit", ["null", ""], ["null", math.nan]),
        ("variant", ["1.1", "1.10"], ["1.1", "1.10"]),
        ("condition", ["true", "false"], ["true", "false"]),
        ("design", ["007", "7"], ["007", "7"]),
    ],
)
def test_an_axis_has_the_type_of_its_values_unless_they_are_names(axis, cells, expected):
    table = load_table(write([axis, "run"], [[cell, 0] for cell in cells]))
    pd.testing.assert_series_equal(table[axis], pd.Series(expected, name=axis))


def test_an_empty_text_is_missing_unless_the_caller_names_it():
    text = "reason,value\n,\n"
    assert load_table(text).isna().all(axis=None)
    assert load_table(text, empty_text="")["reason"].tolist() == [""]


def test_a_variant_with_the_name_of_a_fixed_column_keeps_its_name_in_the_overview():
    variants = ["section", "metric", "label", "unit", "unit_", "note", "variant"]
    table = load_overview(
        write(["section", "metric", "label", "unit", *variants, "note"], [["007", "m", "M", "s", *range(7), ""]])
    )
    assert list(table) == ["label_", "unit__", *variants, "note_"]
    assert table.index.names == ["section", "metric"]
    assert table.loc["007", "m"].tolist() == ["M", "s", *range(7), ""]


def test_an_overview_may_lack_fixed_columns():
    assert load_overview("metric,unit,NA\nm,,1.5\n").to_dict("index") == {"m": {"unit": "", "NA": 1.5}}
