"""Operations of the scenario: what is read, what is rejected and why, and that machines join and leave on time."""

from pathlib import Path
from typing import Any

import pytest

from feitian_sim.faults.cluster_names import build_places
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.operations.config import MachineAdd, MachineDecommission, MachineDrain, Operation
from feitian_sim.operations.rules import list_absent_at_start, plan_operations
from feitian_sim.pangu.master.server import MASTER_PORT
from feitian_sim.pangu.messages.master import ChangeMembership, MembershipChanged
from feitian_sim.scenario import Loaded, ScenarioProblems, build, load_text
from feitian_sim.scenario.roles import NUWA_ROLE, assign_roles

GROWTH = """\
name: growth
duration: 10m
cluster:
  racks: 4
  machines_per_rack: 3
  machine: {disks: 2, disk: {capacity: 10GB}}
pangu:
  heartbeat: {timeout: 1m}
  rebalance: REBALANCE
  dataset: {bytes: 20GB, file_size: 256MiB}
operations:
  - {kind: machine-add, at: 2m, target: {machine: "*/m2", role: pangu.chunkserver}}
  - {kind: machine-decommission, at: 5m, target: {machine: r1/m1}}
expect: [pangu.drained_count == 1, pangu.servers_joined_count == 4]
"""
CLUSTER = ClusterConfig.model_validate({"racks": 4, "machines_per_rack": 3, "machine": {"disks": 2}})


def test_machines_of_one_kind_are_added_together() -> None:
    kinds = [{"name": "old", "racks": 3}, {"name": "new", "racks": 1, "per_rack": 2}]
    cluster = ClusterConfig.model_validate({"racks": 4, "machines_per_rack": 3, "machines": kinds})
    added = MachineAdd.model_validate({"kind": "machine-add", "at": "2m", "target": {"machine_kind": "new"}})
    found = plan_operations([added], build_places(cluster, {}), {0: Simulation(seed=1).stream("operations")})
    assert list_absent_at_start(found) == ("r3/m0", "r3/m1")


def growth(rebalance: str = "{kind: threshold, threshold: 5%}", **options: Any) -> Loaded:
    return load_text(GROWTH.replace("REBALANCE", rebalance), **options)


def rejection_reason(text: str) -> str:
    with pytest.raises(ScenarioProblems) as caught:
        load_text(text)
    return str(caught.value)


@pytest.mark.slow
def test_p6_machines_join_and_leave_as_the_scenario_says() -> None:
    ran = build(growth()).run()
    assert ran.metrics["pangu.servers_joined_count"] == 4
    assert ran.metrics["pangu.drained_count"] == 1
    assert ran.metrics["pangu.drains_unfinished_count"] == 0
    assert ran.metrics["pangu.used_spread_ratio"] <= 0.1
    assert ran.metrics["pangu.moved_bytes"] > 0
    # Neither what was not there yet nor what was taken away counts as a failure.
    assert ran.metrics["hardware.machine_crashes_count"] == 0
    assert ran.metrics["pangu.servers_dead_count"] == 0
    on = ran.facts.view_columns("hardware.machine_switched_on")
    assert sorted(on["machine"]) == [f"r{rack}/m2" for rack in range(4)]
    # As soon as the master has answered.
    assert on["time_s"] == pytest.approx([120.0] * 4, abs=0.1)
    (first, *_, last) = ran.facts.view_columns("hardware.machine_switched_off")["time_s"]
    assert first == 0
    assert last > 300
    ordered = ran.facts.view_columns("operations.requested")
    assert list(ordered["operation"]) == ["o0-machine-add"] * 4 + ["o1-machine-decommission"]
    assert ran.digest == build(growth()).run().digest


def test_p6_nobody_but_the_operator_may_say_which_servers_there_are() -> None:
    platform = build(growth())
    identities, machine = platform.identities, platform.datacenter.client_machines[1]
    credentials = (
        identities.issue_for_user("ann"),
        identities.issue_for_module("pangu.chunkserver", "r1/m1"),
        identities.issue_for_operator(),
    )
    ends: list[Any] = []
    for port, credential in enumerate(credentials, 50_000):
        endpoint = platform.kuafu.open_endpoint(platform.sim.owner(f"caller {port}"), machine, port, credential)
        order = ChangeMembership((4,), "drain", str(port))
        endpoint.call(f"tcp://r0/m0:{MASTER_PORT}", order, SECOND, ends.append, ends.append)
        platform.sim.run_until(platform.sim.now + SECOND)
    assert [end.kind for end in ends[:2]] == ["denied", "denied"]
    assert ends[2] == MembershipChanged()
    assert platform.facts is not None
    assert list(platform.facts.view_columns("pangu.drain_started")["server"]) == ["r1/m1"]


