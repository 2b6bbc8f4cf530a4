"""Loads of online services: mixes by name and from published files, and what their processes do."""

from pathlib import Path
from typing import Any

import pytest
from pydantic import ValidationError

import feitian_sim
from feitian_sim.kernel import ScenarioError
from feitian_sim.pangu.loads.mix_files import read_mix
from feitian_sim.pangu.loads.online_config import MIXES, OnlineLoad

SECTORS = "0 1 800 16 1\n5 1 900 16 1\n9 2 100 9 0\n"
SCSI = "version,time,op,size,lbn\n1,5,28,65536,7\n1,5,2a,512,7\n1,6,35,0,0\n"
FILEHARNESS = """\
set $size=8k  # of a page
define fileset name=pages,path=/tmp,size=1m,entries=3
define process name=reader,instances=2
{
  thread name=readers,instances=5
  {
    flowop read name=read1,filesetname=pages,
      iosize=$size,random
    flowop sempost name=post1,value=1,target=wait1
  }
}
define process name=writer,instances=1
{
  thread name=writers,instances=1
  {
    flowop semblock name=wait1,value=4
    flowop write name=write1,filesetname=pages,iosize=5k
  }
}
"""
COSHARNESS = """\
<work type="prepare" workers="1" config="objects=r(1,50);sizes=c(16)KB" />
<!-- <operation type="read" ratio="50" config="" /> -->
<operation type="read" ratio="70" config="objects=u(1,50)" />
<operation type="write" ratio="30" config="sizes=c(64)KB" />
<operation type="list" ratio="10" config="objects=u(1,50)" />
"""
CELL = """
name: online
duration: 25s
warmup: 5s
cluster: {racks: 4, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu: {}
load:
  - {kind: online, name: service, mix: %s, clients: 8, processes: 4, think: 100ms}
"""


def load(**fields: Any) -> OnlineLoad:
    return OnlineLoad.model_validate({"kind": "online", "clients": 1, **fields})


def test_a_mix_is_named_or_written_out() -> None:
    assert (
        load(mix="objects").mix == load(mix={"read": 0.8, "write": 0.2, "read_size": "64KiB", "write_size": "64KiB"}).mix
    )
    with pytest.raises(ValidationError, match=r"there is no mix 'oltq' \(mixes: oltp, "):
        load(mix="oltq")
    with pytest.raises(ValidationError, match="needs a weight above 0"):
        load(mix={"read": 0})
    with pytest.raises(ValidationError, match="has a block at least"):
        load(mix="oltp", file_size="2KiB")


@pytest.mark.parametrize(
    ("name", "text", "mix", "kept", "dropped"),
    [
        ("x.trace", SECTORS, {"read": 0.667, "write": 0.333, "read_size": "8KiB", "write_size": "8KiB"}, 3, 0),
        ("x.csv", SCSI, {"read": 0.5, "write": 0.5, "read_size": "64KiB", "write_size": "4KiB"}, 2, 1),
        # Every fourth read lets the writer run once.
        ("x.f", FILEHARNESS, {"read": 0.8, "write": 0.2, "read_size": "8KiB", "write_size": "8KiB"}, 2, 2),
        ("x.xml", COSHARNESS, {"read": 0.7, "write": 0.3, "read_size": "16KiB", "write_size": "64KiB"}, 2, 1),
    ],
)
def test_a_mix_is_read_from_a_file_and_every_row_is_accounted_for(
    name: str, text: str, mix: dict[str, Any], kept: int, dropped: int, tmp_path: Path
) -> None:
    (tmp_path / name).write_text(text)
    found, account = read_mix(tmp_path / name)
    assert found == load(mix=mix).mix
    assert (account.kept, sum(account.dropped.values()), account.balanced()) == (kept, dropped, True)


def test_a_file_without_a_mix_is_rejected(tmp_path: Path) -> None:
    (tmp_path / "x.xml").write_text("<weights>50,5</weights>")
    with pytest.raises(ScenarioError, match="there are no reads, writes or appends with a size in it"):
        read_mix(tmp_path / "x.xml")
    (tmp_path / "x.trace").write_text("0 1 800 16 1\n0 1 800 x 1\n")
    with pytest.raises(ScenarioError, match=r"x\.trace:2: sectors is 'x'"):
        read_mix(tmp_path / "x.trace")


@pytest.mark.parametrize("name", MIXES)
@pytest.mark.data("cloudphysics", "cosbench", "filebench", "mqsim")
def test_the_named_mixes_are_those_of_the_published_files(name: str, data_dir: Path) -> None:
    found, account = read_mix(data_dir / MIXES[name].file)
    assert found == load(mix=name).mix
    assert account.balanced()


@pytest.mark.slow
def test_the_processes_do_what_the_mix_says(tmp_path: Path) -> None:
    (tmp_path / "online.yaml").write_text(CELL % "{append: 1, read: 2, write: 1, flush: 1, read_size: 10KiB}")
    done = feitian_sim.run(tmp_path / "online.yaml", overrides={"duration": "15s"}, output=tmp_path)
    operations = done.table("pangu.operation").query("time_s > 5")
    assert operations["ok"].all()
    counts = operations["op"].value_counts()
    for op, share in {"append": 0.2, "block-read": 0.4, "block-write": 0.2, "block-flush": 0.2}.items():
        assert counts[op] / len(operations) == pytest.approx(share, abs=0.05)
    # Whole blocks.
    assert set(operations[operations["op"] == "block-read"]["size_bytes"]) == {12288}


@pytest.mark.slow
def test_a_run_says_what_it_used_of_a_file(tmp_path: Path) -> None:
    (tmp_path / "x.csv").write_text(SCSI)
    (tmp_path / "online.yaml").write_text(CELL % "{file: x.csv}")
    done = feitian_sim.run(tmp_path / "online.yaml", output=tmp_path, overrides={"duration": "6s"})
    assert done.table("workloads.mix_read")[["rows", "kept"]].values.tolist() == [[3, 2]]
    assert done.table("workloads.mix_dropped")["reason"].tolist() == ["command 35 neither reads nor writes"]
    with pytest.raises(ScenarioError, match=r"data file y\.csv was not found"):
        feitian_sim.run(tmp_path / "online.yaml", output=tmp_path, overrides={"load[0].mix.file": "y.csv"})
