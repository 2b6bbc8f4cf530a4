"""Groups that move after a loss are no rebalancing, unless the cluster has also gained a disk."""

import numpy as np
import pytest

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.pangu.metrics.moves import _find_balancing


@pytest.mark.parametrize(("dead", "period_count"), [("lost", 0), ("registered", 1)])
def test_a_server_that_only_registers_with_a_new_master_is_no_gain(dead: str, period_count: int) -> None:
    facts = {
        "pangu.balance_planned": {"time_s": np.array([37.0, 45.0]), "state": np.array(["moving", "balanced"])},
        "pangu.groups_remapped": {"time_s": np.array([37.0])},
        "pangu.server_dead": {"time_s": np.array([5.0]), "server": np.array([dead])},
        "pangu.server_returned": {"time_s": np.array([13.0]), "server": np.array(["registered"])},
    }
    starts_s, _ = _find_balancing(Tables(lambda kind: facts.get(kind, {}), duration_s=60.0), np.array([44.0]))
    assert len(starts_s) == period_count
