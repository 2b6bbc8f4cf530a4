"""What ``feitian assess --quick`` prints, against values worked out by hand."""

import json
import re
from collections.abc import Callable
from pathlib import Path

import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.kernel.measures.phrases import capitalize
from feitian_sim.scenario import load
from feitian_sim.scenario.design_rows import find_row, name_unit
from tests.support.layouts import compute_usable_tb, survey_of

pytestmark = pytest.mark.slow

#: Returns the output of a command, with its warnings, and with single spaces between all words.
Run = Callable[..., str]


@pytest.fixture
def run(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]) -> Run:
    monkeypatch.chdir(tmp_path)

    def run_command(*arguments: str) -> str:
        assert invoke([*arguments, *["--no-figures"] * (arguments[0] != "import")]) == 0
        return " ".join(" ".join(capsys.readouterr()).split())

    return run_command


def read_capacities(screen: str, level: str) -> list[float]:
    """Return the capacities with room to rebuild a unit of this level, in the unit of their row."""
    label = capitalize(name_unit(find_row("design.usable_bytes").label, level))
    match = re.search(rf"{label}((?: [*✗]? ?[\d.,]+ .?B)+)", screen)
    assert match, screen
    return [float(number.replace(",", "")) for number in re.findall(r"[\d.,]+", match[1])]


def test_a_key_that_decides_the_capacity_gets_no_warning(run: Run) -> None:
    """A file of 16 KiB takes 64 KiB, so a quarter as much fits."""
    Path("a.yaml").write_text(
        "{name: unit, duration: 1m, cluster: {racks: 6, machines_per_rack: 1,"
        " machine: {disks: 1, disk: {capacity: 20MB}}}, pangu: {dataset: {bytes: 4MB, file_size: 16KiB}}}"
    )
    screen = run("assess", "a.yaml", "--quick", "--vary=pangu.allocation_unit=4KiB,64KiB")
    small, large = read_capacities(screen, "rack")
    assert small / large == pytest.approx(4, rel=0.02)
    assert "has no effect" not in screen
    assert "data moved if" not in screen


@pytest.mark.parametrize(
    ("axis", "scope"), [("rs-2-2", "in `feitian assess`"), ("null,rs-2-2", "with pangu.redundancy=rs-2-2:")]
)
def test_replicas_under_a_code_get_a_warning(run: Run, axis: str, scope: str) -> None:
    """On five racks, a third loss stops the writes of three replicas but not of two. The code cannot be read by then."""
    Path("a.yaml").write_text(
        "{name: code, duration: 1m, cluster: {racks: 5, machines_per_rack: 1,"
        " machine: {disks: 1, disk: {capacity: 20MB}}}, pangu: {dataset: {bytes: 4MB, file_size: 64KiB}}}"
    )
    axes = (f"--vary=pangu.redundancy={axis}", "--vary=pangu.replicas=2,3")
    screen = run("assess", "a.yaml", "--quick", "--incidents=disk", *axes)
    assert f"pangu.replicas has no effect {scope}" in screen
    assert screen.count("has no effect") == 1


def test_a_code_that_a_lost_machine_destroys_is_named_first(run: Run) -> None:
    """A machine holds 4 of 12 pieces, or up to 5 of 14."""
    Path("a.yaml").write_text(
        "{name: codes, duration: 1h, cluster: {racks: 1, machines_per_rack: 3,"
        " machine: {disks: 5, disk: {capacity: 100GB}}},"
        " pangu: {model: batched, dataset: {bytes: 400GB}}, sweep: {pangu.redundancy: [rs-10-4, rs-8-4]}}"
    )
    screen = run("assess", "a.yaml", "--quick", "--all")
    assert screen.startswith("With rs-10-4, the loss of one machine destroys data.")
    assert "1 server fails 100 % 0 " in screen


