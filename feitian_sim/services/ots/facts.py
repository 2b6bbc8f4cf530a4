"""Facts about tables and the requests to them."""

from feitian_sim.kernel import Fact, fact


@fact("ots.error")
class RequestFailed(Fact):
    """A client operation has failed. ``rows``: number of failed rows. ``code``: see :mod:`.errors`."""

    instance: str
    table: str
    op: str
    code: str
    rows: int
    #: Whether it belonged to set-up or to another service of the platform, and not to a user.
    internal: bool


@fact("ots.table_created")
class TableCreated(Fact):
    """A client has created a table.

    ``number``: its sequence number among the tables that have had this name. ``key``: its key columns.
    """

    instance: str
    table: str
    number: int
    key: str


@fact("ots.table_deleted")
class TableDeleted(Fact):
    """A client has deleted a table and all its rows."""

    instance: str
    table: str
    number: int
    rows: int
