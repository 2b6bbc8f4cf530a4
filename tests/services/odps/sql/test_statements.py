"""Statements of a script: what they say, and what is wrong with those that are rejected."""

import pytest

from feitian_sim.services.odps.sql import Column, SqlError, Tables, TableSchema, parse, plan
from feitian_sim.services.odps.sql.statements import (
    AddPartitions,
    CreateTable,
    Describe,
    DropPartitions,
    DropTable,
    Explain,
    Insert,
    Query,
    SetFlag,
    SetLifecycle,
    ShowPartitions,
    ShowTables,
)

KNOWN = Tables(
    {
        "orders": TableSchema("orders", (Column("id", "BIGINT"), Column("day", "DATE"))),
        "log": TableSchema(
            "log", (Column("id", "BIGINT"), Column("text", "STRING")), (Column("ds", "STRING"), Column("hour", "BIGINT"))
        ),
    },
    parts={"log": tuple((("ds", ds), ("hour", str(hour))) for ds in ("20240101", "20240102") for hour in (0, 1, 2))},
)


def test_create_table():
    text = """
    -- a table by day
    create table if not exists clicks (id bigint comment 'number', price decimal(15, 2))
    partitioned by (ds string) lifecycle 30;
    """
    columns = (Column("id", "BIGINT"), Column("price", "DECIMAL(15,2)"))
    schema = TableSchema("clicks", columns, (Column("ds", "STRING"),), 30)
    assert parse(text, KNOWN) == [CreateTable(schema, if_not_exists=True)]


def test_a_table_that_the_script_creates_is_known_after_it():
    created, query = parse(
        "create table last lifecycle 7 as select max(id) top from orders; select top + 1 next from last", KNOWN
    )
    assert isinstance(created, CreateTable)
    assert created.schema == TableSchema("last", (Column("top", "BIGINT"),), (), 7)
    assert isinstance(query, Query)
    assert query.columns == (Column("next", "BIGINT"),)


def test_insert_gives_the_tables_columns_in_its_types():
    (insert,) = parse("insert into orders select '5', '2024-01-01'", KNOWN)
    assert isinstance(insert, Insert)
    assert insert.query.columns == (Column("id", "BIGINT"), Column("day", "DATE"))
    assert not insert.overwrite


def test_insert_overwrite_with_a_dynamic_partition():
    (insert,) = parse("insert overwrite table log partition (ds='20240101', hour) select id, 'x', 3 from orders", KNOWN)
    assert isinstance(insert, Insert)
    assert insert.overwrite
    assert insert.partition == (("ds", "20240101"),)
    assert insert.dynamic == ("hour",)
    assert [c.name for c in insert.query.columns] == ["id", "text", "hour"]


def test_one_source_for_several_inserts():
    text = """
    from log insert into orders select id, ds where hour = 1
             insert overwrite table log partition (ds='1', hour='2') select id, text
    """
    one, two = parse(text, KNOWN)
    assert isinstance(one, Insert)
    assert isinstance(two, Insert)
    assert (one.table, two.table) == ("orders", "log")


def test_short_statements():
    text = """
    show tables; show partitions log; desc orders; set odps.sql.x = true; drop table if exists orders, nothing;
    alter table log add if not exists partition (ds='1', hour='2'); alter table log drop partition (ds='1', hour='2');
    alter table log set lifecycle 9
    """
    partition = ((("ds", "1"), ("hour", "2")),)
    assert parse(text, KNOWN) == [
        ShowTables(),
        ShowPartitions("log"),
        Describe("orders"),
        SetFlag("odps.sql.x", "true"),
        DropTable("orders", if_exists=True),
        DropTable("nothing", if_exists=True),
        AddPartitions("log", partition, if_not_exists=True),
        DropPartitions("log", partition),
        SetLifecycle("log", 9),
    ]
    (explain,) = parse("explain select id from orders", KNOWN)
    assert isinstance(explain, Explain)
    assert isinstance(explain.statement, Query)


@pytest.mark.parametrize(
    ("condition", "hours"),
    [
        ("ds = '20240101' and hour > 0", [1, 2]),
        ("ds in ('20240102') and id = 3", [0, 1, 2]),
        ("ds = '1999'", []),
        ("hour = 1 or id = 1", [0, 1, 2, 0, 1, 2]),
        ("substr(ds, 7, 2) = '02' and hour = '1'", [1]),
    ],
)
def test_only_partitions_that_can_match_are_read(condition: str, hours: list[int]):
    (query,) = parse(f"select id from log where {condition}", KNOWN)
    assert isinstance(query, Query)
    (stage,) = plan(query, KNOWN).stages
    (table,) = stage.inputs
    assert [int(dict(partition)["hour"]) for partition in table.partitions] == hours


WRONG = {
    "select i fro orders": "line 1, column 14: 'orders' is not expected here",
    "select id from orders where": "line 1, column 23: something is missing after 'where'",
    "select 'a": "line 1, column 8: what starts here has no end",
    "select id from order": "line 1, column 16: no table order; did you mean orders?",
    "select id,\n  dat from orders": "line 2, column 3: no column dat in orders; did you mean day?",
    "select o.dai from orders o": "line 1, column 10: no column dai in o; did you mean day?",
    "select x.id from orders": "no table or alias x",
    "select id from orders a, log b": "line 1, column 8: column id is ambiguous: it is in a and b",
    "select id, count(*) from orders": 'line 1, column 8: column "id" must appear in the GROUP BY clause',
    "select foo(id) from orders": "line 1, column 8: no function foo",
    "select dateadd(day, 1, 'zz') from orders": "'zz' is no part of a date",
    "insert into orders values (1)": "line 1, column 13: orders takes 2 columns, the query gives 1",
    "insert into log select 1, 'x'": "the partition of log needs a value for ds, hour",
    "insert into orders partition (ds='1') select 1, null": "orders is not partitioned",
    "alter table log add partition (day='1')": "log is not partitioned by day, but by ds, hour",
    "alter table log rename": "column 17: here ADD PARTITION, DROP PARTITION or SET LIFECYCLE must come, not rename",
    "show partitions orders": "line 1, column 17: orders is not partitioned",
    "desc order": "line 1, column 6: no table order; did you mean orders?",
    "create table a (x bigint, x int)": "column x is there twice",
    "delete from orders": "DELETE FROM is no statement of this service",
}


@pytest.mark.parametrize("text", WRONG)
def test_rejections_say_where_and_what(text: str):
    with pytest.raises(SqlError) as rejected:
        parse(text, KNOWN)
    assert WRONG[text] in str(rejected.value)
