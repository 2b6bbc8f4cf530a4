"""What had not ended counts: cells that never heal and clients that hang do not look well."""

from typing import Any

import numpy as np
import pytest

from feitian_sim.kernel.measures.metric import AtLeast, get_upper_bound
from feitian_sim.scenario import Loaded, load_text
from feitian_sim.scenario.platform.wiring import RunResult, build
from tests.support.pangu.cell_harness import CellHarness


def ran(text: str) -> tuple[RunResult, list[bool]]:
    """A run, and whether each of its expectations held."""
    loaded: Loaded = load_text(text)
    done = build(loaded).run()
    return done, [expectation.check(done.metrics).held for expectation in loaded.expectations]


#: 38 GB of replicas, 36 GB of disks once the rack is gone.
NEVER_RESTORED = """
name: never-restored
seed: 1
duration: 15m
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 1, disk: {capacity: 6GB}, nic: 10Gbit/s}}
pangu:
  replicas: 3
  placement: pangu
  heartbeat: {timeout: 1m}
  repair: {rate: 100MB/s}
  dataset: {bytes: 12.8GB, file_size: 1GiB}
faults: [{kind: rack-power-loss, at: 2m, duration: 10h, target: {rack: r2}}]
expect:
  - pangu.restore_after_detection_s < 20m
  - pangu.chunk_repair_after_detection_s.max < 20m
  - pangu.chunk_repair_after_detection_s.p50 < 20m
  - pangu.under_replicated_chunks_count == 0
"""


@pytest.mark.slow
def test_a_cell_that_can_never_heal_is_not_restored():
    done, held = ran(NEVER_RESTORED)
    metrics = done.metrics
    # The rack went at 2 min and was noticed a minute later.
    assert isinstance(metrics["pangu.restore_after_detection_s"], AtLeast)
    assert 11.9 * 60 < metrics["pangu.restore_after_detection_s"] < 12.1 * 60
    short = metrics["pangu.under_replicated_chunks_count"]
    assert short == metrics["pangu.replicas_missing_count"] > 10
    assert metrics["pangu.chunk_repair_after_detection_s.open"] == short
    assert metrics["pangu.chunk_repair_after_detection_s.max"] > 11.8 * 60
    # Most chunks were repaired, so that the median is known.
    assert held == [False, False, True, False]


OUTAGE = """
name: outage-at-the-end
seed: 1
duration: 2m
cluster: {racks: 5, machines_per_rack: 2, machine: {disks: 2, nic: 10Gbit/s}}
pangu: {dataset: {bytes: 4GB, file_size: 1GiB}}
load:
  - {kind: read, name: r, clients: 4, read_size: 4MiB, think: {kind: constant, value: 1s}}
  - {kind: write, name: w, clients: 4, file_size: 4MiB, think: {kind: constant, value: 1s}}
faults: [{kind: FAULT, target: {role: pangu.chunkserver, mode: all}}]
expect:
  - pangu.longest_pause_s < 1s
  - pangu.chunks_unavailable_max_count == 0
  - pangu.read_latency_s.max < 1s
  - pangu.chunks_lost == 0
"""


@pytest.mark.slow
def test_an_outage_that_lasts_to_the_end_is_a_pause():
    for fault in ("machine-crash, at: 10s, duration: 10h", "process-kill, at: 10s, restart_after: 10h"):
        done, held = ran(OUTAGE.replace("FAULT", fault).replace("duration: 2m", "duration: 70s"))
        metrics = done.metrics
        assert held == [False, False, False, True]
        # Since the last answer, which came within a client's second of thought before or after the outage started.
        assert 59 < metrics["pangu.longest_pause_s"] < 61
        # Nobody serves any of them, whether the master has noticed or not.
        stored = done.tables.read_column("pangu.survival", "chunks")[-1]
        assert metrics["pangu.chunks_unavailable_max_count"] == stored
        assert metrics["pangu.operations_open_count"] == 8


@pytest.mark.slow
def test_what_is_in_flight_when_a_healthy_run_ends_spoils_nothing():
    text = OUTAGE.replace("{kind: FAULT, target: {role: pangu.chunkserver, mode: all}}", "")
    done, held = ran(text.replace("duration: 2m", "duration: 5s").replace("value: 1s", "value: 1ms"))
    assert done.metrics["pangu.operations_open_count"] > 0
    assert done.metrics["pangu.read_latency_s.open"] > 0
    assert held == [True, True, True, True]


def _limited(limit: int) -> dict[str, Any]:
    """Reads of whole files, of which the first has ended and the second has not."""
    done, _ = ran(
        f"""
name: two-reads
seed: 1
duration: 10s
cluster:
  {{racks: 3, machines_per_rack: 1, machine: {{disks: 1, disk: hdd-constant, nic: 1Gbit/s}}, clients: {{machines: 1}}}}
pangu: {{dataset: {{bytes: 3GB, file_size: 1GB}}}}
load: [{{kind: read, name: r, clients: 1, limit: {limit}}}]
"""
    )
    return done.metrics


