"""Statements of a transaction. Each names a table and a primary key, or a range of keys."""

from collections.abc import Mapping

from feitian_sim.kernel import record
from feitian_sim.services.rds.engine.pages import Key, Row


@record
class Select:
    """Read a row. The result is the row, or None. ``for_update``: lock it against readers too."""

    table: str
    key: Key
    for_update: bool = False


@record
class SelectRange:
    """Read at most ``limit`` rows from the key ``low`` to ``high`` (exclusive), in key order.

    The result is a tuple of (key, row). ``high`` empty: up to the end of the table. Concurrent insertions into the range
    (phantoms) are not prevented.
    """

    table: str
    low: Key = ()
    high: Key = ()
    limit: int = 1000
    for_update: bool = False


@record
class Insert:
    """Insert a row. Error 1062 if there is one with this key. The result is the row."""

    table: str
    key: Key
    row: Row


@record
class Update:
    """Assign the columns in ``set`` and increment those in ``add``. The result is the updated row, or None."""

    table: str
    key: Key
    set: Row | None = None
    add: Mapping[str, int | float] | None = None


@record
class Delete:
    """Delete a row. The result is the deleted row, or None."""

    table: str
    key: Key


Statement = Select | SelectRange | Insert | Update | Delete
