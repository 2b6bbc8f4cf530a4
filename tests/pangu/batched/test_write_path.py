"""Striped and degraded writes in the batched model, against hand calculations."""

import numpy as np
import pytest

from feitian_sim.pangu.batched.loads.request_loads import locate
from feitian_sim.pangu.dataset import cut
from feitian_sim.scenario import build, load
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.pangu.batched_runs import SEEK_S, count, mean_s, reads, run
from tests.support.pangu.batched_writes import assert_balanced
from tests.support.paths import TEST_DATA

CASES = TEST_DATA / "storage"
ON_WRITE = "pangu.coding.on_write=true"
STRIPED = {"redundancy": "rs-4-2", "coding": {"on_write": True}}
MIB = 1 << 20


def run_case(name: str, *settings: str) -> RunResult:
    ran = build(load(CASES / f"{name}.yaml", overrides=("pangu.model=batched", "sample_every=10s", *settings))).run()
    assert_balanced(ran)
    return ran


def carried_bytes(ran: RunResult, link_class: str) -> float:
    return float(ran.tables.select_after_warmup("hardware.traffic", link_class=link_class)["bytes"][-1])


@pytest.mark.parametrize("stripe_chunks", [1, 4])
@pytest.mark.parametrize("size_bytes", [1, 3, 20, 21, 47])
def test_an_offset_is_found_in_the_chunks_into_which_its_file_is_cut(size_bytes, stripe_chunks):
    lengths = cut(np.array([size_bytes]), 5, stripe_chunks).lengths.tolist()
    chunks, offsets = locate(np.arange(size_bytes), np.full(size_bytes, size_bytes), 5, stripe_chunks)
    expected = [(chunk, offset) for chunk, length in enumerate(lengths) for offset in range(length)]
    assert list(zip(chunks.tolist(), offsets.tolist(), strict=True)) == expected


@pytest.mark.slow
def test_a_striped_file_is_read_from_four_disks_at_once_and_a_lost_piece_costs_no_further_bytes():
    pangu = {**STRIPED, "dataset": {"bytes": "6GiB", "file_size": "512MiB"}, "repair": {"delay": "1h"}}
    whole = [reads(0.1, None, "constant")]
    # Two stripes of four chunks each.
    assert mean_s(run(whole, pangu)) == pytest.approx(2 * (SEEK_S + 64 * MIB / 150e6), rel=0.05)
    loss = {"kind": "machine-loss", "at": "0s", "target": {"machine": "r7/m0"}}
    ran = run([{**whole[0], "start": "100s"}], {**pangu, "heartbeat": {"timeout": "10s"}}, faults=[loss])
    assert count(ran, degraded=True) > 0 == count(ran, ok=False)
    assert carried_bytes(ran, "disk-read") == pytest.approx(count(ran) * 512 * MIB, rel=0.001)


@pytest.mark.slow
def test_each_small_write_takes_every_disk_of_one_server():
    ran = run_case("one-server-code-refused", ON_WRITE, "pangu.replicas=1", "duration=30s")
    assert carried_bytes(ran, "disk-write") == pytest.approx(count(ran) * 500e3 * 12 / 8, rel=0.02)
    assert not any("on_write" in warning for warning in ran.warnings)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("settings", "fails"),
    [((), False), ((ON_WRITE, "pangu.min_pieces=11"), False), ((ON_WRITE, "pangu.client.deadline=10s"), True)],
)
def test_coded_writes_continue_without_one_disk_if_the_minimum_allows_it(settings, fails):
    ran = run_case("coded-writes-fail-after-one-disk", *settings)
    assert (ran.metrics["pangu.operations_failed_count"] > 100) == fails == (count(ran, ok=True) < 200)
    assert fails or not ran.metrics["pangu.operations_failed_count"]
    assert any("pangu.coding.on_write" in warning for warning in ran.warnings) == (not settings)


@pytest.mark.slow
@pytest.mark.parametrize("placement", ["pangu", "crush"])
def test_writes_continue_on_two_of_three_hosts_and_are_completed_when_the_third_returns(placement):
    settings = "pangu.min_pieces=2", f"pangu.placement={placement}", "load[0].arrival.kind=constant"
    down = run_case("no-degraded-writes", *settings)
    # One write every 2 s, from 2 s on; those of the last three minutes, and 16 chunks of the dataset, lack a replica.
    assert (count(down, ok=True), count(down, ok=False)) == (119, 0)
    assert down.metrics["pangu.under_replicated_chunks_count"] == 119 + 16
    back = run_case("no-degraded-writes", *settings, "faults[0].duration=1m")
    assert back.metrics["pangu.under_replicated_chunks_count"] == 0
    assert back.metrics["pangu.repaired_bytes"] == pytest.approx(30e6, abs=1e6)


@pytest.mark.slow
def test_writes_wait_below_the_minimum():
    assert count(run_case("no-degraded-writes", "load[0].arrival.kind=constant"), ok=True) == 29
