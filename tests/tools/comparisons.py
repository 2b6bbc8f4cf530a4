"""The oracle of ``feitian compare``: on random small comparisons, check the marks of chance.

A third of the comparisons have equivalent variants, which differ only in their random draws. A third have a planted
twofold difference, and the rest vary any setting. A difference from the baseline counts as stated if it is not marked
as within chance. It is wrong if the variants are equivalent, or if fresh runs show the opposite beyond chance.
"""

import json
import sys
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from functools import partial
from random import Random
from typing import Any

from feitian_sim.experiments.answer.goals import main_values
from feitian_sim.experiments.compare.compare import Compare
from feitian_sim.experiments.compare.comparison import Comparison
from feitian_sim.experiments.results.summary import index_units
from feitian_sim.kernel import reduce_gc
from feitian_sim.scenario import load_text
from feitian_sim.scenario.metrics import list_declared_metrics
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from tests.tools.campaign import Record, create_parser, has_crash, print_cases, run_campaign, sum_cpu_minutes

Node = dict[str, Any]
Runs = Mapping[int, Mapping[str, float]]

KINDS = ("equivalent", "planted", "free")
FRESH_RUNS = 20


@dataclass(frozen=True)
class Settings:
    """What distinguishes the variants of a family."""

    #: The family's metric is about proportional to it.
    scale: float = 1
    #: Selects other random draws, by the name of the load or among symmetric targets of a fault.
    draws: int = 0
    #: Selects one of three designs, whose effect is not known.
    design: int = 0


def _draw_load(kind: str, settings: Settings, rate_per_s: float, **keys: Any) -> list[Node]:
    arrival = {"kind": "poisson", "rate": f"{rate_per_s:.3f}/s"}
    return [{"kind": kind, "name": f"users{settings.draws}", "arrival": arrival, **keys}]


def _exponential(mean_ms: float) -> Node:
    return {"kind": "exponential", "mean": f"{round(1000 * mean_ms)}us"}


def _draw_queue(random: Random, settings: Settings) -> Node:
    """At an equal utilisation, the response time is proportional to the service time."""
    rate_per_s = random.uniform(40, 120) / settings.scale
    return {
        "duration": "10s",
        "cluster": {"racks": 1, "machines_per_rack": 1, "machine": {"cores": 2 + settings.design}},
        "load": _draw_load("requests", settings, rate_per_s, service=_exponential(10 * settings.scale)),
    }


def _draw_rpc(random: Random, settings: Settings) -> Node:
    service = _exponential(random.uniform(2, 6) * settings.scale)
    return {
        "duration": "3s",
        "cluster": {"racks": 2, "machines_per_rack": 2},
        "load": _draw_load("rpc", settings, random.uniform(80, 120), service=service, fanout=1 + settings.design),
    }


def _draw_locks(random: Random, settings: Settings) -> Node:
    """A client waits while each of the others holds the lock."""
    hold = {"kind": "lognormal", "median": f"{round(random.uniform(120, 180) * settings.scale)}ms", "sigma": 0.2}
    return {
        "duration": "6s",
        "cluster": {"racks": 5, "machines_per_rack": 1},
        "nuwa": {"servers": (3, 5, 1)[settings.design]},
        "load": [{"kind": "lock", "name": f"users{settings.draws}", "clients": 3, "hold": hold, "touch_every": "1s"}],
    }


def _draw_reads(random: Random, settings: Settings) -> Node:
    size = f"{round(random.uniform(32, 128) * settings.scale)}KiB"
    return {
        "duration": "4s",
        "cluster": {"racks": 5, "machines_per_rack": 1, "machine": {"disks": 1}},
        "pangu": {"replicas": (3, 2, 4)[settings.design], "dataset": {"bytes": "256MiB", "file_size": "64MiB"}},
        "load": _draw_load("read", settings, random.uniform(20, 30), read_size=size),
    }


def _draw_repair(random: Random, settings: Settings) -> Node:
    """The servers do not divide into threes, so the data on one of them has a discrete distribution under copyset."""
    placements = random.sample(("rack-spread", "copyset", "random"), 3)
    return {
        "duration": "10m",
        "sample_every": "5m",
        "cluster": {"racks": random.choice((4, 5)), "machines_per_rack": 2, "machine": {"disks": 1}},
        "pangu": {
            "model": "batched",
            "placement": placements[settings.design],
            "heartbeat": {"timeout": "10s"},
            "dataset": {"bytes": f"{round(random.uniform(4000, 6000) * settings.scale)}MB"},
            "survey": {"bursts": [3]},
        },
        "faults": [{"kind": "machine-loss", "at": "10s", "target": {"machine": f"r{1 + settings.draws}/m1"}}],
    }


def _draw_jobs(random: Random, settings: Settings) -> Node:
    task = {"instances": random.randint(3, 5), "time": _exponential(20_000 * settings.scale)}
    jobs = [{"name": "job", "tasks": {"work": task}}]
    return {
        "duration": "2h",
        "sample_every": "30m",
        "cluster": {"racks": 3, "machines_per_rack": 1, "machine": {"cores": 4}},
        "fuxi": {"model": "batched", "schedule": {"fairness": ("fifo", "drf", "shortest-work")[settings.design]}},
        "load": _draw_load("fuxi-jobs", settings, random.uniform(0.04, 0.07) / settings.scale, jobs=jobs, limit=30),
    }


