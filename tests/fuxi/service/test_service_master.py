"""The ServiceMaster's decisions by hand: no clock, no messages (F5)."""

from dataclasses import replace
from typing import Any

import pytest

from feitian_sim.fuxi.config.services import ServiceConfig
from feitian_sim.fuxi.service.description import ServiceDescription
from feitian_sim.fuxi.service.hotspot import HotLimits, Merge, Move, PartitionView, Split, SplitOrMove, WorkerView
from feitian_sim.fuxi.service.messages import Holds, PartitionLoad, Renew
from feitian_sim.fuxi.service.service_master import ServiceMaster
from feitian_sim.fuxi.service.table import Partition, Routes, Table, create_table, decode_table, encode_integer_key
from feitian_sim.fuxi.worker_messages import WorkerState
from feitian_sim.kernel import SECOND

CONFIG = ServiceConfig()
M = ("r0/m0", "r1/m0", "r2/m0")


def described(instances: int = 3, **partitions: Any) -> ServiceDescription:
    return ServiceDescription.model_validate(
        {
            "name": "kv",
            "roles": {"server": {"instances": instances}},
            "partitions": {"keys": 600, "count": 6, **partitions},
        }
    )


class World:
    """A ServiceMaster with workers that do at once what is commanded, and a file that is written at once."""

    def __init__(self, instances: int = 3, **partitions: Any) -> None:
        self.now_ns = 0
        self.description = described(instances, **partitions)
        of = self.description.partitions
        assert of is not None
        self.file: Table = create_table(of.compute_first_keys(), 1)
        self.core = self.new_master(1)
        #: worker -> (attempt, number, {partition: token}), and its machine.
        self.has: dict[int, tuple[int, int, dict[int, int]]] = {}
        self.machine: dict[int, str] = {}
        self.deaf: dict[int, None] = {}
        self.moves: list[Any] = []

    def new_master(self, attempt: int) -> ServiceMaster:
        return ServiceMaster(self.description, self.file, attempt, CONFIG, SplitOrMove(), self.now_ns)

    def act(self) -> list[Any]:
        """Do what was decided, and what follows from it, until nothing does."""
        held = []
        while True:
            effects = self.core.take_effects()
            self.moves += effects.moved
            for row in effects.middles:
                middle = (int.from_bytes(row.low) + (int.from_bytes(row.high) or 600)) // 2
                self.core.split(row, encode_integer_key(middle), self.now_ns)
            for (machine, _), numbers in effects.starts.items():
                for number in numbers:
                    self.has[number], self.machine[number] = (0, 0, {}), machine
                self.core.on_workers_ready(machine, 0, numbers, self.now_ns)
            for machine, number, _ in effects.assigns:
                assert self.machine[number] == machine
                self.renew(number)
            for order in effects.holds:
                held.append(order)
                if order.worker not in self.deaf:
                    rows = {row.partition: row.token for row in order.rows}
                    self.has[order.worker] = (self.core.assignment.attempt, order.number, rows)
                    self.core.on_partitions_reported(order.worker, self.holds(order.worker), self.now_ns)
            if self.core.assignment.dirty:
                self.file = self.core.assignment.start_save()
                assert not _problems(self.file)
                self.core.on_table_saved(self.now_ns)
            elif not effects.holds and not effects.assigns and not effects.starts:
                return held

    def holds(self, worker: int) -> Holds:
        attempt, number, rows = self.has[worker]
        return Holds(attempt, number, tuple(rows.items()))

    def renew(self, worker: int, loads: tuple[PartitionLoad, ...] = ()) -> Any:
        message = Renew("kv", worker, self.machine[worker], self.holds(worker), SECOND if loads else 0, loads)
        return self.core.renew(message, self.now_ns)

    def start(self) -> list[int]:
        self.core.start(self.now_ns)
        for machine in M[: len(self.core.take_effects().wants) and 3]:
            self.core.on_units_granted(0, machine, 1, self.now_ns)
        self.act()
        return list(self.core.pool.workers)

    def later(self, seconds: float, *renewing: int) -> None:
        """Time goes by in steps of a second; these workers ask for their leases meanwhile."""
        for _ in range(int(seconds)):
            self.now_ns += SECOND
            for worker in renewing:
                self.renew(worker)
            if self.now_ns >= self.core.compute_next_check_ns():
                self.core.wake(self.now_ns)
            self.act()

    def owners(self) -> dict[int, list[int]]:
        found: dict[int, list[int]] = {}
        for row in self.file.partitions:
            found.setdefault(row.worker, []).append(row.number)
        return found


