"""Fixed scenarios pass all oracles, and each oracle finds a planted fault."""

import itertools
import json
from dataclasses import replace
from pathlib import Path

import numpy as np
import pytest
from ruamel.yaml import YAML

from feitian_sim.experiments import bottleneck
from feitian_sim.fuxi.batched.cell import BatchedFuxi
from feitian_sim.hardware.network.topology import Topology
from feitian_sim.hardware.utilization import Utilization
from feitian_sim.kernel.measures.shortfall import Shortfall
from feitian_sim.pangu.batched.loads.requests import Requests
from feitian_sim.pangu.batched.shortfalls import REPAIR_METRICS
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.wiring import ActiveMaster
from feitian_sim.scenario.platform.batched import BatchedRuns
from tests.support import busiest_resource
from tests.support.pangu.copy_scenarios import DRAIN, REPLACEMENT
from tests.support.timing import HANG_TIMEOUT_S
from tests.tools.accuracy import agreement, campaign, metamorphic, samples
from tests.tools.accuracy.bounds import find_overload
from tests.tools.accuracy.campaign import evaluate
from tests.tools.accuracy.scenarios import SERVICES, draw
from tests.tools.accuracy.trial import Trial, evaluate_pairs
from tests.tools.campaign import locate_log
from tests.tools.fuzz.campaign import read_finding

FINDINGS = Path(__file__).with_name("findings")
READS = """
name: reads
duration: 1300ms
warmup: 1100ms
sample_every: 50ms
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 2, disk: ssd-1tb}, network: {kind: tree, uplink: 500Mbit/s}}
pangu: {dataset: {bytes: 8GiB}}
load: [{kind: read, class: online, read_size: 128KiB, clients: 4, start: 1s}]
"""


def trial_of(text: str) -> Trial:
    return Trial(YAML(typ="safe").load(text))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "oracle"),
    [
        ("visits-after-a-stop", "lengthening"),
        ("warmup-without-the-zones", "batched-model"),
        ("repairs-to-a-server-without-disks", "batched-model"),
        ("unweighted-progress", "figures"),
        ("repairs-in-lockstep", "batched-model"),
        ("clients-on-narrow-uplinks", "batched-model"),
        ("plans-that-end-by-chance", "weighted-rows"),
        ("reads-behind-small-copies", "weighted-rows"),
        ("first-requests", "batched-model"),
        ("append-at-the-end-of-a-lease", "metrics"),
        ("regular-answers", "figures"),
        ("first-leader-registers-again", "metrics"),
        ("rebuilds-in-lockstep", "weighted-rows"),
        ("lookups-at-a-cold-start", "batched-model"),
        ("rate-after-a-long-start", "healthy-start"),
        ("median-behind-a-backlog", "request-windows"),
    ],
)
def test_a_finding_stays_fixed(name, oracle):
    assert evaluate(trial_of((FINDINGS / f"{name}.yaml").read_text()), [oracle]) == {}


@pytest.mark.slow
def test_drawn_scenarios_are_valid_repeatable_and_cover_every_service():
    scenarios = [draw(7, number) for number in range(68)]
    assert {Trial(scenario).scenario.name for scenario in scenarios} > set(SERVICES)
    assert scenarios[0] == draw(7, 0) != draw(8, 0)


@pytest.mark.parametrize(
    ("values", "status"),
    [
        ([1.1], "agrees"),
        ([2, 2], "noisy"),
        ([1.3, 1.31, 1.29], "differs"),
        ([3, 0.9, 1], "noisy"),
        ([1.3, 1.4, 1.35], "noisy"),
        ([1.3, 1.4, 1.35, 1.2, 1.5, 1.1], "differs"),
        ([1.3, 0.9], "agrees"),
    ],
)
def test_a_difference_is_reported_only_if_more_seeds_confirm_it(values, status):
    assert evaluate_pairs("p50", "reads", [(1, value) for value in values], 0.15).status == status


def test_an_overload_is_found_in_one_interval_although_the_total_fits():
    assert find_overload([0, 1, 2, 3], {(1, 1): 1.5}) == "did 1.500 s of work from 1.000 s to 2.000 s"
    assert not find_overload([0, 1, 2, 3], {(0, 1): 1.5})
    assert find_overload([0, 1, 2, 3], {(0, 1): 1.5, (1, 1): 0.8})


@pytest.mark.slow
@pytest.mark.parametrize("traffic_class", ["online", "normal"])
def test_a_route_that_skips_the_uplinks_is_found(monkeypatch, traffic_class):
    route = Topology.route
    monkeypatch.setattr(Topology, "route", lambda *ends: route(*ends)[:1] + route(*ends)[-1:])
    findings = evaluate(trial_of(READS.replace("online", traffic_class)), ["capacity"])
    assert list(findings) == ["capacity: uplink exceeds its capacity"]


