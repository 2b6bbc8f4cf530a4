"""The operator of a Pangu cluster: requests adding or draining servers, and switches machines on and off.

It is a client of the master with a permission of its own. It sends its commands one at a time, so that they stay in
order, and retries each until it is answered, whichever master is active by then. A machine is switched on when the master
expects it. It is switched off only when the master has confirmed that nothing on it is needed, and clients with cached
locations have learned that it holds no replicas.
"""

from collections.abc import Callable, Sequence
from functools import partial

from feitian_sim.hardware import Machine
from feitian_sim.kernel import HOUR, ScenarioError, Simulation, noop
from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.facts.moves import OperationRejected, ServerDrained
from feitian_sim.pangu.master.membership import Action
from feitian_sim.pangu.messages.master import (
    AwaitRetirement,
    ChangeMembership,
    Done,
    Failed,
    MembershipChanged,
    SetReplicas,
)
from feitian_sim.runtime.command_facts import CommandIssued
from feitian_sim.runtime.command_queue import CommandQueue
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry import send_until_answered

OPERATOR_PORT = 7002
#: An unfinished drain that was requested and that no master has accepted yet.
ORDERED = "ordered"
#: A drain may take days. The master answers at its end; the request is resent after this long without an answer.
_AWAIT_NS = HOUR


class Operator:
    """Simulated administrator that adds, drains and decommissions the chunk servers of a Pangu cluster.

    ``epoch``: its fencing token, or 0 if it is not elected.
    """

    def __init__(
        self,
        sim: Simulation,
        endpoint: Endpoint,
        finder: LeaderFinder,
        machines: Sequence[Machine],
        config: PanguConfig,
        epoch: int = 0,
    ) -> None:
        self._epoch = epoch
        self._sim = sim
        self._endpoint = endpoint
        self._finder = finder
        self._machines = machines
        self._deadline_ns = config.client.call_deadline
        self._retry_ns = config.heartbeat.every
        self._linger_ns = config.drain.linger
        self._commands = CommandQueue(endpoint.owner, self._retry_ns)
        # Drains that no master has accepted yet, by command: their numbers among the unfinished operations.
        self._ordered: dict[str, list[int]] = {}
        # Servers that are to be switched off, each with the token of its command.
        self._leaving: dict[int, str] = {}
        self._config = config
        # The last request for each file.
        self._replica_requests: dict[str, SetReplicas] = {}

    def set_replicas(self, path: str, count: int, done: Callable[[str], object]) -> None:
        """Have the master keep ``count`` copies of a file until the next such call. Raises ScenarioError.

        ``done`` is called with the first answer of the master: its error, or "".
        """
        config = self._config
        if config.hot is None or not config.hot.copies:
            raise ScenarioError(
                "set_replicas needs pangu.hot.copies above 0: `hot: {above: 1000000}` makes no other copies"
            )
        if not config.replicas <= count <= config.replicas + config.hot.copies:
            raise ScenarioError(
                f"{path} cannot have {count} replicas: give {config.replicas} (pangu.replicas) to "
                f"{config.replicas + config.hot.copies} (with pangu.hot.copies)"
            )
        request = self._replica_requests[path] = SetReplicas(path, int(count))
        self._renew_replicas(request, config.hot.idle // 3, done)

    def _renew_replicas(self, request: SetReplicas, period_ns: int, done: Callable[[str], object] = noop) -> None:
        owner = self._endpoint.owner

        def on_answer(answer: Done | Failed) -> None:
            error = answer.reason if isinstance(answer, Failed) and answer.final else ""
            done(error)
            if not error and (isinstance(answer, Failed) or request.count > self._config.replicas):
                owner.call_later(period_ns, self._renew_replicas, request, period_ns)

        call = partial(self._finder.call, request, self._deadline_ns)
        send_until_answered(
            owner, call, self._retry_ns, on_answer, is_needed=lambda: self._replica_requests[request.path] is request
        )

    def order(self, machines: Sequence[Machine], action: Action, done: Callable[[Machine], object] | None = None) -> None:
        """Add, drain or decommission servers in a single command, so that no data is moved between them.

        ``done(machine)`` is called when a machine has been switched on, drained or switched off, or when the command was
        rejected for it.
        """
        token = self._endpoint.create_token()
        servers = tuple(machine.index for machine in machines)
        order = ChangeMembership(servers, action, token, again=done is not None, epoch=self._epoch)
        if action != "add":
            start = partial(self._sim.unfinished.start, self._sim.now, ServerDrained.kind, ORDERED)
            self._ordered[token] = [start() for _ in machines]
        for machine in machines:
            self._sim.trace(CommandIssued, f"{machine.name} in Pangu", action)
        call = partial(self._finder.call, order, self._deadline_ns)
        self._commands.submit(call, partial(self._on_answer, order, done), partial(self._on_denied, order, done))

    def _on_denied(self, order: ChangeMembership, done: Callable[[Machine], object] | None, error: CallError) -> None:
        self._on_answer(order, done, MembershipChanged(tuple((server, error.text) for server in order.servers)))

    def _on_answer(
        self, order: ChangeMembership, done: Callable[[Machine], object] | None, answer: MembershipChanged
    ) -> None:
        for number in self._ordered.pop(order.token, ()):
            self._sim.unfinished.end(number)
        rejected = dict(answer.rejected)
        for server in order.servers:
            machine = self._machines[server]
            if server in rejected:
                self._sim.emit(OperationRejected(machine.name, order.action, rejected[server]))
            elif order.action == "add":
                self._leaving.pop(server, None)
                machine.switch_on()
            elif order.action == "decommission":
                self._leaving[server] = order.token
                self._await_empty(server, order.token, partial(self._switch_off, done=done))
                continue
            elif done is not None:
                self._leaving[server] = order.token
                self._await_empty(server, order.token, partial(self._on_server_emptied, done=done))
                continue
            if done is not None:
                done(machine)

    def _await_empty(self, server: int, token: str, then: Callable[[int, str], object]) -> None:
        owner = self._endpoint.owner

        def on_answer(answer: object) -> None:
            if isinstance(answer, Done):
                owner.call_later(self._linger_ns, then, server, token)

        send_until_answered(
            owner,
            partial(self._finder.call, AwaitRetirement(server), _AWAIT_NS),
            self._retry_ns,
            on_answer,
            on_denied=lambda _: None,
            is_needed=lambda: self._leaving.get(server) == token,
        )

    def _on_server_emptied(self, server: int, token: str, done: Callable[[Machine], object]) -> None:
        if self._leaving.get(server) == token:
            del self._leaving[server]
            done(self._machines[server])

    def _switch_off(self, server: int, token: str, done: Callable[[Machine], object] | None) -> None:
        # A server that was added again in the meantime stays.
        if self._leaving.get(server) == token:
            del self._leaving[server]
            self._machines[server].switch_off("decommissioned")
            if done is not None:
                done(self._machines[server])
