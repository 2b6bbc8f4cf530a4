"""Makes the copy of a repair or move durable, at the cost of ``pangu.commit_seeks``."""

from collections.abc import Callable
from functools import partial

from feitian_sim.hardware import Disk
from feitian_sim.kernel import Owner
from feitian_sim.pangu.config.cell import PanguConfig


def commit_copy(
    disk: Disk, config: PanguConfig, owner: Owner, on_durable: Callable[[], object], *, size_bytes: int, data_count: int
) -> None:
    """Commit the objects of a replica or piece that has been written to ``disk``, and then sync it.

    Real commits are spread over the copy, so these share the head as its transfer did, and do not block the queue.
    ``data_count``: the data pieces of its code; 1 for a replica. Failures are those of :meth:`Disk.sync`.
    """

    def sync(_reason: str = "") -> None:
        disk.sync(owner, on_durable)

    def count_and_sync(seeks: int) -> None:
        disk.bulk_commit_ns += int(seeks * disk.config.commit_seek_ns * disk.slow_factor)
        sync()

    if config.commit_seeks and disk.config.commit_seek_ns:
        seeks = config.copy_commit_seeks * config.repair.count_objects(size_bytes, data_count)
        on_done = partial(count_and_sync, seeks)
        disk.position(
            seeks, owner, on_done=on_done, on_fail=sync, weight=config.repair.weight, traffic_class="background"
        )
    else:
        sync()