@pytest.mark.slow
def test_idle_time_that_dilutes_the_bottleneck_is_found(monkeypatch):
    assert not evaluate(trial_of(READS), ["lengthening"])
    monkeypatch.setattr(Utilization, "follow", lambda *_: None)
    assert "lengthening: idle time changes hardware.busiest_uplink_ratio" in evaluate(trial_of(READS), ["lengthening"])


@pytest.mark.slow
def test_a_latency_that_leaves_out_a_wait_breaks_littles_law():
    trial = trial_of(READS)
    assert not evaluate(trial, ["littles-law"])
    trial.run().metrics["pangu.read_latency_s.mean"] *= 0.8
    assert list(evaluate(trial, ["littles-law"])) == ["littles-law: Little's law does not hold"]


@pytest.mark.slow
def test_a_wrong_limit_line_is_found(monkeypatch):
    assert not evaluate(trial_of(READS), ["limit"])
    monkeypatch.setattr(
        busiest_resource, "load_bottleneck", lambda *_: bottleneck.Bottleneck("CPU", 1, "cluster.machine.cores")
    )
    assert list(evaluate(trial_of(READS), ["limit"])) == ["limit: cluster.machine.cores does not limit load"]


@pytest.mark.release
def test_a_drain_of_one_disk_at_a_time_is_found(monkeypatch):
    def by_disk(table, server):
        return np.concatenate([table.on_disk(disk) for disk in table.get_server_disks(server)])

    monkeypatch.setattr(GroupTable, "list_piece_groups", by_disk)
    findings = evaluate(trial_of(DRAIN.replace("4TB", "1TB")), ["batched-model", "progress"])
    assert "batched-model: duration of pangu.drain_s.max differs" in findings
    assert "progress: drain is slower than any limit in the batched model" in findings


