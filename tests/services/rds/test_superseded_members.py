"""Members whose hosts are cut off from the masters of ECS, with all invariants on."""

from __future__ import annotations

from typing import Any

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load
from tests.support.paths import REPOSITORY

_SCENARIO = REPOSITORY / "tests" / "data" / "services" / "ecs-hosts-cut-off-from-their-masters.yaml"


@pytest.mark.slow
def test_a_member_serves_until_it_is_fenced_and_is_not_promoted_afterwards():
    platform = build(load(_SCENARIO))
    downs: list[tuple[int, Any]] = []
    promotions: list[tuple[int, str]] = []
    platform.sim.facts.subscribe("ecs.instance_down", lambda now_ns, fact: downs.append((now_ns, fact)))
    platform.sim.facts.subscribe("rds.primary_ready", lambda now_ns, fact: promotions.append((now_ns, fact.member)))
    platform.sim.run_until(160 * SECOND)
    # The hosts' lease ends at 42 s, and the master gives up their boots at 48 s.
    first_ns = [now_ns for now_ns, fact in downs if (fact.host, fact.boot) == ("r1/m4", 1)]
    assert len(first_ns) == 3
    assert all(48 * SECOND < now_ns < 55 * SECOND for now_ns in first_ns)
    (fenced_ns,) = [now_ns for now_ns, fact in downs if (fact.instance, fact.boot) == ("i-rds-db-1", 2)]
    assert fenced_ns > 135 * SECOND, "boot 2 meets the fence only when it has won the election"
    assert [member for _, member in promotions] == ["db-1", "db-2", "db-1"]
    assert promotions[-1][0] > fenced_ns
