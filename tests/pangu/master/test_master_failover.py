"""P7: the loss of any master loses nothing that was acknowledged, and an isolated one acknowledges nothing any more."""

from statistics import median
from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu import CallError, Need
from feitian_sim.pangu.master.effects import WakeAt
from feitian_sim.pangu.master.server import MASTER_PORT
from feitian_sim.pangu.messages.master import CreateFile, Locate
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.scenario import build, load_text
from tests.support.pangu.cell_harness import CellHarness

CELL = """\
name: masters
seed: {seed}
duration: 60s
cluster:
  racks: 4
  machines_per_rack: 4
  machine: {{cores: 8, disks: 2, disk: hdd-2tb, nic: 10Gbit/s}}
pangu: {{masters: 3, replicas: 3, dataset: {{bytes: 10GB, file_size: 64MiB}}}}
load:
  - {{kind: write, name: ingest, file_size: 16MiB, clients: 4, think: {{kind: exponential, mean: 300ms}}}}
  - {{kind: append, name: log, record_size: 256KiB, clients: 2, think: {{kind: exponential, mean: 300ms}}}}
  - {{kind: read, name: serving, read_size: 4MiB, arrival: {{kind: poisson, rate: 5/s}}}}
faults:
  - {fault}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("master", "kind"),
    [("r0/m0", "machine-crash"), ("r0/m0", "process-kill"), ("r1/m0", "machine-crash"), ("r2/m0", "process-kill")],
)
def test_p7_killing_any_of_three_masters_loses_nothing_and_pauses_less_than_ten_seconds(master: str, kind: str) -> None:
    target = f"{{machine: {master}}}" if kind == "machine-crash" else f"{{role: pangu.master, machine: {master}}}"
    text = CELL.format(seed=3, fault=f"{{kind: {kind}, at: 4s, target: {target}}}")
    ran = build(load_text(text, overrides=["duration=18s"])).run()
    assert ran.metrics["pangu.acknowledged_lost_count"] == 0
    assert ran.metrics["pangu.wrong_bytes_count"] == 0
    assert ran.metrics["pangu.longest_pause_s"] < 10
    ready = ran.facts.view_columns("pangu.master_ready")
    # The first of them is active at the start: only its loss makes another one so.
    assert len(ready["time_s"]) == (2 if master == "r0/m0" else 1)


@pytest.mark.release
def test_p7_a_master_that_is_cut_off_acknowledges_nothing_once_it_may_have_been_replaced() -> None:
    fault = "{kind: network-partition, at: 15s, duration: 30s, split: one, target: {leader: pangu.master}}"
    platform = build(load_text(CELL.format(seed=0, fault=fault), overrides=["duration=50s"]))
    cell = platform.cell(PanguCell)
    assert cell is not None
    old = cell.masters.active
    assert old is not None
    # A client on the master's own machine, which the cut does not separate from it.
    owner = platform.sim.owner("local")
    endpoint = platform.kuafu.open_endpoint(owner, old.machine, 50_000, platform.identities.issue_for_user("local"))
    answers: list[tuple[int, str, Any]] = []

    def request(number: int) -> None:
        path = f"/local/{number}"
        address = f"tcp://{old.machine.name}:{MASTER_PORT}"
        for message in (CreateFile(path), Locate("/dataset/000000001", 0, 1)):
            endpoint.call(
                address,
                message,
                5 * SECOND,
                lambda reply: answers.append((platform.sim.now, path, reply)),
                lambda error: answers.append((platform.sim.now, path, error)),
            )
        platform.sim.call_later(SECOND // 4, request, number + 1)

    platform.sim.call_at(15 * SECOND + 1, request, 0)
    ran = platform.run()
    assert ran.metrics["pangu.acknowledged_lost_count"] == 0
    replaced_ns = min(
        int(time * SECOND) for time in ran.facts.view_columns("pangu.master_ready")["time_s"].tolist() if time > 15
    )
    healed_ns = 45 * SECOND
    late = [answer for time, _, answer in answers if replaced_ns <= time < healed_ns]
    assert late
    assert not [answer for answer in late if granted(answer)]


def granted(answer: Any) -> bool:
    """Whether a master did or promised something."""
    return not isinstance(answer, CallError) and type(answer).__name__ not in ("Failed",)


def test_what_a_master_serves_needs_a_permission() -> None:
    from feitian_sim.pangu.master.server import REQUESTS

    assert all(isinstance(need, Need) and need.permission for need in REQUESTS.values())


def test_a_master_that_does_not_know_all_servers_yet_is_not_woken_for_a_delayed_repair():
    """It would repair nothing, and wake again at the same instant, for ever."""
    harness = CellHarness(dataset={"bytes": "4GB", "file_size": "256MiB"}, repair={"delay": "1s"})
    harness.run(1)
    core, now_ns = harness.core, harness.sim.now
    core.context.repair.add([0], now_ns)
    core.context.settled = False
    core.context.registered.clear()
    due_ns = now_ns + SECOND
    wakes_ns = [effect.time_ns for effect in core.wake(due_ns) if isinstance(effect, WakeAt)]
    assert all(wake_ns > due_ns for wake_ns in wakes_ns)


@pytest.mark.release
def test_appends_do_not_wait_for_a_replica_that_died_with_the_master() -> None:
    """On four machines, three chunks in four have a replica beside the active master."""
    text = CELL.format(seed=1, fault="{kind: machine-crash, at: 15s, target: {leader: pangu.master}}")
    settings = ["cluster.machines_per_rack=1", "load[1].files=4", "load[1].clients=4", "duration=40s"]
    runs = [build(load_text(text, overrides=[*settings, f"seed={seed}"])).run().metrics for seed in range(1, 6)]
    assert not any(metrics["pangu.acknowledged_lost_count"] for metrics in runs)
    # Single runs range from 6 to 12 s.
    assert median(metrics["pangu.longest_pause_s"] for metrics in runs) < 10
