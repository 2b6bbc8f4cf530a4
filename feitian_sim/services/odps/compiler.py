"""The master's SQL compiler: it resolves a statement within a project, and plans a query as stages.

Compiled statements are cached by text, as long as the tables that they read are unchanged. That saves wall-clock time
only; the simulated master spends the compile time on every statement.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from feitian_sim.services.odps.catalogue import ProjectCatalogue
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.errors import OdpsError
from feitian_sim.services.odps.map_reduce import MapReduceProgram, plan_of
from feitian_sim.services.odps.parallelism import parallelize
from feitian_sim.services.odps.sql import SqlError, compile_statement
from feitian_sim.services.odps.sql import statements as s
from feitian_sim.services.odps.sql.stages import QueryPlan, TableInput
from feitian_sim.services.odps.stored_table import StoredTable
from feitian_sim.services.odps.warehouse import Warehouse

#: Maximum number of cached statements.
_MAXIMUM = 2000


@dataclass(frozen=True, slots=True)
class Compiled:
    """A compiled statement. ``plan``: the plan of its query, if any. ``tables``: the tables read, by name."""

    statement: s.Statement
    plan: QueryPlan | None
    tables: Mapping[str, StoredTable]
    #: All tables that were looked up.
    used: Mapping[str, StoredTable]
    #: A user's program that runs instead of SQL.
    own: MapReduceProgram | None = None

    @property
    def has_rows(self) -> bool:
        """Whether actual rows, rather than only statistics, are known for all tables that the statement reads."""
        return all(stored.table.has_rows for stored in self.tables.values())


class Compiler:
    """A caching compiler that all masters of a simulation share.

    ``programs``: user-defined MapReduce programs, by their references.
    """

    def __init__(self, config: OdpsConfig, programs: Mapping[str, Any]) -> None:
        self._config = config
        self._programs = programs
        self._known: dict[tuple[str, str], Compiled] = {}

    def compile(self, project: str, text: str, warehouse: Warehouse) -> Compiled:
        """Compile one statement. Raises :class:`OdpsError`."""
        known = self._known.get((project, text))
        if known is not None and all(warehouse.find(project, name) is stored for name, stored in known.used.items()):
            return known
        catalogue = ProjectCatalogue(
            lambda name: warehouse.find(project, name),
            lambda: tuple(stored_table.table.name for stored_table in warehouse.list_tables(project)),
        )
        own: MapReduceProgram | None = None
        statement: s.Statement
        stages: QueryPlan | None
        started = plan_of(text, catalogue, self._programs)
        if started is not None:
            statement, stages, own = started
        else:
            try:
                statement, stages = compile_statement(text, catalogue, broadcast_bytes=self._config.broadcast_threshold)
            except SqlError as error:
                raise OdpsError(error.code, str(error)) from None
        tables: dict[str, StoredTable] = {}
        for stage in stages.stages if stages is not None else ():
            for source in stage.inputs:
                if isinstance(source, TableInput):
                    tables[source.table.lower()] = catalogue.used[source.table.lower()]
        if stages is not None:
            stages = parallelize(stages, tables, self._config)
        compiled = Compiled(statement, stages, tables, catalogue.used, own)
        if not isinstance(statement, s.CreateTable | s.DropTable):
            if len(self._known) >= _MAXIMUM:
                self._known.pop(next(iter(self._known)))
            self._known[project, text] = compiled
        return compiled
