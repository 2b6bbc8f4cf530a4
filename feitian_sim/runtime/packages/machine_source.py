"""A package source on a single machine, which sends byte ranges of packages from its disks.

A platform that is not deployed yet has no file system. Its packages are stored on one machine, from which all others are
bootstrapped.
"""

from collections.abc import Generator
from typing import Any

from feitian_sim.hardware import DataCenter, Disk, Machine
from feitian_sim.hardware.disk.disk import Deposit
from feitian_sim.kuafu import CallFailed, Endpoint, IncomingCall, Need
from feitian_sim.runtime.packages.messages import FindPackage, PackageFound, SendRange
from feitian_sim.runtime.packages.source import PackageMissing, SourceUnavailable
from feitian_sim.runtime.packages.transfer import send_to_disk


class PackageFiles:
    """The packages on the disks of the source machine, and the service that sends them.

    The packages survive a restart of the serving process, but not the loss of their disks.
    """

    def __init__(self, datacenter: DataCenter, machine: Machine) -> None:
        self._datacenter = datacenter
        self._machine = machine
        self._files: dict[str, tuple[int, Deposit]] = {}

    def put(self, package: str, size_bytes: int) -> None:
        """Put a package on a disk of the machine."""
        disks = self._machine.disks
        self._files[package] = size_bytes, disks[len(self._files) % len(disks)].deposit()

    def serve(self, endpoint: Endpoint, need: Need) -> None:
        """Serve the packages through a process of the machine; call this at each start of the process."""
        endpoint.serve(FindPackage, self._find, need)
        endpoint.serve(SendRange, self._send, need)

    def _find(self, call: IncomingCall) -> None:
        size_bytes, deposit = self._files.get(call.message.package, (0, None))
        if deposit is None or not deposit.is_there:
            call.fail(f"{call.message.package} is not here")
        else:
            call.reply(PackageFound(size_bytes))

    def _send(self, call: IncomingCall) -> None:
        wanted: SendRange = call.message
        _, deposit = self._files.get(wanted.package, (0, None))
        if deposit is None or not deposit.is_there:
            call.fail(f"{wanted.package} is not here")
        else:
            send_to_disk(self._datacenter, call, wanted.size_bytes, wanted.into_disk, deposit.disk.read_links)


class MachineSource:
    """A client that downloads packages from the source machine, for one process on another machine.

    ``address`` is the address of the process that serves the :class:`PackageFiles`.
    """

    def __init__(self, endpoint: Endpoint, address: str, call_ns: int) -> None:
        self._endpoint = endpoint
        self._address = address
        self._call_ns = call_ns

    def fetch_size_bytes(self, package: str) -> Generator[Any, Any, int]:
        """The size of a package in bytes."""
        reply: PackageFound = yield from self._request(FindPackage(package))
        return reply.size_bytes

    def fetch(self, package: str, first_byte: int, size_bytes: int, disk: Disk) -> Generator[Any, Any]:
        """Download a byte range of a package to a disk of this machine."""
        yield from self._request(SendRange(package, first_byte, size_bytes, disk.name))

    def _request(self, message: object) -> Generator[Any, Any, Any]:
        try:
            return (yield self._endpoint.query(self._address, message, self._call_ns))
        except CallFailed as failure:
            # Only the source itself answers with such an error.
            kind = PackageMissing if failure.kind == "remote" else SourceUnavailable
            raise kind(str(failure)) from failure
