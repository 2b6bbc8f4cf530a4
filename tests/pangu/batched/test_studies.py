"""Studies in the batched model: the survey, layouts that runs share, and the suggestion to use the model."""

import json
from collections import Counter
from contextlib import closing
from dataclasses import replace
from itertools import combinations
from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.compare.comparison import Comparison
from feitian_sim.experiments.compare.document import build_document
from feitian_sim.experiments.runs.executors import InProcessEngine, choose_next_task
from feitian_sim.experiments.studies.study import build_study
from feitian_sim.pangu.redundancy.reed_solomon import Punctured
from feitian_sim.pangu.risk.domain_losses import assess_domain_losses
from feitian_sim.report.commands.compare import describe_comparison
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform import layouts as placing
from feitian_sim.scenario.platform.wiring import build
from tests.support.studies import compare

CLUSTER = {"racks": 6, "machines_per_rack": 3, "machine": {"disks": 2, "disk": {"capacity": "10GB"}}}
LOSS = {"kind": "machine-loss", "at": "1m", "target": {"role": "pangu.chunkserver", "mode": "one"}}
SURVEYS = ("pangu.layout_surveyed", "pangu.burst_surveyed")


def text(pangu: dict[str, Any], **more: Any) -> str:
    dataset = {"bytes": "70GB", "file_size": "100MB"}
    own = {"model": "batched", "dataset": dataset, "survey": {"bursts": [4, 9]}, **pangu}
    return json.dumps({"name": "t", "duration": "1h", "sample_every": "20m", "cluster": CLUSTER, "pangu": own, **more})


def loaded(pangu: dict[str, Any], **more: Any) -> Loaded:
    return load_text(text(pangu, **more), Path())


def surveyed(scenario: Loaded, run: int = 0) -> list[dict[str, list[Any]]]:
    facts = build(scenario, run).facts
    assert facts is not None
    return [{name: column.tolist() for name, column in facts.view_columns(kind).items()} for kind in SURVEYS]


@pytest.fixture
def layouts(monkeypatch: pytest.MonkeyPatch) -> list[int]:
    """The runs whose random streams have placed a dataset."""
    placing.release_layout()
    runs, laid_out = [], placing.lay_out_table
    monkeypatch.setattr(placing, "lay_out_table", lambda sim, *more: runs.append(sim.run_number) or laid_out(sim, *more))
    return runs


def draw_cluster(random: np.random.Generator) -> dict[str, Any]:
    """Return two kinds of machines, with different numbers and sizes of disks."""
    kinds = []
    for name in ("old", "new"):
        machine = {"disks": int(random.integers(2, 5)), "disk": {"capacity": f"{random.integers(20, 40)}GB"}}
        kinds.append({"name": name, "racks": 4, "machine": machine})
    return {"racks": 8, "machines_per_rack": int(random.integers(2, 4)), "machines": kinds}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("seed", "placement", "redundancy"),
    [(1, "hdfs", "replicas-3"), (2, "crush", "replicas-3"), (3, "rack-spread", "rs-4-2"), (4, "random", "lrc-4-2-1")],
)
def test_both_models_give_the_same_survey(seed, placement, redundancy):
    random = np.random.default_rng(seed)
    policy = {"kind": "crush", "groups": 64} if placement == "crush" else placement
    pangu = {"placement": policy, "redundancy": redundancy, "survey": {"bursts": [4]}}
    more = {"seed": seed, "cluster": draw_cluster(random), "duration": "2s", "sample_every": "1s"}
    expected = surveyed(loaded({**pangu, "model": "explicit"}, **more))
    assert expected[0]["copysets"][0] > 0
    assert surveyed(loaded(pangu, **more)) == expected


def test_merging_equal_rows_of_domains_keeps_the_counts_of_losses():
    rows, domain = np.random.default_rng(1).integers(0, 12, (40_000, 3)), np.arange(12) // 2
    held = Counter(frozenset(row) for row in domain[rows].tolist())
    lost = [sum(count for some, count in held.items() if some <= set(pair)) for pair in combinations(range(6), 2)]
    tolerated, one, two = assess_domain_losses(rows, Punctured(3, 2), domain, 6)
    assert (tolerated, two.expected_chunks) == (0, sum(lost) / 15)
    assert one.expected_chunks == sum(count for some, count in held.items() if len(some) == 1) / 6


@pytest.mark.slow
def test_a_shared_layout_is_built_once_and_no_digest_depends_on_the_order_of_runs(layouts):
    def digests(*runs: int, shares: bool = True) -> dict[int, str]:
        scenario = loaded({"share_layout": shares, "placement": "crush"}, runs=3, faults=[LOSS])
        return {run: build(scenario, run).run().digest for run in runs}

    in_order = digests(0, 1, 2)
    assert (layouts, placing._kept) == ([0], {})
    assert len(set(in_order.values())) == 3
    assert digests(1, 0, 2) == digests(2, 1) | digests(0) == in_order
    own = digests(0, 1, shares=False)
    assert own[0] == in_order[0]
    assert own[1] != in_order[1]


@pytest.mark.slow
def test_a_comparison_says_that_runs_share_a_layout_and_gives_no_interval_for_its_survey(tmp_path, layouts):
    path = tmp_path / "t.yaml"
    path.write_text(text({"share_layout": True}, runs=3, faults=[LOSS], sweep={"pangu.placement": ["hdfs", "copyset"]}))
    found = compare(path, output=tmp_path).details.comparison
    assert layouts == [0, 0]
    method = build_document(found, {}, only_goals=True)["method"]
    assert "The runs of each variant share one layout and survey" in method[-1]
    assert found.cell("pangu.burst_loss_ratio", "copyset").estimate.interval is None
    assert found.cell("pangu.time_at_risk_s", "copyset").estimate.interval is not None
    assert found.cell("pangu.burst_loss_ratio", "copyset").difference.is_within_chance is None


