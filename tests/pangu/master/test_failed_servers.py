"""A repair avoids a server that has just failed to answer, long before the master declares that server dead."""

from __future__ import annotations

import pytest

from feitian_sim.scenario import build, load_text

pytestmark = pytest.mark.slow

APPENDS = """
name: repair-beside-appends
duration: 80s
cluster: {racks: 3, machines_per_rack: 3, machine: {disks: 2, disk: ssd-1tb}}
pangu: {}
load: [{kind: append, record_size: 64KiB, files: 12, clients: 6, think: 500ms}]
faults: [{kind: machine-crash, at: 30s, target: {machine: r1/m1}}]
"""


@pytest.mark.parametrize(
    "settings",
    [
        [],
        ["pangu.client.avoid=0s"],
        ["pangu.placement=copyset"],
        ["pangu.placement=hdfs"],
        # The chunks that lose one server must not be repaired on the other.
        ["faults[0].target={machine: [r1/m1, r1/m2], mode: all}"],
    ],
    ids=str,
)
def test_chunks_that_are_closed_without_a_crashed_server_are_not_copied_to_it(settings):
    tables = build(load_text(APPENDS, overrides=settings)).run().tables
    assert len(tables.column("pangu.repair", "time_s")) > 0
    assert list(tables.column("pangu.repair_failed", "target")) == []
