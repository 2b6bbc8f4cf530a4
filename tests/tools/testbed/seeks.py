"""Counts BlueStore's seeks on emulated hard disks: ``python3 -m tests.tools.testbed.seeks OBJECT_KIB``.

The pool has three replicas and a single placement group, so that each disk has one role. A run takes about two minutes.

It needs about 1 GB of memory.
"""

import argparse
import itertools
import os
import random
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from tests.tools.testbed import disks
from tests.tools.testbed.ceph import Ceph
from tests.tools.testbed.experiment import Experiment
from tests.tools.testbed.lab import LabError, open_lab

_SERVERS = 4
_REQUESTS = 64
_CONCURRENT_CLIENTS = 16
_DATASET_KIB = 512 << 10
_MAX_OBJECTS = 1000
_BACKFILLED_OBJECTS = 100
_LIMIT_S = 600


class _CountedCeph(Ceph):
    """A cluster that prints what each kind of work costs its disks."""

    def measure_requests(self) -> None:
        rng = random.Random(0)
        numbers = itertools.count()

        def read(_: int) -> None:
            self._pool.read(f"o{rng.randrange(self._experiment.objects)}", len(self._data))

        def write(_: int) -> None:
            self._pool.write_full(f"w{next(numbers)}", self._data)

        def read_and_write(number: int) -> None:
            read(number)
            write(number)

        def repeat(request: Callable[[int], None], clients: int) -> int:
            with ThreadPoolExecutor(clients) as threads:
                return len(list(threads.map(request, range(_REQUESTS))))

        primary, replica, _ = self._find_osds()
        roles = {"primary": primary, "replica": replica}
        self._report("read", roles, lambda: repeat(read, clients=1))
        self._report("write", roles, lambda: repeat(write, clients=1))
        self._report("read, then write", roles, lambda: repeat(read_and_write, clients=1))
        self._report(f"write, {_CONCURRENT_CLIENTS} clients", roles, lambda: repeat(write, clients=_CONCURRENT_CLIENTS))

    def measure_backfill(self) -> None:
        primary, replica, lost = self._find_osds()
        (target,) = set(range(_SERVERS)) - {primary, replica, lost}
        self._lab.kill(f"osd{lost}")
        self._query("osd out", ids=[str(lost)])
        # Peering is over by then.
        first = self._await_recovered(10)
        roles = {"primary": primary, "replica": replica, "target": target}
        self._report("backfill", roles, lambda: self._await_recovered(first + _BACKFILLED_OBJECTS) - first)

    def _find_osds(self) -> list[int]:
        return list(self._query("osd map", pool="data", object="o0")["up"])

    def _await_recovered(self, objects: int) -> int:
        """Wait until at least so many objects are recovered, and return their number."""
        self._lab.wait_until(lambda: self.poll_repair()[0] >= objects)
        return self.poll_repair()[0]

    def _report(self, name: str, roles: dict[str, int], work: Callable[[], int]) -> None:
        """Run ``work``, which returns a number of objects, and print the time and the seeks for each object."""
        before = {osd: self._disks.count_seeks(osd) for osd in roles.values()}
        started_s = time.monotonic()
        objects = work()
        columns = [f"{name:<18}{(time.monotonic() - started_s) / objects * 1e3:4.0f} ms"]
        for role, osd in roles.items():
            after = self._disks.count_seeks(osd)
            reads = (after.reads - before[osd].reads) / objects
            writes = (after.writes - before[osd].writes) / objects
            columns.append(f"{role} {reads:.2f} + {writes:.2f}")
        print("   ".join(columns), flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("object_kib", type=int, help="the size of an object, from 1 to 4096 KiB")
    object_kib = parser.parse_args().object_kib
    if not 1 <= object_kib <= 4096:
        parser.error(f"object_kib: expected 1 to 4096; found {object_kib}")
    if missing := disks.list_missing():
        parser.exit(2, f"the testbed needs {'; '.join(missing)}. See docs/development/testbed.md\n")
    objects = min(_MAX_OBJECTS, _DATASET_KIB // object_kib)
    experiment = Experiment(system="ceph", servers=_SERVERS, disk="hdd", groups=1, objects=objects, object_kib=object_kib)
    try:
        with open_lab(_SERVERS, _LIMIT_S) as lab:
            ceph = _CountedCeph(lab, experiment)
            print(f"{ceph.version}. For each object of {object_kib} KiB: the time, and the seeks to read + to write")
            ceph.measure_requests()
            ceph.measure_backfill()
    except LabError as error:
        print(error, file=sys.stderr, flush=True)
        return 1
    return 0


if __name__ == "__main__":
    # At a normal exit, librados would wait for the servers that are gone.
    os._exit(main())
