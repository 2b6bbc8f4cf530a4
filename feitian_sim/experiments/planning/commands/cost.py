"""The time and the memory that the assessment of a design takes, for ``--dry-run``.

Source of the times: the command on ``tests/data/tables``, and on 1,000 and 5,000 machines, with a core of 2 GHz.
"""

from feitian_sim.experiments.estimate.estimate import Estimated
from feitian_sim.experiments.planning.design.request_budget import choose_request_budget
from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.pangu.placement.policy import find_repair_choice
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.lint.batched_limits import estimate_batched_bytes, select_simulated_loads

#: CPU seconds: to start, and to draw the page; for each design, machine and request; for each disk under backfills.
START_S = 5.5
_DESIGN_S = 3.0
_MACHINE_S = 0.018
_REQUEST_S = 40e-6
_BACKFILLED_DISK_S = 0.04
#: A policy with two replicas in a rack needs a larger table.
_SHARED_RACK_FACTOR = 2
#: The share of a design's time that ``--quick`` leaves, apart from the requests.
_QUICK_RATIO = 0.5
#: The search for a purchase, and today's cluster, over the time of the design after the purchase.
_SEARCH_RATIO = 1.0


def estimate_cost(loaded: Loaded, *, tables: int, is_quick: bool, is_searched: bool = False) -> Estimated:
    """Estimate the cost of all layouts of a design, without ``START_S``. ``is_searched``: with its purchase."""
    scenario = loaded.scenario
    assert scenario.pangu is not None
    cluster = scenario.cluster
    policy = loaded.create_policy("pangu.placement")
    machine_s = _MACHINE_S * (_SHARED_RACK_FACTOR if find_repair_choice(policy).needs_two_racks else 1)
    design_s = _DESIGN_S + machine_s * cluster.server_count + _BACKFILLED_DISK_S * cluster.disk_count * policy.backfills
    search_s = _SEARCH_RATIO * design_s * is_searched
    if is_quick:
        design_s *= _QUICK_RATIO
    elif select_simulated_loads(scenario):
        design_s += _REQUEST_S * choose_request_budget(loaded, ())
    return Estimated(
        machines=cluster.server_count,
        chunks=estimate_chunk_count(scenario.pangu),
        repairs=0,
        runs=scenario.runs,
        cpu_seconds=scenario.runs * (design_s + search_s),
        memory_bytes=estimate_batched_bytes(scenario, tables),
        pilot_ratio=0.0,
    )
