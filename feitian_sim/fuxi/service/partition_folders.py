"""Garbage collection: deletes the Pangu folders of partitions that the partition table no longer lists.

The ServiceMaster requests a deletion once the table is durable. A restarted master does not know which deletions were
pending, so it lists the service's folder once and deletes every folder that the table does not reference.
"""

from collections.abc import Callable, Iterable

from feitian_sim.fuxi.service.partition_context import FOLDER, format_partition_folder
from feitian_sim.kernel import Owner, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError, PanguRejected


class PartitionFolders:
    """Deletes the obsolete partition folders of one service, for one incarnation of its master."""

    def __init__(self, sim: Simulation, owner: Owner, pangu: Callable[[], PanguClient], app: str, retry_ns: int) -> None:
        self._sim = sim
        self._owner = owner
        self._make = pangu
        self._pangu: PanguClient | None = None
        self._app = app
        self._retry_ns = retry_ns
        self._left: list[int] = []
        self._is_deleting = False

    def delete(self, partitions: Iterable[int]) -> None:
        """Delete the folders of these partitions."""
        self._left += partitions
        if self._left and not self._is_deleting:
            self._is_deleting = True
            self._owner.process(self._delete_all())

    def sweep(self, is_needed: Callable[[int], bool]) -> None:
        """Delete the folders of all partitions that are not needed."""
        self._owner.process(self._sweep(is_needed))

    def _ensure_client(self) -> PanguClient:
        if self._pangu is None:
            self._pangu = self._make()
        return self._pangu

    def _sweep(self, is_needed: Callable[[int], bool]) -> Steps:
        while True:
            try:
                names = yield from self._ensure_client().list(f"{FOLDER}{self._app}/")
            except PanguRejected:
                # No partition was ever loaded.
                return
            except PanguError:
                yield self._sim.timeout(self._retry_ns)
            else:
                self.delete([number for number in (int(name[:-1]) for name in names) if not is_needed(number)])
                return

    def _delete_all(self) -> Steps:
        while self._left:
            folder = format_partition_folder(self._app, self._left[0])
            try:
                for name in (yield from self._ensure_client().list(folder)):
                    yield from self._ensure_client().delete(folder + name)
                yield from self._ensure_client().delete(folder)
            except PanguError as error:
                if not isinstance(error, PanguRejected) or error.code != "no-node":
                    # Pangu is down, or an owner that was cut off has written a file meanwhile.
                    yield self._sim.timeout(self._retry_ns)
                    continue
            del self._left[0]
        self._is_deleting = False
