"""OdpsClient, the interface of ODPS for other packages: it runs SQL statements and reads their results.

Use ``answer = yield from client.run("SELECT ...")`` in a SimPy process. It raises :class:`OdpsError` with a ``code`` of
the real service (:mod:`.errors`). An idempotency token ensures that a resent statement runs only once.
"""

from collections.abc import Callable, Generator, Mapping
from functools import partial
from typing import Any

import pyarrow as pa

from feitian_sim.kernel import SECOND, Simulation, Steps, record
from feitian_sim.kuafu import Endpoint
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.services.common.requests import MasterCaller, MasterClientConfig, MasterErrors
from feitian_sim.services.odps import messages as m
from feitian_sim.services.odps.errors import FAILED, FORBIDDEN, TIMEOUT, UNAVAILABLE, OdpsError
from feitian_sim.services.odps.facts import RowsRead, StatementEnded, StatementSent, StatementStarted
from feitian_sim.services.odps.records import Partition, Query, Table
from feitian_sim.services.odps.rows import as_csv
from feitian_sim.services.odps.sql.types import parse_arrow_type

_ERRORS = MasterErrors(OdpsError, FORBIDDEN, TIMEOUT, UNAVAILABLE)
#: Timeout of one long poll for the end of a query.
_WATCH_NS = 300 * SECOND


@record
class Answer:
    """The result of a statement. ``table``: the result rows; None if there are none or they are unknown."""

    query: str
    table: pa.Table | None


class OdpsClient:
    """A client process, which acts for ``user`` in one project. Several statements may run at once."""

    def __init__(
        self,
        sim: Simulation,
        endpoint: Endpoint,
        directory: LeaderDirectory,
        pangu: Callable[[], PanguClient],
        contents: Mapping[str, Any],
        config: MasterClientConfig,
        *,
        project: str,
        user: str,
        name: str,
        load: str = "",
    ) -> None:
        self._sim = sim
        stream = sim.stream("odps.client", name, "backoff")
        self._caller = MasterCaller(endpoint, directory, config, stream, "odps", _ERRORS, is_of_workload=bool(load))
        self._pangu = pangu
        self._contents = contents
        self._config = config
        self.project = project
        self.user = user
        self.name = name
        self.load = load
        self._tokens = 0

    def run(self, text: str, *, name: str = "", wants_rows: bool = True) -> Generator[Any, Any, Answer]:
        """Run a statement and return its result. ``name``: the statement's name in facts.

        With ``wants_rows``, the statement is rejected if a table that it reads has only statistics and no actual rows.
        """
        start_ns, unfinished = self._sim.now, self._sim.unfinished
        self._tokens += 1
        token = f"{self.name}-{self._tokens}"
        self._sim.trace(StatementStarted, token, text)
        self._sim.emit(StatementSent(token, self.load or self.name, name or token))
        number = unfinished.start(start_ns, StatementEnded.kind, name or token, self.load or self.name)
        ended = partial(StatementEnded, self.project, self.load or self.name, name or token, token, start_ns)
        try:
            answer = yield from self.execute(m.RunStatement(token, self.user, self.project, text, wants_rows))
        except OdpsError as error:
            self._sim.emit(ended(error.code))
            raise
        finally:
            # Also when the client's process dies.
            unfinished.end(number)
        if answer.table is not None and answer.query and self._sim.facts.wants(RowsRead):
            self._sim.emit(RowsRead(token, as_csv(answer.table)))
        self._sim.emit(ended(""))
        return answer

    def execute(self, request: m.RunStatement) -> Generator[Any, Any, Answer]:
        """Send a statement, wait for its end and read its answer; emits no fact. Raises :class:`OdpsError`."""
        until_ns = self._config.end_ns(self._sim.now)
        reported: m.StatementStatus = yield from self.query(request, until_ns)
        query = reported.query
        if query is None:
            columns = [pa.array([row[at] for row in reported.rows], pa.string()) for at in range(len(reported.names))]
            return Answer("", pa.table(columns, names=list(reported.names)) if reported.names else None)
        while query.state in ("waiting", "running"):
            reported = yield from self.query(m.PollQuery(self.user, self.project, query.id), until_ns)
            assert reported.query is not None, "a query stays in the records"
            query = reported.query
        if query.state == "failed":
            raise OdpsError(query.code, query.error)
        return Answer(query.id, (yield from self._read_rows(query, until_ns)))

    def _read_rows(self, query: Query, until_ns: int | None) -> Generator[Any, Any, pa.Table | None]:
        """Read a query's result files from Pangu; return None if there are none or their rows are not modelled."""
        if not query.files:
            return None
        pangu = self._pangu()
        schema = pa.schema([(name, parse_arrow_type(kind)) for name, kind in query.columns])
        parts = []
        for path in query.files:
            try:
                yield from pangu.read_file(path, until_ns=until_ns)
            except PanguError as error:
                raise OdpsError(FAILED, f"the query has ended, but its answer cannot be read: {error}") from None
            if path not in self._contents:
                return None
            parts.append(self._contents[path].table.cast(schema))
        return pa.concat_tables(parts)

    def upload(self, table: Table, partitions: tuple[Partition, ...]) -> Steps:
        """Create a table from files that are already in Pangu."""
        answer = yield from self.query(m.UploadTable(self.project, table, partitions))
        if answer.reason:
            raise OdpsError(FORBIDDEN, answer.reason)

    # Requests

    def query(self, message: object, until_ns: int | None = None) -> Steps:
        """Send a request to the master, and return its answer by the time ``until_ns``. Raises :class:`OdpsError`."""
        is_poll = isinstance(message, m.PollQuery)
        usual_ns = max(self._config.request_deadline, _WATCH_NS) if is_poll else 0
        answer = yield from self._caller.query(message, until_ns, usual_ns, is_patient=is_poll, is_accepted=is_poll)
        if isinstance(answer, m.Rejected):
            raise OdpsError(answer.code, answer.text)
        return answer
