"""Disk use and capacity of each machine, as arrays that are updated incrementally when machines change."""

from collections.abc import Callable, Sequence
from functools import partial

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware import Machine
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement.room import stops_all_writes


class DiskUse:
    """The disk use and the capacity of ``machines``, in their order."""

    def __init__(self, machines: Sequence[Machine], config: PanguConfig) -> None:
        self._config = config
        self._stops_writes = np.zeros(len(machines), dtype=np.bool_)
        self._machines = machines
        self._bytes, self._capacity_bytes = np.zeros((2, len(machines)), dtype=np.int64)
        self._changed: dict[int, None] = dict.fromkeys(range(len(machines)))
        #: Called with the position of a machine whose use or capacity has changed.
        self.on_change: Callable[[int], object] = lambda _: None
        for position, machine in enumerate(machines):
            machine.on_use(partial(self._note_change, position))

    def _note_change(self, position: int) -> None:
        self._changed[position] = None
        self.on_change(position)

    @property
    def bytes(self) -> npt.NDArray[np.int64]:
        """Bytes used on each machine now; read-only."""
        self._catch_up()
        return self._bytes

    @property
    def capacity_bytes(self) -> npt.NDArray[np.int64]:
        """Bytes that the working disks of each machine can hold now; read-only."""
        self._catch_up()
        return self._capacity_bytes

    @property
    def stops_writes(self) -> npt.NDArray[np.bool_]:
        """Whether each machine has a full disk that stops all writes; read-only."""
        self._catch_up()
        return self._stops_writes

    def _catch_up(self) -> None:
        for position in self._changed:
            machine = self._machines[position]
            self._bytes[position] = machine.used_bytes
            self._capacity_bytes[position] = sum(disk.capacity_bytes for disk in machine.disks if not disk.failed)
            self._stops_writes[position] = stops_all_writes(self._config, machine)
        self._changed.clear()
