"""Keys that no shipped scenario sets, each at a value other than its default (design rule 8)."""

from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.check.timeouts import fit_check
from feitian_sim.experiments.validation.validate import _judge_quantity
from feitian_sim.fuxi.config.jobs import BlacklistConfig
from feitian_sim.fuxi.job.blacklist import Blacklist
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import MICROSECOND, SECOND, Simulation
from feitian_sim.scenario import Loaded, build, load_text
from feitian_sim.scenario.validation_config import Published
from feitian_sim.services.oss.content import create_content
from feitian_sim.services.ots.config import OtsConfig
from feitian_sim.services.ots.messages import Write
from feitian_sim.services.ots.rows import Blob
from feitian_sim.services.ots.wiring import _build_service_description
from tests.support.pangu.cell_harness import CellHarness
from tests.support.services.ecs_harness import EcsHarness
from tests.support.services.odps_harness import OdpsHarness
from tests.support.services.oss_harness import OssHarness
from tests.support.services.table_harness import TableHarness

MB = 10**6
_CELL = """\
name: keys
cluster: {racks: 3, machines_per_rack: 2, machine: {cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb}}
pangu: {dataset: {bytes: 32MiB, file_size: 4MiB}}
"""


def _cell(text: str) -> Loaded:
    return load_text(_CELL + text)


def _facts(text: str, kind: str) -> list[Any]:
    """Run a small cell, and return its facts of one kind."""
    platform, facts = build(_cell(text)), list[Any]()
    # Loads record their history only if its start is wanted.
    platform.sim.facts.subscribe("history.invoked", lambda *_: None)
    platform.sim.facts.subscribe(kind, lambda _, fact: facts.append(fact))
    platform.run()
    return facts


# Hardware and Pangu


@pytest.mark.parametrize(
    ("nic", "quantum_kb", "wait_us"),
    [
        ("1Gbit/s", 16, 64),
        ("10Gbit/s", 256, 102.4),
        # A segment holds a millisecond of the link's rate, and at least two packets of 1,448 bytes.
        ("100Mbit/s", 64, 500),
        ("8Mbit/s", 64, 1448),
    ],
)
def test_a_message_waits_for_half_a_nic_quantum(sim: Simulation, nic: str, quantum_kb: int, wait_us: float):
    """At 1 Gbit/s a kB takes 8 us."""
    cluster = {"racks": 1, "machines_per_rack": 3, "machine": {"nic": nic}}
    center = DataCenter(sim, ClusterConfig.model_validate({**cluster, "sharing": {"nic_quantum": f"{quantum_kb}kB"}}))
    network, (source, target, other) = center.network, center.machines
    idle_ns, waits_ns = network.compute_message_latency_ns(source, other, 100), list[int]()
    network.transfer(source, target, 10**12, on_done=pytest.fail, on_fail=pytest.fail)
    for at_ns in np.random.default_rng(1).integers(SECOND, 20 * SECOND, 1000).tolist():
        sim.call_at(at_ns, network.send, source, other, 100, None, lambda at_ns=at_ns: waits_ns.append(sim.now - at_ns))
    sim.run(until=21 * SECOND)
    assert np.mean(waits_ns) - idle_ns == pytest.approx(wait_us * MICROSECOND, rel=0.1)


def test_snapshot_bytes_per_chunk_sizes_the_masters_snapshot():
    harness = CellHarness(dataset={"bytes": "640MiB", "file_size": "64MiB"}, snapshot_bytes_per_chunk="1kB")
    assert harness.cell.masters.servers[0].records.size_bytes == 10 * 1000


def test_a_master_without_a_quorum_resigns_after_resign_after():
    def resigned_s(resign_after: str) -> float:
        harness, times_ns = CellHarness(election={"resign_after": resign_after}), list[int]()
        harness.run(1)
        first, *others = harness.cell.masters.servers
        first.step_down = lambda: times_ns.append(harness.sim.now)
        for server in others:
            server.machine.crash("a test")
        harness.run(20)
        return times_ns[0] / SECOND

    assert resigned_s("9s") - resigned_s("2s") == pytest.approx(7, abs=0.5)


# Fuxi


def test_a_job_avoids_a_machine_once_job_after_tasks_do():
    blacklist = Blacklist(BlacklistConfig(task_after=1, job_after=2, max_share=0.25), 8)
    blacklist.record_instance_failure(0, 0, 5)
    assert not blacklist.escalate_to_job(5)
    blacklist.record_instance_failure(1, 0, 5)
    assert blacklist.escalate_to_job(5)


