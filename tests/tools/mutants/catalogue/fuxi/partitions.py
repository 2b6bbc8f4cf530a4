"""Bugs in services: leases that are not looked at, owners that are not waited for, tokens, keys and writes that get lost."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from feitian_sim.fuxi.service.partition_assignment import PartitionAssignment
from feitian_sim.fuxi.service.partition_log import Appended, PartitionLog
from feitian_sim.fuxi.service.partition_server import PartitionServer
from feitian_sim.fuxi.service.plain_program import PlainPartition
from feitian_sim.fuxi.service.service_master import ServiceMaster
from feitian_sim.fuxi.service.table import NO_WORKER, Partition
from feitian_sim.kernel import Steps
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_SERVICES = "scenarios/check/services.yaml"
_m = Mutant


def _serves_on_after_its_lease(patch: Patch, hit: Hit) -> None:
    def blind(self: PartitionServer) -> bool:
        if self._has_lease and self._clock.monotonic_ns >= self._until_ns:
            hit()
        return self._has_lease

    patch.setattr(PartitionServer, "_in_lease", blind)


def _silence_is_death(patch: Patch, hit: Hit) -> None:
    depart = ServiceMaster._depart

    def at_once(self: ServiceMaster, worker: Any, until_ns: int) -> None:
        if until_ns:
            hit()
        depart(self, worker, 0)

    patch.setattr(ServiceMaster, "_depart", at_once)


def _median_is_lost(patch: Patch, hit: Hit) -> None:
    split = PartitionAssignment.split

    def gap(self: PartitionAssignment, number: int, middle: bytes) -> tuple[Partition, Partition]:
        first, second = split(self, number, middle)
        hit()
        second = self.rows[second.number] = replace(second, low=second.low + b"\0")
        return first, second

    patch.setattr(PartitionAssignment, "split", gap)


def _token_of_before(patch: Patch, hit: Hit) -> None:
    give = PartitionAssignment.give

    def same(self: PartitionAssignment, number: int, worker: int, machine: str) -> Partition:
        before = self.rows[number].token
        if before:
            hit()
            self._token = before - 1
        return give(self, number, worker, machine)

    patch.setattr(PartitionAssignment, "give", same)


def _gives_before_it_is_let_go(patch: Patch, hit: Hit) -> None:
    leave = ServiceMaster._leave

    def at_once(self: ServiceMaster, partition: int, target: Any) -> None:
        hit()
        leave(self, partition, target)
        self._assign(self.assignment.rows[partition], target, 0, "moved")

    patch.setattr(ServiceMaster, "_leave", at_once)


def _recovered_twice(patch: Patch, hit: Hit) -> None:
    expire, check, init = ServiceMaster._expire, ServiceMaster.wake, ServiceMaster.__init__
    started: dict[int, list[int]] = {}

    def fresh(self: ServiceMaster, *args: Any, **named: Any) -> None:
        # Identities come again.
        started.pop(id(self), None)
        init(self, *args, **named)

    def first(self: ServiceMaster, now_ns: int) -> None:
        before = {number: row.token for number, row in self.assignment.rows.items() if number not in self.assignment.free}
        expire(self, now_ns)
        started.setdefault(id(self), []).extend(number for number in before if number in self.assignment.free)

    def second(self: ServiceMaster, now_ns: int) -> None:
        # Another procedure has started with the same dead worker, and comes to its partitions a little later.
        for number in started.pop(id(self), ()):
            row = self.assignment.rows.get(number)
            others = [
                candidate
                for candidate in self._list_candidates(now_ns)
                if row is not None and candidate.number != row.worker
            ]
            if row is not None and self.assignment.is_settled(number) and others:
                hit()
                # It knows of no owner but the dead one, so that nobody is asked to release it.
                self.assignment.durable[number] = replace(row, worker=NO_WORKER, machine="")
                self._assign(row, others[0], now_ns, "placed")
        check(self, now_ns)

    patch.setattr(ServiceMaster, "__init__", fresh)
    patch.setattr(ServiceMaster, "_expire", first)
    patch.setattr(ServiceMaster, "wake", second)


def _acknowledged_too_early(patch: Patch, hit: Hit) -> None:
    append = PartitionLog.append

    def at_once(self: PartitionLog, value: bytes, size_bytes: int, done: Appended) -> None:
        hit()
        append(self, value, size_bytes, lambda _: None)
        done(None)

    patch.setattr(PartitionLog, "append", at_once)


def _half_without_log(patch: Patch, hit: Hit) -> None:
    read = PartitionLog.read_parent

    def state_alone(self: PartitionLog, folder: str) -> Steps:
        state, values = yield from read(self, folder)
        if values:
            hit()
        return state, []

    patch.setattr(PartitionLog, "read_parent", state_alone)


def _parents_are_forgotten(patch: Patch, hit: Hit) -> None:
    def by_its_row(self: PartitionAssignment, number: int) -> bool:
        if any(number in row.parents for row in self.rows.values()):
            hit()
        return number in self.rows

    patch.setattr(PartitionAssignment, "is_named", by_its_row)


def _state_is_older_than_the_cut(patch: Patch, hit: Hit) -> None:
    roll = PartitionLog.roll

    def late(self: PartitionLog, rolled: Callable[[], object]) -> Steps:
        # The state is taken when the new log is asked for, and what is written until it is used is in neither.
        hit()
        rolled()
        yield from roll(self, lambda: None)

    patch.setattr(PartitionLog, "roll", late)


def _merged_with_one_parent(patch: Patch, hit: Hit) -> None:
    merge = PartitionAssignment.merge

    def first_alone(self: PartitionAssignment, first: int, second: int) -> Partition:
        hit()
        merged = merge(self, first, second)
        merged = self.rows[merged.number] = replace(merged, parents=(first,))
        return merged

    patch.setattr(PartitionAssignment, "merge", first_alone)


MUTANTS: tuple[Mutant, ...] = (
    _m(
        "OWN-120",
        "a worker serves on when its lease has run out",
        "Gray and Cheriton, SOSP 1989, sec. 2",
        ("FX7", "FX7w"),
        _serves_on_after_its_lease,
        _SERVICES,
        "network",
    ),
    _m(
        "OWN-121",
        "a machine that is silent is taken to be dead",
        "Gray and Cheriton, SOSP 1989, sec. 2",
        ("FX7",),
        _silence_is_death,
        _SERVICES,
        "network",
    ),
    _m("OWN-122", "a split loses the key in the middle", "HBASE-4335", ("FX7k",), _median_is_lost, _SERVICES),
    _m(
        "OWN-123",
        "a partition goes to another under the token that it had",
        "Burrows, OSDI 2006, sec. 2.4",
        ("FX7k",),
        _token_of_before,
        _SERVICES,
    ),
    _m(
        "OWN-124",
        "a partition is given away before its owner has let go",
        "Bigtable, OSDI 2006, sec. 5.2",
        ("FX7",),
        _gives_before_it_is_let_go,
        _SERVICES,
    ),
    _m(
        "FX-12",
        "what a dead worker had is given away twice",
        "HBASE-22263",
        ("FX7",),
        _recovered_twice,
        _SERVICES,
        "network",
    ),
    _m(
        "OWN-125",
        "a write is acknowledged before it is durable",
        "generic",
        ("FX7w",),
        _acknowledged_too_early,
        _SERVICES,
    ),
    _m(
        "OWN-126",
        "the halves of a partition do not read the end of its log",
        "generic",
        ("FX7w",),
        _half_without_log,
        _SERVICES,
    ),
    _m(
        "OWN-127",
        "the folder of a split partition is deleted while its halves need it",
        "HBASE-27579",
        ("FX7w",),
        _parents_are_forgotten,
        _SERVICES,
    ),
    _m(
        "OWN-128",
        "a committed state is older than the log that begins with it",
        "generic",
        ("FX7w",),
        _state_is_older_than_the_cut,
        _SERVICES,
    ),
    _m(
        "OWN-129",
        "a merged partition reads one of the two that it is made of",
        "generic",
        ("FX7w",),
        _merged_with_one_parent,
        _SERVICES,
    ),
    _m(
        "FX-33",
        "a read returns a write that is not in the log yet",
        "generic",
        ("FX7w",),
        edit(PlainPartition.serve, "self._counts.get(key, 0)", "self._started.get(key, 0)"),
        _SERVICES,
    ),
    Mutant(
        "BL-08",
        "the new owner of a partition replays only the newest log, and loses writes if a checkpoint was interrupted",
        "HBASE-2312: recovery misses a log when a region server fails while it rolls its logs (from memory)",
        expected=(),
        plant=edit(PartitionLog.open, "values += yield from", "values = yield from"),
        scenario="scenarios/check/services.yaml",
        origin="blind-1",
        first_result=FirstResult("missed", 39, "services"),
    ),
)
