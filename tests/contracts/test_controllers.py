"""Balancing, ties, autoscaling, rollout gates and retries, against values worked out by hand."""

from collections import Counter
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.dayu.gates import Soak
from feitian_sim.dayu.messages import ProcessState
from feitian_sim.fuxi.scheduler.machine_choice.policy import draw_machine
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.scenario.load import load, load_text
from feitian_sim.scenario.platform.wiring import RunResult, build
from feitian_sim.services.ace.config import ScaleConfig
from feitian_sim.services.ace.control.autoscaler import Autoscaler, Load
from tests.support.paths import TEST_DATA

MODELS = TEST_DATA / "models"


def run(case: str, *overrides: str) -> RunResult:
    return build(load(MODELS / f"{case}.yaml", overrides)).run()


def facts(result: RunResult, kind: str, **values: Any) -> list[dict[str, Any]]:
    columns = select_rows(result.tables.columns(kind), **values)
    return [dict(zip(columns, row, strict=True)) for row in zip(*(c.tolist() for c in columns.values()), strict=True)]


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize("rate_mb", [1.0, 2.2])
def test_a_slow_balancer_moves_at_its_bandwidth(model: str, rate_mb: float) -> None:
    """Two new servers each receive at the full rate for 3,540 s: 7.1 GB at 1 MB/s, 15.6 GB at 2.2 MB/s."""
    result = run("slow-balancer-moves-nothing", f"pangu.model={model}", f"pangu.rebalance.bandwidth={rate_mb}MB/s")
    bound = 2 * rate_mb * 1e6 * 3540
    assert 0.85 * bound <= result.metrics["pangu.balance_moved_bytes"] <= bound


@pytest.mark.slow
@pytest.mark.parametrize("policy", ["best-fit", "worst-fit", "dot-product", "fragmentation", "random"])
def test_the_order_of_a_host_list_does_not_change_the_packing(policy: str, tmp_path: Path) -> None:
    """The same hosts in reverse order are the same cluster, so every metric is equal."""
    hosts = [f"{cores * 1000},{(48 - cores) * 2048},0," for cores in (12, 24, 36) for _ in range(4)]
    requests = [f"vm{n},0,b{n},{1 + n % 7},{1 + n * 5 % 13},0,0,1" for n in range(90)]
    header = "vm_id,arrive_s,request_batch,vcpus,memory_gb,life_lo_s,life_hi_s,censored"
    (tmp_path / "trace.csv").write_text("\n".join([header, *requests]), encoding="utf-8")
    text = f"""
name: packing
duration: 1s
cluster: {{racks: 1, machines_per_rack: 1}}
load: [{{kind: instance-packing, format: azure-vm, file: trace.csv, hosts: hosts.csv, policy: {policy}}}]
"""
    packed = []
    for order in (hosts, hosts[::-1]):
        lines = ["sn,cpu_milli,memory_mib,gpu,model", *(f"node-{n},{host}" for n, host in enumerate(order))]
        (tmp_path / "hosts.csv").write_text("\n".join(lines), encoding="utf-8")
        metrics = build(load_text(text, tmp_path)).run().metrics
        packed.append({name: value for name, value in metrics.items() if name.startswith("ecs.packing_")})
    assert packed[0]["ecs.packing_placed_count"] > 0
    assert packed[0] == packed[1]


def test_a_machine_behind_full_ones_is_not_drawn_more_often() -> None:
    """Three candidates get 1,000 of 3,000 draws each, with a standard deviation of 26."""
    stream = Simulation(seed=1).stream("choice")
    counts = Counter(draw_machine(1 | 2 | 1 << 90, stream) for _ in range(3000))
    assert counts == pytest.approx({0: 1000, 1: 1000, 90: 1000}, abs=100)


@pytest.mark.release
def test_the_autoscaler_is_stable_under_constant_load() -> None:
    """5.4 busy cores need 4.5 instances. Noise adds one or two; the highest recommendation of 5 minutes keeps them."""
    result = run("ace-autoscaler-flaps")
    changes = facts(result, "ace.scaled")
    assert len(changes) <= 3
    assert all(change["after"] >= 5 for change in changes)
    assert not [page for page in facts(result, "ace.page") if page["error"]]


def test_scale_in_goes_to_the_highest_recommendation_of_the_window() -> None:
    """The initial 8 expires at 300 s, the 6 of 100 s at 400 s. After a gap in the reports the window starts again."""
    scaler, present, history = Autoscaler(ScaleConfig(min=1, max=9, requests="1/s")), 8, {}
    for time_s in (*range(0, 410, 10), *range(1000, 1310, 10)):
        demand = 6 if time_s == 100 else 3 if time_s < 1000 else 1
        present = history[time_s] = scaler.wanted(time_s * SECOND, present, Load(present, 0, demand, 0))
    assert [history[time_s] for time_s in (0, 290, 300, 390, 400, 1000, 1290, 1300)] == [8, 8, 6, 6, 3, 3, 3, 1]


