"""``divide`` and ``measure`` against an oracle of plain loops, on synthetic runs."""

import math
from dataclasses import replace
from random import Random

import numpy as np
import pytest

from feitian_sim.kernel.measures.incident import Effect, Period, Trigger, divide
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.runtime.segment_stats import measure
from tests.support.load_requests import requests_at
from tests.support.segment_oracle import Cells, Interval, LoadTable, Request, list_rows

DURATION_S = 100.0
SEEDS_PER_TEST = 50


def test_the_oracle_by_hand():
    """An outage from 10 s to 14 s holds up one request, and another fails in it."""
    rows = list_rows([Interval("1", "fault", 10, None)], [Interval("down", "outage", 10, 14)], 0, 20)
    requests = [Request(0, 1), Request(2, 5), Request(9, 15), Request(11, 12, has_failed=True), Request(16, 18)]
    table = LoadTable(requests, rows, is_complete=False)
    assert [table.compute_cells([index]) for index in range(len(rows))] == [
        Cells(0.2, succeeded=2, errors=0, open=0, p50_s=2, p99_s=2.98, max_s=3),
        Cells(0.0, succeeded=1, errors=1, open=0, p50_s=6, p99_s=6, max_s=6),
        Cells(2 / 6, succeeded=1, errors=0, open=0, p50_s=2, p99_s=2, max_s=2),
    ]


def _draw_times(draws: Random, step_s: float) -> tuple[float, float | None]:
    """Return a start and an end on a grid, so that many times tie."""
    start_s = step_s * draws.randint(0, int(DURATION_S / step_s))
    end_s = start_s + step_s * draws.choice([0, 1, 1, 2, 3, draws.randint(0, int(DURATION_S / step_s))])
    return start_s, None if end_s > DURATION_S or draws.random() < 0.05 else end_s


def _check_seed(seed: int) -> None:
    draws = Random(seed)
    trigger_count = 300 if seed % SEEDS_PER_TEST == 0 else draws.randint(0, 8)
    step_s = 0.25 if trigger_count == 300 else draws.choice([0.25, 2.0, 10.0])
    warmup_s = draws.choice([0.0, 10.0, 30.0])
    times_s = sorted((_draw_times(draws, step_s) for _ in range(trigger_count)), key=lambda times: times[0])
    triggers = [Interval(str(number), "fault", *times) for number, times in enumerate(times_s, start=1)]
    periods = [
        Interval(str(number), draws.choice(list(Effect)).value, *_draw_times(draws, step_s))
        for number in range(draws.randint(0, 8))
    ]
    rows = list_rows(triggers, periods, warmup_s, DURATION_S)
    segments = divide(
        [
            Trigger(name=name, effect=Effect.FAULT, kind=kind, text="", start_s=start_s, end_s=end_s)
            for name, kind, start_s, end_s in triggers
        ],
        [
            Period(system="", state=name, effect=Effect(kind), start_s=start_s, end_s=end_s)
            for name, kind, start_s, end_s in periods
        ],
        warmup_s,
        DURATION_S,
    )
    for segment, row in zip(segments, rows, strict=True):
        assert (segment.start_s, segment.end_s) == (row.start_s, row.end_s), seed
        assert [trigger.name for trigger in segment.triggers] == [trigger.name for trigger in row.triggers], seed
        assert [period.state for period in segment.periods] == [period.name for period in row.periods], seed

    failure_ratio = draws.choice([0.0, 0.1, 1.0])
    requests = []
    for _ in range(draws.choice([1, 3, 30, 200])):
        start_s, end_s = _draw_times(draws, step_s)
        requests.append(Request(start_s, end_s, has_failed=end_s is not None and draws.random() < failure_ratio))
    is_complete = draws.random() < 0.3
    facts = {"run.load_complete": {"load": np.array(["web"])}} if is_complete else {}
    load = requests_at(
        [request.start_s for request in requests],
        [math.inf if request.end_s is None else request.end_s for request in requests],
        [request.has_failed for request in requests],
        DURATION_S,
    )
    load = replace(load, tables=Tables(lambda kind: facts.get(kind, {}), duration_s=DURATION_S))
    indices = list(range(len(rows)))
    groups = [*([index] for index in indices), indices, draws.sample(indices, len(indices) // 2)]
    table = LoadTable(requests, rows, is_complete=is_complete)
    for group, stats in zip(groups, measure(load, segments, groups), strict=True):
        cells = stats and tuple(getattr(stats, name) for name in Cells._fields)
        assert cells == pytest.approx(table.compute_cells(group)), (seed, group)


@pytest.mark.slow
@pytest.mark.parametrize("batch", [0, 1, *(pytest.param(batch, marks=pytest.mark.release) for batch in range(2, 10))])
def test_segments_and_their_cells_agree_with_the_oracle(batch: int):
    for seed in range(batch * SEEDS_PER_TEST, (batch + 1) * SEEDS_PER_TEST):
        _check_seed(seed)
