"""A cell with an erasure code: repair by decoding, degraded reads, loss, and replicas that become stripes."""

from collections import Counter
from typing import Any

import pytest

import feitian_sim
from feitian_sim.kernel import SECOND
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.pangu.master.log_records import StripeAdded
from feitian_sim.pangu.placement import POLICIES
from tests.support.pangu.cell_harness import MIB, CellHarness

CHUNK = 64 * MIB


def coded(code: str = "rs-4-2", chunks: int = 48, racks: int = 8, **pangu: Any) -> CellHarness:
    dataset = {"bytes": f"{64 * chunks}MiB", "file_size": "256MiB"} if chunks else None
    return CellHarness(racks=racks, redundancy=code, dataset=dataset, **{"coding": {"delay": "10s"}, **pangu})


def members(harness: CellHarness, stripe: int) -> list[int]:
    return [chunk for chunk in harness.core.context.stripes.table.list_members(stripe) if chunk >= 0]


def destroy(harness: CellHarness, chunks: list[int]) -> None:
    for server in [harness.holders(chunk)[0] for chunk in chunks]:
        for disk in harness.machine(server).disks:
            disk.fail("a test")


def stored_bytes(harness: CellHarness) -> int:
    return sum(replicas.used_bytes for replicas in harness.cell.local_replicas.values())


def assert_whole(harness: CellHarness, *, racks_differ: bool = True) -> None:
    """By the disks of the machines that are up: one copy of every piece, where the master has it, and all apart."""
    context = harness.core.context
    for stripe in range(context.stripes.table.count):
        holders = [
            [holder for holder in harness.holders(chunk) if harness.machine(holder).up]
            for chunk in members(harness, stripe)
        ]
        assert holders == [list(context.locations.list_servers(chunk)) for chunk in members(harness, stripe)]
        assert len({harness.machine(server).rack if racks_differ else server for (server,) in holders}) == len(holders)


# A coded dataset


def test_a_dataset_takes_the_space_of_its_code_and_a_short_stripe_has_all_parities():
    harness = coded("rs-6-3", chunks=20, racks=10)
    assert stored_bytes(harness) == (20 + 4 * 3) * CHUNK
    assert harness.cell.truth.measure_survival().chunks == 20
    assert_whole(harness)
    destroy(harness, members(harness, 3)[:3])
    harness.run(600)
    assert_whole(harness)
    harness.do(harness.client().read_file(harness.cell.dataset_path(4)))
    assert not harness.table("pangu.wrong_bytes")


@pytest.mark.slow
@pytest.mark.parametrize(("code", "racks"), [("rs-6-3", 9), ("lrc-12-2-2", 17)])
def test_a_repair_reads_k_pieces_or_the_local_group_at_the_rate_of_repairs(code: str, racks: int):
    harness = coded(code, chunks=240, racks=racks, repair={"dispatch_cost": "0s"})
    held = harness.core.context.locations.list_chunks_on(5).tolist()
    harness.at(1, harness.machine(5).crash, "a test")
    harness.run(900)
    rebuilt = harness.table("pangu.piece_rebuilt")
    assert sorted(row["chunk"] for row in rebuilt) == held
    for row, repair in zip(rebuilt, harness.table("pangu.repair"), strict=True):
        reads = 12 if row["piece"] >= 14 else 6
        assert (row["reads"], row["read_bytes"]) == (reads, reads * CHUNK)
        # The time of the flows: the reads at 50 MB/s each, and the write to a disk.
        assert 0 < repair["time_s"] - repair["started_s"] - CHUNK / 50e6 < 1.5
    assert_whole(harness)


@pytest.mark.slow
def test_the_stripes_that_are_nearest_to_a_loss_are_repaired_first_and_within_the_slots():
    harness = coded("rs-4-2", chunks=400, repair={"per_server": 1})
    maximum = [0]

    def check() -> None:
        view = harness.core.context.view
        maximum[0] = max(maximum[0], view.clones_out.max(), view.clones_in.max())
        harness.sim.call_at(harness.sim.now + SECOND, check)

    check()
    for server in (3, 5):
        harness.at(1, harness.machine(server).crash, "a test")
    harness.run(3000)
    repairs = sorted(harness.table("pangu.repair"), key=lambda row: row["started_s"])
    last_urgent_s = max(row["started_s"] for row in repairs if row["copies_left"] == 1)
    before = Counter(row["copies_left"] for row in repairs if row["started_s"] <= last_urgent_s)
    # The two servers may be found dead a moment apart.
    assert before[1] > 8
    assert before[2] < before[1] / 2
    assert maximum == [1]
    assert_whole(harness)


