"""Drains of machines in harnesses that have a whole Fuxi: its operator, and what is really left on a machine."""

from typing import Any

from feitian_sim.fuxi.operator import FuxiOperator


class Drainer:
    """The operator of a harness, and the machines whose drains have ended."""

    #: How many there have been: each has a port of its own.
    made = 0

    def __init__(self, harness: Any) -> None:
        self._harness = harness
        machine = harness.datacenter.client_machines[0]
        Drainer.made += 1
        owner = harness.sim.owner(f"operator {Drainer.made}")
        endpoint = harness.kuafu.open_endpoint(
            owner, machine, 70_000 + Drainer.made, harness.kuafu.guard.issue_for_operator()
        )
        self.operator: FuxiOperator = harness.fuxi.create_operator(endpoint)
        self.ended: dict[str, str] = {}

    def drain(self, *machines: str) -> None:
        """Order drains."""
        self.operator.drain(machines, self.ended.__setitem__)

    def left(self, machine: str) -> list[Any]:
        """The processes that the machine's Tubo still has."""
        apps = self._harness.fuxi.machines[self._harness.datacenter.machine(machine).index].table.apps.values()
        return [worker for app in apps for worker in (*app.workers.values(), *([app.master] if app.master else []))]