def warnings(*overrides: str) -> str:
    return "\n".join(map(str, load(MODELS / "dayu-blind-gates.yaml", overrides).warnings))


@pytest.mark.release
def test_blind_gates_are_reported_and_the_damage_is_counted() -> None:
    """All 4 x 2 machines run a chunk server, and no gate stops the release."""
    assert "shennong.rules" in warnings()
    assert run("dayu-blind-gates").metrics["dayu.bad_version_machines_count"] == 8


@pytest.mark.parametrize(
    ("rule", "expected"),
    [
        ("metric: process.failed_answers_ratio", ""),
        ("metric: disk.used_ratio", "no gate can see"),
        ("metric: process.failed_answers_ratio, where: nuwa.server", "no gate can see"),
        ("metric: process.failed_answers_ratio, group: rack", "no gate can see"),
        ("metric: process.failed_answers_ratio, for: 10m", "raise dayu.strategy.canary_duration"),
    ],
)
def test_a_rule_that_cannot_stop_the_release_is_reported(rule: str, expected: str) -> None:
    found = warnings(f"shennong={{rules: [{{name: errs, kind: threshold, above: 5%, {rule}}}]}}")
    assert expected in found if expected else not found


def canaries(result: RunResult) -> list[str]:
    batches = facts(result, "dayu.batch_started", role="pangu.chunkserver", is_rollback=False)
    assert all(batch["is_canary"] for batch in batches), "the bad version got past its canaries"
    assert not [
        gate for gate in facts(result, "dayu.gate_evaluated", verdict="go") if gate["place"] >= batches[0]["place"]
    ]
    return [batch["machines"] for batch in batches]


@pytest.mark.release
def test_a_dead_machine_is_not_the_canary() -> None:
    """A live canary fails half of its calls, so the release reaches the three masters and one chunk server."""
    result = run("dayu-dead-canary")
    (canary,) = canaries(result)
    assert canary != "r3/m0"
    masters = {batch["machines"] for batch in facts(result, "dayu.batch_started", role="pangu.master")}
    (end,) = facts(result, "dayu.rollout_ended")
    assert (end["outcome"], end["machines_affected"]) == ("rolled-back", len({*masters, canary}))


SHORT = (
    "duration=5m",
    "dayu.strategy={canary_duration: 1m, soak: 1s}",
    "dayu.node_timeout=20s",
    "dayu.commands[0].at=5s",
)


@pytest.mark.slow
def test_a_canary_that_dies_during_its_soak_is_replaced() -> None:
    """The masters take a little over a minute. The canary dies before the first load could show its defect."""
    result = run("dayu-dead-canary", *SHORT, "faults[0].at=110s", "load[0].start=2m")
    first, second = canaries(result)
    assert (first, second != first) == ("r3/m0", True)
    assert [end["outcome"] for end in facts(result, "dayu.rollout_ended")] == ["rolled-back"]


@pytest.mark.slow
def test_the_gate_of_an_unmonitored_canary_stays_closed() -> None:
    fault = "faults=[{kind: process-pause, at: 70s, duration: 1h, target: {role: shennong.agent, mode: all}}]"
    result = run("dayu-dead-canary", *SHORT, fault, "duration=10m", "load[0].start=2m")
    assert canaries(result) == ["r3/m0"]
    assert "Shennong receives no samples" in "\n".join(result.warnings)


def test_an_interruption_restarts_the_soak_and_three_fail_it() -> None:
    """A restart at 40 s moves the end of a soak of 60 s to 100 s."""
    soak = Soak(["m"], 60, 30, now_ns=0)
    states = [soak.observe(now, {"m": ProcessState(True, False, 40)}, ()).state for now in (50, 60, 99, 100)]
    assert states == ["pending", "pending", "pending", "healthy"]
    soak = Soak(["m"], 60, 30, now_ns=0)
    states = [soak.observe(now, {"m": ProcessState(True, False, now - 1)}, ()).state for now in (10, 20, 30)]
    assert states == ["pending", "pending", "failed"]


@pytest.mark.slow
def test_a_worker_without_a_lease_gets_one_hold_per_renewal() -> None:
    """Two workers that renew at most once a second for 45 s get fewer than 90 calls."""
    (totals,) = facts(run("hold-storm"), "kuafu.method", method="fuxi.Hold")
    assert totals["calls"] < 90
