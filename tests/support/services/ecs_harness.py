"""A small platform with ECS, on which tests make instances and look at what has happened."""

import json
from collections.abc import Generator
from typing import Any

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ecs.errors import EcsError
from feitian_sim.services.ecs.host.guest import Guest
from feitian_sim.services.ecs.wiring import EcsCell

GIB = 1 << 30
CLUSTER = {
    "racks": 4,
    "machines_per_rack": 3,
    "machine": {"cores": 16, "memory": "64GiB", "disks": 2, "disk": "ssd-1tb"},
    "clients": {"machines": 1},
}
#: Boots in little more than a second.
IMAGES = {"linux": {"size": "16MiB", "boot_read": "1MiB", "boot_cpu": "1s"}}


class EcsHarness:
    """A platform whose hosts are ready. ``ecs``: keys of its section."""

    def __init__(self, *, cluster: dict[str, Any] | None = None, **ecs: Any) -> None:
        scenario = {
            "name": "ecs-bench",
            "duration": "1h",
            "cluster": {**CLUSTER, **(cluster or {})},
            "pangu": {},
            "fuxi": {},
            "ecs": {"images": IMAGES, **ecs},
        }
        self.platform = build(load_text(json.dumps(scenario)))
        self.sim = self.platform.sim
        self.cell = self.platform.cell(EcsCell)
        self.users: dict[str, Any] = {}
        is_ready: list[int] = []
        self.cell.when_ready(lambda: is_ready.append(1))
        while not is_ready:
            self.run(1)

    def user(self, name: str = "ann") -> Any:
        """The client of a user."""
        if name not in self.users:
            self.users[name] = self.cell.client(self.platform.datacenter.client_machines[0], name)
        return self.users[name]

    def run(self, seconds: float) -> None:
        """Let time pass."""
        self.sim.run_until(self.sim.now + int(seconds * SECOND))

    def do(self, *operations: Generator[Any, Any, Any]) -> list[Any]:
        """Carry operations out side by side; their results, or the codes of their errors."""
        results: list[Any] = [None] * len(operations)
        left = [len(operations)]

        def execute(number: int, steps: Generator[Any, Any, Any]) -> Generator[Any, Any]:
            try:
                results[number] = yield from steps
            except EcsError as error:
                results[number] = error.code
            left[0] -= 1

        for number, steps in enumerate(operations):
            self.sim.process(execute(number, steps))
        for _ in range(3600):
            if not left[0]:
                return results
            self.run(0.1 if left[0] else 0)
        raise AssertionError(f"{left[0]} operations have not ended")

    def guest(self, instance: str) -> Guest:
        """An instance as it runs on its host."""
        found = [host.guests[instance] for host in self.cell.hosts.values() if instance in host.guests]
        assert len(found) == 1, f"{instance} runs on {len(found)} hosts"
        return found[0]

    def host_of(self, instance: str) -> str:
        """The machine on which an instance runs."""
        return self.guest(instance).machine.name

    def facts(self, kind: str) -> list[dict[str, Any]]:
        """The facts of a kind so far."""
        assert self.platform.facts is not None
        columns = self.platform.facts.view_columns(kind)
        return [dict(zip(columns, row, strict=True)) for row in zip(*columns.values(), strict=True)]

    def crash(self, machine: str) -> None:
        """Take a machine down."""
        self.platform.datacenter.machine(machine).crash("test")
