"""Messages between running instances and their JobMaster, other than work assignments and results.

Each docstring names the sender and the receiver.
"""

from dataclasses import dataclass

from feitian_sim.fuxi.job.shuffle import Offer
from feitian_sim.fuxi.messages import compute_message_bytes


@dataclass(frozen=True, slots=True)
class ListOutputs:
    """Task instance to JobMaster: request the outputs of an upstream task that it has not fetched yet.

    ``have`` is a bitmap of the producers whose output it has fetched. ``gone`` lists the machines on which an expected
    output was missing.
    """

    app: str
    task: int
    instance: int
    edge: int
    have: int
    gone: tuple[int, ...] = ()

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.gone), 8) + self.have.bit_length() // 8


@dataclass(frozen=True, slots=True)
class OutputList:
    """JobMaster to task instance: the upstream outputs now available. ``is_all`` means no more will follow.

    ``must_release`` means that the producers of the missing outputs are waiting for workers, so the instance must end and
    release its worker.
    """

    offer: Offer
    is_all: bool
    must_release: bool = False

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return compute_message_bytes(128, len(self.offer.sum_by_machine()), 16)
