"""The number format, and the labels of metric values."""

import math

import pytest

from feitian_sim.kernel.measures.metric import AtLeast, Kinds, Metric
from feitian_sim.kernel.number_format import format_quantity
from feitian_sim.scenario.metrics import MetricTable


@pytest.mark.parametrize(
    ("value", "unit", "text"),
    [
        (1392.0, "s", "23.2 min"),
        (904.0, "s", "15.1 min"),
        (0.0012, "s", "1.2 ms"),
        (0.9997, "s", "1 s"),
        (-0.25, "s", "-250 ms"),
        (0.0, "s", "0 s"),
        (31_557_600.0, "s", "1 year"),
        (440e6, "bytes_per_s", "440 MB/s"),
        (3.745e10, "B", "37.5 GB"),
        (0.0, "bytes", "0 B"),
        (16.4356, "1/s", "16.4/s"),
        (0.4, "ratio", "40 %"),
        (0.99995, "ratio", "99.995 %"),
        (1.0, "ratio", "100 %"),
        (15000.0, "chunks", "15,000 chunks"),
        (1234567, "", "1,234,567"),
        (99.97, "", "100"),
        (0.123456789, "", "0.123"),
        (4.41e12, "", "4.41e+12"),
        (AtLeast(2220.0), "s", "> 37 min"),
        (AtLeast(0.0), "", "≥ 0"),
        (math.inf, "s", "?"),
        (math.nan, "s", "-"),
        (None, "s", "-"),
    ],
)
def test_format_quantity(value: float | None, unit: str, text: str) -> None:
    assert format_quantity(value, unit) == text


@pytest.mark.parametrize(
    ("name", "label"),
    [
        ("a.read_s", "read latency"),
        ("a.read_s.p999", "read latency, p99.9"),
        ("a.read_s[new].mean", "read latency (new), mean"),
        ("a.unknown.p99", "a.unknown.p99"),
    ],
)
def test_label_of_a_value(name: str, label: str) -> None:
    kinds = Kinds("machine", lambda _: {})
    latency = Metric(
        "a.read_s",
        "s",
        "",
        lambda _: None,
        label="read latency",
        category="duration",
        statistics=True,
        tail=True,
        kinds=kinds,
    )
    assert MetricTable([latency]).label(name) == label
