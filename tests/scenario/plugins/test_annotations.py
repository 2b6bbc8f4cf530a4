"""Python evaluates annotations on demand, so a plug-in may annotate with names that it imports only for type checking."""

from __future__ import annotations

from pathlib import Path

from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text

CLUSTER = "name: annotated\nduration: 5s\ncluster: {racks: 3, machines_per_rack: 1, clients: {machines: 1}}\n"
IMPORTS = """
from dataclasses import dataclass
from typing import TYPE_CHECKING

from feitian_sim import Server, handles
from feitian_sim.workloads.custom import CustomLoad
from feitian_sim.operations.controller import Controller
from feitian_sim.paxos.quorums import Majority

if TYPE_CHECKING:
    from elsewhere import Unloaded
"""


def _check_plugin_is_called(folder: Path, code: str, sections: str) -> None:
    marker = folder / "called"
    (folder / "own.py").write_text(f"{IMPORTS}\ndef mark():\n    open({str(marker)!r}, 'w').close()\n{code}")
    build(load_text(CLUSTER + sections, folder)).run()
    assert marker.exists()


def test_a_policy_annotates_its_methods(tmp_path: Path) -> None:
    code = """
class Own(Majority):
    def is_phase2_quorum(self, *arguments: Unloaded) -> Unloaded:
        mark()
        return super().is_phase2_quorum(*arguments)
"""
    _check_plugin_is_called(tmp_path, code, "nuwa: {log: {quorums: 'own.py:Own'}}")


def test_a_server_annotates_its_handlers_and_its_state(tmp_path: Path) -> None:
    code = """
@dataclass
class Ping:
    pass

class Echo(Server):
    _last: Unloaded

    @handles(Ping)
    def answer(self, message: Unloaded) -> Unloaded:
        mark()
        return message

class Own(CustomLoad):
    def setup(self, context: Unloaded):
        self._server = context.start_server(Echo, context.datacenter.machines[0], "plugin.echo")
        self._caller = context.create_client(self.name)

    def request(self, number: Unloaded):
        yield self._caller.call(self._server, Ping())
"""
    _check_plugin_is_called(tmp_path, code, "load: [{kind: 'own.py:Own', clients: 1, limit: 1}]")


def test_a_controller_annotates_its_callbacks(tmp_path: Path) -> None:
    code = """
class Own(Controller):
    def run(self):
        self.on_fact("faults.started", self.react)
        yield from ()

    def react(self, fact: Unloaded):
        mark()
"""
    faults = "faults: [{kind: machine-loss, at: 1s, target: {machine: r2/m0}}]"
    _check_plugin_is_called(tmp_path, code, f"load: [{{kind: 'own.py:Own'}}]\n{faults}")


def test_a_component_annotates_its_state(tmp_path: Path) -> None:
    code = """
from feitian_sim.pangu.master.repair.planner import RepairPlanner

class Own(RepairPlanner):
    limit: int = 3
    _last: Unloaded

    def setup(self):
        mark()
"""
    _check_plugin_is_called(tmp_path, code, "pangu: {}\ncomponents: {repair_planner: {kind: 'own.py:Own', limit: 4}}")
