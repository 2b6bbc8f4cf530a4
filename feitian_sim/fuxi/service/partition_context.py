"""The interface through which a partition's program uses the worker that runs it."""

from collections.abc import Callable
from functools import partial
from typing import Any

from feitian_sim.fuxi.service.messages import Row
from feitian_sim.fuxi.worker.work import WorkContext
from feitian_sim.kernel import Owner

#: In Pangu: the folder of each service, with a folder for each partition.
FOLDER = "/services/"


def format_partition_folder(app: str, partition: int) -> str:
    """The folder of a partition's files."""
    return f"{FOLDER}{app}/{partition}/"


class WorkerPartition:
    """The :class:`~feitian_sim.fuxi.service.program.PartitionContext` of one partition in one worker."""

    def __init__(
        self,
        context: WorkContext,
        owner: Owner,
        row: Row,
        compute: Callable[[int, Callable[[], object]], object],
        give_up: Callable[[str], None],
    ) -> None:
        self._context = context
        self._compute = compute
        self.sim = context.sim
        self.machine = context.machine
        self.app = context.app
        self.worker = context.worker
        #: Owner of everything that the program starts for the partition.
        self.owner = owner
        self.partition = row.partition
        self.low = row.low
        self.high = row.high
        self.token = row.token
        self.folder = format_partition_folder(context.app, row.partition)
        self.parents = tuple([format_partition_folder(context.app, parent) for parent in row.parents])
        self.pangu = context.pangu
        self.give_up = give_up

    def compute(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute for ``duration_ns`` on the worker's CPU cores, then call ``then(*args)``."""
        self._context.compute(duration_ns, partial(self.owner.run, then), *args)

    def compute_for_request(self, duration_ns: int, then: Callable[..., object], *args: Any) -> None:
        """Compute for ``duration_ns`` on one of the worker's request threads, then call ``then(*args)``."""
        self._compute(duration_ns, partial(self.owner.run, then, *args))
