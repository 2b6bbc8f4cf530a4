"""Orders of one operator: none overtakes an earlier one, whatever becomes of that."""

from typing import Any

from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kuafu import CallError
from feitian_sim.runtime.command_queue import CommandQueue


def test_each_order_is_sent_until_it_is_answered_and_only_then_the_next() -> None:
    sim = Simulation(seed=1)
    queue = CommandQueue(sim.owner("operator"), SECOND)
    log: list[str] = []
    errors = {"a": ["timeout", "reset"], "b": ["denied"], "c": []}

    def attempt(name: str) -> Any:
        def call(on_reply: Any, on_error: Any) -> None:
            log.append(f"send {name}")
            if errors[name]:
                sim.call_later(1, on_error, CallError(errors[name].pop(0), "", ""))
            else:
                sim.call_later(1, on_reply, name)

        return call

    def give(name: str) -> None:
        queue.submit(attempt(name), lambda reply: log.append(f"done {reply}"), lambda error: log.append(error.kind))

    give("a")
    give("b")
    sim.run_until(10 * SECOND)
    give("c")
    sim.run_until(20 * SECOND)
    assert log == ["send a", "send a", "send a", "done a", "send b", "denied", "send c", "done c"]
