"""A repair avoids a server that has just failed to answer, long before the master declares that server dead."""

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
    assert len(tables.read_column("pangu.repair", "time_s")) > 0
    assert list(tables.read_column("pangu.repair_failed", "target")) == []


def test_a_failed_repair_does_not_wait_for_the_delay_of_a_later_loss():
    """The repairs of the first disk start at 31 s, and some fail at 32 s. Those of the second disk start at 55 s."""
    scenario = """
        name: retry-beside-delays
        duration: 70s
        cluster: {racks: 8, machines_per_rack: 1, machine: {disks: 1}}
        pangu: {dataset: {bytes: 2GB}, repair: {delay: 30s, retry_after: 1s}}
        faults:
          - {kind: disk-fail, at: 1s, target: {disk: r7/m0/d0}}
          - {kind: disk-fail, at: 25s, target: {disk: r6/m0/d0}}
          - {kind: process-kill, at: 32s, restart_after: 100ms, target: {role: pangu.chunkserver, machine: r5/m0}}
    """
    tables = build(load_text(scenario)).run().tables
    failed_chunks = set(tables.read_column("pangu.repair_failed", "chunk"))
    repairs = zip(tables.read_column("pangu.repair", "chunk"), tables.read_column("pangu.repair", "time_s"), strict=True)
    retries_s = [time_s for chunk, time_s in repairs if chunk in failed_chunks]
    assert retries_s
    assert max(retries_s) < 50
