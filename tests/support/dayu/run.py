"""A run of a small cluster that Dayu deploys."""

from collections.abc import Mapping
from typing import Any

from feitian_sim.kernel import SECOND, Fact
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.platform.wiring import Platform, build

TEXT = """
name: features
duration: 4m
cluster: {racks: 5, machines_per_rack: 3, machine: {disks: 2, disk: ssd-1tb}, clients: {machines: 1}}
nuwa: {servers: 3}
pangu: {DATASET}
dayu:
  releases:
    - {module: dayu, version: '1.1', size: 50MB, start: 1s}
    - {module: nuwa, version: '1.1', size: 50MB, start: 1s}
    - {module: pangu, version: '1.1', size: 50MB, start: 1s, needs: {nuwa: '1.1'}, parameters: {repair: {per_server: 7}}}
    - {module: pangu, version: '1.2', size: 50MB, start: 1s, healthy_within: 5s, crash_after: 10ms}
  strategy: {canary_duration: 2s, soak: 1s, batch: 20%, on_alarm: ON_ALARM}
  node_timeout: 20s
MORE
"""


class Run:
    """A run with the facts of some kinds, in their order."""

    def __init__(
        self,
        more: str,
        *kinds: type[Fact],
        dataset: str = "dataset: {bytes: 2GB, file_size: 64MiB}",
        on_alarm: str = "rollback",
    ) -> None:
        text = TEXT.replace("MORE", more).replace("DATASET", dataset).replace("ON_ALARM", on_alarm)
        self.platform: Platform = build(load_text(text))
        self.recorded: list[tuple[float, Any]] = []
        for kind in kinds:
            self.platform.sim.facts.subscribe(kind.kind, lambda now, fact: self.recorded.append((now / SECOND, fact)))
        self.platform.simulate()

    def facts(self, kind: type[Fact], **values: object) -> list[Any]:
        """The facts of a kind that have these values."""
        found = [fact for _, fact in self.recorded if isinstance(fact, kind)]
        return [fact for fact in found if all(getattr(fact, name) == value for name, value in values.items())]

    def versions(self, role: str) -> Mapping[str, str]:
        """The versions that processes of a role run, by machine."""
        daemons = [
            daemon for machine in self.platform.datacenter.machines for daemon in machine.daemons if daemon.role == role
        ]
        return {daemon.machine.name: daemon.running.version for daemon in daemons if daemon.alive}
