"""Messages between running instances and their JobMaster, beside work and results. Docstrings name sender and
receiver."""

from __future__ import annotations

from dataclasses import dataclass

from feitian_sim.fuxi.job.shuffle import Offer
from feitian_sim.fuxi.messages import per_item


@dataclass(frozen=True, slots=True)
class AskOutputs:
    """Instance to JobMaster: which outputs of an edge are new?

    ``have``: one bit for each producer whose output it has. ``gone``: machines that did not have the output that they
    should have.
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
        return per_item(128, len(self.gone), 8) + self.have.bit_length() // 8


@dataclass(frozen=True, slots=True)
class OutputsAre:
    """JobMaster to instance: these outputs are new; ``is_all``: with them the instance has everything.

    ``must_release``: the producers of the missing outputs wait for workers, so the instance must end and free its own.
    """

    offer: Offer
    is_all: bool
    must_release: bool = False

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        return per_item(128, len(self.offer.by_machine()), 16)
