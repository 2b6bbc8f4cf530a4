"""An import states the bytes stored when healed, and another design or other hardware places the same bytes afresh."""

from pathlib import Path

import pytest

from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.importers.hdfs import import_hdfs
from feitian_sim.scenario.load import load

TB = 10**12
TIB = 1 << 40
USED_TB = (1, 2, 2, 1, 2, 2)
_BLOCK_BYTES = 10**8


def format_node(number: int, used_tb: int, status: str = "Normal", *, counts_blocks: bool = True) -> str:
    blocks = f"Num of Blocks: {used_tb * TB // _BLOCK_BYTES}\n" if counts_blocks else ""
    return (
        f"Name: 10.0.0.{number}:9866\nHostname: n{number}\nRack: /r{number % 3}\nDecommission Status : {status}\n"
        f"Configured Capacity: {8 * TB}\nDFS Used: {used_tb * TB}\nLast contact: Mon\n{blocks}\n"
    )


def write_hdfs(folder: Path, summary: str = "", others: str = "", *, counts_blocks: bool = True) -> Path:
    nodes = "".join(format_node(number, used, counts_blocks=counts_blocks) for number, used in enumerate(USED_TB))
    (folder / "report.txt").write_text(f"Configured Capacity: {48 * TB}\n{summary}\nLive datanodes:\n{nodes}{others}")
    import_hdfs([folder / "report.txt"]).write(folder / "c.yaml")
    return folder / "c.yaml"


DEAD = "Dead datanodes:\n" + format_node(9, 2)
LEAVING = format_node(9, 2, "Decommission in progress")


@pytest.mark.parametrize(
    ("summary", "others", "counts_blocks", "raw_tb"),
    [
        pytest.param("Under replicated blocks: 20000", DEAD, True, 12, id="just-died"),
        pytest.param("Under replicated blocks: 0", DEAD, True, 10, id="healed-long-ago"),
        pytest.param("Under replicated blocks: 10000", LEAVING, True, 11, id="half-decommissioned"),
        pytest.param("Under replicated blocks: 20000\nMissing blocks: 10000", DEAD, True, 11, id="half-lost"),
        pytest.param("Under replicated blocks: 20000", DEAD, False, 10, id="no-block-size-is-a-lower-bound"),
        pytest.param("Under replicated blocks: 0", LEAVING, True, 12, id="decommissioning-not-yet-counted"),
        pytest.param("Under replicated blocks: 0\nLow redundancy block groups: 10000", DEAD, True, 11, id="coded"),
        pytest.param("Under replicated blocks: 0\nPending deletion blocks: 10000", "", True, 9, id="surplus"),
        pytest.param("Under replicated blocks: 0", format_node(9, 2, "In maintenance"), True, 12, id="maintenance"),
    ],
)
def test_hdfs_states_the_healed_bytes(tmp_path: Path, summary: str, others: str, counts_blocks: bool, raw_tb: int):
    scenario = load(write_hdfs(tmp_path, summary, others, counts_blocks=counts_blocks), lint=False).scenario
    assert scenario.pangu.dataset.bytes == pytest.approx(raw_tb * TB / 3)
    assert sum(scenario.cluster.initial_used_bytes) == pytest.approx(raw_tb * TB)


def test_hdfs_keeps_the_fill_of_each_node_for_its_own_design(tmp_path: Path):
    scenario = load(write_hdfs(tmp_path), ["cluster.machine.nic=25Gbit/s", "pangu.placement=hdfs"], lint=False).scenario
    fills = {row.name: row.fill for row in scenario.cluster.listed_rows}
    assert fills == {f"n{number}": used / 8 for number, used in enumerate(USED_TB)}


@pytest.mark.parametrize(
    "change",
    [
        "pangu.placement=copyset",
        "pangu.redundancy=rs-2-1",
        "pangu.spread={rack: 1}",
        "cluster.machine.disks=4",
        "cluster.added.machines=1",
        "cluster.machine_list.exclude=n0",
    ],
)
def test_another_design_places_the_bytes_of_hdfs_afresh(tmp_path: Path, change: str):
    loaded = load(write_hdfs(tmp_path), [change])
    assert loaded.scenario.cluster.initial_fill is None
    assert loaded.scenario.pangu.dataset.bytes == pytest.approx(10 * TB / 3)
    assert not [warning for warning in loaded.warnings if "fill" in warning.message]


@pytest.mark.slow
def test_more_or_larger_disks_halve_the_fill_of_a_ceph_import(tmp_path: Path):
    lines = [
        "ID CLASS WEIGHT REWEIGHT SIZE RAW USE AVAIL %USE VAR PGS STATUS TYPE NAME",
        "-1 12.0 - 12.0 TiB 6.0 TiB 6.0 TiB 50.00 1.00 - root default",
    ]
    for host, name in enumerate("abcd"):
        lines.append(f"{-2 - host} 3.0 - 3.0 TiB 1.5 TiB 1.5 TiB 50.00 1.00 -     host {name}")
        for osd in range(3 * host, 3 * host + 3):
            lines.append(f"{osd} hdd 1.0 1.0 1.0 TiB 0.5 TiB 0.5 TiB 50.00 1.00 100 up         osd.{osd}")
    (tmp_path / "tree.txt").write_text("\n".join(lines))
    import_ceph([tmp_path / "tree.txt"]).write(tmp_path / "c.yaml")
    for change, raw_tib in (("nic=1Gbit/s", 12), ("disks=6", 24), ("disk.capacity=2TiB", 24)):
        scenario = load(tmp_path / "c.yaml", [f"cluster.machine.{change}"], lint=False).scenario
        assert scenario.cluster.capacity_bytes == raw_tib * TIB
        assert scenario.pangu.dataset.bytes == pytest.approx(2 * TIB, rel=1e-3)
