"""A layout is built once for the runs that start from it, and no state of a plug-in passes through it between runs."""

import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.repairs.clients import measure_clients
from feitian_sim.experiments.runs.run_folder import read_record
from feitian_sim.pangu.placement.cluster_map import ClusterMap
from feitian_sim.scenario import build, load
from feitian_sim.scenario.platform import layouts
from tests.support.assumptions import choose_assumptions

SCENARIO = """
name: kept
duration: 10m
sample_every: 2m
cluster: {racks: 5, machines_per_rack: 2, machine: {disks: 2, disk: {capacity: 1GB}}}
pangu: {model: batched, dataset: {bytes: 2GB, file_size: 64MiB}, heartbeat: {timeout: 20s}}
faults: [{kind: machine-loss, at: 1s, target: {machine: r3/m0}}]
"""
#: Each choice depends on all earlier ones, which the policy counts in every kind of place.
POLICY = """
import enum
from functools import cache
import kept_helper
from feitian_sim.kernel.components import get_shared
from feitian_sim.kernel.measures.plugin_metrics import record_metric
from feitian_sim.pangu.placement.policy import DistinctRacksPlacement, free_servers, on_other_domains

CHOICES = []

class Phase(enum.Enum):
    PLACING = 1

class Tally:
    count = 0

@cache
def cached(): return []

class Stateful(DistinctRacksPlacement):
    has_fixed_groups = False
    _own: list = []

    def prepare(self, view, replicas, stream):
        global phase
        phase = Phase.PLACING
        self._alias = CHOICES
        Tally.first = Tally()
        record_metric("prepared_count")
        {prepare}

    def next_server(self, view, chosen, stream, writer, exclude, size_bytes, relaxed, default=[]):
        assert phase is Phase.PLACING and type(Tally.first) is Tally
        places = [self._own, self._alias, CHOICES, kept_helper.SEEN, default, {place}]
        places.append(get_shared().setdefault("seen", []))
        Tally.count += 1
        for place in places:
            place.append(1)
        free = free_servers(view, chosen, exclude, size_bytes)
        free = on_other_domains(view, free, chosen, view.rack, "racks", relaxed)
        return int(free[hash((Tally.count, *map(len, places))) % len(free)])
"""
OWN = "pangu.placement=policy.py:Stateful"


def write_scenario(folder: Path, prepare: str = "", place: str = "") -> Path:
    (folder / "policy.py").write_text(POLICY.format(prepare=prepare, place=place))
    (folder / "kept_helper.py").write_text("SEEN = []\n")
    (folder / "kept.yaml").write_text(SCENARIO)
    return folder / "kept.yaml"


@pytest.fixture
def calls(monkeypatch: pytest.MonkeyPatch) -> Iterator[Counter[str]]:
    """The number of layouts, of surveys, and of cluster maps for each number of servers."""
    counts: Counter[str] = Counter()

    def count(holder: Any, name: str, label: Any = None) -> None:
        original = getattr(holder, name)

        def counted(*arguments: Any, **keywords: Any) -> Any:
            counts[label(*arguments) if label else name] += 1
            return original(*arguments, **keywords)

        monkeypatch.setattr(holder, name, counted)

    count(layouts, "lay_out_table")
    count(layouts, "survey_layout")
    count(ClusterMap, "hash_all", lambda _, members: f"map of {members.sum()}")
    layouts.release_layout()
    yield counts
    layouts.release_layout()


