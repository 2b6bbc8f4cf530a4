"""The records of YCSB that a table has at the start."""

from bisect import bisect_left

from feitian_sim.services.ots.keys import decode_key, encode_key, encode_table_prefix
from feitian_sim.services.ots.records import Records, record_name
from feitian_sim.services.ots.rows import Blob


def test_keys_are_those_of_ycsb() -> None:
    """The first keys that YCSB inserts, as its documentation and many logs show them."""
    assert [record_name(number) for number in range(3)] == [
        "user6284781860667377211",
        "user8517097267634966620",
        "user1820151046732198393",
    ]


def test_records_are_in_the_order_of_their_keys() -> None:
    """All of them, and each with the value that follows from its key."""
    records = Records(encode_table_prefix("usertable"), 5000, fields=2, field_bytes=100)
    keys = [records.key(place) for place in range(records.count)]
    assert keys == sorted(keys)
    assert {decode_key(key)[0] for key in keys} == {record_name(number) for number in range(5000)}
    (name,) = decode_key(keys[7])
    cell = Blob(int(str(name)[4:]).to_bytes(8), 100)
    assert records.build_row(7) == {"field0": cell, "field1": cell}


def test_rows_before_a_key_are_counted() -> None:
    """As a search through all keys counts them: for keys that are there, and for others before, between and behind."""
    prefix = encode_table_prefix("usertable")
    records = Records(prefix, 500, fields=1, field_bytes=100)
    keys = [records.key(place) for place in range(records.count)]
    names = ["", "user", "user0", "user10", "user100", "user1234567890123456789012", "user6x", "user9", "userx", "x"]
    others = [key[:-2] + end for key in keys[::20] for end in (b"\0", b"00\0", b"0", b"")]
    for key in (*keys, *others, *(encode_key(prefix, (name,)) for name in names), b"", b"a", b"z"):
        assert records.count_rows_before(key) == bisect_left(keys, key), key
