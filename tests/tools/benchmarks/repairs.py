"""The cost of a batched repair follows its rows, copies and requests: not their weight, and not the rate limit."""

from collections.abc import Iterator
from functools import partial
from time import process_time

from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import RunResult
from tests.support.pangu.repair_costs import OPEN_REPAIRS, UNTHROTTLED_REPAIR
from tests.tools.benchmarks.line import Line, ratio


def lines() -> Iterator[Line]:
    """The metrics of open repairs, and a repair beside a light load."""
    heavy, light = (_run(OPEN_REPAIRS, f"pangu.dataset.bytes={size}") for size in ("20TB", "20GB"))
    cost = ratio(partial(_measure_s, heavy), partial(_measure_s, light))
    yield Line("metrics of 11 million open repairs", cost, "x", "a thousandth, in as many rows", at_most=2)
    # Loads the compiled loops.
    _simulate_s()
    cost = ratio(_simulate_s, partial(_simulate_s, "pangu.repair.rate=125MB/s"))
    yield Line("an unthrottled repair beside a load", cost, "x", "one limited to the NIC's speed", at_most=1.3)


def _run(scenario: str, *settings: str) -> RunResult:
    return build(load_text(scenario, overrides=settings)).run()


def _measure_s(result: RunResult) -> float:
    started_s = process_time()
    assert result.metrics
    return process_time() - started_s


def _simulate_s(*settings: str) -> float:
    started_s = process_time()
    _run(UNTHROTTLED_REPAIR, *settings)
    return process_time() - started_s
