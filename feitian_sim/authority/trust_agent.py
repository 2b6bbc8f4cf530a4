"""The trust agent of a machine: receives the keys and revocations that local servers use to verify capabilities.

The authority pushes every change, but does not retry for ever, so the agent also pulls at startup. It also pulls when a
local server sees an unknown key: a machine that missed a new key would reject the next push, whose capability is signed
with that key. Such a machine also rejects Nuwa's notice of a new authority leader, so if a call by service name gets no
reply, the agent queries each authority server. The agent's state is on disk and survives restarts.
"""

from collections.abc import Callable, Sequence

from feitian_sim.authority.authorizer import Authorizer
from feitian_sim.authority.credentials import CredentialIssuer
from feitian_sim.authority.facts import KeyUpdatesReceived
from feitian_sim.authority.messages import NEEDS, Done, GetKeyUpdates, KeyUpdates
from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND, Simulation
from feitian_sim.kuafu import CallError, IncomingCall, Kuafu, NameResolver, ServiceCaller
from feitian_sim.runtime.retry import OnError, OnReply, send_until_answered
from feitian_sim.runtime.server_process import ServerProcess

UPDATES_ROLE = "zhongkui.agent"
UPDATES_PORT = 5301
AUTHORITY = "nuwa://cell/zhongkui"
_DEADLINE_NS = 5 * SECOND
_AGAIN_NS = 30 * SECOND
#: Minimum interval between queries about unknown keys: an attacker's key is unknown too.
_CHECK_EVERY_NS = SECOND
#: Deadline of such a query by service name. It is short: without the key, the name may never lead to the new leader.
_BY_NAME_NS = _CHECK_EVERY_NS // 4


class KeyUpdateAgent:
    """The trust agent of one machine, across restarts. ``authorities``: the authority servers' addresses."""

    def __init__(
        self,
        sim: Simulation,
        kuafu: Kuafu,
        machine: Machine,
        issuing: CredentialIssuer,
        authorizer: Authorizer,
        resolver: Callable[[Machine], NameResolver],
        authorities: Sequence[str],
    ) -> None:
        self._authorities = authorities
        self._sim = sim
        self._machine = machine
        self._authorizer = authorizer
        self._resolver = resolver
        # The version of the latest key updates that this agent has applied.
        self._applied_version = 0
        self.process = ServerProcess(kuafu, issuing, machine, UPDATES_ROLE, UPDATES_PORT)
        self.process.serve(KeyUpdates, self._on_updates_pushed, NEEDS[KeyUpdates])
        self.process.on_start.append(self._start)
        self.daemon = self.process.daemon

    def _start(self) -> None:
        self._caller: ServiceCaller | None = None
        self._checked_ns = -_CHECK_EVERY_NS
        self._authorizer.on_unknown_key[self._machine.name] = self._refresh
        # At time 0 every machine has the initial keys. After a later start, the agent may have missed updates.
        if self._sim.now > 0:
            send_until_answered(self.process.owner, self._request, _AGAIN_NS, self._apply_updates)

    def _refresh(self) -> None:
        """Query the authority after a server was shown an unknown key: this machine may have missed a rotation."""
        if self.process.alive and self._sim.now - self._checked_ns >= _CHECK_EVERY_NS:
            self._checked_ns = self._sim.now
            # Deferred, since that server is in the middle of rejecting the key. A failed call is retried at the next
            # unknown key.
            self.process.owner.call_later(0, self._request, self._apply_updates, self._query_each, _BY_NAME_NS)

    def _query_each(self, _: CallError) -> None:
        for address in self._authorities:
            self.process.endpoint.call(
                address, GetKeyUpdates(self._applied_version), _DEADLINE_NS, self._apply_updates, lambda _: None
            )

    def _request(self, on_reply: OnReply, on_error: OnError, deadline_ns: int = _DEADLINE_NS) -> None:
        if self._caller is None:
            stream = self._sim.stream("zhongkui.agent", self._machine.name)
            self._caller = ServiceCaller(self.process.endpoint, self._resolver(self._machine), stream)
        self._caller.call(AUTHORITY, GetKeyUpdates(), deadline_ns, on_reply, on_error, repeatable=True)

    def _on_updates_pushed(self, call: IncomingCall) -> None:
        self._apply_updates(call.message)
        call.reply(Done(self._applied_version))

    def _apply_updates(self, updates: KeyUpdates) -> None:
        if updates.version > self._applied_version:
            self._applied_version = updates.version
            self._authorizer.learn(self._machine.name, updates.keyring, updates.revocations)
            self._sim.emit(KeyUpdatesReceived(self._machine.name, updates.version))
