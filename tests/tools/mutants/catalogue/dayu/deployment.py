"""Bugs in Dayu: limits and majorities, gates, the order of modules, rollbacks, and controllers that succeed each other."""

from collections.abc import Callable
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.dayu import disruption_budget as turns
from feitian_sim.dayu import node, plan
from feitian_sim.dayu.controller import Controller
from feitian_sim.dayu.database import Database
from feitian_sim.dayu.disruption_budget import DisruptionBudget
from feitian_sim.dayu.master import DayuMaster
from feitian_sim.dayu.messages import ProcessState
from feitian_sim.dayu.node import NodeDaemon
from feitian_sim.hardware.daemon import Daemon
from feitian_sim.pangu.operator import Operator
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_OPERATIONS = "scenarios/check/operations.yaml"

_HERE = "scenarios/check/operations.yaml"
_m = Mutant


def _not_in_the_log(patch: Patch, hit: Hit) -> None:
    def execute(self: DayuMaster, command: Any, then: Any) -> None:
        hit()
        then(self.apply(self.database.revision + 1, command))

    patch.setattr(DayuMaster, "propose", execute)


def _gates_do_not_wait(patch: Patch, hit: Hit) -> None:
    def passed(self: Controller, rollout: Any) -> None:
        hit()
        self._pass_gate(rollout, rollout.place, requested=False)

    patch.setattr(Controller, "_soak", passed)


def _racks_do_not_count(patch: Patch, hit: Hit) -> None:
    def anywhere(_: str) -> str:
        hit()
        return ""

    patch.setattr(plan, "parse_rack", anywhere)
    patch.setattr(turns, "parse_rack", anywhere)


def _everybody_has_a_turn(patch: Patch, hit: Hit) -> None:
    def taken(self: DisruptionBudget, role: str, machine: str, start: Any) -> None:
        hit()
        self._having.setdefault(role, {})[machine] = None
        start()

    patch.setattr(DisruptionBudget, "take", taken)


def _the_dead_count(patch: Patch, hit: Hit) -> None:
    query_all = Controller._query_all

    def requested(self: Controller, role: Any, then: Any) -> None:
        def on_states(states: dict[str, ProcessState]) -> None:
            if not all(state.serves for state in states.values()):
                hit()
            then({machine: replace(state, serves=True) for machine, state in states.items()})

        query_all(self, role, on_states)

    patch.setattr(Controller, "_query_all", requested)


def _the_absent_keep_the_bad_version(patch: Patch, hit: Hit) -> None:
    rollback = Database._plan_rollback

    def without(self: Database, rollout: Any) -> Any:
        found = []
        for batch in rollback(self, rollout):
            there = tuple(machine for machine in batch.machines if machine not in self.away)
            if there != batch.machines:
                hit()
            if there:
                found.append(replace(batch, machines=there, count=len(there)))
        return tuple(found)

    patch.setattr(Database, "_plan_rollback", without)


def _back_in_the_order_of_the_way_there(patch: Patch, hit: Hit) -> None:
    rollback = Database._plan_rollback

    def forwards(self: Database, rollout: Any) -> Any:
        hit()
        return rollback(self, rollout)[::-1]

    patch.setattr(Database, "_plan_rollback", forwards)


def _done_again(patch: Patch, hit: Hit) -> None:
    runs = NodeDaemon._runs

    def forgotten(self: NodeDaemon, daemon: Any, version: str) -> bool:
        if runs(self, daemon, version):
            hit()
        return False

    patch.setattr(NodeDaemon, "_runs", forgotten)


def _needs_do_not_count(patch: Patch, hit: Hit) -> None:
    in_order = plan.sort_by_dependencies

    def reversed_order(*given: Any) -> list[str]:
        hit()
        return in_order(*given)[::-1]

    patch.setattr(plan, "sort_by_dependencies", reversed_order)


def _failures_pass(patch: Patch, hit: Hit) -> None:
    def passed(self: Controller, rollout: Any) -> None:
        hit()
        self._pass_gate(rollout, rollout.place, requested=False)

    patch.setattr(Controller, "_evaluate_failures", passed)


def _orders_are_forgotten_when_taken_back(patch: Patch, hit: Hit) -> None:
    apply = Database.apply

    def trusted(self: Database, index: int, command: Any) -> str:
        result = apply(self, index, command)
        for machine in tuple(self._missing):
            # What it ran before is taken for what it runs.
            left = tuple(
                role
                for role in self._missing[machine]
                if self.get_desired(machine, role) != self.get_installed(machine, role)
            )
            if left != self._missing[machine]:
                hit()
                self._missing[machine] = left
            if not left:
                del self._missing[machine]
        return result

    patch.setattr(Database, "apply", trusted)


def _only_the_last_goes_back(patch: Patch, hit: Hit) -> None:
    rollback = Database._plan_rollback

    def last(self: Database, rollout: Any) -> Any:
        hit()
        return rollback(self, rollout)[:1]

    patch.setattr(Database, "_plan_rollback", last)


