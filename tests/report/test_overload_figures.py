"""The summary and the figures of a run in which all workers of OTS pause for 10 s under 50 reads a second."""

from pathlib import Path

import numpy as np
import pytest

from feitian_sim.cli.main import invoke
from feitian_sim.report.data.run_data import RunData
from feitian_sim.report.data.series import Floats, hold_latest
from feitian_sim.report.plots import Plots
from feitian_sim.report.sections.workloads import describe_workloads

pytestmark = pytest.mark.slow
PAUSE = """\
name: pause
duration: 60s
cluster: {racks: 4, machines_per_rack: 3}
pangu: {dataset: {bytes: 1GiB}}
fuxi: {}
ots:
  tables: [{name: usertable, records: 1000}]
  client: {deadline: 1s, attempt_timeout: 200ms, retry_budget: 10%}
load: [{kind: ycsb, workload: c, arrival: {kind: constant, rate: 50/s}}]
faults: [{kind: process-pause, at: 30s, duration: 10s, target: {application: ots, role: fuxi.worker, mode: all}}]
"""


@pytest.fixture(scope="module")
def folder(tmp_path_factory: pytest.TempPathFactory) -> Path:
    home = tmp_path_factory.mktemp("pause")
    (home / "pause.yaml").write_text(PAUSE, encoding="utf-8")
    invoke(["run", str(home / "pause.yaml"), "--no-figures", "-q", "-o", str(home / "out")])
    return next((home / "out").glob("pause-*"))


def curve(folder: Path, figure: str, series: str) -> Floats:
    """Return the value of a line in the middle of each second."""
    times_s, values = np.array([(row[2], row[4]) for row in Plots(folder).draw(figure).rows if row[1] == series]).T
    return hold_latest(times_s, values, np.arange(60) + 0.5)


def test_a_failed_lookup_of_the_schema_is_no_further_error(folder: Path) -> None:
    data = RunData(folder)
    failed = data.runs[0].count("ots.operation") - data.runs[0].count("ots.operation", error="")
    assert 480 <= failed <= 500
    assert next(found.value for found in data.quantities if found.metric == "ots.rows_failed_count") == failed


def test_the_summary_explains_lower_bounds(folder: Path) -> None:
    table = describe_workloads(RunData(folder).answer)
    assert "never answered" in table.legend


def test_the_figures_show_the_load_and_not_the_internal_traffic(folder: Path) -> None:
    for name in ("throughput", "latency", "latency-cdf"):
        assert {row[0] for row in Plots(folder).draw(name).rows} - {"marks"} == {RunData(folder).answer.loads[0].name}


def test_the_latency_has_a_gap_during_the_pause(folder: Path) -> None:
    medians_s = curve(folder, "latency", "p50")
    assert np.isnan(medians_s[30:35]).all()
    assert np.isfinite(medians_s[[29, 41, 59]]).all()


def test_goodput_falls_while_attempts_continue(folder: Path) -> None:
    goodput, attempts = (curve(folder, "goodput", series) for series in ("goodput", "attempts"))
    assert (goodput[25], goodput[35], goodput[50]) == pytest.approx((50, 0, 50), rel=0.02)
    assert attempts[35] > 0
    assert attempts[55] == pytest.approx(50, rel=0.1)
