"""The cost of a repair follows its rows, copies and requests. These tests count; ``make bench`` has the times."""

import pytest

from feitian_sim.scenario import build, load_text
from tests.support.pangu.repair_costs import OPEN_REPAIRS, UNTHROTTLED_REPAIR

pytestmark = pytest.mark.slow


def test_open_repairs_are_weighted_rather_than_expanded():
    result = build(load_text(OPEN_REPAIRS)).run()
    repairs = result.tables.collect_durations(None, "pangu.repair")
    assert repairs is not None
    assert len(repairs.open) < 10
    assert result.metrics["pangu.chunk_repair_after_detection_s.open"] == len(repairs) > 500_000


@pytest.mark.parametrize(("rate", "max_events"), [("1/s", 300), ("20/s", 800)])
def test_an_unthrottled_repair_ticks_by_its_copies_and_requests(rate, max_events):
    """It takes about 13 s, or 1,300 ticks of 10 ms."""
    platform = build(load_text(UNTHROTTLED_REPAIR, overrides=[f"load[0].arrival.rate={rate}"]))
    assert platform.run().metrics["pangu.restore_after_detection_s"] > 12
    assert platform.sim.event_count < max_events