def test_map_workers_and_reduce_workers_limit_the_instances_that_run_at_once():
    job = "{kind: sort, input: /dataset/*, split: 4MiB, reduces: 6, map_workers: 2, reduce_workers: 3}"
    started = _facts(
        f"duration: 1m\nfuxi: {{}}\nload: [{{kind: fuxi-jobs, clients: 1, limit: 1, jobs: [{job}]}}]",
        "fuxi.process_started",
    )
    # Unit 0 is the job's master.
    assert [sum(process.unit == unit for process in started) for unit in (1, 2)] == [2, 3]


# ECS


def _with_instances(count: int, **ecs: Any) -> tuple[EcsHarness, list[str]]:
    """Instances with 1,000 MB of memory, which take 10 s to send."""
    migration = {"rate": "100MB/s", **ecs.pop("migration", {})}
    harness = EcsHarness(flavours={"test": {"cores": 1, "memory": "1000MB"}}, migration=migration, **ecs)
    return harness, harness.do(*(harness.user().run("test") for _ in range(count)))


def test_max_transfer_ratio_ends_a_migration_that_does_not_converge():
    harness, (name,) = _with_instances(1, migration={"max_transfer_ratio": 2})
    harness.guest(name).memory.write_steadily(200 * MB, 1000 * MB)
    harness.do(harness.user().migrate(name))
    assert [moved["rounds"] for moved in harness.facts("ecs.migrated")] == [2]


@pytest.mark.slow
@pytest.mark.parametrize(("timeout", "left"), [("15s", 1), ("25s", 0)])
def test_no_migration_off_a_host_starts_after_evacuation_timeout(timeout: str, left: int):
    """Migrations start at 0, 10 and 20 s."""
    harness, names = _with_instances(3, hosts={"evacuation_timeout": timeout})
    host, platform, remaining = harness.host_of(names[0]), harness.platform, list[int]()
    for name in names[1:]:
        harness.do(harness.user().migrate(name, host))
    operator = platform.kuafu.open_endpoint(
        harness.sim.owner("operator"), platform.datacenter.machines[0], 9_999, platform.identities.issue_for_operator()
    )
    harness.cell.drains(operator, host, False, lambda: remaining.append(len(harness.cell.hosts[host].guests)))
    harness.run(60)
    assert remaining == [left]


# OTS and OSS


def _rows(numbers: range, size_bytes: int) -> list[Write]:
    return [Write("put", b"%05d" % number, (("a", Blob(b"", size_bytes)),)) for number in numbers]


@pytest.mark.slow
@pytest.mark.parametrize(("bits", "needless_share"), [(1, 0.632), (2, 0.393)])
def test_bloom_bits_decides_how_many_reads_of_absent_rows_reach_pangu(bits: int, needless_share: float):
    """With one probe, a filter of b bits per row lets 1 - exp(-1 / b) of them through."""
    harness = TableHarness(bloom_bits=bits, memtable="64KiB", file="1MiB", cache="0B")
    served = harness.load()
    served.write_all(_rows(range(0, 1000, 2), 200))
    served.settle()
    before = len(harness.cell.table("pangu.operation"))
    for number in range(1, 999, 2):
        served.read(b"%05d" % number)
    assert (len(harness.cell.table("pangu.operation")) - before) / 499 == pytest.approx(needless_share, abs=0.07)


@pytest.mark.parametrize(("memtables", "stalls"), [(2, True), (8, False)])
def test_writes_wait_when_stall_memtables_are_full(memtables: int, stalls: bool):
    """1.5 MB are six memtables."""
    harness = TableHarness(memtable="256kB", stall_memtables=memtables, stall_files=1000, disk="hdd-2tb")
    served = harness.load()
    for first in range(0, 150, 30):
        served.write_all(_rows(range(first, first + 30), 10_000))
    assert bool(harness.cell.table("ots.stall")) == stalls


def test_max_partitions_limits_splits_but_not_the_initial_partitions():
    config = OtsConfig(max_partitions=3)
    limits = [_build_service_description(config, bounds).partitions for bounds in ((b"",), (b"", b"a", b"b", b"c"))]
    assert [partitions and partitions.max for partitions in limits] == [3, 4]


