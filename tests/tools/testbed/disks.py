"""The disks of the testbed: memory, or hard disks that ``slow_disk.c`` emulates."""

import os
import shutil
import signal
import struct
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

from tests.tools.testbed.lab import Lab, run

#: A disk of 7200 rpm: the mean seek and half a rotation, and the sustained bandwidth.
SEEK_S = 0.0127
BYTES_PER_S = 150_000_000
_CAPACITY_BYTES = 8 << 30
_FUSE_DEVICE = Path("/dev/fuse")
_AIO_LIMIT = Path("/proc/sys/fs/aio-max-nr")


def describe_disk(kind: str, slowdown: int) -> dict[str, Any]:
    """Return ``cluster.machine.disk`` for ``memory``, or for an ``hdd`` that is ``slowdown`` times slower than life."""
    if kind == "memory":
        return {
            "capacity": "4GB",
            "read_bandwidth": "2GB/s",
            "write_bandwidth": "2GB/s",
            "seek": "20us",
            "sync_latency": "0s",
            "half_duplex": False,
        }
    bandwidth = f"{BYTES_PER_S / slowdown / 1e6:g}MB/s"
    return {
        "capacity": f"{_CAPACITY_BYTES >> 30}GiB",
        "read_bandwidth": bandwidth,
        "write_bandwidth": bandwidth,
        "seek": f"{SEEK_S * slowdown * 1e3:g}ms",
        "sync_latency": "0s",
        "half_duplex": True,
        "constant_time": True,
        "queue_gain": 1,
    }


class Seeks(NamedTuple):
    """The seeks that a disk has made for reads and for writes."""

    reads: int
    writes: int


def list_missing() -> list[str]:
    """Return what this machine lacks to run BlueStore on emulated hard disks."""
    missing = []
    try:
        os.close(os.open(_FUSE_DEVICE, os.O_RDWR))
    except OSError as error:
        missing.append(f"a kernel with FUSE, for disk: hdd ({_FUSE_DEVICE}: {error.strerror})")
    if not _AIO_LIMIT.exists():
        missing.append("a kernel with asynchronous I/O (CONFIG_AIO), for disk: hdd")
    has_programs = shutil.which("gcc") and shutil.which("pkg-config")
    if not has_programs or subprocess.run(["pkg-config", "--exists", "fuse3"], check=False).returncode:
        missing.append("the Debian packages gcc pkg-config libfuse3-dev, for disk: hdd")
    return missing


class HardDisks:
    """The emulated disks of a lab, which also removes them. A disk outlives its server. Raises LabError."""

    def __init__(self, lab: Lab, slowdown: int) -> None:
        self._lab = lab
        self._seek_s = SEEK_S * slowdown
        self._bytes_per_s = BYTES_PER_S / slowdown
        self._program = lab.folder / "slow_disk"
        self._numbers: list[int] = []

    def add(self, number: int) -> Path:
        """Start an empty disk, and return the file that stands for its device."""
        if not self._program.exists():
            flags = run("pkg-config", "--cflags", "--libs", "fuse3").split()
            run("gcc", "-O2", str(Path(__file__).with_name("slow_disk.c")), "-o", str(self._program), *flags)
        device = self._lab.folder / f"disk{number}"
        device.touch()
        self._lab.mounts.append(device)
        counters = self._locate_counters(number)
        command = (self._program, device, counters, _CAPACITY_BYTES, self._seek_s, self._bytes_per_s)
        self._lab.start(device.name, [str(argument) for argument in command])
        self._lab.wait_until(lambda: device.stat().st_size == _CAPACITY_BYTES)
        self._numbers.append(number)
        return device

    def slow_down(self) -> None:
        """Give all disks their timing. Until then they are as fast as memory, so that a dataset is written quickly."""
        for number in self._numbers:
            self._lab.send_signal(f"disk{number}", signal.SIGUSR1)

    def count_seeks(self, number: int) -> Seeks:
        """Return the seeks of a disk since :meth:`slow_down`."""
        return Seeks(*struct.unpack("qq", self._locate_counters(number).read_bytes()))

    def _locate_counters(self, number: int) -> Path:
        return self._lab.folder / f"disk{number}.counters"
