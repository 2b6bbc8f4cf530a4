"""Reads and writes of whole local files, which share the disk with other requests instead of blocking its queue."""

from collections.abc import Callable
from typing import TYPE_CHECKING, Literal

if TYPE_CHECKING:
    from feitian_sim.hardware.disk.disk import Disk
    from feitian_sim.hardware.flows.engine import Flow
    from feitian_sim.kernel import Owner


def stream_file(
    disk: Disk, direction: Literal["read", "write"], size_bytes: int, owner: Owner, on_done: Callable[[], object]
) -> None:
    """Read or write ``size_bytes`` in sequence, then call ``on_done()``. Written data still needs a sync.

    A file above ``sharing.disk_quantum`` is a bulk transfer. As with a single request, a hung disk delays it without a
    timeout, it never ends on a failed disk, and an IO error stops the process of ``owner``.
    """
    if not disk.works:
        return
    is_read = direction == "read"
    if size_bytes <= disk.network.disk_piece_bytes:
        if is_read:
            disk.read(size_bytes, owner, on_done)
        else:
            disk.write(size_bytes, owner, on_done)
        return

    def finish(_: Flow) -> None:
        if disk.trouble.active and disk.trouble.io_fails():
            disk.stop(owner, direction)
        else:
            on_done()

    def resume(flow: Flow, _reason: str) -> None:
        stream_file(disk, direction, size_bytes - flow.carried_bytes, owner, on_done)

    disk.network.transfer(
        disk.machine,
        disk.machine,
        size_bytes,
        disks_read=disk.read_links if is_read else (),
        disks_write=() if is_read else disk.write_links,
        owner=owner,
        on_done=finish,
        on_fail=resume,
    )
