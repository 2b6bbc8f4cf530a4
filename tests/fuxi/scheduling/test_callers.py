"""How the masters of both models call the scheduler."""

from __future__ import annotations

import ast
import inspect
from pathlib import Path

from feitian_sim import fuxi
from feitian_sim.fuxi.messages import UnitDemand
from feitian_sim.fuxi.scheduler.scheduler import Scheduler
from tests.support.fuxi.random_states import CAPACITY, build_scheduler


def test_no_caller_discards_the_moves_of_the_scheduler():
    """Any call can grant resources to another job. If its result is dropped, these stay booked for ever."""
    methods = inspect.getmembers(Scheduler, inspect.isfunction)
    moving = {name for name, method in methods if method.__annotations__.get("return") == "list[Move]"}
    assert {"remove_app", "close"} <= moving
    discarded = []
    for path in sorted(Path(fuxi.__file__).parent.rglob("*.py")):
        for node in ast.walk(ast.parse(path.read_text())):
            if isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
                receiver, _, method = ast.unparse(node.value.func).rpartition(".")
                if receiver.endswith("scheduler") and method in moving:
                    discarded.append(f"{path.name}:{node.lineno}")
    assert discarded == []


def test_jobs_of_one_instant_are_served_by_their_numbers_and_not_as_their_records_become_durable():
    scheduler = build_scheduler(1)
    scheduler.hold(True)
    for app, number in (("second", 2), ("first", 1)):
        scheduler.add_app(app, "user", number=number)
        scheduler.wants(app, [UnitDemand(1, 1, CAPACITY)], 0)
    assert [move.app for move in scheduler.hold(False)] == ["first"]
