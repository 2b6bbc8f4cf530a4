"""Invalid requests to OTS. The fixture is a table with one row."""

from collections.abc import Callable, Generator, Iterator
from typing import Any

from feitian_sim.kernel import Steps
from feitian_sim.runtime.service_error import CAPABILITY_EXPIRED
from feitian_sim.services.ots import errors
from feitian_sim.services.ots.messages import CONDITION_FAILED, Condition
from feitian_sim.services.ots.row_requests import RowWrite
from feitian_sim.services.ots.rows import Row
from feitian_sim.services.ots.wiring import OtsCell, ensure_table
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.tenant import InvalidRequest, Tenant, build_invalid_request

_THERE, _MISSING = ("group", 1), ("group", 2)
_RIGHT: Row = {"value": "right"}
_WRONG: Row = {"value": "wrong"}


class OtsTenant(Tenant):
    """Test tenant that sends invalid requests to OTS."""

    undecided = (*errors.TRANSIENT, errors.NO_PERMISSION, CAPABILITY_EXPIRED)

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        self._cell = context.cell(OtsCell)
        self._table = name.replace("-", "_")
        self._client = self._cell.client(self.create_endpoint(name), is_of_workload=True)
        self._operator = self._cell.client(self.create_operator_endpoint(), is_of_workload=True)

    def call_when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        self._cell.when_ready(then)

    def make(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        yield from ensure_table(self.sim, self._client, self._table, {"group": "string", "row": "integer"})
        yield from self._client.put(self._table, _THERE, _RIGHT)
        return str([(_THERE, _RIGHT)])

    def read(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        self._client.rows.forget(self._table)
        return str((yield from self._client.scan(self._table, (), ())))

    def list_requests(self) -> Iterator[InvalidRequest]:
        """See :class:`Tenant`."""
        client, table = self._client, self._table
        false = Condition(equals=(("value", "wrong"),))
        yield from (
            build_invalid_request(
                "insert a row that exists", CONDITION_FAILED, client.put, table, _THERE, _WRONG, Condition(False)
            ),
            build_invalid_request(
                "replace a missing row", CONDITION_FAILED, client.put, table, _MISSING, _WRONG, Condition(True)
            ),
            build_invalid_request(
                "update a row with another value", CONDITION_FAILED, client.update, table, _THERE, _WRONG, (), false
            ),
            build_invalid_request(
                "delete a row with another value", CONDITION_FAILED, client.delete, table, _THERE, false
            ),
            build_invalid_request(
                "write rows together, one on a false condition", CONDITION_FAILED, self._write_atomic_batch, false
            ),
            build_invalid_request(
                "write a row with half a key", errors.INVALID_KEY, client.put, table, _THERE[:1], _WRONG
            ),
            build_invalid_request(
                "write to a missing table", errors.NOT_EXIST, client.put, f"{table}_missing", _THERE, _WRONG
            ),
            build_invalid_request(
                "create a table that exists", errors.ALREADY_EXIST, client.create_table, table, {"other": "string"}
            ),
            build_invalid_request(
                "write a row without the right", errors.NO_PERMISSION, self._operator.put, table, _THERE, _WRONG
            ),
            build_invalid_request(
                "delete a table without the right", errors.NO_PERMISSION, self._operator.delete_table, table
            ),
        )

    def _write_atomic_batch(self, false: Condition) -> Steps:
        writes = [RowWrite("put", _MISSING, _WRONG), RowWrite("delete", _THERE, condition=false)]
        codes = yield from self._client.write_batch(self._table, writes, together=True)
        if all(codes):
            raise errors.OtsError(codes[0])
