"""The package cache of a machine: each package is fetched once, unpacked, and shared by all processes that need it.

A download belongs to the process that started it. If the process dies, its next incarnation requests the package again.
"""

from collections.abc import Callable, Generator
from functools import partial
from typing import Any, Literal

from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.hardware.disk.disk import Deposit
from feitian_sim.kuafu import Endpoint
from feitian_sim.runtime.packages.download import Download, DownloadContext, DownloadSlots
from feitian_sim.runtime.packages.package_store import PackageStore
from feitian_sim.runtime.packages.peer import Peer
from feitian_sim.runtime.packages.settings import CacheSettings
from feitian_sim.runtime.packages.source import PackageMissing, PackageSource, SourceUnavailable

#: Why a package is unavailable: no disk of the machine has it, or the source has no such package. Empty on success.
Reason = Literal["", "no-disk", "no-package"]
Then = Callable[[Reason], object]


class PackageCache:
    """The packages of one machine."""

    def __init__(self, datacenter: DataCenter, machine: Machine, settings: CacheSettings) -> None:
        self._datacenter = datacenter
        self._machine = machine
        self._settings = settings
        self._store = PackageStore(datacenter.sim, machine, settings.facts)
        self._waiting: dict[str, list[Then]] = {}
        # For each package that has not arrived, its number among the unfinished work of the simulation.
        self._coming: dict[str, int] = {}
        self._context: DownloadContext | None = None

    def serve(self, endpoint: Endpoint, source: PackageSource | None) -> None:
        """Attach the cache to a new incarnation of its process, dropping unfinished downloads.

        Data on the disk is kept. ``source`` is None if no packages are needed.
        """
        self._waiting.clear()
        endpoint.owner.on_death(self._forget)
        self._context = None
        if source is not None:
            peer = Peer(self._datacenter, endpoint, self._store, self._settings)
            slots = DownloadSlots(self._datacenter.sim, self._settings.spread.parallel_downloads)
            self._context = DownloadContext(self._datacenter, endpoint, peer, slots, source, self._settings, self._store)

    def _forget(self) -> None:
        """Mark all pending downloads as ended, because the process has died."""
        for name in list(self._coming):
            self._end_unfinished(name)

    def _end_unfinished(self, name: str) -> None:
        """Remove a package from the simulation's unfinished work once its download succeeds or fails."""
        number = self._coming.pop(name, None)
        if number is not None:
            self._datacenter.sim.unfinished.end(number)

    def is_here(self, name: str) -> bool:
        """Return whether the package is on a working disk and ready to use."""
        return self._store.has(name)

    def fetch(self, name: str, then: Then) -> None:
        """Fetch a package, and call ``then(reason)`` when it is ready or its download has failed.

        If ``name`` is empty or the cache has no source, no package is needed and the call succeeds at once.
        """
        if not name or self._context is None or self.is_here(name):
            then("")
            return
        waiting = self._waiting.get(name)
        if waiting is not None:
            waiting.append(then)
            return
        self._waiting[name] = [then]
        sim = self._datacenter.sim
        self._coming[name] = sim.unfinished.start(sim.now, self._settings.facts.fetched.kind, name)
        self._start(name, sim.now)

    def _start(self, name: str, requested_ns: int) -> None:
        context = self._context
        assert context is not None, "nothing is fetched without a source"
        place = self._store.place_of(name)
        if place is None:
            self._notify_waiters(name, "no-disk")
        else:
            context.endpoint.owner.process(self._download(name, place, requested_ns, context))

    def _download(self, name: str, place: Deposit, requested_ns: int, context: DownloadContext) -> Generator[Any, Any]:
        try:
            size_bytes = yield from context.source.fetch_size_bytes(name)
        except (PackageMissing, SourceUnavailable) as error:
            waited_ns = self._datacenter.sim.now - requested_ns
            if isinstance(error, PackageMissing) and waited_ns >= self._settings.missing_ns:
                self._notify_waiters(name, "no-package")
            else:
                context.endpoint.owner.call_later(self._settings.retry_ns, self._start, name, requested_ns)
            return
        then = partial(self._on_fetched, name, place, size_bytes)
        Download(name, size_bytes, place, context, requested_ns, then).start()

    def _on_fetched(self, name: str, place: Deposit, size_bytes: int, ok: bool) -> None:
        self._end_unfinished(name)
        unpack, pieces = self._settings.unpack, self._settings.count_pieces(size_bytes)
        unpacked_bytes = int(size_bytes * unpack.ratio)
        if not ok or not unpacked_bytes:
            self._on_unpacked(name, place, pieces, ok)
            return
        assert self._context is not None, "nothing is fetched without a source"
        self._datacenter.network.transfer(
            self._machine,
            self._machine,
            unpacked_bytes,
            disks_write=place.disk.write_links,
            cap_bps=unpack.rate,
            owner=self._context.endpoint.owner,
            on_done=lambda _: self._on_unpacked(name, place, pieces, True),
            on_fail=lambda _, __: self._on_unpacked(name, place, pieces, False),
        )

    def _on_unpacked(self, name: str, place: Deposit, pieces: int, ok: bool) -> None:
        """Mark the package as ready, or report "no-disk" if unpacking failed or the disk has lost the package."""
        if ok and place.is_there:
            self._store.mark_unpacked(name, pieces)
            self._notify_waiters(name, "")
        else:
            self._store.lose(name)
            self._notify_waiters(name, "no-disk")

    def _notify_waiters(self, name: str, reason: Reason) -> None:
        self._end_unfinished(name)
        for then in self._waiting.pop(name, ()):
            then(reason)
