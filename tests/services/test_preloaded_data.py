"""Preloaded data costs what written data costs, and tables given by size have the skew of their statistics."""

import re
from collections.abc import Generator
from typing import Any

import pytest

from feitian_sim.fuxi.job.shuffle import Bundles, Offer
from feitian_sim.kernel import SECOND, ScenarioError, Simulation
from feitian_sim.scenario import build, load_text
from feitian_sim.services.odps.config import ColumnStatisticsConfig
from feitian_sim.services.ots.keys import encode_table_prefix
from feitian_sim.services.ots.partition.initial_rows import InitialRows
from feitian_sim.services.ots.records import Records
from feitian_sim.services.rds.config import DatabaseConfig
from feitian_sim.services.rds.instances import build_member_instances
from tests.support.pangu.cell_harness import MIB, CellHarness
from tests.support.paths import TEST_DATA
from tests.support.services.ecs_harness import EcsHarness
from tests.support.services.odps_harness import OdpsHarness

MODELS = TEST_DATA / "models"
RDS = (
    (MODELS / "rds-dataset-never-read.yaml")
    .read_text()
    .replace("dataset: {kind", "storage: {cold_start: true}, dataset: {kind")
)
BLOCK = 4096
#: Positioning time of the default hard disk.
SEEK_S = 0.0127


def run(text: str) -> Any:
    platform = build(load_text(text))
    platform.run()
    return platform


def durations_s(platform: Any, fact: str, column: str, value: str) -> list[float]:
    """The durations of the facts with this value, in order."""
    columns = platform.facts.view_columns(fact)
    return list((columns["time_s"] - columns["start_s"])[columns[column] == value])


def timed(sim: Simulation, steps: Any) -> Generator[Any, Any, float]:
    """Run steps; their duration in seconds."""
    start_ns = sim.now
    yield from steps
    return (sim.now - start_ns) / SECOND


@pytest.fixture(scope="module")
def cold_database() -> Any:
    return run(RDS)


@pytest.mark.slow
def test_rds_dataset_is_read_from_disks(cold_database: Any) -> None:
    """order_status misses 3 leaves and up to 3 index pages: 38 to 80 ms at 12.7 ms each.

    The first stock_level of a district reads about 200 pages of stock, one after the other: 2.6 s. On SSDs a miss costs
    about 0.2 ms, so it takes about 40 ms beside its 11 ms of CPU time.
    """
    assert 3 * SEEK_S < durations_s(cold_database, "rds.transaction", "op", "order_status")[-1] < 7 * SEEK_S
    assert durations_s(cold_database, "rds.transaction", "op", "stock_level")[1] == pytest.approx(2.6, rel=0.15)
    on_ssds = run(RDS.replace("machines_per_rack: 2", "machines_per_rack: 2, machine: {disk: ssd-1tb}"))
    assert 0.02 < max(durations_s(on_ssds, "rds.transaction", "op", "stock_level")) < 0.15


@pytest.mark.slow
def test_rds_dataset_takes_space_on_all_disks(cold_database: Any) -> None:
    """A warehouse has 8,334 pages of stock, 6,000 of customers, 4,286 of order lines and 400 others: 78 MB.

    100 warehouses, 2 members and 3 replicas take 47 GB. The image and the redo logs add 1.2 GB.
    """
    used = [disk.used_bytes for machine in cold_database.datacenter.machines for disk in machine.disks]
    assert sum(used) == pytest.approx(48e9, rel=0.05)
    assert max(used) < 2 * sum(used) / len(used)


def test_rds_dataset_must_fit() -> None:
    with pytest.raises(ScenarioError, match="make disk larger"):
        load_text(RDS.replace("name: db,", "name: db, disk: 5GiB,"))
    with pytest.raises(ScenarioError, match=r"add disks,\s+or make"):
        load_text(RDS.replace("warehouses: 100", "warehouses: 1000000"))
    large = DatabaseConfig.model_validate({"name": "db", "dataset": {"kind": "tpcc", "warehouses": 1000}})
    assert build_member_instances(large)[0].disks["vdb"] == pytest.approx(78e9, rel=0.03)


def test_preloaded_blocks_are_read_and_repaired_like_written_ones() -> None:
    """Both cost one seek to read, also from a repaired replica, and their repairs move the same bytes."""
    repairs_s = []
    for is_preloaded in (False, True):
        harness = CellHarness(heartbeat={"every": "1s", "timeout": "5s", "scan": "1s"}, repair={"delay": "0s"})
        (file,) = harness.do(harness.client().create_blocks("/v", 8 * MIB))
        harness.do(file.preload(MIB, 4 * MIB) if is_preloaded else file.write(MIB, 4 * MIB))
        harness.do(file.write(MIB, BLOCK, (b"new",)))
        harness.do(file.flush())
        assert harness.do(file.list_written()) == [list(range(256, 1280))]
        assert harness.do(file.read(MIB, 2 * BLOCK)) == [(b"new", b"")]
        assert harness.do(timed(harness.sim, file.read(2 * MIB, BLOCK)))[0] == pytest.approx(SEEK_S, rel=0.1)
        assert harness.do(timed(harness.sim, file.read(0, BLOCK)))[0] < SEEK_S / 10
        (chunk,) = harness.chunks("/v")
        next(harness.machine(server) for server in harness.holders(chunk) if server != 1).crash("fault")
        harness.settle(1)
        (repair,) = harness.table("pangu.repair")
        repairs_s.append(repair["time_s"] - repair["started_s"])
        tables = [harness.cell.local_replicas[server].store.get(chunk).blocks for server in harness.holders(chunk)]
        assert [table.preloaded.count for table in tables] == [1024 * is_preloaded] * len(tables)
    assert repairs_s[1] == pytest.approx(repairs_s[0], rel=0.05)