@pytest.mark.slow
def test_p6_growth_without_a_rebalancer_leaves_the_new_machines_empty() -> None:
    ran = build(growth("none", overrides=["operations[1].at=9m"])).run()
    assert ran.metrics["pangu.balance_moved_bytes"] == 0
    assert ran.metrics["pangu.used_spread_max_ratio"] > 0.3


def test_a_machine_is_absent_when_its_first_order_is_to_be_added() -> None:
    def operation(kind: type[Operation], at: str, machine: str) -> Operation:
        names = {MachineAdd: "machine-add", MachineDrain: "machine-drain", MachineDecommission: "machine-decommission"}
        return kind.model_validate({"kind": names[kind], "at": at, "target": {"machine": machine}})

    listed = [
        operation(MachineDecommission, "9m", "r0/m2"),
        operation(MachineAdd, "1m", "r0/m2"),
        operation(MachineDrain, "2m", "r1/m0"),
        operation(MachineAdd, "3m", "r1/m0"),
    ]
    stream = Simulation(seed=1).stream("operations")
    found = plan_operations(listed, build_places(CLUSTER, {}), dict.fromkeys(range(len(listed)), stream))
    assert [order.action for order in found] == ["add", "drain", "add", "decommission"]
    assert list_absent_at_start(found) == ("r0/m2",)


@pytest.mark.parametrize(
    ("operation", "says"),
    [
        ("{kind: machine-drian, at: 1m, target: {rack: r1}}", "no kind 'machine-drian'; did you mean 'machine-drain'?"),
        ("{kind: machine-drain, target: {rack: r1}}", "'at' is missing"),
        ("{kind: machine-drain, at: 1m, target: {rack: r9}}", "there is no rack 'r9'"),
        ("{kind: machine-drain, at: 1m, target: {disk: r1/m1/d0}}", "target.disk does not go with machine-drain"),
        ("{kind: machine-drain, at: 1m, target: {role: pangu.chunkserver}}", "target matches every machine"),
        ("{kind: machine-decommission, at: 1m, target: {rack: r0}}", "r0/m0, which runs pangu.master"),
        ("{kind: machine-add, at: 1m, target: {machine: '*/m0'}}", "clients/m0, a machine of clients"),
    ],
)
def test_operations_that_cannot_be_are_rejected_with_the_reason(operation: str, says: str) -> None:
    text = GROWTH.replace("REBALANCE", "none").partition("operations:")[0] + f"operations:\n  - {operation}\n"
    assert says in rejection_reason(text)


def _with_operations(sections: str, *operations: str) -> str:
    """Four racks of eight machines. Each operation is written as ``action seconds target``."""
    text = f"name: x\nduration: 1m\ncluster: {{racks: 4, machines_per_rack: 8}}\npangu: {{}}\n{sections}\noperations:\n"
    for action, at, target in (operation.split(" ", 2) for operation in operations):
        text += f"  - {{kind: machine-{action}, at: {at}s, target: {{{target}}}}}\n"
    return text


# Nuwa runs on m1 of each rack, the key authority on m2, Dayu's database on m6 of r0 to r2, and its source on r0/m7.
@pytest.mark.parametrize(
    ("sections", "operations", "says"),
    [
        (
            "dayu: {}",
            ["decommission 1 machine: r0/m7"],
            "scenario:7:50: target matches r0/m7, which runs dayu.source",
        ),
        ("dayu: {}", ["decommission 1 machine: 'r*/m7', mode: one"], "may select r0/m7, which runs dayu.source"),
        ("dayu: {servers: 1}", ["decommission 1 machine: r0/m6"], "r0/m6, which runs dayu.master"),
        (
            "dayu: {}",
            ["decommission 9 machine: r1/m6", "decommission 1 machine: r2/m6"],
            "scenario:7:50: target matches r1/m6, which runs dayu.master. No operation moves that role, and it "
            "needs 2 of its machines (r0/m6, r1/m6, r2/m6), but only 1 would be left: name other machines",
        ),
        ("dayu: {}", ["decommission 1 role: zhongkui.authority"], "which runs zhongkui.authority"),
        ("fuxi: {}", ["decommission 1 role: fuxi.master"], "which runs fuxi.master"),
        ("nuwa: {servers: 3}", ["decommission 1 machine: [r0/m1, r1/m1]"], "which runs nuwa.server"),
        ("", ["decommission 1 machine: 'r*/m0', mode: fixed, value: 2"], "which runs pangu.master"),
    ],
)
def test_a_decommission_may_not_remove_servers_that_nothing_replaces(
    sections: str, operations: list[str], says: str
) -> None:
    assert says in rejection_reason(_with_operations(sections, *operations))


