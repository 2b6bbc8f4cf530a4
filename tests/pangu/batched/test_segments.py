"""Histograms give each segment of a run the counts and latencies of its single requests."""

import random
from collections import Counter, defaultdict
from dataclasses import dataclass

import numpy as np
import pytest

from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.pangu.batched.loads import request_arrays
from feitian_sim.pangu.batched.requests import loop, state
from feitian_sim.runtime.segment_stats import measure
from feitian_sim.scenario.platform.requests import collect_load_requests
from tests.support.pangu.batched_runs import reads, run

pytestmark = pytest.mark.slow


@dataclass
class Single:
    load: int
    start_s: float
    end_s: float
    is_ok: bool


@pytest.fixture
def singles(monkeypatch):
    """Each request that ends or is dropped, taken from the interpreted loop before it is recorded."""
    requests = []
    admit = loop._admit
    finish = loop._finish

    def note_arrival(traffic, arrival):
        number = admit(traffic, arrival)
        if number < 0:
            requests.append(Single(arrival.load, arrival.start_ns / 1e9, arrival.start_ns / 1e9, is_ok=False))
        return number

    def note_end(traffic, request, outcome):
        end_ns = traffic.progress.now_ns + request.extra_ns
        deadline_ns = request.start_ns + traffic.settings.deadline_ns
        is_ok = outcome in (state.OK, state.DEGRADED) and end_ns <= deadline_ns
        requests.append(Single(request.load, request.start_ns / 1e9, min(end_ns, deadline_ns) / 1e9, is_ok))
        finish(traffic, request, outcome)

    monkeypatch.setattr(loop, "_admit", note_arrival)
    monkeypatch.setattr(loop, "_finish", note_end)
    monkeypatch.setattr(request_arrays, "_ENDING_ROWS", 200)
    with set_compile_mode("never"):
        yield requests


def draw_scenario(seed):
    chance = random.Random(seed)

    def draw_time(low_s, high_s):
        # Whole seconds meet samples and constant arrivals.
        return f"{round(chance.uniform(low_s, high_s), chance.choice([0, 3]))}s"

    racks = chance.sample(range(7), 5)
    machines = [{"machine": f"r{rack}/m0"} for rack in racks]
    faults = [
        {"kind": "machine-loss", "at": draw_time(3, 12), "target": machines[0]},
        {"kind": "machine-crash", "at": draw_time(3, 20), "duration": draw_time(1, 6), "target": machines[1]},
        {"kind": "disk-fail", "at": draw_time(3, 22), "target": {"disk": f"r{racks[2]}/m0/d0"}},
    ]
    operations = [
        {"kind": "machine-drain", "at": draw_time(2, 20), "target": machines[3]},
        {"kind": "machine-add", "at": draw_time(2, 10), "target": {"machine": "r7/m0"}},
    ]
    crowd = {"at": draw_time(2, 20), "factor": 3, "rise": "0s", "duration": draw_time(1, 3)}
    arrival = chance.choice(["poisson", "constant"])
    return {
        "load": [
            reads(8, arrival=arrival, name="open", max_in_flight=chance.choice([2, 100]), crowds=[crowd]),
            {"kind": "read", "name": "closed", "read_size": "64MiB", "clients": 2, "start": draw_time(0, 4)},
            {"kind": "write", "name": "writers", "file_size": "1MiB", "arrival": {"kind": "poisson", "rate": "1/s"}},
        ],
        "pangu": {
            "dataset": {"bytes": "1GiB"},
            "heartbeat": {"timeout": "3s", "every": "1s"},
            "repair": {"delay": chance.choice(["0s", "1.7s"])},
            "client": {"deadline": chance.choice(["2s", "60s"])},
            "rebalance": chance.choice(["none", {"kind": "threshold", "threshold": 0.00002, "interval": "1s"}]),
        },
        "cluster": {"racks": 8, "machines_per_rack": 1, "machine": {"disks": 1}},
        "faults": chance.sample(faults, chance.randint(1, 3)),
        "operations": operations[chance.randint(0, 1) :],
        "duration": "1m",
        "warmup": draw_time(0, 2),
        "seed": seed,
    }


