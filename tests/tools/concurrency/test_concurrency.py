"""A sample of the campaign, and the guard that it leaves out no load."""

from dataclasses import replace

import pytest

from feitian_sim.scenario.load_kinds import KINDS
from tests.tools.concurrency.cases import WORKLOADS, list_cases
from tests.tools.concurrency.verdict import evaluate, measure

CASES = {case.name: case for case in list_cases()}
#: These record the histories of a few clients for ``feitian check``, as do the kinds named ``*-history``.
_RDS_HISTORIES = {"rds-bank", "rds-append", "rds-rows"}


def test_every_kind_of_closed_load_has_a_workload() -> None:
    closed = {kind.name for kind in KINDS if {"clients", "outstanding"} & kind.config.model_fields.keys()}
    expected = {name for name in closed - _RDS_HISTORIES if not name.endswith("-history")}
    assert {workload.load["kind"] for workload in WORKLOADS} == expected


@pytest.mark.slow
@pytest.mark.parametrize("workload", ["mix", "logs", "keys", "one-warehouse"])
def test_no_handler_keeps_out_the_request_for_which_it_waits(workload: str) -> None:
    outcome = evaluate(CASES[f"{workload}.narrow"], seed=1)
    assert not outcome.cause, outcome


@pytest.mark.slow
def test_primaries_that_are_each_others_secondaries_write_at_the_rate_of_the_nics() -> None:
    run = measure(CASES["blocks.ceph-nvme"].create_scenario(128, seed=1), 128)
    assert not run.failed_calls
    assert not run.at_risk_s
    # Each write of 1 MiB crosses the network two or three times, and a NIC carries 2,980 a second.
    assert 2980 / 2 < run.successes_per_s < 2980 * 3 / 2


@pytest.mark.release
def test_a_full_chunk_rejects_a_long_queue_of_appenders() -> None:
    case = replace(CASES["append-one-file.defaults"], settings={"pangu.chunk_size": "16MiB", "load[0].limit": 800})
    assert measure(case.create_scenario(800, seed=1), 800).succeeded == 800


@pytest.mark.slow
def test_a_healthy_disk_with_a_long_queue_keeps_its_replicas() -> None:
    """A disk writes its cache back in half a second, which is longer than this timeout."""
    case = CASES["blocks.slow-hardware"]
    settings = case.settings | {"load[0].limit": 136, "cluster.machine.disks": 1, "pangu.block_file.slow_after": "200ms"}
    run = measure(replace(case, settings=settings).create_scenario(64, seed=1), 64)
    assert not run.failed_calls
    assert not run.at_risk_s