def test_a_sampled_probability_is_marked_and_has_no_false_digits(run: Run) -> None:
    """Of the 1,330 triples of servers, 945 are on distinct racks. Five servers contain such a triple in 99.4 %."""
    Path("a.yaml").write_text(
        "{name: bursts, duration: 1h, cluster: {racks: 7, machines_per_rack: 3, machine: {disks: 1}},"
        " pangu: {model: batched, dataset: {bytes: 1TB}}}"
    )
    screen = run("assess", "a.yaml", "--quick", "--all", "--incidents=disk")
    assert "3 servers fail 71 % " in screen
    assert re.search("5 servers fail ≈ (99|100) % ", screen)
    assert "10 servers fail ≈ 100 % " in screen
    assert "≈ marks" in screen


def test_hdfs_can_hold_what_it_stores(run: Run) -> None:
    """1.2 TB are stored, with no node above 80 %. HDFS passes over full nodes, so its 6.6 TB hold 2.2 TB."""
    nodes = [(1600, 720)] * 3 + [(600, 480)] * 3
    report = "Configured Capacity: 6600000000000\nLive datanodes (6):\n" + "".join(
        f"\nName: 192.0.2.{number}:9866 (n{number})\nHostname: n{number}\nRack: /r0\nDecommission Status : Normal\n"
        f"Configured Capacity: {capacity_gb}000000000\nDFS Used: {used_gb}000000000\nLast contact: now\n"
        for number, (capacity_gb, used_gb) in enumerate(nodes, 1)
    )
    Path("report.txt").write_text(report)
    run("import", "hdfs", "report.txt", "--disks", "2", "-o", "c.yaml")
    assert 1.2 <= compute_usable_tb(load("c.yaml")) <= 0.85 * 2.2
    assert compute_usable_tb(load("c.yaml", ["pangu.survey.fill_limit=100%"])) == pytest.approx(2.2, rel=0.03)
    assert survey_of(load("c.yaml", ["pangu.dataset.bytes=2TB"])).disks.maximum <= 1


@pytest.mark.parametrize("is_backfilling", [False, True])
def test_the_worst_disk_to_lose_is_tried(run: Run, is_backfilling: bool) -> None:
    """With three hosts, the data of osd.1 can only go to osd.0 and osd.2, half each: 80 + 35 / 2 = 97.5 % of osd.0.

    That is above the 90 % at which Ceph stops. 1.5 TiB x 85 / 97.5 are 1.44 TB. Hashing explains these fills with
    40 groups on a disk. With 200 it does not, and the capacity is that after the backfill, at most 2 TiB x 85 %.
    """
    hosts = [[80, 35, 35], [52, 50, 48], [51, 50, 49]]
    groups_per_percent = 4 if is_backfilling else 0.8
    nodes = [{"id": -1, "name": "default", "type": "root", "children": [-2, -3, -4]}]
    for index, percents in enumerate(hosts):
        numbers = list(range(3 * index, 3 * index + 3))
        nodes.append({"id": -2 - index, "name": f"h{index}", "type": "host", "children": numbers})
        nodes += [
            {
                "id": number,
                "name": f"osd.{number}",
                "kb": 2**30,
                "kb_used": percent * 2**30 // 100,
            }
            | {"pgs": round(groups_per_percent * percent)}
            for number, percent in zip(numbers, percents, strict=True)
        ]
    Path("tree.json").write_text(json.dumps({"nodes": nodes}))
    assert "racks: none" in run("import", "ceph", "tree.json", "-o", "c.yaml")
    assessed = run("assess", "c.yaml", "--quick")
    assert "the loss of one disk, the repair stops because disks" in assessed
    assert re.search(r"the loss of one machine[^.]*, the repair stops because the placement rule", assessed)
    assert not re.search(r"\d racks|Racks that can fail", assessed)
    (usable_tb,) = read_capacities(assessed, "machine")
    assert "room for a disk only" in assessed
    if is_backfilling:
        assert 1.7 < usable_tb < 1.87
    else:
        assert usable_tb == pytest.approx(1.44, rel=0.03)
        assert re.search(r"osd\.0 .*reaches 85 % when disk osd\.[12] is rebuilt", assessed)
