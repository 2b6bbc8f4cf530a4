"""What is lost for good, beside what the layout says must be, and what only cannot be reached."""

import numpy as np
import pytest

from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import load_text
from feitian_sim.scenario.platform.wiring import RunResult, build

pytestmark = pytest.mark.slow


CELL = """
name: cell
duration: 2m
cluster: {{racks: 8, machines_per_rack: 3, machine: {{disks: 2, disk: hdd-2tb, nic: 10Gbit/s}}}}
# Whoever counts is in the rack that is spared.
nuwa: {{servers: 1}}
pangu:
  masters: 1
  placement: {placement}
  heartbeat: {{timeout: 10s}}
  dataset: {{bytes: 40GiB, file_size: 64MiB}}
faults:
  - {{kind: {kind}, at: 20s, target: {{rack: [r1, r2, r3, r4, r5, r6, r7], mode: fixed, value: 8}}}}
"""


def ran(kind: str, placement: str = "random", run: int = 0) -> tuple[RunResult, int]:
    """A run in which eight machines fail at one time, and how many chunks lay on these alone."""
    platform = build(load_text(CELL.format(kind=kind, placement=placement)), run)
    core = platform.cell(PanguCell).masters.core
    assert core is not None
    rows = [core.context.locations.list_servers(chunk) for chunk in range(640)]
    names = core.context.view.names
    done = platform.run()
    affected = {str(name) for name in done.facts.view_columns("faults.started")["target"]}
    return done, sum({names[server] for server in row} <= affected for row in rows)


@pytest.mark.parametrize("placement", ["random", "copyset"])
def test_what_machines_take_that_do_not_come_back_is_what_lay_on_them_alone(placement: str):
    found = [ran("machine-loss", placement, run) for run in range(3 if placement == "random" else 1)]
    assert [done.metrics["pangu.chunks_lost"] for done, _ in found] == [on_them for _, on_them in found]
    if placement == "random":
        # 640 C(8,3)/C(24,3) = 17.7 in each run.
        assert np.mean([on_them for _, on_them in found]) == pytest.approx(17.7, abs=3 * np.sqrt(17.7 / 3))


def test_the_master_may_be_among_the_lost():
    text = CELL.format(kind="machine-loss", placement="random")
    text = text.replace("rack: [r1, r2, r3, r4, r5, r6, r7], mode: fixed, value: 8", "rack: [r0, r1, r2], mode: all")
    platform = build(load_text(text), 0)
    core = platform.cell(PanguCell).masters.core
    assert core is not None
    on_them = sum(max(core.context.locations.list_servers(chunk)) < 9 for chunk in range(640))
    assert platform.run().metrics["pangu.chunks_lost"] == on_them > 0


def test_what_is_only_down_is_not_lost():
    done, on_them = ran("machine-crash")
    assert on_them > 0
    assert done.metrics["pangu.chunks_lost"] == 0
    assert done.metrics["pangu.chunks_unavailable_max_count"] == on_them
