"""The mean load of clients follows the data, also before a small sample of requests has shown that."""

from __future__ import annotations

import pytest

from feitian_sim.pangu.batched.loads.mean_load import MeanLoad
from feitian_sim.scenario import build, load_text

MIXED = """
name: mixed
duration: 1s
cluster:
  racks: 8
  machines_per_rack: 1
  machines:
    - {name: small, racks: 4, machine: {disks: 1, disk: {capacity: 10GB}}}
    - {name: large, racks: 4, machine: {disks: 1, disk: {capacity: 30GB}}}
pangu: {model: batched, dataset: {fill: 30%}}
load: [{kind: read, read_size: 4KiB, arrival: {kind: poisson, rate: 80/s}}]
"""


@pytest.mark.slow
@pytest.mark.parametrize(("placement", "reads_per_s"), [("pangu", [5, 15]), ("random", [10, 10])])
def test_the_first_estimate_of_a_disks_load_follows_its_data(placement, reads_per_s, monkeypatch):
    estimates = []
    expect = MeanLoad.expect

    def record(mean: MeanLoad, *arguments):
        offered_ratio = expect(mean, *arguments)
        estimates.append(mean.busy_ratios[mean.heads])
        return offered_ratio

    monkeypatch.setattr(MeanLoad, "expect", record)
    build(load_text(MIXED, overrides=[f"pangu.placement={placement}"])).run()
    # A read takes one seek of 12.7 ms.
    assert estimates[0][[0, -1]] / 0.0127 == pytest.approx(reads_per_s, rel=0.1)
