"""Invariants of packages: complete before use, sent only by machines that have them (FX15, FX16)."""

from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.fuxi import trace_facts
    from feitian_sim.hardware import facts as hardware_facts

#: Fuxi with Pangu, from which packages come; and Fuxi with packages that are certainly used.
_FILES, _DECLARED = "fuxi-files", "fuxi-packages"


class PackageCompleteBeforeUse(Invariant):
    """FX15: a worker starts only where its package is complete and unpacked; checked from disk contents."""

    id = "FX15"
    name = "fuxi.package-complete-before-use"
    needs = (_FILES,)
    exercised_by = (_DECLARED,)
    is_built_on = True
    claim = "a worker starts only where all pieces of its package are on a disk, and unpacked"
    remedy = "declare fuxi.packages, and give the tasks of a job one of them"

    def __init__(self) -> None:
        super().__init__()
        # By disk and package: the pieces on the disk.
        self._pieces: dict[tuple[str, str], dict[int, None]] = {}
        self._unpacked: dict[tuple[str, str], None] = {}
        # By machine: the disks that ever had a piece.
        self._disks: dict[str, dict[str, None]] = {}

    def has(self, machine: str, package: str, piece: int) -> bool:
        """Return whether block number ``piece`` of ``package`` is stored on a disk of ``machine``."""
        return any(piece in self._pieces.get((disk, package), ()) for disk in self._disks.get(machine, ()))

    @on("fuxi.piece_stored")
    def _on_piece_stored(self, now_ns: int, fact: trace_facts.PieceStored) -> None:
        self._disks.setdefault(fact.machine, {})[fact.disk] = None
        self._pieces.setdefault((fact.disk, fact.package), {})[fact.piece] = None

    @on("fuxi.package_unpacked")
    def _on_package_unpacked(self, now_ns: int, fact: trace_facts.PackageUnpacked) -> None:
        self._unpacked[fact.disk, fact.package] = None
        there = len(self._pieces.get((fact.disk, fact.package), ()))
        self.evaluated += 1
        if there < fact.pieces:
            text = f"{fact.package} was unpacked on {fact.disk}, where {there} of its {fact.pieces} pieces are"
            self.violate(now_ns, text)

    @on("fuxi.package_used")
    def _on_package_used(self, now_ns: int, fact: trace_facts.PackageUsed) -> None:
        self.evaluated += 1
        if not any((disk, fact.package) in self._unpacked for disk in self._disks.get(fact.machine, ())):
            text = f"{fact.app}/{fact.unit}#{fact.worker} was started on {fact.machine}, where {fact.package} is not"
            self.violate(now_ns, text)

    @on("hardware.disk_failed")
    def _on_disk_failed(self, now_ns: int, fact: hardware_facts.DiskFailed) -> None:
        self._forget_disk(fact.disk)

    @on("hardware.disk_damaged")
    def _on_disk_damaged(self, now_ns: int, fact: hardware_facts.DiskDamaged) -> None:
        if fact.damage == "wiped":
            self._forget_disk(fact.disk)

    def _forget_disk(self, disk: str) -> None:
        self._pieces = {key: pieces for key, pieces in self._pieces.items() if key[0] != disk}
        self._unpacked = {key: None for key in self._unpacked if key[0] != disk}


class OnlyStoredBlocksAreSent(Invariant):
    """FX16: a machine sends only package blocks that it stores; otherwise it would corrupt the receiver's copy."""

    id = "FX16"
    name = "fuxi.peers-send-stored-pieces"
    needs = (_FILES,)
    exercised_by = (_DECLARED,)
    claim = "a machine sends only pieces that are on its disks"
    remedy = "declare fuxi.packages, and give the tasks of a job one of them"

    def __init__(self, kept: PackageCompleteBeforeUse) -> None:
        super().__init__()
        self._kept = kept

    @on("fuxi.piece_forwarded")
    def _on_piece_forwarded(self, now_ns: int, fact: trace_facts.PieceForwarded) -> None:
        self.evaluated += 1
        if not self._kept.has(fact.machine, fact.package, fact.piece):
            self.violate(now_ns, f"{fact.machine} sent piece {fact.piece} of {fact.package}, which is not on its disks")