def test_the_system_disk_reads_its_image_from_disks() -> None:
    """64 MiB of the image take at least 0.11 s on a disk of at most 600 MB/s. Beyond it there is nothing to read."""
    harness = EcsHarness(images={"linux": {"size": "64MiB", "boot_read": "1MiB"}})
    (name,) = harness.do(harness.user().run("t-small"))
    disk = harness.guest(name).get_disk("vda")
    assert harness.do(timed(harness.sim, disk.read(0, 64 * MIB)))[0] > 0.11
    assert harness.do(timed(harness.sim, disk.read(64 * MIB, 64 * MIB))) == [0]


def test_an_ots_record_larger_than_a_block_is_read_whole() -> None:
    """Ten records of 1 MB take 10 MB, not ten blocks of 64 KiB."""
    rows = InitialRows([Records(encode_table_prefix("t"), 10, 10, 100_000)], files=[("/a", 6_000_000), ("/b", 6_000_000)])
    files = [rows.build_file_meta(file, file.path) for file in rows.list_files(b"")]
    assert [file.size_bytes for file in files] == pytest.approx([5e6, 5e6], rel=0.01)
    assert rows.index(files[0]).place(1) == pytest.approx(1e6, rel=0.01)


@pytest.mark.slow
def test_odps_tables_given_by_size_have_skew() -> None:
    """Of 200 million rows, one instance gets 90 % or all, at 750 (shuffle) + 1,100 (sort) + 1,800 ns (window)."""
    platform = run((MODELS / "odps-skew-by-size.yaml").read_text())
    (even,), (nulls,), (onekey,) = (
        durations_s(platform, "odps.statement", "name", name) for name in ("even", "nulls", "onekey")
    )
    assert nulls > max(650, 3 * even)
    assert onekey > max(730, 3 * even)


def sized(**statistics: Any) -> dict[str, Any]:
    """A table of 40 MB."""
    columns = "k BIGINT, v STRING"
    return {"name": "t", "rows": 10**6, "columns": columns, "statistics": {"k": statistics, "v": {"width": 32}}}


BYTES_ONLY = {"exchange": 100, "shuffle": 0, "compare": 0, "window": 0}
WINDOW = "SELECT k, v, rank() OVER (PARTITION BY k ORDER BY v) r FROM {}"


def test_a_derived_table_keeps_the_skew_and_the_widths() -> None:
    """Of 40 MB, one of 10 instances gets 91 %, and computes for 0.47 s + 36.4 MB x 100 ns = 4.1 s; the mean is 0.9 s."""
    harness = OdpsHarness(tables=[sized(nulls=0.9)], split="16MiB", exchange_instances=10, costs=BYTES_ONLY)
    stages = harness.run("CREATE TABLE u AS SELECT k, v FROM t", "EXPLAIN " + WINDOW.format("u"))
    assert stages[1][6:8] == ("0.9", "4.1")


def test_the_bounds_of_an_integer_column_limit_its_keys() -> None:
    """One key: one instance computes for 0.47 s + 40 MB x 100 ns = 4.5 s."""
    harness = OdpsHarness(tables=[sized(low=3, high=3)], exchange_instances=10, costs=BYTES_ONLY)
    assert harness.run("EXPLAIN " + WINDOW.format("t"))[1][7] == "4.5"


def test_a_hot_instance_is_limited_by_its_own_nic_when_others_share_bundles(monkeypatch: pytest.MonkeyPatch) -> None:
    """The bundles of its rack have the rate of all NICs there, so the hot instance must use transfers of its own."""
    bundled: list[int] = []
    pull = Bundles.pull

    def recorded(self: Bundles, machine: Any, owner: Any, offer: Offer, *rest: Any) -> None:
        bundled.append(int(offer.sizes.sum()))
        pull(self, machine, owner, offer, *rest)

    monkeypatch.setattr(Bundles, "pull", recorded)
    fuxi = {"jobs": {"shuffle": {"bundle_above": 1}}}
    harness = OdpsHarness(tables=[sized(nulls=0.9)], split="16MiB", exchange_instances=10, fuxi=fuxi)
    harness.run(WINDOW.format("t"), wants_rows=False)
    assert bundled == pytest.approx([400_000] * 9, rel=0.05), "nine instances get 1 % of 40 MB each"


@pytest.mark.parametrize(("bounds", "message"), [({"low": 1}, "give both"), ({"low": 2, "high": 1}, "low (2) is above")])
def test_bounds_without_an_effect_are_rejected(bounds: dict[str, int], message: str) -> None:
    with pytest.raises(ValueError, match=re.escape(message)):
        ColumnStatisticsConfig.model_validate(bounds)
