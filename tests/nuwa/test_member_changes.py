"""A scenario changes the servers of Nuwa: by orders, and for lost disks. The cell then survives what its size allows."""

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.scenario import build, load_text

_CELL = """\
name: members
duration: 8s
cluster: {racks: 7, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}, clients: {machines: 1}}
load: [{kind: nuwa-history, clients: 1, operations: 30, files: 1, think: 100ms}]
"""
_CHECK = "check: {profile: none, budget: {servers_down: 0}}\n"


def _run(nuwa: str, faults: str = "[]") -> NuwaCell:
    platform = build(load_text(f"{_CELL}{_CHECK}nuwa: {{{nuwa}}}\nfaults: {faults}\n"))
    platform.simulate()
    return platform.cell(NuwaCell)


def _members(cell: NuwaCell) -> list[str]:
    """The machines of the members, as the leader knows them; none without a leader."""
    return [cell.servers[number].machine.name for number, _ in cell.leader.servers] if cell.leader else []


_GROW = "commands: [{kind: add, at: 1s, machine: r3/m0}, {kind: add, at: 1s, machine: r4/m0}]"
_SHRINK = "commands: [{kind: remove, at: 1s, machine: r0/m0}, {kind: remove, at: 1s, machine: r4/m0}]"
_TWO_CRASH = "[{kind: machine-crash, at: 4s, target: {machine: [r1/m0, r2/m0], mode: all}}]"


def test_a_cell_that_has_grown_to_five_survives_two_crashes() -> None:
    assert _members(_run(f"servers: 3, {_GROW}", _TWO_CRASH)) == [f"r{rack}/m0" for rack in range(5)]
    assert _members(_run("servers: 3", _TWO_CRASH)) == []


def test_a_cell_that_has_shrunk_to_three_works_with_two() -> None:
    cell = _run(f"servers: 5, {_SHRINK}", "[{kind: machine-crash, at: 4s, target: {machine: r1/m0}}]")
    assert _members(cell) == ["r1/m0", "r2/m0", "r3/m0"]
    assert [server.machine.name for server in cell.servers if server.alive] == ["r2/m0", "r3/m0"]


def test_the_only_server_is_replaced() -> None:
    cell = _run("servers: 1, commands: [{kind: replace, at: 1s, machine: r0/m0, by: r5/m0}]")
    assert _members(cell) == ["r5/m0"]
    assert not cell.servers[0].alive


def test_servers_that_lose_their_disks_are_replaced_and_so_are_their_successors() -> None:
    """The successor comes back on an empty disk: it must not take that for its installation, and vote."""
    faults = (
        "[{kind: disk-fail, at: 1s, target: {machine: r0/m0}},"
        " {kind: machine-loss, at: 4s, replace_after: 100ms, target: {machine: r3/m0}}]"
    )
    assert _members(_run("servers: 3, replace_lost_every: 700ms", faults)) == ["r1/m0", "r2/m0", "r4/m0"]


def test_a_newcomer_that_is_lost_while_it_joins_is_replaced() -> None:
    nuwa = "servers: 3, replace_lost_every: 700ms, commands: [{kind: replace, at: 1s, machine: r0/m0, by: r3/m0}]"
    cell = _run(nuwa, "[{kind: disk-fail, at: 500ms, target: {machine: r3/m0}}]")
    assert _members(cell) == ["r1/m0", "r2/m0", "r4/m0"]


@pytest.mark.parametrize(
    ("nuwa", "phrase"),
    [
        ("servers: 3, commands: [{kind: remove, at: 1s, machine: r5/m0}]", "name one of r0/m0, r1/m0, r2/m0"),
        ("servers: 3, commands: [{kind: add, at: 1s, machine: r1/m0}]", "that never had a server 'r1/m0'"),
        ("servers: 3, commands: [{kind: replace, at: 1s, machine: r1/m0}]", "add by: r3/m0"),
        ("servers: 1, commands: [{kind: remove, at: 1s, machine: r0/m0}]", "the last server cannot be removed"),
        ("servers: 7, replace_lost_every: 1s", "no machine is left for a new server"),
        (f"servers: 5, {_SHRINK}", "= 2 of 3 members of nuwa.server cannot be survived"),
    ],
)
def test_an_impossible_change_is_rejected(nuwa: str, phrase: str) -> None:
    with pytest.raises(ScenarioError) as caught:
        load_text(f"{_CELL}nuwa: {{{nuwa}}}\ncheck: {{profile: none, budget: {{servers_down: 2}}}}\n")
    assert phrase in str(caught.value)