def test_the_last_operation_of_a_load_was_to_end():
    last = _limited(2)["pangu.read_latency_s.max"]
    # 1 GB at 1 Gbit/s, and for each of its 15 chunks a request of about 0.2 ms and 12.7 ms of positioning.
    assert (float(last), get_upper_bound(last)) == (pytest.approx(8 + 15 * (0.0002 + 0.0127), abs=0.01), np.inf)
    # The same read of a load that would continue is one of many, and has not lasted for as long as the first.
    assert get_upper_bound(_limited(3)["pangu.read_latency_s.max"]) == float(last)


@pytest.mark.slow
def test_a_drain_that_no_master_has_taken_up_is_unfinished():
    """The masters die before the order; the next one carries it out."""
    text = MASTERLESS.replace("at: 65s", "at: 55s")
    metrics = ran(text.replace("RESTART", "10h"))[0].metrics
    assert metrics["pangu.drains_unfinished_count"] == 1
    assert (metrics["pangu.drain_s.open"], metrics["pangu.drain_s.max"]) == (1, 120)
    metrics = ran(text.replace("RESTART", "1s").replace("duration: 3m", "duration: 15m"))[0].metrics
    assert (metrics["pangu.drained_count"], metrics["pangu.drains_unfinished_count"]) == (1, 0)
    assert metrics["pangu.drain_s.open"] == 0


#: Two of fifteen servers are added and fill up, one is drained, and then no master is left that could add a third.
MASTERLESS = """
name: masterless
seed: 1
duration: 3m
cluster: {racks: 5, machines_per_rack: 3, machine: {disks: 1, disk: {capacity: 20GB}, nic: 10Gbit/s}}
pangu: {rebalance: {kind: greedy, max_deviation: 2%}, dataset: {bytes: 40GB, file_size: 256MiB}}
operations:
  - {kind: machine-add, at: 50s, target: {machine: [r3/m2, r4/m2]}}
  - {kind: machine-drain, at: 1m, target: {machine: r1/m1}}
  - {kind: machine-add, at: 66s, target: {machine: r2/m2}}
faults: [{kind: process-kill, at: 65s, restart_after: RESTART, target: {role: pangu.master, mode: all}}]
"""


@pytest.mark.slow
def test_moves_and_drains_are_unfinished_when_their_master_is_gone():
    done, _ = ran(MASTERLESS.replace("RESTART", "10h"))
    metrics = done.metrics
    assert metrics["pangu.move_s.open"] > 0
    assert 110 < metrics["pangu.move_s.max"] < 130
    assert isinstance(metrics["pangu.balancing_s"], AtLeast)
    assert (metrics["pangu.drain_s.open"], metrics["pangu.drain_s.max"]) == (1, pytest.approx(120, abs=1))
    assert (metrics["pangu.servers_joined_count"], metrics["pangu.servers_joining_count"]) == (2, 1)
    assert "pangu.chunk_repair_after_detection_s.open" not in metrics


@pytest.mark.slow
def test_the_next_master_starts_its_own_moves():
    done, _ = ran(MASTERLESS.replace("RESTART", "1s").replace("duration: 3m", "duration: 15m"))
    assert done.metrics["pangu.move_s.count"] > 10
    assert done.metrics["pangu.servers_joining_count"] == 0
    assert done.metrics["pangu.move_s.open"] == done.metrics["pangu.drain_s.open"] == 0


def _crash(harness: CellHarness, number: int) -> None:
    harness.machine(number).crash("a test")


def _lose_disks(harness: CellHarness, number: int) -> None:
    for disk in harness.machine(number).disks:
        disk.fail("a test")


@pytest.mark.parametrize("injected", [_crash, _lose_disks])
def test_chunks_without_a_living_copy_are_open_repairs_until_they_are_lost(injected: Any):
    # The one master stays, with the chunks of its rack; the other eight servers go.
    harness = CellHarness(masters=1, dataset={"bytes": "4GB", "file_size": "256MiB"})
    for number in range(2, 10):
        harness.at(60, injected, harness, number)
    harness.run(300)
    harness.cell.open_work.publish()
    repairs = [row for row in harness.table("run.unfinished") if row["ends_as"] == "pangu.repair"]
    context = harness.core.context
    live = context.locations.count_live(context.state.chunks.count)
    unavailable, lost = harness.table("pangu.chunk_unavailable"), harness.table("pangu.chunk_lost")
    assert len(unavailable) == (live == 0).sum() > 10
    assert len(lost) == (0 if injected is _crash else len(unavailable))
    assert sum(row["count"] for row in repairs) == (live < 3).sum() - len(lost)
    if injected is _crash:
        # The others have got a second copy since, and count from then on: there is no server for a third.
        assert min(row["start_s"] for row in repairs) <= unavailable[0]["time_s"]
