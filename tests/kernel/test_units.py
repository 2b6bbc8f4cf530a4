"""Quantities: exact parsing, rejections with a remedy, and text that parses back."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from feitian_sim.kernel import units


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("5ms", 5_000_000),
        ("1h30m", 5400 * 10**9),
        ("0.5s", 500_000_000),
        ("2 min", 120 * 10**9),
        ("1year", units.YEAR),
        ("1e-05s", 10_000),
        ("1.5e+03ms", 1_500_000_000),
    ],
)
def test_durations(text: str, value: int):
    assert units.parse_duration(text) == units.parse_computed_duration(text) == value


@pytest.mark.parametrize(
    ("text", "value"), [("1.4ns", 1), ("1.6ns", 2), ("1e-300s", 1), ("0.0s", 0), ("-0.0ms", 0), ("-1.1e-16s", 0)]
)
def test_computed_durations(text: str, value: int):
    assert units.parse_computed_duration(text) == value


@pytest.mark.parametrize(("text", "value"), [("64MiB", 64 << 20), ("1.5TB", 1_500_000_000_000), ("0B", 0)])
def test_sizes(text: str, value: int):
    assert units.parse_size(text) == value


@pytest.mark.parametrize(("text", "value"), [("10Gbit/s", 10**10), ("6.25MiB/s", 52_428_800), ("100MB/s", 8 * 10**8)])
def test_bandwidths(text: str, value: int):
    assert units.parse_bandwidth(text) == value


def test_frequencies_and_ratios():
    assert units.parse_frequency("2/s") == 2.0
    assert units.parse_frequency("4%/year") * 31_557_600 == pytest.approx(0.04)
    assert units.parse_ratio("40%") == 0.4


def test_a_rate_is_read_back_bit_for_bit():
    """Otherwise a result that is repeated from its resolved scenario has another digest."""
    rates = [units.parse_frequency(f"{percent}%/year") for percent in range(1, 200)]
    assert [units.parse_frequency(units.format_frequency(rate)) for rate in rates] == rates


@pytest.mark.parametrize(
    ("parse", "text", "remedy"),
    [
        (units.parse_duration, "30", "such as 30us, 30ms, 30s, 30m or 30h"),
        (units.parse_duration, "-5s", "negative"),
        (units.parse_duration, "1.5ns", "not a whole number"),
        (units.parse_duration, "1e999s", "is not a time"),
        (units.parse_computed_duration, "-1ns", "negative"),
        (units.parse_duration, "5 parsec", "not a unit of time"),
        (units.parse_duration, "5minutes", "did you mean 5min"),
        (units.parse_bandwidth, "10Gbyte/s", "did you mean 10GB/s"),
        (units.parse_bandwidth, "10GBps", "did you mean 10GB/s"),
        (units.parse_bandwidth, "10Gb/s", "did you mean 10Gbit/s"),
        (units.parse_bandwidth, "10GBit/s", "did you mean 10Gbit/s"),
        (units.parse_size, "64M", "did you mean 64MB"),
        (units.parse_size, "64mib", "did you mean 64MiB"),
        (units.parse_size, "-1GB", "negative"),
        (units.parse_bandwidth, "10Gbps", "not a unit of bandwidth"),
        (units.parse_frequency, "4", "4%/year"),
        (units.parse_ratio, "many", "40%"),
    ],
)
def test_a_rejection_names_the_remedy(parse, text: str, remedy: str):
    with pytest.raises(ValueError, match=remedy):
        parse(text)


@given(st.integers(0, 10**19))
def test_formatted_text_parses_back(value: int):
    assert units.parse_duration(units.format_duration(value)) == value
    assert units.parse_size(units.format_size(value)) == value
    assert units.parse_bandwidth(units.format_bandwidth(value)) == value


@pytest.mark.parametrize(
    ("value", "text"),
    [
        (60 * 10**9, "60GB"),
        (96 * 2**30, "96GiB"),
        (96 * 2**30 - 10**9, "102.1GB"),
        (12 * 10**15 + 1, "12PB"),
        (999, "999B"),
        (0, "0B"),
    ],
)
def test_a_size_in_a_message_has_four_digits_at_most(value: int, text: str):
    assert units.format_rounded_size(value) == text


@pytest.mark.parametrize(
    ("texts", "numbers"),
    [
        (["1", "2.5"], ("", (1, 2.5))),
        (["500ms", "1h30m"], ("s", (0.5, 5400))),
        (["4MiB", "1GB"], ("B", (4 * 2**20, 10**9))),
        (["10Gbit/s", "1MB/s"], ("B/s", (1.25e9, 1e6))),
        (["2/s", "60/m"], ("1/s", (2, 1))),
        (["40%", "0.5"], ("ratio", (0.4, 0.5))),
        (["true", "false"], None),
        (["30s", "4MiB"], None),
        (["30s", "none"], None),
        (["nan", "1"], None),
    ],
)
def test_quantities_of_one_kind_are_numbers_in_its_base_unit(texts: list[str], numbers: object) -> None:
    assert units.parse_numbers(texts) == numbers
