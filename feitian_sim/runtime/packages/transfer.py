"""The transfer of a part of a package to the machine that has requested it."""

from collections.abc import Sequence
from functools import partial

from feitian_sim.hardware import DataCenter
from feitian_sim.kuafu import IncomingCall
from feitian_sim.runtime.packages.messages import PieceSent


def send_to_disk(
    datacenter: DataCenter, call: IncomingCall, size_bytes: int, into_disk: str, disks_read: Sequence[int] = ()
) -> None:
    """Transfer bytes from the server's machine to the caller's disk, and answer the call when done.

    ``disks_read`` holds the links of the source disk, and is empty if the bytes are in memory.
    """
    flow = datacenter.network.transfer(
        call.server.machine,
        call.machine,
        size_bytes,
        disks_read=disks_read,
        disks_write=datacenter.disk(into_disk).write_links,
        owner=call.server.owner,
        on_done=partial(_on_sent, call),
        on_fail=partial(_on_send_failed, call),
    )
    call.mark_streaming(flow)


def _on_sent(call: IncomingCall, _: object) -> None:
    call.reply(PieceSent())


def _on_send_failed(call: IncomingCall, _: object, reason: str) -> None:
    call.fail(f"the transfer failed: {reason}")
