"""The oracles of health find planted errors."""

from random import Random

import pytest

from feitian_sim.services.ecs import metrics
from feitian_sim.services.rds.wiring import RdsCell
from tests.tools.accuracy import health
from tests.tools.accuracy.load_scenarios import draw_load_scenario
from tests.tools.accuracy.trial import Trial

pytestmark = pytest.mark.slow


def test_a_load_that_precedes_the_standby_is_found(monkeypatch: pytest.MonkeyPatch):
    monkeypatch.setattr(RdsCell, "_is_complete", lambda *_: True)
    scenario = draw_load_scenario(Random(1), "rds-oltp")
    scenario["load"] = [
        {"kind": "rds-oltp", "name": "users", "database": "db", "clients": 1, "limit": 2, "terminal_waits": False}
    ]
    cause, _ = next(health.check_healthy_start(Trial(scenario)))
    assert cause == "the load meets an unhealthy platform"


def test_an_outage_that_outlasts_its_instance_is_found(monkeypatch: pytest.MonkeyPatch):
    pause = {"kind": "process-pause", "at": "60s", "duration": "1m", "target": {"role": "ecs.host", "mode": "all"}}
    monkeypatch.setattr(health, "_draw_faults", lambda *_: [pause])
    scenario = draw_load_scenario(Random(1), "ecs-instances")
    scenario["load"] = [{"kind": "ecs-instances", "name": "users", "clients": 2, "lifetime": "30s"}]
    assert list(health.check_recovery(Trial(scenario))) == []
    monkeypatch.setattr(metrics, "_DELETED", "ecs.no_such_fact")
    assert "the run ends degraded" in dict(health.check_recovery(Trial(scenario)))