@pytest.mark.slow
@pytest.mark.parametrize(
    ("prepare", "place", "layout_count"),
    [
        ("", "", 1),
        # State that cannot be copied.
        ("", "cached()", 3),
        ("self._next = lambda: CHOICES", "self._next().copy()", 3),
    ],
)
def test_a_run_on_a_kept_layout_equals_that_run_alone(prepare, place, layout_count, tmp_path, calls, monkeypatch):
    def survey_one_chunk(sim, layout, *_):
        layout.policy.place(layout.view, 3, sim.stream("survey"))
        return ()

    monkeypatch.setattr(layouts, "survey_layout", survey_one_chunk)
    path = write_scenario(tmp_path, prepare, place)
    other_loss = "faults=[{kind: machine-loss, at: 1s, target: {machine: r1/m1}}]"
    points = [load(path, [OWN]), load(path, [OWN, other_loss, "pangu.survey={bursts: [3]}"])]
    alone = [build(point).run(may_refine=False) for point in points]
    assert all(result.metrics["pangu.replicas_repaired_count"] for result in alone)
    calls.clear()
    for number in (1, 0, 1):
        kept = build(replace(points[number], reuses_layout=True)).run(may_refine=False)
        assert kept.digest == alone[number].digest
        assert kept.metrics["plugin.prepared_count.sum"] == 1
    assert calls["lay_out_table"] == layout_count
    # The copy lacks nothing: the same run on the very objects that have placed the dataset.
    monkeypatch.setattr(layouts, "_create_transfer", lambda _: None)
    monkeypatch.setattr(layouts, "deepcopy", lambda policy: policy)
    assert build(points[0]).run(may_refine=False).digest == alone[0].digest


@pytest.mark.slow
@pytest.mark.parametrize(("policy", "map_count"), [("policy.py:Stateful", 0), ("{kind: crush, groups: 16}", 1)])
def test_the_runs_with_requests_share_a_layout_and_the_map_of_their_design(policy, map_count, tmp_path, calls):
    reads = "load=[{kind: read, read_size: 64MiB, clients: 48}]"
    design = Design(load(write_scenario(tmp_path), [f"pangu.placement={policy}", reads, "pangu.request_budget=1000"]))
    assumptions = choose_assumptions(design)
    placed_count = calls["lay_out_table"]
    assert measure_clients(design, assumptions, ["machine"]).outcome == "yes"
    assert (calls["lay_out_table"] - placed_count, calls["survey_layout"], calls["map of 10"]) == (1, 0, map_count)
    assert not layouts._kept


@pytest.mark.slow
def test_a_class_of_a_session_gets_its_state_from_a_kept_layout(tmp_path, calls, monkeypatch):
    path = write_scenario(tmp_path)
    monkeypatch.syspath_prepend(tmp_path)
    session: dict[str, Any] = {"__name__": "notebook"}
    exec(compile((tmp_path / "policy.py").read_text(), "<cell>", "exec", dont_inherit=True), session)
    del sys.modules["kept_helper"]
    overrides = {"pangu.placement": session["Stateful"], "pangu.share_layout": True}
    results = feitian_sim.run(path, overrides=overrides, runs=2, baseline=False, output=tmp_path)
    assert (calls["lay_out_table"], session["CHOICES"]) == (1, [])
    alone = build(load(path, [OWN, "pangu.share_layout=true"], runs=2), 1).run()
    assert read_record(results.run_folders[1]).digest == alone.digest


def test_tables_of_different_weights_share_a_map(tmp_path, calls):
    path = write_scenario(tmp_path)
    for pieces in (1000, 100):
        settings = ["pangu.placement={kind: crush, groups: 8}", f"pangu.max_pieces={pieces}", "pangu.dataset.bytes=3GB"]
        build(replace(load(path, settings), reuses_layout=True))
    assert calls == {"lay_out_table": 2, "map of 10": 1}


def test_a_large_layout_is_freed_before_the_next_is_placed(tmp_path, calls, monkeypatch):
    path = write_scenario(tmp_path)
    monkeypatch.setattr(layouts, "_MAX_SPARE_BYTES", 1)
    monkeypatch.setattr(layouts, "estimate_max_jobs", lambda *_, **__: 10**6)
    for policy in ("hdfs", "hdfs", "random", "hdfs"):
        build(replace(load(path, [f"pangu.placement={policy}"]), reuses_layout=True))
        assert len(layouts._kept) == 1
    assert calls["lay_out_table"] == 3
