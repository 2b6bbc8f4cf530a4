"""Published results of detectors, reached by the rules that scenarios use."""

from pathlib import Path

import numpy as np
import pytest

from feitian_sim.experiments.validation.recorded_alarms import count_samples
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import load
from feitian_sim.scenario.validation_config import RecordedSeries
from feitian_sim.shennong.alarms import AlarmEvaluator
from feitian_sim.shennong.rules import RULES
from tests.support.shennong.subjects import disks, seen


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "published"),
    [
        ("ec2_cpu_utilization_825cc2", (36, 0, 307, 3085)),
        ("rds_cpu_utilization_cc0c53", (50, 0, 352, 3026)),
        ("ec2_network_in_5abac7", (19, 50, 455, 3497)),
        ("ec2_cpu_utilization_24ae8d", (2, 11, 400, 3015)),
    ],
)
@pytest.mark.data("metrics_nab")
def test_alarms_on_series_of_cloud_machines(
    data_dir: Path, scenarios: Path, name: str, published: tuple[int, ...]
) -> None:
    """True and false alarms, missed and quiet samples, as numenta/NAB has them in results/windowedGaussian."""
    loaded = load(scenarios / "validation" / "alarms.yaml", data=[data_dir])
    folder = "metrics_nab"
    series = RecordedSeries(rule="gaussian", file=f"{folder}/{name}.csv", labels=f"{folder}/windows.json", count="quiet")
    assert tuple(count_samples(loaded, series).values()) == published


@pytest.mark.slow
def test_fail_slow_disks_are_found_by_what_is_expected_at_their_load() -> None:
    """315 slow disks among 41,000, as in the test set of Perseus (FAST 2023), and its order of methods.

    There a fixed threshold finds 0.52 of them, a comparison with peers 0.57 and the regression all, with a precision of
    0.98 at least. How latencies are distributed is not published. Here they grow with the load as in a queue, with noise
    of 15 %, and slow disks are 2 to 10 times slower. Each method has the limit that is best for it: 10 false alarms.
    """
    draws, count, slow_count = np.random.default_rng(5), 41_315, 315
    subjects = disks(87, 40, 12, count)
    is_slow = np.zeros(count, dtype=bool)
    is_slow[draws.permutation(count)[:slow_count]] = True
    slower = np.where(is_slow, 2 * 5 ** draws.random(count), 1.0)
    own_load = draws.beta(2, 3, count)
    rules = {
        kind: RULES[kind].model_validate({"kind": kind, "name": kind, "metric": "disk.latency_s", **options})
        for kind, options in {
            "threshold": {"above": "20ms"},
            "peers": {"above": 2},
            "expected": {"above": 1.5, "load": "disk.bytes_per_s", "for": "45s"},
        }.items()
    }
    evaluators = {kind: rule.evaluator() for kind, rule in rules.items()}
    evaluator, found = AlarmEvaluator([rules["expected"]]), set()
    scores: dict[str, list[np.ndarray]] = {kind: [] for kind in rules}
    for number in range(1, 21):
        now_ns, hour = number * 15 * SECOND, 0.5 + 0.45 * np.sin(number / 20 * 2 * np.pi)
        load = np.clip(own_load * hour * np.exp(0.2 * draws.standard_normal(count)), 0, 0.95)
        latency = 5e-3 / (1 - load) * np.exp(0.15 * draws.standard_normal(count)) * slower
        for kind, rule in rules.items():
            view = seen(now_ns, subjects, *(latency, load * 150e6)[: len(rule.metrics)])
            scores[kind].append(evaluators[kind].scores(view))
        found |= {alarm.subject for alarm in evaluator.evaluate(now_ns, {"expected": view}) if alarm.state == "firing"}
    recall = {}
    for kind, columns in scores.items():
        # The largest limit that is passed for 45 s, which are four samples.
        held = np.lib.stride_tricks.sliding_window_view(np.array(columns), 4, axis=0).min(axis=-1).max(axis=0)
        recall[kind] = np.mean(held[is_slow] > np.sort(held[~is_slow])[-11])
    assert recall["threshold"] < recall["peers"] < 0.6 < 0.95 <= recall["expected"]
    truly = {name for name, slow in zip(subjects.names, is_slow, strict=True) if slow}
    assert len(found & truly) >= 0.95 * slow_count
    assert len(found - truly) <= 10
