"""Faults of the link between two members of a group, and of a leader's disk, on the whole platform."""

from itertools import permutations

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import build, load_text

HEAD = """\
name: links
duration: 6s
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
"""
LINK = "kind: network-partition, at: 3s, duration: 2s, split: link"


@pytest.mark.parametrize("direction", ["both", "out"])
def test_only_the_link_from_the_present_leader_to_a_running_follower_is_cut(direction: str) -> None:
    faults = (
        "[{kind: process-kill, at: 1s, target: {leader: nuwa.server}},"
        f" {{{LINK}, direction: {direction}, target: {{leader: nuwa.server}}}}]"
    )
    platform = build(load_text(f"{HEAD}nuwa: {{servers: 3}}\nfaults: {faults}"))
    leader_of, network = platform.context.leaders["nuwa.server"], platform.datacenter.network
    old = leader_of()
    platform.sim.run_until(3 * SECOND - 1)
    new = leader_of()
    (follower,) = {machine.name for machine in platform.context.machines("nuwa.server")} - {old, new}

    def cut() -> set[tuple[str, str]]:
        pairs = permutations(platform.datacenter.machines, 2)
        return {(source.name, target.name) for source, target in pairs if not network.reachable(source, target)}

    platform.sim.run_until(4 * SECOND)
    assert cut() == {(new, follower)} | ({(follower, new)} if direction == "both" else set())
    platform.sim.run_until(6 * SECOND)
    assert not cut()


def test_a_machine_loses_only_the_leader_of_another_role() -> None:
    faults = f"[{{{LINK}, among: nuwa.server, target: {{machine: r4/m0}}}}]"
    platform = build(load_text(f"{HEAD}nuwa: {{servers: 3}}\nfaults: {faults}"))
    platform.sim.run_until(4 * SECOND)
    leader = platform.context.leaders["nuwa.server"]()
    network = platform.datacenter.network
    pairs = permutations(platform.datacenter.machines, 2)
    cut = {(source.name, target.name) for source, target in pairs if not network.reachable(source, target)}
    assert cut == {(leader, "r4/m0"), ("r4/m0", leader)}


def test_a_link_without_a_second_end_is_reported() -> None:
    faults = (
        "[{kind: process-kill, at: 2999ms, target: {follower: nuwa.server, mode: all}},"
        f" {{{LINK}, target: {{leader: nuwa.server}}}}]"
    )
    platform = build(load_text(f"{HEAD}nuwa: {{servers: 3}}\nfaults: {faults}"))
    reasons: list[str] = []
    platform.sim.facts.subscribe("faults.absorbed", lambda _, fact: reasons.append(fact.reason))
    platform.run()
    assert reasons == ["fewer than two matching machines run now"]


@pytest.mark.parametrize(
    ("rest", "error"),
    [
        ("target: {leader: nuwa.server}", "but it has one server"),
        ("target: {machine: r0/m0}", "it needs 2 machines"),
        ("among: nuwa.server", "split: link with among needs a target"),
    ],
)
def test_a_link_that_cannot_exist_is_rejected(rest: str, error: str) -> None:
    with pytest.raises(ScenarioProblems, match=error):
        load_text(f"{HEAD}nuwa: {{servers: 1}}\nfaults: [{{{LINK}, {rest}}}]")


@pytest.mark.slow
@pytest.mark.parametrize("needs_disk", [False, True])
def test_writers_notice_a_stalled_disk_only_if_the_leader_needs_it(needs_disk: bool) -> None:
    text = (
        f"{HEAD}nuwa: {{servers: 3, log: {{leader_needs_disk: {needs_disk}}}}}\n"
        "load: [{kind: nuwa, ratios: {put: 1}, arrival: {kind: poisson, rate: 30/s}}]\n"
        "faults: [{kind: disk-hang, at: 2s, duration: 3s, target: {leader: nuwa.server}}]"
    )
    metrics = build(load_text(text)).run().metrics
    assert metrics["nuwa.elections_count"] == needs_disk
    # The election timeout of 120 ms, an election within 60 ms, and at most one backoff of 100 ms.
    assert 0.12 < metrics["nuwa.write_pause_s"] < 0.3 if needs_disk else metrics["nuwa.write_pause_s"] < 0.01