def _what_runs_is_new(patch: Patch, hit: Hit) -> None:
    def started(daemon: Any) -> None:
        if daemon.alive:
            hit()
        daemon.start()

    patch.setattr(node, "_restart", started)


def _never_resumed(patch: Patch, hit: Hit) -> None:
    def idle(self: Controller) -> None:
        if self._database.rollout is not None:
            hit()

    patch.setattr(Controller, "start", idle)


def _switched_off_at_once(patch: Patch, hit: Hit) -> None:
    def gone(self: Operator, server: int, token: str, then: Any) -> None:
        hit()
        then(server, token)

    patch.setattr(Operator, "_await_empty", gone)


def _alive_is_recovered(patch: Patch, hit: Hit) -> None:
    find = NodeDaemon._get_daemon

    def hasty(serves: Callable[[], bool]) -> bool:
        if not serves():
            hit()
        return True

    def found(self: NodeDaemon, role: str) -> Daemon:
        daemon = find(self, role)
        if getattr(daemon.serves, "func", None) is not hasty:
            daemon.serves = partial(hasty, daemon.serves)
        return daemon

    patch.setattr(NodeDaemon, "_get_daemon", found)


def _installed_and_not_restarted(patch: Patch, hit: Hit) -> None:
    def only_installed(_: NodeDaemon, role: str, daemon: Daemon, package: Any) -> Any:
        hit()
        daemon.release = package.release_of(daemon.role)
        daemon.start()
        yield from ()

    patch.setattr(NodeDaemon, "_replace", only_installed)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-260", "each controller decides alone, without the log", "generic", ("DY1", "DY4", "DY5", "OP1"),
       _not_in_the_log, _HERE),
    _m("OWN-261", "gates do not wait", "generic", ("DY5",), _gates_do_not_wait, _HERE),
    _m("OWN-262", "batches know no racks", "generic", ("DY2",), _racks_do_not_count, _HERE),
    _m("OWN-263", "who returns is restarted beside the batch", "found here, unplanted", ("DY2",), _everybody_has_a_turn, _HERE),
    _m("DY-01", "servers that are down count for the majority", "generic", ("DY2",), _the_dead_count, _HERE),
    _m("OWN-264", "a rollback forgets machines that are away", "generic", ("DY1", "DY3R"),
       _the_absent_keep_the_bad_version, _HERE, "network"),
    _m("OWN-265", "a rollback takes back first what others need", "generic", ("DY3",),
       _back_in_the_order_of_the_way_there, _HERE),
    _m("OWN-266", "a process is restarted for the version that it runs", "generic", ("DY4",), _done_again, _HERE),
    _m("OWN-267", "modules are upgraded before what they need", "generic", ("DY3",), _needs_do_not_count, _HERE),
    _m("OWN-268", "a process that does not start passes the gate", "generic", ("DY5",), _failures_pass, _HERE),
    _m("OWN-269", "an order that is taken back is taken for not carried out", "found here, unplanted",
       ("DY1", "DY3R", "DY5"), _orders_are_forgotten_when_taken_back, _HERE),
    _m("OWN-270", "a rollback takes back the last batch alone", "generic", ("DY3R",), _only_the_last_goes_back, _HERE),
    _m("OWN-271", "an old process that somebody has started is taken for the new one", "found here, unplanted",
       ("DY1", "DY3R", "DY5"), _what_runs_is_new, _HERE),
    _m("OWN-272", "the next controller does not resume", "generic", ("DY1", "OP1"), _never_resumed, _HERE),
    _m("OWN-273", "a machine leaves before its data lives elsewhere", "generic", ("PG10", "DY1"), _switched_off_at_once,
       _HERE),
    Mutant(
        "PB-20",
        "a rollout goes on while the restarted server still recovers",
        "redpanda-operator #1873",
        ("DY2", "DY5"),
        _alive_is_recovered,
        _OPERATIONS,
        origin="published",
        first_result=FirstResult("found", 31, "operations"),
    ),
    Mutant(
        "PB-21",
        "a release is installed, and the old process runs on",
        "mysteriumnetwork/node #1238",
        ("DY5",),
        _installed_and_not_restarted,
        _OPERATIONS,
        origin="published",
        first_result=FirstResult("found", 1, "operations"),
    ),
    Mutant(
        "BL-10",
        "a batch of a rollout waits for ever for a machine that has been decommissioned",
        "Rancher issues 25946 and 26164: an upgrade gets stuck on a node that is drained or powered down",
        expected=(),
        plant=edit(Database.is_batch_done, " or self.is_off(machine)", ""),
        scenario="scenarios/check/operations.yaml",
        origin="blind-1",
        first_result=FirstResult("missed", 129, "operations"),
    ),
    Mutant(
        id="BL-30",
        what="a server that replaces another after an upgrade gets the initial version",
        provenance="Ceph's cephadm and Kubernetes node pools, from memory: a replacement is made from the image of "
        "before the upgrade",
        expected=(),
        plant=edit(Database._place, "self.get_version(role.module)", "self.initial"),
        scenario="scenarios/check/operations.yaml",
        origin="blind-2",
        first_result=FirstResult("missed", 220, "operations"),
    ),
)  # fmt: skip