def count_by_hand(requests, timeline):
    """Return by segment: the answers that arrived, and the failures and latencies that belong to it."""

    def find_segment(time_s):
        return sum(segment.start_s <= time_s for segment in timeline.segments) - 1

    answers = Counter()
    failures = Counter()
    latencies_s = defaultdict(list)
    for request in requests:
        if find_segment(request.end_s) < 0:
            continue
        time_s = request.start_s
        for trigger in timeline.triggers:
            if time_s < trigger.start_s <= request.end_s:
                time_s = trigger.start_s
        own = max(0, find_segment(time_s))
        if request.is_ok:
            answers[find_segment(request.end_s)] += 1
            latencies_s[own].append(request.end_s - request.start_s)
        else:
            failures[own] += 1
    return answers, failures, latencies_s


@pytest.mark.release
@pytest.mark.parametrize("sample_every", ["1s", "1m"])
@pytest.mark.parametrize("seed", [0, 1, 2, *(pytest.param(seed, marks=pytest.mark.release) for seed in range(3, 10))])
def test_segments_have_the_counts_and_latencies_of_the_single_requests(singles, seed, sample_every):
    tables = run(**draw_scenario(seed), sample_every=sample_every).tables
    timeline = build_timeline(tables)
    assert len(timeline.segments) >= 4
    for number, load in enumerate(["open", "closed", "writers"]):
        answers, failures, latencies_s = count_by_hand([each for each in singles if each.load == number], timeline)
        requests = collect_load_requests(tables, load, ["pangu.operation"], ())
        measured = measure(requests, timeline.segments, [[index] for index in range(len(timeline.segments))])
        first_s = np.min(requests.start_s - requests.spread_s)
        for index, (segment, stats) in enumerate(zip(timeline.segments, measured, strict=True)):
            where = f"{load} from {segment.start_s} s"
            counts = (0, 0, 0)
            if stats is not None:
                counts = (
                    stats.succeeded,
                    stats.errors,
                    stats.rate_per_s * (segment.end_s - max(segment.start_s, first_s)),
                )
            assert counts == pytest.approx((len(latencies_s[index]), failures[index], answers[index]), abs=1e-3), where
            # Failed and open requests raise the statistics by a rule that has tests of its own.
            if latencies_s[index] and not stats.errors and not stats.open:
                expected_s = np.quantile(latencies_s[index], [0.5, 0.99, 1.0])
                assert (stats.p50_s, stats.p99_s, stats.max_s) == pytest.approx(expected_s, rel=0.02), where


@pytest.mark.parametrize(
    ("duration", "sample_every", "budget"),
    [("3m", "1s", 10**6), ("3m", "1m", 10**6), ("2h", "1m", 10**6), ("2h", "1m", 40_000)],
)
def test_reads_that_waited_for_a_silent_server_do_not_belong_to_the_repair(duration, sample_every, budget):
    tables = run(
        [reads(50, name="readers")],
        {"dataset": {"bytes": "100GB"}, "heartbeat": {"timeout": "5s", "every": "1s"}, "request_budget": budget},
        cluster={"racks": 6, "machines_per_rack": 2, "machine": {"disks": 4, "nic": "10Gbit/s"}},
        faults=[{"kind": "machine-loss", "at": "1m", "target": {"machine": "r5/m1"}}],
        duration=duration,
        sample_every=sample_every,
    ).tables
    segments = build_timeline(tables).segments
    silent, repair = measure(collect_load_requests(tables, "readers", ["pangu.operation"], ()), segments, [[1], [2]])
    assert [period.state for period in segments[2].periods] == ["repair"]
    assert silent.p99_s > 1
    # The explicit model has 48 ms.
    assert repair.p99_s == pytest.approx(0.048, rel=0.25)
    assert (silent.rate_per_s + repair.rate_per_s) / 2 == pytest.approx(50, rel=0.15)
