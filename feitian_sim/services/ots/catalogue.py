"""The catalogue of an OTS instance: a system table with each table's number and key columns.

A table that is being deleted is marked. When its rows are gone, only its number is kept, so that the next table of the
same name gets a different number.
"""

from collections.abc import Iterable
from typing import get_args

from feitian_sim.services.ots.keys import KeyType
from feitian_sim.services.ots.messages import Condition
from feitian_sim.services.ots.rows import Row
from feitian_sim.services.ots.schema import TableSchema

#: The schema of the catalogue, which has no row in itself.
CATALOGUE = TableSchema("", {"name": "string"})

_NUMBER, _KEY, _IS_DELETED = "number", "key", "deleted"
#: What marks a table that is being deleted.
DELETED: Row = {_IS_DELETED: 1}


def encode_schema(schema: TableSchema) -> Row:
    """Return the catalogue row that describes a table."""
    columns = ",".join(f"{column}:{kind}" for column, kind in schema.key.items())
    return {_NUMBER: schema.number, _KEY: columns}


def decode_schema(name: str, entry: Row | None, *, deleted: bool = False) -> TableSchema | None:
    """Decode a table's schema from its catalogue row; return None if there is no such table.

    ``deleted``: return the schema only if the table is being deleted, rather than only if it is live.
    """
    if entry is None or _KEY not in entry or (_IS_DELETED in entry) != deleted:
        return None
    types = {str(kind): kind for kind in get_args(KeyType)}
    columns = (part.partition(":") for part in str(entry[_KEY]).split(","))
    return TableSchema(name, {column: types[kind] for column, _, kind in columns}, _get_generation(entry))


def list_table_names(entries: Iterable[tuple[str, Row]]) -> list[str]:
    """The names of the tables that exist and are not being deleted."""
    return [name for name, entry in entries if decode_schema(name, entry) is not None]


def compute_next_generation(entry: Row | None) -> int:
    """Return a new table's generation number, given the existing catalogue row for its name, if any."""
    return 0 if entry is None else _get_generation(entry) + 1


def require_unchanged(entry: Row | None) -> Condition:
    """Return the write condition that the catalogue row still equals ``entry``, or is still absent."""
    if entry is None:
        return Condition(exists=False)
    return Condition(equals=tuple((column, entry.get(column)) for column in (_NUMBER, _KEY, _IS_DELETED)))


def build_tombstone(schema: TableSchema) -> Row:
    """Return the catalogue row left after a table is deleted, which holds only its generation number."""
    return {_NUMBER: schema.number}


def _get_generation(entry: Row) -> int:
    number = entry[_NUMBER]
    assert isinstance(number, int), "the catalogue writes it"
    return number