JOBS = """
name: jobs
duration: 3m
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 8}}
fuxi: {}
load:
  - {kind: fuxi-jobs, start: 10s, clients: 1, limit: 1, jobs: [{name: j, tasks: {t: {instances: 4, time: 20s}}}]}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("instances", "oracle", "start_s"), [(4, "batched-Fuxi", 1.5), (80, "batched-Fuxi-under-stress", 8)]
)
def test_slow_workers_in_the_batched_fuxi_are_found(monkeypatch, instances, oracle, start_s):
    """Workers start in 0.5 s. One second more is 5 % of the job that fits; 7.5 s are 18 % of the one that does not."""
    text = JOBS.replace("instances: 4", f"instances: {instances}")
    oracles = ["batched-Fuxi", "batched-Fuxi-under-stress"]
    assert not evaluate(trial_of(text), oracles)
    monkeypatch.setattr(BatchedFuxi, "draw_start_ns", lambda *_: int(start_s * 1e9))
    assert set(evaluate(trial_of(text), oracles)) == {
        f"{oracle}: {statistic} completion time of jobs differs" for statistic in ("mean", "p50", "p95")
    }


@pytest.mark.slow
def test_a_cost_that_rises_for_less_data_is_found(monkeypatch):
    trial = trial_of(REPLACEMENT.replace("pangu: {", "pangu: {model: batched, "))
    monkeypatch.setattr(metamorphic, "simulate", lambda _: replace(trial.run(), cpu_s=1e6))
    assert list(evaluate(trial, ["cost"])) == ["cost: less data costs more"]


@pytest.mark.slow
def test_a_campaign_writes_and_shrinks_a_finding(monkeypatch, tmp_path, capsys):
    scenario = trial_of(REPLACEMENT.replace("15GB", "1GB").replace("10m", "3m") + "description: not needed").data
    monkeypatch.setattr(ActiveMaster, "_schedule_report", lambda *_: None)
    monkeypatch.setattr(campaign, "draw", lambda *_: scenario)
    monkeypatch.setattr(campaign, "run_campaign", lambda _options, run, **_: [run(0) | {"number": 0, "cpu_s": 0}])
    cpu_limit = campaign._cpu_limit
    monkeypatch.setattr(campaign, "_cpu_limit", lambda _: cpu_limit(HANG_TIMEOUT_S))
    # Each attempt to shrink takes a second.
    monkeypatch.setattr("tests.tools.fuzz.shrinking.process_time", itertools.count().__next__)
    options = ["-n", "1", "--oracle", "progress", "elided-heartbeats", "--shrink-seconds", "2", "-o", str(tmp_path)]
    assert campaign.main(options) == 1
    assert "elided-heartbeats: duration of pangu.restore_after_detection_s differs" in capsys.readouterr().out
    assert "description" not in read_finding(tmp_path / "seed-1-0.shrunk.yaml").scenario
    assert campaign.main(["--replay", str(tmp_path / "seed-1-0.shrunk.yaml"), "--oracle", "progress"]) == 1


@pytest.mark.slow
def test_a_campaign_resumes_from_its_log_and_generates_the_table(tmp_path, capsys):
    comparisons = {"batched model": [["p50", "reads", 1.0, 1.1, 1, "agrees"], ["p50", "reads", 1, 9, 1, "overloaded"]]}
    record = {"number": 0, "family": "requests", "cause": "", "findings": {}, "comparisons": comparisons, "cpu_s": 60}
    locate_log(tmp_path, seed=1).write_text(json.dumps(record) + "\n")
    assert campaign.main(["-n", "1", "-o", str(tmp_path)]) == 0
    assert "2 comparisons: 1 agrees, 1 overloaded" in capsys.readouterr().out
    page = tmp_path / "page.md"
    page.write_text(agreement.PAGE.read_text())
    agreement.write_table([record], 1, page)
    assert "| batched model against explicit model | p50 | 15 % | 1 | +10 | +10 to +10 % | 0 | 0 |" in page.read_text()


def test_a_replay_follows_extends_and_rejects_an_empty_folder(tmp_path, capsys):
    with pytest.raises(SystemExit):
        campaign.main(["--replay", str(tmp_path)])
    assert "has no file" in capsys.readouterr().err
    (tmp_path / "base.yaml").write_text(READS)
    (tmp_path / "mine.yaml").write_text("extends: base.yaml\nname: mine")
    assert campaign.main(["--replay", str(tmp_path / "mine.yaml"), "--oracle", "mixes"]) == 0


@pytest.mark.slow
def test_repair_behind_narrow_uplinks_stays_even_among_its_targets():
    """The one target beside the lost server is faster, and took the free slots of the two in the zone's other rack."""
    trial = trial_of("""
name: narrow
seed: 284
duration: 15m
cluster:
  racks: 6
  machines_per_rack: 2
  machine: {disks: 4, nic: 1Gbit/s}
  network: {kind: tree, uplink: 500Mbit/s}
  zones: 3
pangu: {chunk_size: 256MiB, heartbeat: {timeout: 30s}, dataset: {bytes: 102GiB, file_size: 3GiB}}
faults: [{kind: machine-loss, at: 20s, target: {machine: r5/m1}}]
""")
    assert evaluate(trial, ["batched-model"]) == {}


CLOSED_LOAD = """
name: closed
duration: 12s
sample_every: 1s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 2, disk: nvme-8tb, nic: 100Gbit/s}, clients: {machines: 4}}
pangu: {model: batched, request_budget: 4000, dataset: {bytes: 10GB}}
load: [{kind: read, read_size: 4MiB, clients: 12}]
faults: [{kind: disk-slow, at: 3s, factor: 50, target: {disk: r1/m0/d1}}]
"""


@pytest.mark.slow
def test_an_answer_that_depends_on_the_request_budget_is_found(monkeypatch):
    assert not evaluate(trial_of(CLOSED_LOAD), ["sample-sizes"])
    # The first second spends the budget, and the run does not notice.
    monkeypatch.setattr(Requests, "_choose_first_segment_ns", lambda _: 10**9)
    monkeypatch.setattr(Requests, "_has_transient", lambda *_: False)
    monkeypatch.setattr(Requests, "find_shortfalls", lambda *_: ())
    monkeypatch.setattr("feitian_sim.pangu.batched.loads.requests._MAX_OVERRUN", 10**9)
    assert any("four times pangu.request_budget" in cause for cause in evaluate(trial_of(CLOSED_LOAD), ["sample-sizes"]))


@pytest.mark.slow
def test_a_withheld_metric_is_no_quantity_and_is_counted(monkeypatch):
    shortfall = Shortfall(key="", reason="planted", metrics=f"{REPAIR_METRICS} pangu.chunks_lost")
    monkeypatch.setattr(BatchedRuns, "find_shortfalls", lambda *_: [shortfall])
    trial = trial_of(REPLACEMENT.replace("pangu: {", "pangu: {model: batched, "))
    assert ("outcome", "pangu.chunks_lost") not in trial.run().quantities
    assert trial.run().withholds("throughput", "bytes repaired")
    assert samples.find_sampling_outcome(trial) == "withheld"