def test_lazy_repair_waits_for_a_second_loss_and_then_restores_both():
    harness = coded("rs-6-3", chunks=6, racks=12, repair={"lazy_below": 3})
    destroy(harness, [0])
    harness.run(300)
    assert not harness.table("pangu.repair")
    destroy(harness, [1])
    harness.run(600)
    assert_whole(harness)


@pytest.mark.parametrize(
    ("code", "pieces", "lost"),
    [
        ("rs-4-2", [0, 5], []),
        ("rs-4-2", [0, 2, 5], [0, 2]),
        ("lrc-6-2-2", [0, 1, 3, 4], []),
        # Chunk 3 is alone in its local group.
        ("lrc-6-2-2", [0, 1, 3, 8, 9], [0, 1]),
    ],
)
def test_chunks_are_lost_exactly_where_the_code_cannot_decode_them(code: str, pieces: list[int], lost: list[int]):
    harness = coded(code, chunks=int(code.split("-")[1]), racks=12)
    destroy(harness, pieces)
    assert harness.cell.truth.measure_survival().lost == len(lost)
    harness.run(600)
    assert sorted(row["chunk"] for row in harness.table("pangu.chunk_lost")) == lost
    assert harness.cell.truth.measure_survival().lost == len(lost)
    assert [chunk for chunk in members(harness, 0)[:4] if not harness.holders(chunk)] == lost


def test_chunks_on_silent_servers_are_unavailable_and_not_lost():
    harness = coded(chunks=4)
    machines = [harness.machine(harness.holders(chunk)[0]) for chunk in (0, 1, 4)]
    assert harness.cell.masters.machine not in machines
    for machine in machines:
        harness.at(1, machine.crash, "a test")
    harness.run(100)
    assert sorted(row["chunk"] for row in harness.table("pangu.chunk_unavailable")) == [0, 1]
    harness.cell.risk.evaluate()
    assert harness.table("pangu.unserved")[-1]["chunks"] == 2
    assert harness.cell.truth.measure_survival().lost == 0
    machines[2].restart()
    harness.run(600)
    assert sorted(row["chunk"] for row in harness.table("pangu.chunk_available")) == [0, 1]
    assert not harness.table("pangu.chunk_lost")
    assert_whole(harness)


@pytest.mark.parametrize(("code", "hit", "reads"), [("rs-6-3", [1], 6), ("lrc-6-2-2", [1], 3), ("lrc-6-2-2", [1, 2], 6)])
def test_a_client_decodes_the_part_that_it_wants_of_a_missing_chunk(code: str, hit: list[int], reads: int):
    harness = coded(code, chunks=6, racks=12, repair={"delay": "1h"})
    destroy(harness, hit)
    harness.run(5)
    assert harness.do(harness.client().read_file(harness.cell.dataset_path(0), CHUNK + MIB, 4 * MIB)) == [4 * MIB]
    (row,) = harness.table("pangu.degraded_read")
    assert (row["chunk"], row["reads"], row["read_bytes"]) == (1, reads, reads * 4 * MIB)
    assert not harness.table("pangu.wrong_bytes")


def test_a_degraded_read_goes_round_damage_that_nobody_knew_of():
    harness = coded("rs-4-3", chunks=4, repair={"delay": "1h"})
    for chunk in (0, 1, 2):
        harness.cell.local_replicas[harness.holders(chunk)[0]].store.rot(chunk, 0.5)
    assert harness.do(harness.client().read_file(harness.cell.dataset_path(0))) == [4 * CHUNK]
    assert not harness.table("pangu.wrong_bytes")
    harness.run(4000)
    assert len(harness.table("pangu.corruption_repaired")) == 3
    assert stored_bytes(harness) == 7 * CHUNK


def test_a_read_fails_where_too_few_pieces_are_left():
    harness = coded(chunks=4, client={"deadline": "30s"})
    destroy(harness, [0, 1, 2])

    def read():
        with pytest.raises(PanguError, match="too few pieces"):
            yield from harness.client().read_file(harness.cell.dataset_path(0))

    harness.do(read())


@pytest.mark.slow
def test_pieces_leave_a_server_that_is_drained_and_fill_new_ones_by_the_rule_of_their_stripes():
    new = ["r7/m0", "r7/m1"]
    harness = coded(chunks=200, absent=new, rebalance={"kind": "threshold", "threshold": 0.0001})
    harness.order(1, new, "add")
    harness.order(1, ["r3/m1"], "drain")
    harness.run(1200)
    assert harness.table("pangu.drained")
    assert {row["reason"] for row in harness.table("pangu.move")} == {"drain", "balance"}
    assert not harness.table("pangu.piece_rebuilt")
    assert_whole(harness)


