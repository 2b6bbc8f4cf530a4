"""Sections of a scenario that an oracle knows to be present."""

from collections.abc import Sequence
from typing import Any

from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.rebalance import Rebalancer, create_rebalancer
from feitian_sim.scenario.model import Scenario


def loads_of(scenario: Scenario) -> Sequence[Any]:
    """Return the loads. Their keys depend on their kind, which is known only at run time."""
    return scenario.load


def pangu_of(scenario: Scenario) -> PanguConfig:
    """Return the section ``pangu``."""
    assert scenario.pangu is not None
    return scenario.pangu


def balancer_of(scenario: Scenario) -> Rebalancer:
    """Return the scenario's built-in rebalancer."""
    return create_rebalancer(pangu_of(scenario).rebalance)
