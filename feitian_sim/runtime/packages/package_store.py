"""Tracks the packages on a machine's disks: which blocks are stored, and whether they are unpacked.

Stored blocks survive machine crashes, so no block needs to be fetched twice. They are lost when their disk is lost. The
store is not notified of a disk loss, so each query checks the disk.
"""

from feitian_sim.hardware import Machine
from feitian_sim.hardware.disk.disk import Deposit
from feitian_sim.kernel import Simulation
from feitian_sim.runtime.packages.settings import PackageFacts


class PackageStore:
    """The packages of one machine."""

    def __init__(self, sim: Simulation, machine: Machine, facts: PackageFacts) -> None:
        self._sim = sim
        self._facts = facts
        self._machine = machine
        # The disk of each package; its pieces, as a set of bits; the packages that are complete and unpacked.
        self._places: dict[str, Deposit] = {}
        self._pieces: dict[str, int] = {}
        self._unpacked: dict[str, None] = {}

    def place_of(self, package: str) -> Deposit | None:
        """Return a package's disk, assigning new packages to working disks round-robin. None if no disk works."""
        self._find(package)
        place = self._places.get(package)
        if place is None:
            working = [disk for disk in self._machine.disks if disk.works]
            if not working:
                return None
            place = self._places[package] = working[len(self._places) % len(working)].deposit()
        return place

    def get_stored_pieces(self, package: str) -> int:
        """Return a bitmask of the package's blocks that are stored on this machine."""
        self._find(package)
        return self._pieces.get(package, 0)

    def has(self, package: str) -> bool:
        """Whether a package is here, ready to be used."""
        self._find(package)
        return package in self._unpacked

    def put(self, package: str, piece: int) -> None:
        """Record that package block ``piece`` has been written to the package's disk."""
        self._pieces[package] = self._pieces.get(package, 0) | 1 << piece
        if self._sim.facts.wants(self._facts.stored):
            disk = self._places[package].disk.name
            self._sim.emit(self._facts.stored(self._machine.name, disk, package, piece))

    def mark_unpacked(self, package: str, pieces: int) -> None:
        """Record that a package, consisting of ``pieces`` blocks, is complete and unpacked."""
        self._unpacked[package] = None
        if self._sim.facts.wants(self._facts.unpacked):
            disk = self._places[package].disk.name
            self._sim.emit(self._facts.unpacked(self._machine.name, disk, package, pieces))

    def lose(self, package: str) -> None:
        """Forget a package, so that it can be fetched again, perhaps to another disk."""
        self._places.pop(package, None)
        self._pieces.pop(package, None)
        self._unpacked.pop(package, None)

    def _find(self, package: str) -> None:
        place = self._places.get(package)
        if place is not None and not place.is_there:
            self.lose(package)