# Replicas that become stripes


def test_sealed_chunks_become_stripes_and_those_too_few_for_one_stay_replicated():
    harness = coded(chunks=0)
    harness.do(harness.client().write_file("/a", 9 * CHUNK))
    harness.settle(3)
    stripes = harness.table("pangu.stripe_coded")
    assert [row["data_bytes"] for row in stripes] == [4 * CHUNK] * 2
    for row in stripes:
        assert row["started_s"] == pytest.approx(row["sealed_s"] + 10)
        assert row["time_s"] - row["started_s"] > (row["data_bytes"] + row["written_bytes"]) / 100e6
    assert stored_bytes(harness) == harness.cell.truth.measure_space().stored_bytes == (2 * 6 + 3) * CHUNK
    assert sum(isinstance(record, StripeAdded) for record in harness.cell.masters.list_durable_records()) == 2
    assert_whole(harness)


def test_records_are_read_back_from_parities_and_from_rebuilt_pieces():
    harness = coded(chunks=0, chunk_size="1MiB", repair={"delay": "5m", "delays_last_copy": True})
    values = [b"record %d" % number for number in range(16)]
    harness.do(harness.client().write_records("/a", [(MIB // 4, value) for value in values]))
    harness.settle(1)
    for hit in (harness.chunks("/a")[:2], harness.chunks("/a")[2:]):
        destroy(harness, hit)
        assert harness.cell.truth.count_acknowledged_files().lost_bytes == 0
        (records,) = harness.do(harness.client(name=f"reader{hit[0]}").read_records("/a", MIB // 4))
        assert [record.value for record in records] == values[1:]
        harness.settle(10)
    assert len(harness.table("pangu.degraded_read")) == 4
    destroy(harness, harness.chunks("/a")[:3])
    assert harness.cell.truth.count_acknowledged_files().lost_bytes == 1


def test_a_stripe_keeps_deleted_chunks_until_no_file_needs_it():
    harness = coded(chunks=0)
    client = harness.client()
    harness.do(client.write_file("/a", 2 * CHUNK), client.write_file("/b", 2 * CHUNK))
    harness.settle(1)
    harness.do(client.delete("/a"))
    space = harness.cell.truth.measure_space()
    assert (space.data_bytes, space.stored_bytes) == (2 * CHUNK, 6 * CHUNK)
    destroy(harness, harness.chunks("/b"))
    assert harness.do(client.read_file("/b")) == [2 * CHUNK]
    harness.do(client.delete("/b"))
    harness.settle(2)
    assert stored_bytes(harness) == 0


def test_a_log_is_coded_once_it_is_sealed_and_a_random_access_file_never():
    harness = coded(chunks=0, chunk_size="1MiB")
    client = harness.client()
    log, _ = harness.do(client.create_log("/log"), client.create_blocks("/disk", 8 * MIB, 4096))
    for _ in range(17):
        harness.do(log.append(MIB // 4))
    harness.settle(1)
    assert not harness.table("pangu.stripe_coded")
    harness.do(log.close())
    harness.settle(1)
    assert members(harness, 0)[:4] == harness.chunks("/log")[:4]
    assert len(harness.table("pangu.stripe_coded")) == 1


def _about_to_code() -> tuple[CellHarness, Any]:
    harness = coded(chunks=0, repair={"retry_after": "5s", "dispatch_cost": "1.9s"})
    harness.do(harness.client().write_file("/a", 4 * CHUNK))
    while not harness.core._coder._running:
        harness.sim.run_until(harness.sim.now + SECOND // 10)
    (attempt,) = harness.core._coder._running.values()
    return harness, attempt.order


@pytest.mark.slow
@pytest.mark.parametrize("after_s", [1, 3, 5.5, "synced", "logged"])
@pytest.mark.parametrize("victim", ["master", "encoder", "target", "disks of a target"])
def test_coding_survives_a_crash_at_every_step(victim: str, after_s: float | str):
    """The steps: the order is on its way, chunks are read, pieces are written, one is synced, the stripe is logged."""
    harness, order = _about_to_code()
    machine = (
        harness.cell.masters.machine if victim == "master" else harness.machine(order.targets[4 + (victim != "encoder")])
    )
    if after_s == "logged":
        while not any(isinstance(record, StripeAdded) for record in harness.cell.masters.list_durable_records()):
            harness.sim.step()
    elif after_s == "synced":
        while harness.cell.local_replicas[order.targets[5]].store.get(order.stripe.chunks[5]) is None:
            harness.sim.step()
    else:
        harness.sim.run_until(harness.sim.now + int(after_s * SECOND))
        assert not harness.table("pangu.stripe_coded")
    if victim == "disks of a target":
        for disk in machine.disks:
            disk.fail("a test")
    else:
        machine.crash("a test")
        harness.sim.call_at(harness.sim.now + 100 * SECOND, machine.restart)
    harness.settle(90)
    assert harness.core.context.stripes.table.count == 1
    if victim == "disks of a target" and after_s != "logged":
        # No stripe was logged that relied on the lost piece.
        assert not harness.table("pangu.piece_rebuilt")
    assert_whole(harness)
    assert stored_bytes(harness) == 6 * CHUNK
    destroy(harness, harness.chunks("/a")[:2])
    assert harness.do(harness.client("r7/m1").read_file("/a")) == [4 * CHUNK]
    assert not harness.table("pangu.wrong_bytes")


def test_a_piece_that_turns_up_beside_another_is_rebuilt_elsewhere():
    """As a replica does that was to be dropped, and counts again when the server of its piece is lost."""
    harness = coded(chunks=4, repair={"delay": "2m"})
    replicas = harness.cell.local_replicas[harness.holders(1)[0]]
    replica, disk = harness.cell.local_replicas[harness.holders(0)[0]].store.get(0), replicas.machine.disks[0]
    destroy(harness, [0])
    replicas.machine.crash("a test")
    disk.allocate(CHUNK)
    replicas.put_clone(0, 1, disk, replica.extents, replica.crc)
    harness.at(5, replicas.machine.restart)
    harness.run(900)
    assert_whole(harness, racks_differ=False)
    assert stored_bytes(harness) == 6 * CHUNK


@pytest.mark.slow
@pytest.mark.parametrize("kind", POLICIES)
def test_every_policy_places_replicas_and_stripes_side_by_side(kind: str):
    harness = coded(chunks=16, racks=10, placement=kind)
    harness.do(harness.client().write_file("/a", 4 * CHUNK))
    harness.settle(1)
    (stripe,) = harness.table("pangu.stripe_coded")
    context = harness.core.context
    assert context.stripe_policy.satisfied(context.view, context.list_holders(members(harness, stripe["stripe"])[0]))
    destroy(harness, harness.chunks("/a")[:1])
    harness.settle(5)
    assert_whole(harness, racks_differ=kind not in ("random", "cell"))


@pytest.mark.slow
def test_the_metrics_of_a_coded_run_add_up(tmp_path):
    file = tmp_path / "coded.yaml"
    file.write_text(
        """
name: coded
duration: 5m
sample_every: 1s
cluster: {racks: 8, machines_per_rack: 2, machine: {disks: 2}}
pangu: {redundancy: rs-4-2, heartbeat: {timeout: 30s}, dataset: {bytes: 8GiB}}
load: [{kind: read, name: reads, read_size: 1MiB, arrival: {kind: poisson, rate: 2/s}}]
faults:
  - {kind: machine-loss, at: 10s, target: {machine: r5/m1}}
  - {kind: machine-loss, at: 10s, target: {machine: r6/m1}}
"""
    )
    run = feitian_sim.run(file, output=tmp_path)
    value = dict(zip(run.summary["metric"], run.summary["value"], strict=True))
    assert value["pangu.data_share_ratio"] == pytest.approx(4 / 6)
    assert value["pangu.repair_read_bytes"] == 4 * value["pangu.replicas_affected_count"] * CHUNK > 0
    # A stripe is critical if it has a piece on each of the two machines.
    twice = int((run.table("pangu.piece_rebuilt")["stripe"].value_counts() == 2).sum())
    assert value["pangu.groups_critical_max_count"] == twice > 0
    assert value["pangu.groups_degraded_max_count"] == value["pangu.replicas_repaired_count"] - twice
    assert 30 * twice < value["pangu.critical_group_s"] < (30 + value["pangu.restore_after_detection_s"]) * twice
    assert value["pangu.degraded_read_latency_s.count"] == value["pangu.degraded_reads_count"] > 0
    for zero in ("chunks_lost", "chunks_unavailable_max_count", "replicas_unaccounted_count", "operations_failed_count"):
        assert value[f"pangu.{zero}"] == 0