@pytest.mark.parametrize(
    "operations",
    [
        ["drain 1 machine: r0/m7"],
        ["decommission 1 machine: [r0/m2, r1/m2]"],
        ["decommission 1 machine: 'r*/m6', mode: one"],
        ["decommission 1 machine: r1/m6", "add 20 machine: r1/m6", "decommission 40 machine: r2/m6"],
        ["decommission 1 role: nuwa.server, rack: [r1, r2, r3]"],
    ],
)
def test_servers_may_leave_if_enough_stay_or_dayu_replaces_them(operations: list[str]) -> None:
    assert len(load_text(_with_operations("dayu: {}", *operations)).scenario.operations) == len(operations)


def test_operations_need_a_file_system() -> None:
    text = "name: x\nduration: 1m\ncluster: {racks: 2, machines_per_rack: 2}\noperations:\n"
    text += "  - {kind: machine-drain, at: 1s, target: {machine: r1/m0}}\n"
    assert "there is no file system" in rejection_reason(text)


def test_a_drain_that_cannot_end_and_one_that_never_starts_are_warned_of() -> None:
    text = GROWTH.replace("REBALANCE", "none").partition("operations:")[0] + "operations:\n"
    loaded = load_text(text + "  - {kind: machine-drain, at: 20m, target: {rack: [r1, r2]}}\n")
    warnings = " ".join(str(problem) for problem in loaded.warnings)
    assert "drains leave 2 racks, too few for 3 replicas: they cannot end" in warnings
    assert "the simulation is over" in warnings


@pytest.mark.parametrize(
    ("rebalance", "says"),
    [
        ("treshold", "pangu.rebalance: there is no rebalancer 'treshold'; did you mean 'threshold'?"),
        ("{kind: greedy, max_deviaton: 1%}", "no option 'max_deviaton'; did you mean 'max_deviation'?"),
        ("{kind: greedy, interval: 5}", "the rebalancer greedy: "),
    ],
)
def test_rebalancers_that_are_not_known_are_rejected_with_the_nearest(rebalance: str, says: str) -> None:
    assert says in rejection_reason(GROWTH.replace("REBALANCE", rebalance))


OWN = """\
from typing import Literal

from feitian_sim.pangu.rebalance import Move, Rebalancer


class Once(Rebalancer):
    chunk: int = 0

    def plan(self, situation):
        holders = situation.holders(self.chunk)
        target = next(
            server
            for server in range(situation.view.count)
            if situation.policy.satisfied(situation.view, [server, *holders[1:]]) and server not in holders
        )
        return [] if situation.moves else [Move(self.chunk, holders[0], target, int(situation.lengths[self.chunk]))]
"""


@pytest.mark.slow
def test_p6_a_rebalancer_of_one_s_own(tmp_path: Path) -> None:
    (tmp_path / "mine.py").write_text(OWN)
    text = GROWTH.replace("REBALANCE", "{kind: 'mine.py:Once', chunk: 7}").partition("operations:")[0]
    (tmp_path / "s.yaml").write_text(text)
    ran = build(load_text(text, base_dir=tmp_path)).run()
    assert set(ran.facts.view_columns("pangu.move")["chunk"]) == {7}


@pytest.mark.parametrize("target", ["{machine: 'r*/m1'}", "{machine: 'r*/m1', mode: fixed, value: 2}"])
def test_no_server_of_nuwa_is_on_a_machine_that_is_added_later(target: str) -> None:
    """It would count as a vote that is missing. Nor is it on one that may be drawn."""
    text = GROWTH.replace("REBALANCE", "none").partition("operations:")[0]
    text += f"operations:\n  - {{kind: machine-add, at: 1m, target: {target}}}\n"
    loaded = load_text(text)
    machines = assign_roles(loaded.scenario)[NUWA_ROLE]
    assert len(machines) == 5
    assert not [name for name in machines if name.endswith("/m1")]
    nuwa = build(loaded).cell(NuwaCell)
    assert tuple(server.machine.name for server in nuwa.servers) == machines
    assert all(server.alive for server in nuwa.servers)
