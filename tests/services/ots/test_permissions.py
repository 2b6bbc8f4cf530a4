"""What a request needs a permission on follows from its keys, so that a client cannot name another table."""

from feitian_sim.services.ots.keys import encode_key, encode_table_prefix
from feitian_sim.services.ots.messages import ReadRows, ScanRows, Write, WriteRows
from feitian_sim.zhongkui.resources import Pattern


def _key(table: str, *values: str) -> bytes:
    return encode_key(encode_table_prefix(table), values)


def test_rows_of_one_table_need_a_permission_on_it() -> None:
    """Read, written or scanned."""
    first, second = _key("orders", "a"), _key("orders", "b")
    assert ReadRows((first,)).resource("shop") == "ots://cell/shop/orders"
    writes = (Write("delete", first), Write("delete", second))
    assert WriteRows("1", writes).resource("shop") == "ots://cell/shop/orders"
    assert ScanRows(first, encode_table_prefix("orders", 1), 1, 1).resource("shop") == "ots://cell/shop/orders"


def test_rows_of_several_tables_need_one_on_the_instance() -> None:
    """A permission on one of them does not cover it, also if its name starts with the other's."""
    both = ReadRows((_key("orders", "a"), _key("orders2", "a"))).resource("shop")
    behind = ScanRows(_key("orders", "a"), _key("people", "a"), 1, 1).resource("shop")
    for resource in (both, behind):
        assert resource == "ots://cell/shop/"
        assert not Pattern.parse("ots://cell/shop/orders").covers(resource)
        assert Pattern.parse("ots://cell/shop/**").covers(resource)


def test_a_row_of_the_catalogue_needs_a_permission_on_its_table() -> None:
    """So whoever may write a table may create and delete it; all tables are listed by those of the instance."""
    assert ReadRows((_key("", "orders"),)).resource("shop") == "ots://cell/shop/orders"
    assert ScanRows(encode_table_prefix(""), encode_table_prefix("", 1), 1, 1).resource("shop") == "ots://cell/shop/"
    assert ReadRows((_key("", "orders"), _key("", "people"))).resource("shop") == "ots://cell/shop/"
