"""The recovery curve starts at the fault and ends with the repair, whenever the samples are taken."""

import numpy as np
import pytest
from matplotlib.lines import Line2D

import feitian_sim
from feitian_sim.report.data.curves import read_run


@pytest.mark.slow
@pytest.mark.parametrize("model", ["explicit", "batched"])
@pytest.mark.parametrize(("fault_s", "sample_every"), [(10, "5s"), (11, "30s")])
def test_the_curve_covers_exactly_the_time_at_risk(tmp_path, model, fault_s, sample_every):
    scenario = {
        "name": "curve",
        "duration": "30s",
        "sample_every": sample_every,
        "cluster": {"racks": 6, "machines_per_rack": 1},
        "pangu": {"model": model, "dataset": {"bytes": "1GB"}, "heartbeat": {"timeout": "10s"}},
        "load": [{"kind": "read", "clients": 1, "think": "1s"}],
        "faults": [{"kind": "machine-loss", "at": f"{fault_s}s", "target": {"machine": "r5/m0"}}],
    }
    results = feitian_sim.run(scenario, output=tmp_path)
    figure = results.plot("recovery")
    single = np.array([(row[2], row[4]) for row in figure.rows if row[1] == "1 replica missing"]).T
    overlaid = read_run(results.run_folders[0]).missing["chunks"]
    for times_s, chunks in (single, (overlaid.x, overlaid.y)):
        degraded = np.flatnonzero(chunks)
        assert times_s[degraded[0]] == fault_s
        assert chunks[degraded[0]] == results.metrics["pangu.replicas_affected_count"]
        assert times_s[degraded[-1] + 1] == pytest.approx(fault_s + results.metrics["pangu.time_at_risk_s"])
    assert [line.get_linestyle() for line in figure.findobj(Line2D) if line.get_label() == "run"] == ["-"]
