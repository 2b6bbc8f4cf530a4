"""The initial tables are loaded even if a server that the load uses is lost for good, or the masters are late."""

import pytest

from feitian_sim.scenario import build, load_text
from feitian_sim.services.odps.wiring import OdpsCell

TEXT = """\
name: odps-initial-load
duration: 1m
cluster: {{racks: 4, machines_per_rack: 2, machine: {{cores: 8, memory: 64GiB, disks: 2, disk: hdd-2tb}}}}
pangu: {{}}
fuxi: {{}}
odps:
  tables: [{{name: big, rows: 100000000, files: 2, columns: 'id BIGINT'}}]
faults:
  - {{kind: machine-loss, at: {at}, target: {{machine: {machine}}}}}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("machine", "at"),
    [
        pytest.param("r0/m1", "1ms", id="a writer, at the start of its file"),
        pytest.param("r0/m1", "2s", id="a writer, in the middle of its file"),
        pytest.param("r0/m0", "2s", id="the writer of the first file"),
    ],
)
def test_the_load_ends_without_a_lost_server(machine: str, at: str) -> None:
    platform = build(load_text(TEXT.format(machine=machine, at=at)))
    ready: list[bool] = []
    platform.cell(OdpsCell).when_ready(lambda: ready.append(True))
    metrics = platform.run().metrics
    assert ready
    assert platform.facts is not None
    assert platform.facts.view_columns("odps.table_changed")["size_bytes"].tolist() == [800_000_000]
    assert metrics["pangu.chunks_lost"] == 0


def test_the_load_waits_for_masters_that_are_down_for_longer_than_the_deadline() -> None:
    text = """\
name: odps-late-masters
duration: 1m
cluster: {racks: 4, machines_per_rack: 2}
pangu: {}
fuxi: {}
odps:
  client: {deadline: 2s}
  tables: [{name: small, rows: 1000, columns: 'id BIGINT'}]
faults:
  - {kind: process-kill, at: 1ms, restart_after: 20s, target: {role: odps.master, mode: all}}
"""
    platform = build(load_text(text))
    ready_s: list[float] = []
    platform.cell(OdpsCell).when_ready(lambda: ready_s.append(platform.sim.now / 1e9))
    platform.run()
    assert len(ready_s) == 1
    assert 20 < ready_s[0] < 40
    assert platform.facts is not None
    assert platform.facts.view_columns("odps.table_changed")["size_bytes"].tolist() == [8000]
