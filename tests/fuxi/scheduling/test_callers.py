"""How the masters of both models call the scheduler."""

import ast
import inspect
from annotationlib import Format, get_annotations
from pathlib import Path

import pytest

from feitian_sim import fuxi
from feitian_sim.fuxi.messages import Gang, UnitDemand
from feitian_sim.fuxi.scheduler.scheduler import Scheduler
from tests.support.fuxi.random_states import CAPACITY, build_scheduler


@pytest.mark.slow
def test_no_caller_discards_the_moves_of_the_scheduler():
    """Any call can grant resources to another job. If its result is dropped, these stay booked for ever."""
    methods = inspect.getmembers(Scheduler, inspect.isfunction)
    moving = {
        name for name, method in methods if get_annotations(method, format=Format.STRING).get("return") == "list[Move]"
    }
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
        scheduler.change_requests(app, [UnitDemand(1, 1, CAPACITY)], 0)
    assert [move.app for move in scheduler.hold(False)] == ["first"]


def test_a_preemption_for_the_first_gang_lets_nothing_overtake_the_second():
    """Workers of priority 0 take 5 of 16 cores. The gangs need 14 and 6 cores, and the last job 1."""
    scheduler = build_scheduler(2, backfill="none")
    requests = {
        "running": UnitDemand(1, 1, (4, 1, 0), 0),
        "small": UnitDemand(1, 1, (1, 1, 0), 0),
        "first": UnitDemand(1, 2, (7, 1, 0), 5, gang=Gang(0)),
        "second": UnitDemand(1, 2, (3, 1, 0), 5, gang=Gang(0)),
        "last": UnitDemand(1, 1, (1, 1, 0), 5),
    }
    for now_ns, (app, request) in enumerate(requests.items()):
        scheduler.add_app(app, "user", submitted_ns=now_ns)
        scheduler.change_requests(app, [request], now_ns)
        scheduler.on_wait_expired(now_ns)
    assert [(move.app, move.count) for move in scheduler.wake(4)] == [("running", -1)]
    assert sum(request.unclaimed for request in scheduler.inspect().list_waiting()) == 2 + 1
