"""Drains and rebalancing are summarized as an operator times them, and the balancer's work follows its moves."""

import pytest

from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.pangu.rebalance.plan import Plan
from feitian_sim.scenario import build, load, load_text
from tests.support.paths import TEST_DATA
from tests.support.utilisation import find_activity, format_utilisation, list_remarks, list_shown_keys

pytestmark = pytest.mark.slow


both_models = pytest.mark.parametrize("model", ["explicit", "batched"])
KINDS = {"threshold": "threshold", "greedy": "max_deviation", "two-choices": "threshold"}
#: 120 replicas of 100 MB. Each of nine servers is due 13 of them.
GROWTH = """
name: growth
seed: 1
duration: 30m
cluster: {racks: 3, machines_per_rack: 3, machine: {disks: 1, disk: {capacity: 4GB}}}
pangu:
  placement: random
  chunk_size: 100MB
  rebalance: {kind: threshold, threshold: 3%, bandwidth: 1MB/s, per_server: 1, interval: 10s}
  dataset: {bytes: 4GB, file_size: 100MB}
operations: [{kind: machine-add, at: 15s, target: {machine: r2/m2}}]
"""


def run(model, *settings):
    return build(load_text(GROWTH, overrides=[f"pangu.model={model}", *settings])).run()


def last_move_s(result):
    return max(result.tables.read_column(kind, "time_s").max(initial=0) for kind in ("pangu.move", "pangu.move_batch"))


@pytest.fixture
def examined(monkeypatch):
    """The chunks that rebalancers have checked against a target."""
    chunks, fitting = [], Plan.find_fitting_move
    monkeypatch.setattr(
        Plan, "find_fitting_move", lambda plan, chunk, *rest: chunks.append(chunk) or fitting(plan, chunk, *rest)
    )
    return chunks


def test_a_slow_balancer_takes_months_and_examines_each_move_about_once(examined):
    """20 new servers take 267 TB at 1.25 MB/s each: 123 days, in 155 waves of 100 moves."""
    result = build(load(TEST_DATA / "storage" / "slow-balancer-takes-minutes.yaml")).run()
    assert result.metrics["pangu.balancing_s"] == pytest.approx(123 * 86400, rel=0.02)
    assert result.metrics["pangu.balance_bytes_per_s"] == pytest.approx(25e6, rel=0.01)
    assert result.tables.count("pangu.balance_planned") < 2 * 155
    assert len(examined) < 2 * result.metrics["pangu.moves_count"]


@both_models
@pytest.mark.parametrize("kind", KINDS)
def test_plans_follow_the_moves_and_not_the_intervals(model, kind, examined):
    """A move lasts for 10 of the 360 intervals, and the cluster is balanced for many of them."""
    rebalance = f"{{_replace: true, kind: {kind}, {KINDS[kind]}: 3%, bandwidth: 1MB/s, per_server: 1, interval: 10s}}"
    result = run(model, f"pangu.rebalance={rebalance}", "duration=1h")
    moves = result.metrics["pangu.moves_count"]
    assert moves >= 5
    assert not isinstance(result.metrics["pangu.balancing_s"], AtLeast)
    assert result.tables.count("pangu.balance_planned") < 2 * moves + 12
    assert len(examined) < 20 * moves


def test_pairs_that_the_rule_forbids_are_not_tried_in_every_plan(examined):
    """With three racks, only the two servers in its rack can give to the new one. The six others have 13 chunks each."""
    result = run("batched", "pangu.placement=pangu", "pangu.dataset.bytes=6GB", "duration=2h")
    assert result.tables.count("pangu.balance_planned") > 15
    assert len(examined) < 5 * 6 * 20


@both_models
def test_rebalancing_is_timed_from_the_operation_with_its_pauses(model):
    """The first plan after the addition is at 10 min, and its moves take seconds."""
    rebalance = "pangu.rebalance={_replace: true, kind: threshold, threshold: 20%, interval: 10m}"
    result = run(model, rebalance, "pangu.repair={per_server: 5, rate: 20MB/s}", "duration=25m")
    assert result.metrics["pangu.balancing_s"] == pytest.approx(last_move_s(result) - 15)
    # 13 moves in three rounds of 5 s.
    assert result.metrics["pangu.balancing_s"] == pytest.approx(585 + 3 * 5, abs=2)
    assert "pangu.rebalance.interval" in list_shown_keys(result, "balance")
    assert format_utilisation(result).startswith("Utilisation during rebalancing (2.17 MB/s)")
    assert "Rebalancing took 10 min and moved 1.3 GB" in format_utilisation(result)
    assert [(period.state, period.start_s) for period in build_timeline(result.tables).periods] == [("rebalancing", 15)]


