"""Finds the user-defined classes that ODPS loads refer to; see ``LoadKind.classes``."""

from collections.abc import Iterator

from feitian_sim.runtime.custom_classes import Named
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.services.odps.config import PROGRAM_STATEMENT
from feitian_sim.services.odps.loads.config import OdpsQueriesLoad
lazy from feitian_sim.services.odps.map_reduce import MapReduceProgram


def list_query_classes(path: KeyPath, load: OdpsQueriesLoad, *_: object) -> Iterator[Named]:
    """Yield the user-defined MapReduce programs that the load's statements refer to."""
    for name, text in load.queries.items():
        if (program_match := PROGRAM_STATEMENT.match(text)) is not None:
            yield Named((*path, "queries", name), program_match[1], {}, MapReduceProgram, ("map", "reduce"))
