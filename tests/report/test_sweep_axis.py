"""The x axis of a sweep figure is in one of the units in which its values were written."""

import pytest

from feitian_sim.report.data.variants import SweepAxis, name_keys


@pytest.mark.parametrize(("values", "unit"), [(("10s", "1m"), "s"), (("30s", "1m", "5m"), "min")])
def test_the_unit_suits_the_lower_median(values: tuple[str, ...], unit: str) -> None:
    assert SweepAxis.parse("duration", "duration", values).scale.unit == unit


@pytest.mark.parametrize(
    ("values", "legend"),
    [(("30s", "1m"), ["30 s", "60 s"]), (("2/s", "8/s"), ["2/s", "8/s"]), (("true", "false"), ["true", "false"])],
)
def test_a_legend_has_one_unit(values: tuple[str, ...], legend: list[str]) -> None:
    assert list(map(SweepAxis.parse("key", "key", values).format, values)) == legend


def test_keys_get_names_that_differ() -> None:
    keys = "load[0].arrival.rate", "faults[0].duration", "cluster.machines_per_rack", "pangu.placement", "duration"
    assert name_keys(keys) == ["arrival rate", "fault duration", "machines per rack", "placement", "duration"]
    assert name_keys(["load[0].clients", "load[1].clients"]) == ["load 0 clients", "load 1 clients"]
