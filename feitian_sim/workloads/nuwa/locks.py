"""Lock load: clients compete for Nuwa locks and access the protected resources with a fencing token.

The protected resource is a separate process, called over the network, which rejects tokens older than the newest that it
has seen. A client that has unknowingly lost its lock therefore does no harm, and its attempt is recorded.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from feitian_sim.kernel import SECOND, Owner, Simulation, Timer, Unfinished, noop
from feitian_sim.kuafu import CallError, Endpoint, IncomingCall, Need
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.lock import Lock
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.fencing import FencedResource
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import RequestEnded
from feitian_sim.workloads.nuwa.facts import LockAcquired, LockHeld, LockRequested, ResourceTouched
from feitian_sim.workloads.nuwa.lock_config import LockLoad

_DEADLINE_NS = 5 * SECOND


@dataclass(frozen=True, slots=True)
class Touch:
    """Request to use the resource that a lock protects."""

    lock: int
    token: int


@dataclass(frozen=True, slots=True)
class Touched:
    """Answer: whether the resource accepted the request."""

    accepted: bool


TOUCH = Need("write", "nuwa://cell/guarded")


class LockClients:
    """One load of clients that compete for locks."""

    def __init__(self, config: LockLoad, name: str) -> None:
        self.config = config
        self.name = name
        self.held = 0
        self.released = 0

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        cell = context.cell(NuwaCell)
        config = self.config
        cell.make(f"/{self.name}/")
        self._directories = [f"/{self.name}/lock-{number}/" for number in range(config.locks)]
        for directory in self._directories:
            cell.make(directory)
        guardian = context.client_machines[-1]
        self._resources = [FencedResource() for _ in range(config.locks)]
        endpoint = context.kuafu.open_endpoint(
            self._sim.owner(f"load.{self.name}.guarded"),
            guardian,
            context.ports(1),
            context.identities.issue_for_module("guarded", guardian.name),
        )
        endpoint.serve(Touch, self._touch, TOUCH)
        self._clients: list[LockClient] = []
        for number in range(config.clients):
            machine = context.client_machine(number)
            owner = self._sim.owner(f"load.{self.name}.{number}")
            client = partial(
                cell.client,
                owner,
                machine,
                f"{self.name}-{number}",
                timeout_ns=config.session,
                first=number,
                is_of_workload=True,
            )
            caller = context.kuafu.open_endpoint(
                owner, machine, context.ports(1), context.identities.issue_for_user(f"{self.name}-{number}")
            )
            self._clients.append(LockClient(self, number, owner, client, caller, endpoint.address, context))
        self.completion = Completion(
            context, self.name, lambda: self.is_over, lambda: all(client.is_idle for client in self._clients)
        )
        self._sim.final_probes.append(self._emit_open)

    @property
    def is_over(self) -> bool:
        """Whether the clients request no more locks."""
        return self.config.stop is not None and self._sim.now >= self.config.stop

    def _emit_open(self) -> None:
        for client in self._clients:
            client.emit_open()

    def _touch(self, call: IncomingCall) -> None:
        requested: Touch = call.message
        accepted = self._resources[requested.lock].touch(requested.token)
        self._sim.emit(
            ResourceTouched(self.name, self._directories[requested.lock], call.subject, requested.token, accepted)
        )
        call.reply(Touched(accepted))

    def get_directory(self, lock: int) -> str:
        """Return the Nuwa directory in which clients queue for this lock."""
        return self._directories[lock]

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        for client in self._clients:
            self._sim.call_at(self.config.start, client.open)

    def check(self) -> list[str]:
        """Check that the resources accepted tokens only in ascending order. See :class:`RunningLoad`."""
        wrong = [resource for resource in self._resources if resource.accepted != sorted(resource.accepted)]
        return [f"load {self.name}: a guarded resource took work under an old token"] if wrong else []


class LockClient:
    """One client: requests a lock, works while it holds it, releases it, pauses."""

    def __init__(
        self,
        load: LockClients,
        number: int,
        owner: Owner,
        client_of: Callable[[], NuwaClient],
        caller: Endpoint,
        resource: str,
        context: LoadContext,
    ) -> None:
        self._load = load
        self._sim = context.sim
        self._owner = owner
        self._client_of = client_of
        self._caller = caller
        self._resource = resource
        self._name = f"{load.name}-{number}"
        self._locks = context.stream(load.name, f"client-{number}", "lock")
        self._holds = context.stream(load.name, f"client-{number}", "hold")
        self._pauses = context.stream(load.name, f"client-{number}", "think")
        self._stops = context.stream(load.name, f"client-{number}", "pause")
        self._limits = context.stream(load.name, f"client-{number}", "give-up")
        self._give_up_after = None if number % 2 else load.config.give_up_after
        self._announce = caller.machine.announce
        self._is_open = False
        self._end: Timer | None = None
        self._lock: Lock | None = None
        self._held_ns = -1
        # Since when it has been waiting for a lock, across sessions. -1: it is not waiting.
        self._wants_ns = -1
        self._start_session()

    def _start_session(self) -> None:
        self._client = self._client_of()
        self._client.on_session_end.append(self._on_session_ended)

    def _pause_later(self) -> None:
        config = self._load.config
        if config.pause_every is not None and config.pause_for is not None:
            self._sim.call_later(config.pause_every.sample(self._stops), self._pause)

    def _pause(self) -> None:
        config = self._load.config
        assert config.pause_for is not None
        self._owner.pause()
        self._announce()
        self._sim.call_later(config.pause_for.sample(self._stops), self._resume)

    def _resume(self) -> None:
        self._owner.resume()
        self._announce()
        self._pause_later()

    def open(self) -> None:
        """Open the session, then request the first lock."""
        if not self._is_open:
            self._is_open = True
            self._pause_later()
        self._start_waiting()
        self._client.open(self._request_lock)

    def _on_session_ended(self) -> None:
        self._lock = None
        self._start_session()
        self.open()

    def _start_waiting(self) -> None:
        if self._wants_ns < 0:
            self._wants_ns = self._sim.now

    @property
    def is_idle(self) -> bool:
        """Whether the client neither holds nor waits for a lock."""
        return max(self._held_ns, self._wants_ns) < 0

    def emit_open(self) -> None:
        """At the end of the run, report whether the client is still holding or waiting for a lock."""
        since_ns = max(self._held_ns, self._wants_ns)
        # Nobody waits on a machine that is down.
        if since_ns >= 0 and self._caller.machine.up:
            what = "wait" if self._held_ns < 0 else "hold"
            self._sim.emit(Unfinished(LockHeld.kind, what, self._load.name, since_ns, 1))

    def _request_lock(self) -> None:
        if self._lock is not None or not self._client.session:
            # The session ended during the pause between two locks. The new one makes its own request.
            return
        if self._load.is_over:
            self._wants_ns = -1
            self._load.completion.check()
            return
        self._start_waiting()
        self._number = int(self._locks.uniform() * self._load.config.locks)
        self._wished_ns = self._sim.now
        self._held_ns = -1
        directory = self._load.get_directory(self._number)
        self._sim.trace(LockRequested, directory, self._load.config.pause_every is not None)
        self._lock = Lock(self._sim, self._owner, self._client, directory, self._on_acquired, self._on_lock_lost)
        self._lock.acquire()
        if self._give_up_after is not None:
            self._owner.call_later(self._give_up_after.sample(self._limits), self._give_up, self._lock)

    def _give_up(self, lock: Lock) -> None:
        if lock is self._lock and not lock.token:
            self._sim.emit(RequestEnded(self._load.name, self._wants_ns, ok=False))
            self._lock, self._wants_ns = None, -1
            lock.release()
            self._think()

    def _on_acquired(self, token: int) -> None:
        self._token = token
        self._held_ns = self._sim.now
        waited_ns = self._held_ns - self._wants_ns
        self._sim.emit(RequestEnded(self._load.name, self._wants_ns, ok=True))
        self._wants_ns = -1
        self._sim.emit(LockAcquired(self._load.name, self._load.get_directory(self._number), self._name, waited_ns))
        self._load.held += 1
        self._end = self._owner.start_timer(self._load.config.hold.sample(self._holds), self._release)
        self._touch_resource()

    def _touch_resource(self) -> None:
        lock = self._lock
        if lock is None or not lock.token:
            return
        self._caller.call(self._resource, Touch(self._number, self._token), _DEADLINE_NS, noop, _ignore_error)
        self._owner.call_later(self._load.config.touch_every, partial(self._touch_if_still_held, self._token))

    def _touch_if_still_held(self, token: int) -> None:
        if self._lock is not None and self._lock.token == token:
            self._touch_resource()

    def _emit(self, outcome: str) -> None:
        waited_ns = self._held_ns - self._wished_ns
        self._sim.emit(
            LockHeld(
                self._load.name,
                self._load.get_directory(self._number),
                self._name,
                self._token,
                self._held_ns,
                waited_ns,
                outcome,
            )
        )
        self._held_ns = -1

    def _release(self) -> None:
        lock = self._lock
        if lock is None or not lock.token:
            return
        self._emit("released")
        self._load.released += 1
        self._lock = None
        lock.release()
        self._think()

    def _on_lock_lost(self) -> None:
        if self._held_ns < 0:
            return
        self._emit("lost")
        if self._end is not None:
            self._end.cancel()
        if self._lock is not None:
            self._lock.release()
            self._lock = None
            self._think()

    def _think(self) -> None:
        think = self._load.config.think
        self._owner.call_later(0 if think is None else think.sample(self._pauses), self._request_lock)


def _ignore_error(_: CallError) -> None:
    """Ignore a failed call to the protected resource."""
