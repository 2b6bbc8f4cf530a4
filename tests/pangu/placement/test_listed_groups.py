"""``crush`` follows the groups of a real cluster: their disks, their objects, and their disks after a change."""

import pytest

from feitian_sim.kernel import MIB, ScenarioError
from feitian_sim.scenario import build, load

#: A copy of an object takes one second, and a disk takes part in one backfill at a time.
SCENARIO = """\
name: listed
duration: 150s
cluster:
  racks: 6
  machines_per_rack: 1
  machine:
    disks: 1
    nic: 100Gbit/s
    disk: {read_bandwidth: 20GB/s, write_bandwidth: 20GB/s, seek: 1us, sync_latency: 0s}
pangu:
  redundancy: replicas-2
  placement: {kind: crush, map: groups.csv}
  dataset: {bytes: 60MiB, file_size: 1MiB}
  heartbeat: {timeout: 10s}
  repair: {rate: 1MiB/s}
"""
HEADER = "group,disks,objects,out,in\n"
START = HEADER + "a,r0/m0/d0 r4/m0/d0,30\nb,r4/m0 r1/m0,20\nc,r2/m0 r3/m0,3\nd,r2/m0 r3/m0,7\n"
LOSS = "faults=[{kind: machine-loss, at: 10s, target: {machine: r4/m0}}]"
JOIN = "operations=[{kind: machine-add, at: 10s, target: {machine: r5/m0}}]"
both_models = pytest.mark.parametrize("model", ["pangu.model=explicit", "pangu.model=batched"])


@pytest.fixture
def load_map(tmp_path):
    def load_with(groups: str, *settings: str):
        (tmp_path / "groups.csv").write_text(groups)
        (tmp_path / "listed.yaml").write_text(SCENARIO)
        return load(tmp_path / "listed.yaml", settings)

    return load_with


@pytest.mark.slow
@both_models
@pytest.mark.parametrize(("target", "expected_s"), [("r2/m0", 30 + 20), ("r3/m0", 30)])
def test_groups_wait_for_each_other_only_if_their_listed_target_is_the_same(load_map, model, target, expected_s):
    after = f"a,r0/m0 r2/m0,,r4/m0\nb,r1/m0 {target},,r4/m0\n"
    metrics = build(load_map(START + after, model, LOSS)).run().metrics
    assert metrics["pangu.repaired_bytes"] == 50 * MIB
    assert metrics["pangu.chunk_repair_after_detection_s.max"] == pytest.approx(expected_s, abs=1)


@pytest.mark.slow
@both_models
def test_hashing_repairs_a_failure_that_is_not_listed(load_map, model):
    assert build(load_map(START, model, LOSS)).run().metrics["pangu.repaired_bytes"] == 50 * MIB


@both_models
def test_a_listed_join_moves_one_of_two_groups_with_the_same_disks(load_map, model):
    metrics = build(load_map(START + "d,r2/m0 r5/m0,,,r5/m0\n", model, JOIN)).run().metrics
    assert metrics["pangu.moved_bytes"] == 7 * MIB


@pytest.mark.slow
@both_models
def test_a_server_whose_join_is_not_listed_takes_its_share_of_a_code(load_map, model):
    rows = "".join(f"{group},r{group % 5}/m0 r{(group + 1) % 5}/m0 r{(group + 2) % 5}/m0,1\n" for group in range(60))
    code = ("pangu.redundancy=rs-2-1", "pangu.coding.on_write=true")
    metrics = build(load_map(HEADER + rows, model, JOIN, *code)).run().metrics
    # The count of moved pieces is binomial: 30, with a deviation of 13 %.
    assert metrics["pangu.moved_bytes"] == pytest.approx(90 * MIB / 6, rel=0.35)


def test_the_map_is_an_input_of_the_results(load_map):
    assert "groups.csv" in load_map(START).inputs


@pytest.mark.parametrize(
    ("groups", "settings", "message"),
    [
        ("group,disk\n", (), "csv:1: there is no column 'disks'"),
        (HEADER, (), "no group has objects"),
        (START + "e,r0/m0 osd.3,1", (), "csv:6: the cluster has no disk or machine 'osd.3'"),
        (START + "e,r0/m0,1", (), "needs groups of width 2, not 1"),
        (START + "e,r0/m0 r1/m0,-1", (), "expected a whole number"),
        (START + "a,r0/m0 r1/m0,1", (), "group 'a' is listed twice"),
        (START + "e,r0/m0 r1/m0,,r4/m0", (), "group 'e' is unknown"),
        (START + "a,r0/m0 r4/m0,,r4/m0", (), "both in disks and out"),
        (START + "e,r0/m0 r5/m0,1", (JOIN,), "r5/m0 has groups at the start, but joins later"),
        (START + "e,r0/m0 r0/m1,1", ("cluster.machines_per_rack=2",), "group 'e' breaks the spread rule"),
        (START, ("pangu.placement.groups=8",), "has 4 groups, not 8"),
    ],
)
def test_a_map_that_does_not_fit_is_rejected(load_map, groups, settings, message):
    with pytest.raises(ScenarioError, match=message):
        build(load_map(groups, *settings)).run()
