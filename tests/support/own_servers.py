"""A ring of three users' servers, whose code a test supplies."""

from collections.abc import Sequence
from pathlib import Path
from textwrap import dedent, indent
from typing import Any

import pytest

import feitian_sim
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load

SCENARIO = """\
name: own
duration: 1s
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 2, disks: 1, disk: ssd-1tb}, clients: {machines: 1}}
load:
  - {kind: "own.py:Own"}
"""
#: A ring of three servers. Those with ``first`` and the client run what a test gives them.
PLUGIN = """\
from dataclasses import dataclass
import simpy
from feitian_sim import CallFailed, Server, handles
from feitian_sim.operations.controller import Controller

@dataclass
class Ping:
    value: object = None
    wire_bytes: int = 100

@dataclass
class Other:
    pass

class Base(Server):
    def note(self, value):
        self.shared.setdefault("notes", []).append((round(self.now_s, 2), value))

    def start(self):
        if self.first:
            self.process(self.run())

    def run(self):
        yield self.timeout("0s")

    @handles(Ping)
    def ping(self, ping):
        return ping

class Node(Base):
{server}

class Own(Controller):
    def setup(self, context):
        machines = context.datacenter.machines
        self._ring = [context.server_address(machine, "plugin.node") for machine in machines]
        for index, machine in enumerate(machines):
            successor = self._ring[(index + 1) % 3]
            context.start_server(Node, machine, "plugin.node", first=index == 0, successor=successor, ring=self._ring)
        self._client = context.create_client(self.name)
        {setup}

    def run(self):
        {client}
"""
FIRST = "target: {role: plugin.node, machine: r0/m0}"


def write_ring(folder: Path, server: str, *faults: str, setup: str = "", client: str = 'yield self.sleep("0s")') -> Path:
    """Write the plug-in with this body of the servers' class, and return the path of its scenario."""
    (folder / "own.py").write_text(PLUGIN.format(server=indent(dedent(server), "    "), setup=setup, client=client))
    (folder / "own.yaml").write_text(SCENARIO + f"faults: [{', '.join(faults)}]\n")
    return folder / "own.yaml"


def run_ring(
    folder: Path, server: str, *faults: str, overrides: Sequence[str] = (), **parts: str
) -> list[tuple[float, Any]]:
    """Return what the servers have noted, with the times in seconds."""
    platform = build(load(write_ring(folder, server, *faults, **parts), overrides))
    platform.run()
    notes: list[tuple[float, Any]] = platform.sim.plugins.shared.get("notes", [])
    return notes


def assert_reported(folder: Path, server: str, message: str, setup: str = "") -> None:
    """Assert that the run stops with ``message``, at the line that ends with ``# here``."""
    with pytest.raises((ScenarioError, feitian_sim.InvariantError)) as caught:
        run_ring(folder, server, setup=setup, client="yield self._client.call(self._ring[0], Ping())")
    lines = (folder / "own.py").read_text().splitlines()
    line = next(number for number, text in enumerate(lines, 1) if text.endswith("# here"))
    assert f"own.py:{line}" in str(caught.value)
    assert message in str(caught.value)
    assert "mend the file" not in str(caught.value)
