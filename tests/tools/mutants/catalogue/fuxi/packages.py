"""Bugs in how packages come to machines, are handed on and unpacked."""

from typing import Any

from feitian_sim.runtime.packages.cache import PackageCache
from feitian_sim.runtime.packages.download import Download
from feitian_sim.runtime.packages.messages import SendPiece
from feitian_sim.runtime.packages.package_store import PackageStore
from feitian_sim.runtime.packages.peer import Peer
from tests.tools.mutants.mutant import Hit, Mutant, Patch

_m = Mutant
_PACKAGES = "scenarios/check/packages.yaml"


def _second_does_not_wait(patch: Patch, hit: Hit) -> None:
    fetch = PackageCache.fetch

    def started(self: PackageCache, name: str, then: Any) -> None:
        if name in self._waiting:
            hit()
            then("")
        else:
            fetch(self, name, then)

    patch.setattr(PackageCache, "fetch", started)


def _lost_disks_unseen(patch: Patch, hit: Hit) -> None:
    def trusted(self: PackageStore, package: str) -> None:
        place = self._places.get(package)
        if place is not None and not place.is_there:
            hit()

    patch.setattr(PackageStore, "_find", trusted)


def _here_when_requested(patch: Patch, hit: Hit) -> None:
    fetch = Download._fetch

    def noted(self: Download, place: Any) -> Any:
        hit()
        store = self._context.store
        store._pieces[self._package] = store.get_stored_pieces(self._package) | 1 << place.piece
        return fetch(self, place)

    patch.setattr(Download, "_fetch", noted)


def _unpacked_at_once(patch: Patch, hit: Hit) -> None:
    start = PackageCache._start

    def resumed(self: PackageCache, name: str, requested_ns: int) -> None:
        pieces = self._store.get_stored_pieces(name)
        if pieces:
            # What the Tubo before had started is taken for done.
            hit()
            self._store._unpacked[name] = None
            self._notify_waiters(name, "")
        else:
            start(self, name, requested_ns)

    patch.setattr(PackageCache, "_start", resumed)


def _sent_unseen(patch: Patch, hit: Hit) -> None:
    has = Peer._has

    def trusted(self: Peer, wanted: SendPiece) -> bool:
        if not has(self, wanted):
            hit()
        return True

    patch.setattr(Peer, "_has", trusted)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-160", "a second worker does not wait for the package that the first one waits for", "generic", ("FX15",),
       _second_does_not_wait, _PACKAGES),
    _m("OWN-161", "packages are taken to be on a disk that has lost everything", "found here, unplanted", ("FX15", "FX16"),
       _lost_disks_unseen, _PACKAGES),
    _m("OWN-162", "a piece counts as here when it is asked for", "generic", ("FX15", "FX16"), _here_when_requested, _PACKAGES),
    _m("OWN-163", "a package that a dead Tubo had begun to fetch is taken for whole", "generic", ("FX15",),
       _unpacked_at_once, _PACKAGES),
    _m("OWN-164", "a machine hands on what its disk has lost", "found here, unplanted", ("FX16",), _sent_unseen, _PACKAGES),
)  # fmt: skip