def _problems(table: Table) -> list[str]:
    """Return a message for each gap, overlap or empty range among the partitions."""
    found = []
    at = b""
    for place, partition in enumerate(table.partitions):
        if partition.low != at or (place and not at):
            found.append(
                f"partition {partition.number} begins at {partition.low.hex()!r}, the one before ends at {at.hex()!r}"
            )
        if partition.high and partition.low >= partition.high:
            found.append(f"partition {partition.number} has no keys")
        at = partition.high
    if at or not table.partitions:
        found.append(f"keys end at {at.hex()!r}")
    return found


def test_a_table_is_its_bytes_and_says_where_it_is_wrong() -> None:
    table = create_table([b"", b"\x00", b"a", b"aa"], 1)
    table = replace(table, partitions=(*table.partitions[:3], replace(table.partitions[3], parents=(7, 8))))
    assert decode_table(table.encode()) == table
    assert len(table.encode()) < table.size_bytes
    assert not _problems(table)
    keys = (b"", b"\x00", b"Z", b"a", b"a\xff", b"aa", b"b")
    assert [Routes(table.partitions).get_partition(key).number for key in keys] == [
        1, 2, 2, 3, 4, 4, 4,
    ]  # fmt: skip
    for second, words in (
        ((b"d", b""), "partition 2 begins at '64', the one before ends at '63'"),
        ((b"b", b""), "partition 2 begins at '62', the one before ends at '63'"),
        ((b"c", b"d"), "keys end at '64'"),
        ((b"c", b"c"), "partition 2 has no keys"),
    ):
        assert words in _problems(Table(1, 1, 2, 0, (Partition(1, b"", b"c"), Partition(2, *second))))


def test_a_role_is_kept_at_its_number() -> None:
    world = World()
    core = world.core
    core.start(0)
    assert core.take_effects().wants == [(0, 3)]
    core.on_units_granted(0, M[0], 2, 0)
    core.on_units_granted(0, M[1], 2, 0)
    effects = core.take_effects()
    assert sum(len(numbers) for numbers in effects.starts.values()) == 3
    assert effects.unused == {(M[1], 0): 1}
    gone = next(iter(core.pool.workers))
    core.on_workers_gone(M[0], [gone], "crashed", 0)
    effects = core.take_effects()
    assert effects.wants == [(0, 1)]
    assert effects.gone == {(M[0], 0): 1}


def test_partitions_are_dealt_out_evenly_when_all_workers_are_there() -> None:
    world = World()
    workers = world.start()
    assert {worker: len(rows) for worker, rows in world.owners().items()} == dict.fromkeys(workers, 2)
    assert sorted(row.token for row in world.file.partitions) == [1, 2, 3, 4, 5, 6]


def test_nobody_is_notified_of_what_the_file_does_not_say() -> None:
    world = World()
    core = world.core
    core.start(0)
    for machine in M:
        core.on_units_granted(0, machine, 1, 0)
    for (machine, _), numbers in core.take_effects().starts.items():
        core.on_workers_ready(machine, 0, numbers, 0)
        for number in numbers:
            world.has[number], world.machine[number] = (0, 0, {}), machine
            world.renew(number)
    effects = core.take_effects()
    assert len(effects.moved) == 6
    assert all(not order.rows for order in effects.holds)
    core.assignment.start_save()
    core.on_table_saved(0)
    assert sum(len(order.rows) for order in core.take_effects().holds) == 6


