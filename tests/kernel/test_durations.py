"""Durations count what had not ended when the run did, and never look better than the run was."""

import math
import pickle

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st
from scipy.stats import CensoredData, ecdf

from feitian_sim.kernel.measures.metric import (
    STATISTICS,
    AtLeast,
    Durations,
    Metric,
    Tables,
    get_upper_bound,
    measure,
    measure_failovers,
)

TIMES = st.lists(st.integers(1, 50), max_size=30).map(lambda values: np.array(values, dtype=np.float64))


def test_without_anything_open_the_statistics_are_those_of_numpy():
    values = np.random.default_rng(1).exponential(size=101)
    found = Durations(values)
    assert found.quantile(0.95) == np.percentile(values, 95)
    assert (found.mean(), found.compute_max()) == (np.mean(values), np.max(values))
    assert not any(isinstance(statistic(found), AtLeast) for statistic in STATISTICS.values())


def test_what_was_to_end_makes_lower_bounds_of_what_it_could_raise():
    found = Durations(np.arange(1.0, 101.0), np.array([10.0]))
    # One more value above them all moves the median by one place and the maximum to anywhere.
    assert (found.quantile(0.5), get_upper_bound(found.quantile(0.5))) == (50.0, 51.0)
    assert (found.compute_max(), get_upper_bound(found.compute_max())) == (100.0, math.inf)
    assert get_upper_bound(found.mean()) == math.inf


@pytest.mark.slow
@given(TIMES, TIMES, st.sampled_from([0.0, 0.5, 0.95, 1.0]))
def test_no_end_that_is_still_to_come_leaves_the_bounds(ended: np.ndarray, still: np.ndarray, share: float):
    if not len(ended) + len(still):
        return
    found = Durations(ended, still).quantile(share)
    for later in (0.0, 1.0, 1000.0):
        truth = np.quantile(np.concatenate([ended, still + later]), share)
        assert found <= truth + 1e-9
        assert truth <= get_upper_bound(found) + 1e-9


def test_operations_of_a_load_that_continues_are_censored_as_kaplan_and_meier_have_it():
    chance = np.random.default_rng(3)
    lasts, seen = chance.exponential(size=400), chance.exponential(2.0, size=400)
    times, ended = np.minimum(lasts, seen), lasts <= seen
    found = Durations(times[ended], recurring=times[~ended])
    survival = ecdf(CensoredData.right_censored(times, ~ended)).sf
    for share in (0.25, 0.5, 0.9):
        # The median of those that ended alone would be too short by a third.
        assert survival.evaluate(found.quantile(share)) == pytest.approx(1 - share, abs=0.01)
    assert found.quantile(0.5) == pytest.approx(math.log(2), rel=0.15)


def test_requests_in_flight_move_nothing_until_they_have_lasted_longer_than_all_others():
    usual = np.full(1000, 0.01)
    short = Durations(usual, recurring=np.full(4, 0.001))
    assert not any(isinstance(statistic(short), AtLeast) for statistic in STATISTICS.values())
    hanging = Durations(usual, recurring=np.full(4, 120.0))
    assert isinstance(hanging.compute_max(), AtLeast)
    assert hanging.compute_max() == 120.0
    assert hanging.quantile(0.5) == 0.01


def test_a_load_of_which_nothing_ever_ended_is_not_silent():
    found = Durations(np.zeros(0), recurring=np.array([60.0, 60.0]))
    assert found.quantile(0.5) == 60.0
    assert isinstance(found.quantile(0.5), AtLeast)


def _tables(**kinds: dict[str, list[object]]) -> Tables:
    reported = {
        name.replace("__", "."): {key: np.array(row) for key, row in kind.items()} for name, kind in kinds.items()
    }
    return Tables(lambda kind: reported.get(kind, {}), duration_s=100.0)


UNFINISHED = {
    "ends_as": ["x.done", "x.done", "x.done", "y.done"],
    "what": ["read", "read", "write", "read"],
    "load": ["steady", "complete", "", "steady"],
    "start_s": [90.0, 70.0, 40.0, 0.0],
    "count": [1, 2, 1, 1],
}


def test_the_open_ones_are_found_by_kind_operation_and_load():
    tables = _tables(run__unfinished=UNFINISHED, run__load_complete={"load": ["complete"]})
    reads = tables.collect_durations(np.array([1.0]), "x.done", "read")
    assert reads is not None
    assert np.repeat(reads.open, reads.open_weights).tolist() == [30.0, 30.0]
    assert reads.recurring.tolist() == [10.0]
    everything = tables.collect_durations(None, "x.done")
    assert everything is not None
    # Where none has ended, nothing says that those of a load that continues will.
    assert sorted(np.repeat(everything.open, everything.open_weights)) == [10.0, 30.0, 30.0, 60.0]
    assert tables.collect_durations(None, "z.done") is None


def test_the_number_of_open_ones_is_a_statistic_of_durations_alone():
    tables = _tables(run__unfinished=UNFINISHED)
    lasted = Metric(
        "x.lasted_s",
        "s",
        "d",
        lambda tables: tables.collect_durations(None, "x.done"),
        statistics=True,
        label="x",
        category="level",
    )
    shares = Metric("x.share_ratio", "", "d", lambda _: np.array([0.5]), statistics=True, label="x", category="level")
    values = measure([lasted, shares], tables)
    assert (values["x.lasted_s.count"], values["x.lasted_s.open"]) == (0, 4)
    assert "x.share_ratio.open" not in values


def test_a_leader_that_nobody_follows_is_a_failover_until_the_end():
    # The second leader stops before it serves; the first notices late that it has been followed.
    stopped = {"time_s": [10.0, 12.0, 25.0, 60.0], "epoch": [1, 2, 1, 3]}
    found = measure_failovers(
        "x.stopped", "x.ready", _tables(x__stopped=stopped, x__ready={"time_s": [1.0, 20.0], "epoch": [1, 3]})
    )
    assert found is not None
    assert (found.ended.tolist(), found.open.tolist()) == ([10.0], [40.0])


def test_a_lower_bound_travels_between_processes():
    found = pickle.loads(pickle.dumps(AtLeast(3.0, 5.0)))
    assert (found, found.maximum) == (3.0, 5.0)
