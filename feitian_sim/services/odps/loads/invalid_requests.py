"""Invalid requests to ODPS. The fixture is a table with one empty partition and a statistics-only table."""

from collections.abc import Callable, Generator, Iterator
from typing import Any

from feitian_sim.kernel import MIB
from feitian_sim.runtime.service_error import CAPABILITY_EXPIRED
from feitian_sim.services.odps import errors
from feitian_sim.services.odps import messages as m
from feitian_sim.services.odps.client import Answer, OdpsClient
from feitian_sim.services.odps.records import Table
from feitian_sim.services.odps.wiring import OdpsCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.tenant import InvalidRequest, Tenant, build_invalid_request

#: A write above the quota is tried only for a quota below this.
_MAX_BYTES = MIB
#: Faults can end any job with these.
_JOB_FAILED = (errors.FAILED, errors.RUNTIME)


class OdpsTenant(Tenant):
    """Tenant that sends invalid requests to the first configured ODPS project."""

    undecided = (errors.TIMEOUT, errors.UNAVAILABLE, errors.FORBIDDEN, CAPABILITY_EXPIRED)

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        self._cell = cell = context.cell(OdpsCell)
        self._project = next(iter(cell.config.projects))
        self._table = name.replace("-", "_").lower()
        self._client = cell.create_client_for(self.create_endpoint(name), self._project, name, name)
        self._operator = cell.create_client_for(self.create_operator_endpoint(), self._project, name, f"{name}-operator")

    def call_when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        self._cell.when_ready(then)

    def _run(self, text: str, project: str = "", client: OdpsClient | None = None) -> Generator[Any, Any, Answer]:
        """Run a statement without emitting client facts, so that invariants about valid statements ignore it."""
        request = m.RunStatement(self.allocate_name(), self.name, project or self._project, text)
        return (client or self._client).execute(request)

    def _build_table_without_rows(self, project: str) -> Table:
        name = f"{self._table}_unknown"
        return Table(f"{project}.{name}", project, name, (("n", "BIGINT"),), has_rows=False)

    def make(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        yield from self._run(f"CREATE TABLE IF NOT EXISTS {self._table} (t STRING) PARTITIONED BY (p STRING)")
        self._query = (yield from self._run(f"ALTER TABLE {self._table} ADD IF NOT EXISTS PARTITION (p='1')")).query
        yield from self._client.upload(self._build_table_without_rows(self._project), ())
        return str((["p=1"], ["t", "p", ""], "0 rows"))

    def read(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        partitions = (yield from self._run(f"SHOW PARTITIONS {self._table}")).table
        described = (yield from self._run(f"DESCRIBE {self._table}")).table
        assert partitions is not None, "the statement has an answer"
        assert described is not None, "the statement has an answer"
        rows = described["comment"].to_pylist()[-1].partition(",")[0]
        return str((partitions["partition"].to_pylist(), described["column"].to_pylist(), rows))

    def list_requests(self) -> Iterator[InvalidRequest]:
        """See :class:`Tenant`."""
        table, run, request = self._table, self._run, self._client.query
        drop, insert = f"DROP TABLE {table}", f"INSERT INTO TABLE {table} PARTITION (p='2')"
        elsewhere = m.UploadTable("missing", self._build_table_without_rows("missing"), ())
        foreign = m.PollQuery(self.name, "other", self._query)
        yield from (
            build_invalid_request("run two statements at once", errors.PARSE, run, f"{drop}; {drop}"),
            build_invalid_request(
                "select a missing column", errors.SEMANTICS, run, f"{insert} SELECT missing FROM {table}"
            ),
            build_invalid_request("drop a missing table", errors.NO_TABLE, run, f"{drop}_missing"),
            build_invalid_request("create a table that exists", errors.DDL, run, f"CREATE TABLE {table} (other BIGINT)"),
            build_invalid_request(
                "drop a missing partition", errors.DDL, run, f"ALTER TABLE {table} DROP PARTITION (p='2')"
            ),
            build_invalid_request("drop a table in a missing project", errors.NO_PROJECT, run, drop, "missing"),
            build_invalid_request("upload a table to a missing project", errors.NO_PROJECT, request, elsewhere),
            build_invalid_request("drop a table without the right", errors.FORBIDDEN, run, drop, "", self._operator),
            build_invalid_request(
                "ask for rows that are not known", errors.NO_ROWS, run, f"SELECT n FROM {table}_unknown"
            ),
            build_invalid_request("ask for the query of another project", errors.FAILED, request, foreign),
        )
        overflow = f"{insert} SELECT CAST({2**63 - 1} + length('text') AS STRING)"
        yield build_invalid_request("compute too large a number", errors.RUNTIME, run, overflow, undecided=_JOB_FAILED)
        max_bytes = self._cell.config.projects[self._project].storage
        if max_bytes is not None and max_bytes < _MAX_BYTES:
            too_much = f"{insert} SELECT repeat('x', {2 * max_bytes})"
            yield build_invalid_request("write above the quota", errors.QUOTA, run, too_much, undecided=_JOB_FAILED)
