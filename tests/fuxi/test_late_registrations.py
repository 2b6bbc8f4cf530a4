"""A registration that is served after its retry does not bring back its sender's older state."""

import pytest

from feitian_sim.fuxi.messages import Hello, Register
from tests.support.fuxi.cell_with_apps import LONG, Cell, Sweep
from tests.support.held_calls import HeldCalls


def test_a_late_registration_of_an_application_does_not_cancel_its_requests(monkeypatch: pytest.MonkeyPatch):
    held = HeldCalls(monkeypatch)
    cell = Cell(racks=3, machines=1, cores=4)
    held.hold(Register)
    cell.submit("a", Sweep(pieces=10_000, workers=100))
    cell.run(30)
    waiting = list(cell.core.context.scheduler.list_waiting())
    assert waiting
    held.deliver()
    cell.run(30.1)
    assert list(cell.core.context.scheduler.list_waiting()) == waiting


def test_a_late_hello_to_a_new_master_does_not_free_resources_that_are_in_use(monkeypatch: pytest.MonkeyPatch):
    held = HeldCalls(monkeypatch)
    cell = Cell(racks=3, machines=1)
    held.hold(Hello, 3)
    cell.at(1, cell.fuxi.masters[0].daemon.kill)
    cell.submit("a", LONG, 30)
    cell.run(50)
    used = cell.core.context.scheduler.sum_used()
    assert any(used)
    held.deliver()
    cell.run(50.1)
    assert cell.core.context.scheduler.sum_used() == used
