"""The messages of Echo, and the permission that they need."""

from feitian_sim.kernel.record import record
from feitian_sim.kuafu import Need

USE = Need("read", "echo://cell/")


@record
class Say:
    """Client to leader: return this text."""

    text: str


@record
class Echo:
    """Leader to client: the text."""

    text: str
