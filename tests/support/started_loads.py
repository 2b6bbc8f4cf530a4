"""Loads of tests, set up and started."""

from collections.abc import Sequence
from typing import Any

from feitian_sim.hardware import DataCenter
from feitian_sim.scenario.platform.loads import set_up
from feitian_sim.workloads.context import RunningLoad
from tests.support.plain_context import context_of


def started(
    datacenter: DataCenter, loads: Sequence[Any], cells: dict[type, Any] | None = None, **options: Any
) -> list[RunningLoad]:
    """The loads, running on hardware alone or on doubles of cells."""
    running = set_up(context_of(datacenter, cells), loads, **options)
    for load in running:
        load.start()
    return running
