"""Each master declares a silent server dead. The metrics count the server once for each outage."""

from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text

_TWO_OUTAGES = """
name: two-outages
duration: 150s
cluster: {racks: 4, machines_per_rack: 3}
pangu: {dataset: {bytes: 1GB}, heartbeat: {every: 1s, timeout: 10s}}
faults:
  - {kind: machine-crash, at: 10s, duration: 80s, target: {machine: r3/m2}}
  - {kind: process-kill, at: 40s, restart_after: 1s, target: {leader: pangu.master}}
  - {kind: machine-crash, at: 120s, target: {machine: r3/m2}}
"""


def test_a_new_master_does_not_detect_the_same_outage_again() -> None:
    result = build(load_text(_TWO_OUTAGES)).run()
    assert result.tables.count("pangu.server_dead") == 3
    assert result.metrics["pangu.detection_s.max"] < 12
    assert result.metrics["pangu.servers_dead_count"] == 2