@pytest.mark.slow
@pytest.mark.parametrize(("all_fields", "cells"), [("true", 10), ("false", 1)])
def test_readallfields_decides_how_many_cells_a_read_returns(all_fields: str, cells: int):
    mix = f"readproportion: 1, updateproportion: 0, readallfields: {all_fields}"
    load = f"{{kind: ycsb, clients: 1, operationcount: 5, {mix}}}"
    tables = "ots: {workers: 1, tables: [{name: usertable, records: 100}]}"
    reads = _facts(f"duration: 4s\nfuxi: {{}}\n{tables}\nload: [{load}]", "history.returned")
    assert [read.result.count("field") for read in reads] == [cells] * 5


@pytest.mark.slow
@pytest.mark.parametrize(("threshold", "is_rewritten"), [("50%", False), ("90%", True)])
def test_a_shared_file_is_rewritten_below_rewrite_threshold(threshold: str, is_rewritten: bool):
    """Three quarters of the objects stay."""
    space = {"count_every": "1s", "collect_every": "5s", "collect_after": "60s", "rewrite_threshold": threshold}
    harness = OssHarness(space=space, shared_file="1MiB")
    client = harness.objects()
    harness.do(client.create_bucket("photos"))
    for number in range(60):
        harness.do(client.put("photos", f"{number}", create_content(f"{number}", 50_000)))
    harness.do(*(client.delete("photos", f"{number}") for number in range(0, 60, 4)))
    harness.run(harness.sim.now / SECOND + 120)
    assert bool(harness.table("oss.file_rewritten")) == is_rewritten


@pytest.mark.slow
def test_an_upload_of_the_history_load_has_parts_of_part_size():
    ratios = "{upload: 1, get: 0, put: 0, insert: 0, delete: 0, list: 0}"
    load = f"{{kind: object-history, clients: 1, operations: 1, part_size: 300kB, ratios: {ratios}}}"
    operations = _facts(f"duration: 8s\nfuxi: {{}}\nots: {{workers: 1}}\noss: {{}}\nload: [{load}]", "oss.operation")
    assert [operation.size_bytes for operation in operations if operation.op == "upload-part"] == [300_000] * 2


# RDS and ODPS


@pytest.mark.slow
def test_transfers_of_the_bank_load_reach_max_amount():
    database = "rds: {databases: [{name: db, standby: false, flavour: small, dataset: {kind: bank}}]}"
    ecs = "ecs: {flavours: {small: {cores: 1, memory: 1GiB}}}"
    load = "load: [{kind: rds-bank, database: db, clients: 1, think: 20ms, max_amount: 2}]"
    invoked = _facts(f"duration: 30s\nfuxi: {{}}\n{ecs}\n{database}\n{load}", "history.invoked")
    assert {fact.argument.partition(":")[2] for fact in invoked if fact.op == "transfer"} == {"1", "2"}


def test_max_instances_limits_the_stage_after_a_shuffle():
    """A million rows of 8 bytes would fill about 2,000 instances of 4 KiB."""
    harness = OdpsHarness(tables=[{"name": "t", "rows": 10**6, "columns": "k BIGINT"}], split="16MiB", max_instances=7)
    assert harness.run("EXPLAIN SELECT k, rank() OVER (PARTITION BY k ORDER BY k) r FROM t")[1][2] == "7"


# Checks and validations


@pytest.mark.parametrize(("extend", "converge_s"), [("true", 3 * 900), ("false", 5)])
def test_extend_converge_lets_a_given_bound_grow_to_three_times_the_heartbeat_timeout(extend: str, converge_s: int):
    loaded = _cell(f"duration: 1h\ncheck: {{converge: 5s, extend_converge: {extend}}}")
    assert loaded.scenario.check is not None
    assert fit_check(loaded, loaded.scenario.check)[0].converge == converge_s * SECOND


@pytest.mark.parametrize(("standard_errors", "ok"), [(1, False), (2, True)])
def test_an_estimate_may_miss_by_standard_errors(standard_errors: int, ok: bool):
    """The estimate is 115 +- 10, and rounding allows another 0.5."""
    quantity = {"quantity": "lost", "class": "analytic", "published": "100", "source": "a test"}
    estimate = {"metric": "lost-groups", "method": "counting"}
    published = Published.model_validate(
        {**quantity, "estimate": estimate, "tolerance": {"standard_errors": standard_errors}}
    )
    row = _judge_quantity(_cell("duration: 1s"), published, [115.0], error=10.0)
    assert (row.tolerance, row.ok) == (10 * standard_errors + 0.5, ok)