@both_models
@pytest.mark.parametrize(("interval", "key"), [("10s", "bandwidth"), ("10m", "interval")])
def test_unfinished_rebalancing_is_a_lower_bound_during_a_move_and_before_a_plan(model, interval, key):
    result = run(model, f"pangu.rebalance.interval={interval}", "pangu.rebalance.threshold=20%", "duration=75s")
    assert isinstance(result.metrics["pangu.balancing_s"], AtLeast)
    assert isinstance(result.metrics["pangu.moved_bytes"], AtLeast)
    assert result.metrics["pangu.balancing_s"] == pytest.approx(60)
    assert "Rebalancing was unfinished after 60 s" in format_utilisation(result)
    assert f"pangu.rebalance.{key}" in list_shown_keys(result, "balance")


@both_models
def test_the_time_between_two_additions_does_not_count(model):
    add = "{{kind: machine-add, at: {}, target: {{machine: {}}}}}".format
    operations = f"operations=[{add('15s', 'r2/m2')}, {add('20m', 'r1/m2')}]"
    result = run(model, operations, "pangu.rebalance={_replace: true, kind: threshold, threshold: 20%, interval: 10s}")
    assert last_move_s(result) > 1200
    assert result.metrics["pangu.balancing_s"] < 100


@both_models
def test_a_rebalancer_that_waits_for_repair_says_so_and_resumes(model):
    crash = "faults=[{kind: disk-fail, at: 5s, target: {disk: r0/m2/d0}}]"
    result = run(model, crash, "pangu.rebalance={_replace: true, kind: greedy, interval: 10s}", "pangu.repair.delay=10m")
    assert 600 < last_move_s(result) < 800
    assert list_remarks(result, "balance") == ["repair"]


@both_models
@pytest.mark.parametrize("kind", ["machine-drain", "machine-decommission"])
def test_a_drain_has_its_duration_and_rate(model, kind):
    """One move at a time: 100 MB in 10 s."""
    settings = [f"operations[0].kind={kind}", "pangu.rebalance=none"]
    settings += ["pangu.drain={per_cluster: 1, per_server: 1, bandwidth: 10MB/s}"]
    result = run(model, *settings, "duration=6m")
    assert result.metrics["pangu.drain_bytes_per_s"] == pytest.approx(10e6, rel=0.03)
    assert "The drain took" in format_utilisation(result)
    cut = run(model, *settings, "duration=45s")
    assert find_activity(cut, "drain").summary == "The drain was unfinished after 30 s and moved 200 MB."
    assert find_activity(cut, "drain").bytes_per_s == pytest.approx(200e6 / 30, rel=1e-3)
    assert build_timeline(cut.tables).periods[-1].end_s is None


@pytest.mark.parametrize("placement", ["crush", "random"])
def test_the_repair_delay_of_a_chunk_whose_move_is_aborted_starts_at_its_loss(placement):
    """The moves start at 15 s and take 100 s each. The disks that they empty fail at 60 s."""
    settings = f"pangu.placement={placement}", "pangu.repair={delay: 200s, delays_last_copy: true, rate: 1MB/s}"
    fault = "faults=[{kind: disk-fail, at: 60s, target: {disk: [r2/m0/d0, r2/m1/d0], mode: all}}]"
    result = run("batched", *settings, fault)
    assert result.tables.read_column("pangu.repair", "started_s").min() == pytest.approx(60 + 200)


@both_models
def test_groups_that_move_after_a_loss_are_no_rebalancing(model):
    settings = (
        "operations=[]",
        "pangu.rebalance=none",
        "cluster.machine.disks=2",
        "pangu.placement={kind: crush, groups: 128}",
        "pangu.redundancy=rs-4-3",
        "pangu.spread={machine: 1}",
        "pangu.chunk_size=10MB",
        "pangu.dataset={bytes: 2GB, file_size: 40MB}",
        "duration=5m",
        "pangu.heartbeat.timeout=10s",
    )
    loss = "faults=[{{kind: machine-loss, at: 10s, replace_after: {}, target: {{machine: r2/m2}}}}]"
    lost = run(model, *settings, loss.format("null"))
    assert lost.metrics["pangu.balance_moved_bytes"] > 0
    assert "pangu.balancing_s" not in lost.metrics
    assert run(model, *settings, loss.format("2m")).metrics["pangu.balancing_s"] > 0