#: By the metric that ``Settings.scale`` scales.
FAMILIES: dict[str, Callable[[Random, Settings], Node]] = {
    "pangu.restore_after_detection_s": _draw_repair,
    "fuxi.job_completion_s.mean": _draw_jobs,
    "kuafu.rpc_latency_s.p99": _draw_rpc,
    "workloads.request_response_s.mean": _draw_queue,
    "nuwa.lock_wait_s.p99": _draw_locks,
    "pangu.read_bytes_per_s": _draw_reads,
}


@dataclass(frozen=True)
class Case:
    """A comparison: its kind, the metric of its family, and the scenario of each variant."""

    kind: str
    metric: str
    seed: int
    variants: dict[str, Node]


def draw_case(seed: int, number: int) -> Case:
    """Return a random comparison. Kinds and families take turns."""
    random = Random(f"{seed}/{number}")
    kind = KINDS[number % len(KINDS)]
    metric = list(FAMILIES)[number // len(KINDS) % len(FAMILIES)]
    if kind == "equivalent":
        others = [Settings(draws=draws) for draws in range(1, random.randint(2, 3))]
    elif kind == "planted":
        others = [Settings(scale=2, draws=random.randrange(2))]
    else:
        others = [Settings(scale=1.4 ** random.random() ** 2, draws=random.randrange(2), design=random.randrange(3))]
    case_seed = random.randrange(2**30)
    variants = {
        label: {"name": "comparison", **FAMILIES[metric](Random(case_seed), settings)}
        for label, settings in zip("abc", (Settings(), *others), strict=False)
    }
    return Case(kind=kind, metric=metric, seed=case_seed, variants=variants)


def simulate(scenario: Node, seed: int, count: int) -> Runs:
    """Return the metrics of ``count`` runs."""
    loaded = load_text(json.dumps(scenario | {"seed": seed, "runs": count}))
    with reduce_gc():
        return {run: build(loaded, run).run().metrics for run in range(count)}


@dataclass(frozen=True)
class Outcome:
    """How many differences were tested, those stated wrongly, and whether one is stated in the family's metric."""

    tested: int
    wrong: list[str]
    is_found: bool


def _compare(case: Case, seed: int, count: int) -> Comparison:
    runs = {label: simulate(keys, seed, count) for label, keys in case.variants.items()}
    assert runs["a"] != runs["b"] or case.kind == "free", "the variants have identical runs"
    return Comparison(tuple(runs), "a", runs, index_units(list_declared_metrics()))


def check_case(case: Case) -> Outcome:
    """Compare the variants with the default number of runs, and check the differences of the main metrics."""
    comparison = _compare(case, case.seed, Compare.default_runs)
    summary = [row.metric for system in SUBSYSTEMS for row in system.summary]
    headlines = [name for metric in list_declared_metrics() if metric.headline for name in main_values(metric)]
    tested = {
        (metric, label): difference
        for metric in dict.fromkeys((case.metric, *summary, *headlines))
        for label in comparison.labels[1:]
        if (difference := comparison.subtract(metric, label, "a")) and difference.value
    }
    stated = {key: difference.value for key, difference in tested.items() if difference.is_within_chance is False}
    wrong = stated
    if stated and case.kind != "equivalent":
        fresh = _compare(case, case.seed + 1, FRESH_RUNS)
        wrong = {
            key: value
            for key, value in stated.items()
            if (again := fresh.subtract(*key, "a")) and again.is_within_chance is False and again.value * value < 0
        }
    return Outcome(
        tested=len(tested),
        wrong=[f"{metric}: {label} differs by {value:.4g}" for (metric, label), value in wrong.items()],
        is_found=(case.metric, "b") in stated,
    )


def _run_case(seed: int, number: int) -> Record:
    case = draw_case(seed, number)
    outcome = check_case(case)
    cause = ""
    if outcome.wrong:
        cause = "a stated difference is wrong"
    elif case.kind == "planted" and not outcome.is_found:
        cause = "the planted difference is marked as chance"
    return {
        "cause": cause,
        "detail": "\n  ".join([f"{case.kind}, {case.metric}", *(f"WRONG {text}" for text in outcome.wrong)]),
        "kind": case.kind,
        "tested": outcome.tested,
        "wrong": len(outcome.wrong),
        "is_found": outcome.is_found,
    }


def main(arguments: Sequence[str] | None = None) -> int:
    """Check the comparisons. At 95 % confidence, one in 20 differences may be wrong. One in 10 planted may be missed."""
    options = create_parser("comparisons", __doc__, default_count=30).parse_args(arguments)
    records = run_campaign(options, partial(_run_case, options.seed))
    print_cases(records, verbose=options.verbose)
    wrong = sum(record.get("wrong", 0) for record in records)
    tested = sum(record.get("tested", 0) for record in records)
    found = [record["is_found"] for record in records if record.get("kind") == "planted"]
    print(
        f"{wrong} of {tested} differences are wrongly stated; {sum(found)} of {len(found)} planted ones are found; "
        f"{sum_cpu_minutes(records):.1f} CPU minutes"
    )
    return int(20 * wrong > tested or 10 * sum(found) < 9 * len(found) or has_crash(records))


if __name__ == "__main__":
    sys.exit(main())
