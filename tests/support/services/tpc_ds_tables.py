"""Small tables of TPC-DS whose values are those that the queries ask for, so that answers are seldom empty.

The names of the columns come from the test files of sqlglot, the values from the constants in the queries. Keys are
drawn from few numbers; the calendar is the real one.
"""

import gzip
import re
from datetime import date, timedelta
from decimal import Decimal
from pathlib import Path
from random import Random
from typing import Any

import pyarrow as pa
import sqlglot
from sqlglot import exp

#: Rows of each table; a dimension's key is its row's number.
ROWS = {"store_sales": 1500, "catalog_sales": 1000, "web_sales": 1000, "inventory": 800, "customer": 40, "item": 40}
RETURNS = ("store_returns", "catalog_returns", "web_returns")
SIZE = 16
FIRST_DAY = date(1998, 1, 1)
DAYS = 5 * 365
#: The key of 1900-01-01 in the calendar of TPC-DS.
EPOCH_KEY = 2415021


def queries(text: str) -> list[str]:
    """The queries of the file; each is followed by what sqlglot makes of it."""
    texts = [part for part in re.sub(r"^(--|#).*$", "", text, flags=re.MULTILINE).split(";") if part.strip()]
    return texts[::2]


def constants(texts: list[str]) -> dict[str, list[str]]:
    """The constants that the queries compare with each column, as often as they do."""
    found: dict[str, list[str]] = {}
    for text in texts:
        for node in sqlglot.parse_one(text, dialect="duckdb").find_all(exp.EQ, exp.In, exp.Between, exp.GT, exp.LT):
            if isinstance(node.this, exp.Column):
                for literal in node.find_all(exp.Literal):
                    found.setdefault(node.this.name.lower(), []).append(literal.name)
    return found


def tables(folder: Path) -> dict[str, pa.Table]:
    """All tables."""
    known = constants(queries((folder / "tpc-ds.sql").read_text()))
    made = {}
    for file in sorted(folder.glob("*.csv.gz")):
        name = file.name.partition(".")[0]
        with gzip.open(file, "rt") as lines:
            columns, *sample = [line.rstrip("\n").split("|") for _, line in zip(range(200), lines, strict=False)]
        # The queries are of another version of TPC-DS, in which this column is a date.
        columns = [column.replace("last_review_date_sk", "last_review_date") for column in columns]
        if name == "date_dim":
            made[name] = _calendar(columns)
            continue
        draw = Random(name)
        count = ROWS.get(name, SIZE)
        values = {}
        for place, column in enumerate(columns):
            seen = [row[place] for row in sample if row[place]]
            values[column] = _column(name, column, place, count, seen, known.get(column.lower(), []), draw)
        made[name] = pa.table(values)
    for returned, sold in zip(RETURNS, ("store_sales", "catalog_sales", "web_sales"), strict=True):
        made[returned] = _returned(made[returned], made[sold], Random(returned))
    return made


def _column(table: str, name: str, place: int, count: int, seen: list[str], known: list[str], draw: Random) -> pa.Array:
    """Values of a column: keys, numbers, dates or texts, as in the sample."""
    if name.endswith("_sk"):
        if (place == 0 and table not in (*ROWS, *RETURNS)) or name in ("c_customer_sk", "i_item_sk"):
            return pa.array(range(1, count + 1), pa.int64())
        return pa.array([_key(name, draw) for _ in range(count)], pa.int64())
    if seen and all(re.fullmatch(r"\d{4}-\d\d-\d\d", text) for text in seen):
        return pa.array([FIRST_DAY + timedelta(draw.randrange(DAYS)) for _ in range(count)], pa.date32())
    numbers = [float(text) for text in known or seen if re.fullmatch(r"-?\d+(\.\d+)?", text)]
    if numbers and not name.endswith("_zip") and all(re.fullmatch(r"-?\d+(\.\d+)?", text) for text in seen):
        low, high = min(numbers), max(numbers)
        if all(text.endswith(".0") or "." not in text for text in seen):
            picked = [int(draw.choice(numbers)) if known else draw.randint(int(low), int(high)) for _ in range(count)]
            return pa.array([None if draw.random() < 0.03 else n for n in picked], pa.int64())
        cents = [Decimal(round(draw.uniform(low, high + 1) * 100)) / 100 for _ in range(count)]
        return pa.array([None if draw.random() < 0.03 else n for n in cents], pa.decimal128(15, 2))
    texts = [*known, *seen[:2]] or ["x"]
    return pa.array([None if draw.random() < 0.03 else draw.choice(texts) for _ in range(count)], pa.string())


def _key(name: str, draw: Random) -> int | None:
    """A reference to a row of another table, sometimes missing."""
    if draw.random() < 0.03:
        return None
    if "date_sk" in name:
        # Sales crowd on few days, so that the same day is asked for more than once.
        return EPOCH_KEY + (FIRST_DAY - date(1900, 1, 1)).days + draw.randrange(0, DAYS, 9)
    if "time_sk" in name:
        return draw.randrange(1, SIZE + 1)
    if "item" in name:
        return draw.randrange(1, ROWS["item"] + 1)
    return draw.randrange(1, (ROWS["customer"] if "customer" in name else SIZE) + 1)


def _returned(table: pa.Table, sales: pa.Table, draw: Random) -> pa.Table:
    """A part of the sales comes back: item, number of the order and customer are those of the sale."""
    rows = [draw.randrange(sales.num_rows) for _ in range(600)]
    prefix, sold = table.column_names[0].partition("_")[0], sales.column_names[0].partition("_")[0]
    values: dict[str, Any] = {}
    for name in table.column_names:
        for other in (f"{sold}_{name[len(prefix) + 1 :]}", f"{sold}_bill_{name[len(prefix) + 1 :].partition('_')[2]}"):
            if other in sales.column_names:
                values[name] = sales.column(other).take(pa.array(rows)).cast(table.schema.field(name).type)
                break
        else:
            values[name] = table.column(name).take(pa.array([draw.randrange(table.num_rows) for _ in rows]))
    return pa.table(values)


def _calendar(columns: list[str]) -> pa.Table:
    days = [FIRST_DAY + timedelta(n) for n in range(DAYS)]
    known = {
        "d_date_sk": [EPOCH_KEY + (d - date(1900, 1, 1)).days for d in days],
        "d_date": days,
        "d_month_seq": [(d.year - 1900) * 12 + d.month - 1 for d in days],
        "d_week_seq": [(d - date(1900, 1, 1)).days // 7 + 1 for d in days],
        "d_quarter_seq": [(d.year - 1900) * 4 + (d.month - 1) // 3 + 1 for d in days],
        "d_year": [d.year for d in days],
        "d_dow": [(d.weekday() + 1) % 7 for d in days],
        "d_moy": [d.month for d in days],
        "d_dom": [d.day for d in days],
        "d_qoy": [(d.month - 1) // 3 + 1 for d in days],
        "d_day_name": [d.strftime("%A") for d in days],
        "d_quarter_name": [f"{d.year}Q{(d.month - 1) // 3 + 1}" for d in days],
    }
    return pa.table({name: known.get(name, ["N"] * len(days)) for name in columns})
