"""The Nuwa operator: adds, removes or replaces a server while the service is running.

It repeats its command until the leader answers that the old server has left; each repetition advances the change by one
step. If the operator is replaced, its successor may send the same command again.
"""

from collections.abc import Callable

from feitian_sim.kuafu import CallError, Endpoint
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.facts import ServerReplaced
from feitian_sim.nuwa.messages import Replacement, ReplaceServer, Servers


class NuwaOperator:
    """An operator process that sends membership changes through ``endpoint``.

    ``learn(servers)`` is called with the new server list, to configure processes that start later.
    """

    def __init__(
        self, endpoint: Endpoint, servers: Servers, config: NuwaConfig, learn: Callable[[Servers], object]
    ) -> None:
        self._endpoint = endpoint
        self._servers = servers
        self._config = config
        self._learn = learn

    def replace(self, leaving: str, joining: str, done: Callable[[str], object]) -> Callable[[], None]:
        """Replace the server at address ``leaving`` with the running server at ``joining``; either may be empty.

        Calls ``done("")`` when the old server may be stopped, or ``done(error)`` if permission is denied. Returns a
        function that cancels the command.
        """
        sim, order, start_ns = self._endpoint.sim, ReplaceServer(leaving, joining), self._endpoint.sim.now
        number = sim.unfinished.start(start_ns, ServerReplaced.kind, "ordered")
        known = [address for _, address in self._servers]
        if len(known) == 1 and joining:
            # The only server knows no leader once it has left.
            known.append(joining)
        turn, is_withdrawn = 0, False

        def withdraw() -> None:
            nonlocal is_withdrawn
            is_withdrawn = True
            sim.unfinished.end(number)

        def request(address: str) -> None:
            if not is_withdrawn:
                self._endpoint.call(address, order, self._config.request_deadline, on_answer, on_error)

        def retry(address: str = "") -> None:
            nonlocal turn
            if not address:
                # A redirect takes no turn: a stale one could otherwise skip the same server in every round.
                turn += 1
            other = address or known[turn % len(known)]
            self._endpoint.owner.call_later(self._config.retry, request, other)

        def record_wait(what: str) -> None:
            nonlocal number
            sim.unfinished.end(number)
            number = sim.unfinished.start(start_ns, ServerReplaced.kind, what)

        def on_answer(answer: Replacement) -> None:
            if is_withdrawn:
                return
            if answer.waits_for:
                record_wait(answer.waits_for)
                retry(answer.leader)
                return
            sim.unfinished.end(number)
            self._servers = answer.servers
            self._learn(answer.servers)
            sim.emit(ServerReplaced(leaving, joining, start_ns))
            done("")

        def on_error(error: CallError) -> None:
            if error.kind == "denied":
                sim.unfinished.end(number)
                done(error.text)
            else:
                retry()

        request(self._servers[0][1])
        return withdraw