def test_a_worker_that_is_certainly_gone_loses_its_partitions_at_once_and_a_lost_machine_not_before_its_lease() -> None:
    world = World()
    first, second, third = world.start()
    mine = world.owners()[first]
    world.core.on_workers_gone(M[0], [first], "crashed", world.now_ns)
    world.act()
    assert first not in world.owners()
    assert all(row.token > 6 for row in world.file.partitions if row.number in mine)
    theirs = world.owners()[second]
    world.deaf[second] = None
    world.core.on_machine_lost(M[1], world.now_ns)
    world.act()
    world.later(CONFIG.wait_ns // SECOND, third)
    assert world.owners()[second] == theirs
    world.later(1, third)
    assert second not in world.owners()


def test_a_silent_worker_loses_its_partitions_after_lease_and_margin_and_gets_others_when_it_is_back() -> None:
    world = World()
    first, second, third = world.start()
    world.deaf[first] = None
    world.later(CONFIG.wait_ns // SECOND, second, third)
    assert len(world.owners()[first]) == 2
    world.later(1, second, third)
    assert first not in world.owners()
    del world.deaf[first]
    answer = world.renew(first)
    assert answer.lease_ns == CONFIG.lease
    # What it had is another's: a Hold of before that comes late must not count.
    assert answer.number > world.has[first][1]
    world.act()
    assert world.has[first][2] == {}


def test_a_move_is_let_go_then_kept_then_announced() -> None:
    world = World()
    first, second, _ = world.start()
    partition = world.owners()[first][0]
    world.core._leave(partition, world.core.pool.workers[second])
    world.deaf[first] = None
    world.core.wake(world.now_ns)
    world.act()
    assert partition in world.owners()[first]
    assert partition not in world.has[second][2]
    del world.deaf[first]
    attempt, _, rows = world.has[first]
    rows.pop(partition)
    world.has[first] = (attempt, world.core.pool.workers[first].sent, rows)
    world.renew(first)
    world.act()
    assert partition in world.owners()[second]
    assert world.has[second][2][partition] == 7


def test_a_split_covers_the_same_keys_and_stays_its_owners() -> None:
    world = World()
    first, *_ = world.start()
    partition = world.file.partitions[0].number
    world.core._settling.clear()
    world.core.split(world.file.partitions[0], encode_integer_key(30), world.now_ns)
    world.core.wake(world.now_ns)
    world.act()
    halves = [row for row in world.file.partitions if row.number > 6]
    assert [(row.low, row.high, row.worker) for row in halves] == [
        (b"", encode_integer_key(30), first),
        (encode_integer_key(30), encode_integer_key(100), first),
    ]
    assert partition not in world.has[first][2]
    assert {7, 8} <= set(world.has[first][2])
    assert {row.token for row in halves} == {7, 8}


@pytest.mark.parametrize("when", ["before it let go", "after it let go", "after it was written"])
def test_a_service_master_that_dies_while_it_moves_leaves_each_partition_with_one_owner(when: str) -> None:
    world = World()
    first, second, third = world.start()
    partition = world.owners()[first][0]
    world.core._leave(partition, world.core.pool.workers[second])
    world.core.wake(world.now_ns)
    if when != "before it let go":
        attempt, _, rows = world.has[first]
        rows.pop(partition)
        world.has[first] = (attempt, world.core.pool.workers[first].sent, rows)
        world.renew(first)
        assert world.core.assignment.rows[partition].worker == second
        if when == "after it was written":
            world.file = world.core.assignment.start_save()
    world.core = core = world.new_master(2)
    core.restore({(0, machine): 1 for machine in M}, world.now_ns)
    for worker, machine in zip((first, second, third), M, strict=True):
        core.adopt(machine, [WorkerState(worker, 1, ("serve", worker))], world.now_ns)
    core.finish_recovery(world.now_ns)
    world.act()
    holders = [worker for worker in (first, second, third) if partition in world.has[worker][2]]
    assert holders == ([second] if when == "after it was written" else [first])
    assert sum(len(world.has[worker][2]) for worker in world.has) == 6
    assert not core.take_effects().starts


def test_what_a_new_master_does_not_find_is_given_out_after_a_lease_and_the_margin() -> None:
    world = World()
    first, second, third = world.start()
    world.deaf[first] = None
    world.core = core = world.new_master(2)
    core.restore({}, world.now_ns)
    core.adopt(M[1], [WorkerState(second, 1, ("serve", second))], world.now_ns)
    core.adopt(M[2], [WorkerState(third, 1, ("serve", third))], world.now_ns)
    core.finish_recovery(world.now_ns)
    world.act()
    assert len(world.owners()[first]) == 2
    world.later(CONFIG.wait_ns // SECOND, second, third)
    assert len(world.owners()[first]) == 2
    world.later(1, second, third)
    assert first not in world.owners()


def test_a_new_master_does_not_look_again_and_again_while_it_waits_for_the_machines_reports() -> None:
    """Recovery may take longer than the time in which workers gather."""
    world = World()
    world.start()
    core = world.new_master(2)
    core.restore({}, world.now_ns)
    for _ in range(5):
        now_ns = core.compute_next_check_ns()
        core.wake(now_ns)
        assert core.compute_next_check_ns() > now_ns


def test_a_worker_of_a_lost_machine_keeps_its_partitions_until_it_confirms_its_dismissal() -> None:
    world = World()
    first, *_ = world.start()
    earlier = world.holds(first)
    world.deaf[first] = None
    world.core.on_machine_lost(M[0], world.now_ns)
    (dismissal,) = [order for order in world.act() if order.worker == first]
    assert dismissal.rows == ()
    unconfirmed = [
        # A Hold in flight could still make it load partitions.
        replace(earlier, has=()),
        # It is still unloading.
        replace(earlier, number=dismissal.number),
        Holds(earlier.attempt - 1, dismissal.number, ()),
    ]
    for holds in unconfirmed:
        world.core.on_partitions_reported(first, holds, world.now_ns)
        world.act()
        assert len(world.owners()[first]) == 2
    world.core.hold_again(first, dismissal.number, world.now_ns)
    del world.deaf[first]
    assert dismissal in world.act()
    assert first not in world.owners()
    assert sum(len(partitions) for worker, partitions in world.owners().items() if worker) == 6


def test_one_that_was_given_up_and_is_back_is_stopped() -> None:
    world = World()
    first, *_ = world.start()
    world.core.on_machine_lost(M[0], world.now_ns)
    world.act()
    assert world.renew(first).lease_ns == 0
    assert world.core.take_effects().revoked == {M[0]: [first]}


@pytest.mark.parametrize("event", ["on_units_revoked", "on_reclaim_requested"])
def test_what_is_taken_back_gives_its_partitions_away_first(event: str) -> None:
    world = World()
    first, *_ = world.start()
    getattr(world.core, event)(0, M[0], 1, world.now_ns)
    effects = world.core.take_effects()
    assert effects.wants == [(0, 1)]
    assert not effects.revoked
    for order in effects.holds:
        world.has[order.worker] = (1, order.number, {row.partition: row.token for row in order.rows})
        world.core.on_partitions_reported(order.worker, world.holds(order.worker), world.now_ns)
    world.file = world.core.assignment.start_save()
    world.core.on_table_saved(world.now_ns)
    effects = world.core.take_effects()
    # The Tubo expects the end of one that was taken back; the unit of one that was asked back is given back.
    assert (effects.revoked, effects.stops) == (
        ({M[0]: [first]}, {}) if event == "on_units_revoked" else ({}, {(M[0], 0): [first]})
    )


def test_a_hot_partition_is_split_at_its_median_and_the_least_loaded_worker_gets_a_half() -> None:
    world = World(hot={"split_above": "100/s", "move_above": "150/s"})
    workers = world.start()
    hot = world.owners()[workers[0]][0]
    for _ in range(80):
        world.now_ns += SECOND
        for worker in workers:
            rows = {row.number: row for row in world.file.partitions if row.worker == worker}
            loads = []
            for row in rows.values():
                low, high = int.from_bytes(row.low), int.from_bytes(row.high) or 600
                loads.append(PartitionLoad(row.number, 4 * (min(high, 100) - low) if low < 100 else 1))
            world.renew(worker, tuple(loads))
        if world.now_ns >= world.core.compute_next_check_ns():
            world.core.wake(world.now_ns)
        world.act()
    assert hot not in {row.number for row in world.file.partitions}
    owners = {row.worker for row in world.file.partitions if row.low < encode_integer_key(100)}
    assert len(owners) > 1
    assert {move.reason for move in world.moves} == {"placed", "moved"}


def test_a_partition_that_its_owner_cannot_split_is_not_requested_again_soon() -> None:
    world = World(hot={"split_above": "100/s"})
    workers = world.start()
    world.core._settling.clear()
    (row, *_) = world.file.partitions
    world.core.rates[row.number] = 200.0
    world.now_ns = world.core._check_ns
    world.core.wake(world.now_ns)
    assert world.core.take_effects().middles == [row]
    world.core.split(row, b"", world.now_ns)
    world.now_ns = world.core._check_ns
    for worker in workers:
        world.renew(worker)
    world.core.wake(world.now_ns)
    assert not world.core.take_effects().middles


def test_a_partition_keeps_its_parents_until_it_is_served_and_then_their_folder_goes() -> None:
    world = World()
    (first, *_) = world.start()
    (row, *_) = world.file.partitions
    world.core._settling.clear()
    world.core.split(row, encode_integer_key(30), world.now_ns)
    world.file = world.core.assignment.start_save()
    world.core.on_table_saved(world.now_ns)
    (order,) = world.core.take_effects().holds
    assert [row.parents for row in order.rows] == [(), (1,), (1,)]
    has = tuple((row.partition, row.token) for row in order.rows)
    unneeded = []
    for loading in ((7, 8), (8,), ()):
        world.core.on_partitions_reported(first, Holds(1, order.number, has, loading), world.now_ns)
        if world.core.assignment.dirty:
            world.file = world.core.assignment.start_save()
            world.core.on_table_saved(world.now_ns)
        unneeded.append(world.core.take_effects().unneeded)
    assert unneeded == [[], [], [1]]


def test_a_partition_that_a_worker_had_to_drop_gets_a_new_token() -> None:
    world = World()
    (first, *_) = world.start()
    (row, *_) = world.file.partitions
    attempt, number, rows = world.has[first]
    del rows[row.number]
    world.core.on_partitions_reported(
        first, Holds(attempt, number, tuple(rows.items()), (), ((row.number, row.token),)), world.now_ns
    )
    world.act()
    (again,) = [partition for partition in world.file.partitions if partition.number == row.number]
    assert again.token == 7
    assert world.has[again.worker][2][row.number] == 7


LIMITS = HotLimits(100, 150, 2.0, 10)


def test_the_policy_splits_what_is_hot_but_not_a_single_key() -> None:
    policy = SplitOrMove()
    wide, narrow = PartitionView(1, 1, 120), PartitionView(2, 2, 110, can_split=False)
    workers = [WorkerView(1, 120, 1), WorkerView(2, 110, 1)]
    assert policy.relieve([wide, narrow], workers, LIMITS) == [Split(1)]
    assert policy.relieve([wide], workers, HotLimits(100, 150, 2.0, 2)) == []


def test_the_policy_moves_to_the_least_loaded_and_makes_nobody_hotter_than_the_giver_was() -> None:
    policy = SplitOrMove()
    sights = [PartitionView(1, 1, 90), PartitionView(2, 1, 80), PartitionView(3, 2, 100)]
    workers = [WorkerView(1, 170, 2), WorkerView(2, 100, 1), WorkerView(3, 20, 0)]
    assert policy.relieve(sights, workers, LIMITS) == [Move(1, 3)]
    alone = [PartitionView(1, 1, 160, can_split=False)]
    assert policy.relieve(alone, [WorkerView(1, 160, 1), WorkerView(2, 0, 0)], LIMITS) == []


def test_the_policy_leaves_idle_workers_alone_though_chance_makes_them_differ() -> None:
    sights = [PartitionView(1, 1, 6), PartitionView(2, 1, 5), PartitionView(3, 2, 1)]
    workers = [WorkerView(1, 11, 2), WorkerView(2, 1, 1), WorkerView(3, 0, 0)]
    assert SplitOrMove().relieve(sights, workers, LIMITS) == []
    assert SplitOrMove().relieve(sights, workers, HotLimits(100, 50, 2.0, 10)) == [Move(1, 3)]


def test_the_policy_merges_cold_neighbours_on_one_worker_and_brings_others_together() -> None:
    policy = SplitOrMove()
    limits = HotLimits(100, 150, 9.0, 10, split_bytes=100, merge_below=10, minimum=3)
    workers = [WorkerView(1, 6, 3), WorkerView(2, 6, 3)]

    def steps(*sights: tuple[int, float, int]) -> list[Any]:
        last = len(sights)
        return policy.relieve(
            [PartitionView(at, *sight, next=at % last + 1 if at < last else 0) for at, sight in enumerate(sights, 1)],
            workers,
            limits,
        )

    assert steps((1, 1, 9), (1, 1, 9), (1, 1, 9), (2, 1, 9), (2, 1, 9), (2, 1, 9)) == [
        Merge(1, 2),
        Move(4, 1),
        Merge(5, 6),
    ]
    # Down to the smallest number; not what is hot; not what would be large.
    assert steps((1, 1, 9), (1, 1, 9), (1, 1, 9), (1, 1, 9)) == [Merge(1, 2)]
    assert steps((1, 1, 9), (1, 9, 9), (1, 1, 9), (1, 9, 9)) == []
    assert steps((1, 1, 30), (1, 1, 30), (1, 1, 30), (1, 1, 9)) == [Merge(3, 4)]


@pytest.mark.parametrize(
    ("change", "phrase"),
    [
        ({"partitions": {"count": 3, "role": "servr"}}, "the roles are server"),
        ({"partitions": {"count": 3, "keys": 2}}, "2 keys cannot be cut into 3"),
        ({"partitions": {"count": 3, "max": 2}}, "the maximum is 2"),
        ({"partitions": {"bounds": [b"", b"b", b"a"]}}, "only grow"),
        ({"partitions": {"hot": {"merge_below": "300/s"}}}, "at most half of split_above"),
        ({"partitions": {"count": 3, "hot": {"kind": "coldest"}}}, "none of split-or-move, leave-alone"),
        ({"roles": {"server": {"instances": 1, "program": "x"}}}, "not file.py:Class"),
        ({"name": "a b"}, "a name has letters"),
    ],
)
def test_a_description_says_what_is_wrong(change: dict[str, Any], phrase: str) -> None:
    good = {"name": "kv", "roles": {"server": {"instances": 1}}}
    ServiceDescription.model_validate(good)
    with pytest.raises(ValueError, match=phrase):
        ServiceDescription.model_validate({**good, **change})


@pytest.mark.parametrize("is_late", [True, False])
def test_a_revocation_that_the_tubo_has_enforced_revokes_no_second_worker(is_late: bool) -> None:
    world = World()
    core = world.core
    core.start(0)
    core.on_units_granted(0, M[0], 3, 0)
    world.act()
    if not is_late:
        core.on_units_revoked(0, M[0], 1, 0)
    core.on_workers_gone(M[0], [core.pool.on(M[0], 0)[0].number], "revoked", 0)
    if is_late:
        core.on_units_revoked(0, M[0], 1, 0)
        assert core.pool.count_staying(0) == 2
    assert [worker.revoked for worker in core.pool.workers.values()] == [False, False]
    core.on_units_revoked(0, M[0], 1, 0)
    assert sum(worker.revoked for worker in core.pool.workers.values()) == 1
