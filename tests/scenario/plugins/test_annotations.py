"""Python evaluates annotations on demand, so a plug-in may annotate with names that it imports only for type checking."""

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


def _run_plugin(folder: Path, code: str, sections: str) -> list[str]:
    """Run a scenario with the plug-in, and return the values that the plug-in has passed to ``mark``."""
    marks = folder / "marks"
    marks.touch()
    mark = f"def mark(value):\n    with open({str(marks)!r}, 'a') as file:\n        print(value, file=file)\n"
    (folder / "own.py").write_text(IMPORTS + mark + code)
    build(load_text(CLUSTER + sections, folder)).run()
    return marks.read_text().splitlines()


def test_a_policy_annotates_its_methods(tmp_path: Path) -> None:
    code = """
class Own(Majority):
    def is_phase2_quorum(self, *arguments: Unloaded) -> Unloaded:
        mark(super().is_phase2_quorum(*arguments))
        return super().is_phase2_quorum(*arguments)
"""
    marks = _run_plugin(tmp_path, code, "nuwa: {log: {quorums: 'own.py:Own'}}")
    assert "True" in marks


def test_a_server_annotates_its_handlers_and_its_state(tmp_path: Path) -> None:
    code = """
@dataclass
class Ping:
    pass

class Echo(Server):
    _last: Unloaded

    @handles(Ping)
    def answer(self, message: Unloaded) -> Unloaded:
        mark(type(message).__name__)
        return message

class Own(CustomLoad):
    def setup(self, context: Unloaded):
        self._server = context.start_server(Echo, context.datacenter.machines[0], "plugin.echo")
        self._caller = context.create_client(self.name)

    def request(self, number: Unloaded):
        yield self._caller.call(self._server, Ping())
"""
    marks = _run_plugin(tmp_path, code, "load: [{kind: 'own.py:Own', clients: 1, limit: 1}]")
    assert marks == ["Ping"]


def test_a_controller_annotates_its_callbacks(tmp_path: Path) -> None:
    code = """
class Own(Controller):
    def run(self):
        self.on_fact("faults.started", self.react)
        yield from ()

    def react(self, fact: Unloaded):
        mark(fact.kind)
"""
    faults = "faults: [{kind: machine-loss, at: 1s, target: {machine: r2/m0}}]"
    marks = _run_plugin(tmp_path, code, f"load: [{{kind: 'own.py:Own'}}]\n{faults}")
    assert marks == ["faults.started"]


def test_a_component_annotates_its_state(tmp_path: Path) -> None:
    code = """
from feitian_sim.pangu.master.repair.planner import RepairPlanner

class Own(RepairPlanner):
    limit: int = 3
    _last: Unloaded

    def setup(self):
        mark(self.limit)
"""
    marks = _run_plugin(tmp_path, code, "pangu: {}\ncomponents: {repair_planner: {kind: 'own.py:Own', limit: 4}}")
    assert set(marks) == {"4"}