def test_the_difference_between_two_single_surveys_is_marked_as_untested():
    name = "pangu.burst_loss_ratio"
    runs = {label: {run: {name: value} for run in range(3)} for label, value in (("a", 0.99), ("b", 0.9), ("c", 0.7))}
    found = Comparison(tuple(runs), "a", runs, {}, sharing_layout=tuple(runs))
    table, legend, *_ = describe_comparison(build_document(replace(found, show=(name,)), {})).sections
    assert [str(cell)[0] == "?" for cell in table.value_rows[0].cells[1:]] == [False, True, True]
    assert "rests on one layout" in " ".join(legend.sentences)


@pytest.mark.parametrize(("shares", "expected"), [(True, [0, 2, 1, 3, 4, 5]), (False, [0, 1, 2, 3, 4, 5])])
def test_a_process_keeps_to_the_variant_whose_layout_it_has(tmp_path, shares, expected):
    path = tmp_path / "t.yaml"
    path.write_text(text({"share_layout": shares}, runs=2, sweep={"pangu.placement": ["hdfs", "copyset", "random"]}))
    tasks = dict(enumerate(build_study("compare", path, (), {}, None, None, ()).create_tasks(tmp_path)))
    waiting, last, order = list(tasks), ["", ""], []
    for slot in (0, 1) * 3:
        order.append(choose_next_task(tasks, waiting, last, slot))
        waiting.remove(order[-1])
        last[slot] = tasks[order[-1]].layout_key
    assert order == expected


@pytest.mark.slow
def test_the_incidents_of_a_policy_share_its_layout_and_have_the_digests_of_single_runs(tmp_path, layouts):
    path = tmp_path / "t.yaml"
    sweep = {"faults": [[LOSS], [{**LOSS, "kind": "disk-fail"}]], "pangu.placement": ["hdfs", "copyset"]}
    path.write_text(text({"max_pieces": 1400, "survey": {"bursts": [3]}}, runs=2, sweep=sweep))
    study = build_study("sweep", path, (), {}, None, None, ())
    tasks = dict(enumerate(replace(task, may_refine=False) for task in study.create_tasks(tmp_path)))
    with closing(InProcessEngine()) as engine:
        records = dict(engine.run_tasks(tasks))
    assert (layouts, placing._kept) == ([0, 1] * 2, {})
    for number in (5, 6):
        alone = replace(tasks[number], layout_key="", folder=tasks[number].folder.with_name("alone")).execute()
        assert (alone.digest, alone.metrics) == (records[number].digest, records[number].metrics)


def reads(rate: str) -> list[dict[str, Any]]:
    return [{"kind": "read", "read_size": "4KiB", "arrival": {"kind": "poisson", "rate": rate}}]


BIG = {"racks": 6, "machines_per_rack": 20, "machine": {"disks": 12}}
RACK = {**LOSS, "target": {"rack": "r1", "mode": "all"}}


@pytest.mark.parametrize(
    ("pangu", "more", "minutes"),
    [
        # 3,600 s x 2,000 reads x 0.15 ms are 18 minutes.
        ({}, {"load": reads("2000/s")}, 20),
        ({}, {"load": reads("200/s")}, None),
        ({}, {"load": reads("200/s"), "runs": 10, "sweep": {"pangu.placement": ["hdfs", "random"]}}, 40),
        # A sixth of 3 x 400 TB / 64 MiB are 3 million repairs of 0.6 ms.
        ({"dataset": {"bytes": "400TB"}}, {"cluster": BIG, "faults": [RACK], "duration": "1d"}, 30),
        ({"model": "batched"}, {"load": reads("2000/s")}, None),
        ({"hot": {}}, {"load": reads("2000/s")}, None),
        ({}, {"load": [*reads("2000/s"), {"kind": "read", "clients": 2}]}, 20),
    ],
)
def test_lint_suggests_the_batched_model_for_slow_scenarios_that_it_can_run(pangu, more, minutes):
    found = [str(warning) for warning in loaded({"model": "explicit", **pangu}, **more).warnings]
    suggested = [warning for warning in found if "set pangu.model: batched" in warning]
    assert [f"about {minutes} CPU minutes" in warning for warning in suggested] == [True] * (minutes is not None)


@pytest.mark.slow
def test_the_first_copies_of_a_wide_code_do_not_choke_the_uplinks():
    # Reads take a third of each uplink, and 228 repairs of 50 MB/s a tenth. Most reads need one access of 19.7 ms.
    cluster = {"racks": 20, "machines_per_rack": 10, "network": {"kind": "tree", "oversubscription": 2}}
    cluster |= {"machine": {"disks": 12}, "clients": {"machines": 100}}
    pangu = {"redundancy": "rs-10-4", "placement": "rack-spread", "dataset": {"bytes": "2TB"}, "survey": None}
    pangu |= {"heartbeat": {"timeout": "2m"}, "request_budget": 300_000}
    load = {**reads("40000/s")[0], "read_size": "1MiB", "max_in_flight": 1_000_000}
    scenario = loaded(pangu, cluster=cluster, load=[load], faults=[RACK], duration="7m", sample_every="1m")
    assert build(scenario).run().metrics["pangu.repair_read_latency_s.p50"] < 0.03
