"""Capacity and price do not depend on the size of the dataset, and figures that do are marked."""

import pytest

from feitian_sim.experiments.planning.risk.figures import YEAR_S, compute_loss_figures
from feitian_sim.pangu.risk.estimates import Estimate, Losses
from feitian_sim.report.commands.durability import format_cells
from feitian_sim.scenario import load
from tests.support.layouts import find_room
from tests.support.paths import TEST_DATA

CASE = TEST_DATA / "metrics" / "cost-of-a-nearly-empty-cluster.yaml"
SPREAD = "pangu.placement=rack-spread"


@pytest.mark.slow
def test_the_price_gap_is_that_at_the_fill_limit() -> None:
    """The fullest of 100 servers with 304,000 replicas each has 2.5 / sqrt(304,000) = 0.45 % more; it was 10 %."""
    spread, pangu = (find_room(load(CASE, (setting,))) for setting in (SPREAD, "pangu.placement=pangu"))
    assert spread.usd_per_tb_year / pangu.usd_per_tb_year - 1 == pytest.approx(0.0045, abs=0.002)
    assert pangu.usable_bytes == pytest.approx(0.85 * 2400e12 / 3, rel=0.001)


@pytest.mark.slow
def test_the_price_does_not_depend_on_the_size_of_the_dataset():
    """Each is placed again at its usable size, where the fullest server varies by 0.43 / sqrt(304,000) = 0.08 %."""
    small, large = (find_room(load(CASE, (SPREAD, f"pangu.dataset.bytes={size}"))) for size in ("10GB", "2TB"))
    assert small.usd_per_tb_year == pytest.approx(large.usd_per_tb_year, rel=1e-3)


def test_a_low_fill_gets_one_warning_that_names_the_key():
    def warnings(*settings: str) -> list[str]:
        return [problem.message for problem in load(CASE, settings).warnings]

    (warning,) = warnings("pangu.survey={}")
    assert "less than 25 % full" in warning
    assert "pangu.dataset.bytes" in warning
    assert warnings("pangu.survey={}", "pangu.redundancy=rs-6-3") == [warning]
    assert not warnings("pangu.survey={}", "pangu.dataset.bytes=400TB")


def test_no_loss_exceeds_the_dataset():
    losses = Losses(incidents=Estimate(1.0, 0.1, 2.0), size_bytes=Estimate(900.0, 500.0, 1500.0))
    figures = compute_loss_figures(losses, YEAR_S, 1000)
    assert figures["durability.lost_bytes"].high == 1000


@pytest.mark.parametrize(("value", "text"), [(6.61e-4, "0.0661 %"), (1.2e-5, "0.0012 %"), (1e-9, "1.0e-7 %")])
def test_probabilities_have_one_unit(value: float, text: str):
    figures = {"p": {"value": value, "interval": [value, value], "method": "counting"}}
    assert format_cells({"name": "p", "unit": "ratio"}, [{"figures": figures, "left_out": ""}]) == [text]
