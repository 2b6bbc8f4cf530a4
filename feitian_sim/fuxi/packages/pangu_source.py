"""Pangu as the source of packages.

If a package declared in the scenario is missing, the reader waits, since the cell is still writing it. Any other package
name is treated as a file path.
"""

from collections.abc import Callable, Generator, Mapping
from typing import Any

from feitian_sim.fuxi.config.packages import PackageConfig
from feitian_sim.hardware import Disk, Network
from feitian_sim.kuafu import Endpoint
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.runtime.packages.source import PackageMissing, SourceUnavailable

DIRECTORY = "/fuxi/packages/"


def format_package_path(name: str, copy: int) -> str:
    """The path of one copy of a declared package."""
    return f"{DIRECTORY}{name}.{copy}"


class PanguSource:
    """Reads packages from Pangu for one incarnation of a Tubo. ``client`` returns a lazily created client."""

    def __init__(
        self,
        network: Network,
        endpoint: Endpoint,
        declared: Mapping[str, PackageConfig],
        client: Callable[[], PanguClient],
    ) -> None:
        self._network = network
        self._endpoint = endpoint
        self._declared = declared
        self._client = client

    def _resolve_path(self, package: str) -> str:
        declared = self._declared.get(package)
        return (
            package if declared is None else format_package_path(package, self._endpoint.machine.index % declared.copies)
        )

    def fetch_size_bytes(self, package: str) -> Generator[Any, Any, int]:
        """The size of a package in bytes."""
        declared = self._declared.get(package)
        try:
            size_bytes = yield from self._client().stat(self._resolve_path(package))
        except PanguError as error:
            if declared is None and isinstance(error, PanguRejected):
                raise PackageMissing(str(error)) from error
            raise SourceUnavailable(str(error)) from error
        if declared is not None and size_bytes < declared.size:
            raise SourceUnavailable(f"{package} is still being written")
        return size_bytes

    def fetch(self, package: str, first_byte: int, size_bytes: int, disk: Disk) -> Generator[Any, Any]:
        """Read a part of a package, then write it to a disk of this machine."""
        try:
            yield from self._client().read_file(self._resolve_path(package), first_byte, size_bytes)
        except PanguError as error:
            raise SourceUnavailable(str(error)) from error
        written = self._endpoint.sim.event()
        self._network.transfer(
            self._endpoint.machine,
            self._endpoint.machine,
            size_bytes,
            disks_write=disk.write_links,
            owner=self._endpoint.owner,
            on_done=lambda _: written.succeed(""),
            on_fail=lambda _, reason: written.succeed(reason),
        )
        failure = yield written
        if failure:
            raise SourceUnavailable(f"the disk took nothing: {failure}")
