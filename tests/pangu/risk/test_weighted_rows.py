"""Weighted rows against single chunks, on a cluster that is small enough for both."""

import json
from statistics import fmean

import pytest

from feitian_sim.experiments.planning.risk.estimator import LossEstimator
from feitian_sim.experiments.planning.risk.figures import compute_loss_figures
from feitian_sim.pangu.risk.estimates import Estimate
from feitian_sim.scenario import Loaded, build
from feitian_sim.scenario.load import load_text

SERVERS = {"role": "pangu.chunkserver", "mode": "all"}
#: About 256 rows on each of the 96 disks, as in an assessment by default.
WEIGHTED = ("pangu.max_pieces=25000",)
#: The order of backfills alone changes the time of one repair under crush by about 5 %, so times are means.
BACKFILL_RUNS = 8


def loaded(placement: str, redundancy: str, *overrides: str) -> Loaded:
    """300,000 pieces of 256 MiB, which fill the disks to 42 %."""
    dataset = {"bytes": "27TB" if redundancy == "replicas-3" else "54TB", "file_size": "256MiB"}
    scenario = {
        "name": "weighted",
        "duration": "1year",
        "runs": 1,
        "cluster": {"racks": 24, "machines_per_rack": 1, "machine": {"disks": 4, "disk": "hdd-2tb"}},
        "pangu": {
            "model": "batched",
            "placement": placement,
            "redundancy": redundancy,
            "chunk_size": "256MiB",
            "dataset": dataset,
        },
        "durability": {"precision": 0.05, "cycles": 20_000},
        "faults": [
            {"kind": "disk-fail", "rate": "4%/year", "replace_after": "1d", "target": SERVERS},
            {"kind": "machine-loss", "rate": "1%/year", "replace_after": "1d", "target": SERVERS},
        ],
    }
    return load_text(json.dumps(scenario), overrides=overrides)


def measure(placement: str, redundancy: str, *overrides: str) -> tuple[float, float, float]:
    """Return the nines, P(any loss), and the mean time at risk after the loss of a machine."""
    assessment = LossEstimator(loaded(placement, redundancy, *overrides))
    answer = assessment.reach_verdict(["biasing"]).answer
    assert answer is not None
    assert answer.losses is not None
    figures = compute_loss_figures(answer.losses, assessment.horizon_s, assessment.runs.layout.data_bytes)
    loss = "faults=[{kind: machine-loss, at: 1m, target: {machine: r3/m0}}]"
    repair = loaded(placement, redundancy, *overrides, loss, "duration=30d", "sample_every=1d")
    runs = range(BACKFILL_RUNS if placement == "crush" else 1)
    return (
        figures["durability.nines"].value,
        answer.losses.hazard.value,
        fmean(build(repair, run).run().metrics["pangu.time_at_risk_s"] for run in runs),
    )


@pytest.mark.slow
@pytest.mark.parametrize(
    ("placement", "redundancy"),
    [
        ("copyset", "replicas-3"),
        pytest.param("crush", "replicas-3", marks=pytest.mark.release),
        pytest.param("crush", "rs-4-2", marks=pytest.mark.release),
        pytest.param("pangu", "rs-4-2", marks=pytest.mark.release),
    ],
)
def test_weighted_rows_give_the_durability_of_single_chunks(placement: str, redundancy: str):
    single, weighted = (measure(placement, redundancy, *overrides) for overrides in ((), WEIGHTED))
    assert weighted[0] == pytest.approx(single[0], abs=0.2)
    assert 1 / 1.5 <= weighted[1] / single[1] <= 1.5
    assert weighted[2] == pytest.approx(single[2], rel=0.1)


@pytest.mark.release
def test_the_interval_of_a_nearly_certain_loss_reaches_the_value_of_single_chunks():
    """Neighbouring servers share their chunks, so some bursts endanger many more than others."""
    scenario = """
name: burst
seed: 3
duration: 2h
cluster: {racks: 25, machines_per_rack: 40, machine: {disks: 1, disk: hdd-2tb}}
pangu:
  model: batched
  placement: {kind: node-group, machine_window: 41}
  chunk_size: 1MiB
  dataset: {bytes: 600000MiB, file_size: 1GiB}
faults: [{kind: machine-loss, at: 1h, target: {role: pangu.chunkserver, mode: percent, value: 3.5%}}]
durability: {precision: 0.01, repair: {time: 1h, assume_spares: true}}
"""

    def estimate(max_pieces: int) -> Estimate:
        answer = (
            LossEstimator(load_text(scenario, overrides=[f"pangu.max_pieces={max_pieces}"]))
            .reach_verdict(["counting"])
            .answer
        )
        assert answer is not None
        assert answer.losses is not None
        return answer.losses.incidents

    weighted = estimate(45_000)
    assert 0.8 < weighted.low < estimate(10**9).value <= weighted.high
