"""A ServiceMaster's RPCs to Tubos, worker runtimes and workers.

They are the RPCs common to all application masters, plus partition assignment.
"""

from collections.abc import Callable, Sequence
from typing import Any

from feitian_sim.fuxi.appmaster.machine_calls import MachineCalls
from feitian_sim.fuxi.ports import format_workers_address
from feitian_sim.fuxi.service.messages import GetSplitKey, Hold, Holds, Middle
from feitian_sim.fuxi.service.table import Partition
from feitian_sim.fuxi.service.worker_pool import HoldCommand
from feitian_sim.fuxi.worker_messages import Assign
from feitian_sim.kernel import noop
from feitian_sim.kuafu import CallError


class ServiceCalls(MachineCalls):
    """The RPCs that one ServiceMaster incarnation sends."""

    def assign(self, machine: str, work: Sequence[tuple[int, Any]]) -> None:
        """Have workers start serving."""
        message = Assign(self._app, self._attempt, self._host.endpoint.address, tuple(work))
        self._call(machine, format_workers_address(machine), message)

    def hold(self, order: HoldCommand, received: Callable[[Holds], object], failed: Callable[[], object]) -> None:
        """Send a worker its partition assignment.

        The call is not retried, since the partitions may have changed by then; ``failed`` is called instead.
        """
        host = self._host
        message = Hold(self._app, order.worker, self._attempt, order.number, host.endpoint.address, order.rows)

        def on_error(_: CallError) -> None:
            host.owner.call_later(host.config.retry, failed)

        host.endpoint.call(format_workers_address(order.machine), message, host.config.call, received, on_error)

    def query_split_key(self, row: Partition, received: Callable[[Middle], object]) -> None:
        """Query a partition's owner for a split key. If unanswered, it is retried while the partition stays hot."""
        message = GetSplitKey(self._app, row.worker, row.number, row.token)
        self._host.endpoint.call(format_workers_address(row.machine), message, self._host.config.call, received, noop)
