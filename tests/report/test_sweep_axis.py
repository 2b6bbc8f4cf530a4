"""The x axis of a sweep figure is in one of the units in which its values were written."""

from __future__ import annotations

import pytest

from feitian_sim.report.sweep_figure import _axis


@pytest.mark.parametrize(("values", "unit"), [(("10s", "1m"), "s"), (("30s", "1m", "5m"), "min")])
def test_the_unit_suits_the_lower_median(values: tuple[str, ...], unit: str) -> None:
    axis = _axis("duration", values)
    assert axis is not None
    assert axis.scale.unit == unit
