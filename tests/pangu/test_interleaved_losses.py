"""An undecodable stripe is lost whole if objects are interleaved over its pieces (``pangu.coding.stripe_unit``)."""

import math

import numpy as np
import pytest

from feitian_sim.pangu.redundancy import ErasureCode, Redundancy, parse_redundancy
from feitian_sim.pangu.redundancy.reed_solomon import puncture
from feitian_sim.scenario import build, load_text

#: Every stripe has a piece on each of the 11 hosts, and loses four.
SCENARIO = """
extends: ceph-16
name: undecodable
duration: 40s
cluster: {racks: 11, machines_per_rack: 1, machine: {disks: 1}}
pangu: {redundancy: rs-8-3, dataset: {bytes: 400MB, file_size: 4MB}}
faults: [{kind: machine-loss, at: 1s, target: {rack: [r7, r8, r9, r10], mode: all}}]
"""
CONTIGUOUS = "pangu.coding.stripe_unit=null"


def measure(*settings: str) -> dict[str, float]:
    return build(load_text(SCENARIO, overrides=settings)).run().metrics


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
def test_a_run_loses_all_chunks_and_not_only_the_missing_ones(model: str):
    metrics = measure(f"pangu.model={model}")
    assert metrics["pangu.chunks_lost"] == 800
    assert model == "explicit" or metrics["pangu.data_lost_bytes"] == 400e6
    assert measure(f"pangu.model={model}", CONTIGUOUS)["pangu.chunks_lost"] == pytest.approx(800 * 4 / 11, rel=0.15)


@pytest.mark.slow
def test_a_burst_of_the_survey_loses_all_chunks():
    settings = "pangu.model=batched", "faults=[]", "pangu.survey={bursts: [4]}"
    assert measure(*settings)["pangu.burst_lost_chunks"] == pytest.approx(800)
    assert measure(*settings, CONTIGUOUS)["pangu.burst_lost_chunks"] == pytest.approx(800 * 4 / 11)


@pytest.mark.parametrize("code", [parse_redundancy("rs-4-2"), parse_redundancy("lrc-4-2-1"), ErasureCode(3, 2)])
def test_all_counts_of_a_code_agree(code: Redundancy):
    masks = np.arange(1 << code.width)
    for scheme in (code, code.interleaved):
        lost = np.array([len(scheme.list_lost(mask)) for mask in masks.tolist()])
        assert scheme.count_lost(masks).tolist() == lost.tolist()
        for count in range(scheme.fewest_fatal, scheme.width + 1):
            mean = lost[(np.bitwise_count(masks) == count) & (lost > 0)].mean()
            assert scheme.compute_mean_chunks_lost(count) == pytest.approx(mean)
    assert lost.tolist() == (code.data_count * code.mask_fatal(masks)).tolist()
    assert code.interleaved.name == code.name


def test_interleaving_costs_nines_also_beside_missing_pieces():
    code = parse_redundancy("rs-8-3")
    assert math.log10(code.interleaved.compute_mean_chunks_lost(4) / code.compute_mean_chunks_lost(4)) == pytest.approx(
        0.44, abs=0.005
    )
    assert puncture(code.interleaved, missing=1, fatal=4).compute_mean_chunks_lost(3) == 8
