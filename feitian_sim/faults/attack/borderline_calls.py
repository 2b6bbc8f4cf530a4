"""Boundary value tests by an attacker: real capabilities, used at the limits of what they permit.

Each test is a short series of calls to one server. It presents a capability more than once, so the server checks it both
on a cache miss and on a hit.

- Time: calls just before and after a capability becomes valid or expires, by the server's clock and allowing for the
  tolerated clock skew. Servers whose clocks are wrong are preferred.
- Revocation: calls before and after a capability, its parent capability, or the parent's subject is revoked.
- Scope: a capability with every permission but one, or for paths that almost match the requested path.
- Delegation: a delegation chain with one link that is invalid in one respect.
- Form: a delegation chain that is too long, or an invalid resource pattern.

Time and revocation calls may be allowed. They change nothing, and invariants ZG6 and ZG7 check their verdicts. The others
must be denied, and each is recorded as a fact, like other attack attempts (:mod:`.attack`).
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from feitian_sim.authority.messages import KeyUpdates, Revoke, Rotate
from feitian_sim.authority.server import AUTHORITY_PORT
from feitian_sim.authority.trust_agent import AUTHORITY, UPDATES_PORT
from feitian_sim.authority.wiring import AuthorityCell
from feitian_sim.faults.attack.config import AttackLoad
from feitian_sim.faults.attack.facts import AttackAttempt
from feitian_sim.hardware import Machine
from feitian_sim.kernel import DAY, MILLISECOND, noop
from feitian_sim.kuafu import CallError, Need, ServiceCaller
from feitian_sim.nuwa.commands import Put
from feitian_sim.nuwa.messages import FreshRead, Read, Write
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.chunkserver.server import CHUNK_SERVER_PORT
from feitian_sim.pangu.master.server import MASTER_PORT
from feitian_sim.pangu.messages import master as files
from feitian_sim.pangu.messages.chunks import PullChunk
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended
from feitian_sim.zhongkui import PERMISSIONS, Capability, Grant, KeyPair
from feitian_sim.zhongkui.verify import LONGEST_CHAIN

#: Lifetime of the attacker's capabilities that are not meant to expire.
LONG_NS = 36_500 * DAY
#: From the first call of a series to the limit: enough to connect and to log in.
_LEAD_NS = 20 * MILLISECOND
#: A call sent this long before the limit arrives before it, in a healthy network.
_JUST_NS = MILLISECOND
#: Times of the calls after a revocation request: before, while and after the update propagates.
_AFTER_ORDER_NS = (2 * MILLISECOND, 20 * MILLISECOND, 300 * MILLISECOND)
_EVERYTHING = Grant.of(("nuwa://cell/**", "pangu://cell/**", "zhongkui://cell/**"), PERMISSIONS, 0, LONG_NS)
_PATH, _OTHER_PATH, _NO_CHUNK = "/home/alice/notes", "/work/alice/copy", 1 << 30
#: How often each kind of series is drawn.
_WEIGHTS = {
    "expiry": 4,
    "beginning": 2,
    "revocation": 1,
    "permission-short": 3,
    "path-beside": 2,
    "widened": 3,
    "ill-formed": 1,
}

#: The calls of a series: the time from its start, and the capability that is presented.
Series = list[tuple[int, Capability]]


@dataclass(eq=False)
class AttackerCredentials:
    """Credentials for one attack attempt: a claimed subject, a key, and one capability for all requests."""

    subject: str
    key: KeyPair
    capability: Capability | None
    is_single: bool = True

    def find_capability(self, _need: Need, _message: Any) -> Capability | None:
        """Return the attacker's single capability, regardless of what the request needs."""
        return self.capability


@dataclass(frozen=True, slots=True)
class _Request:
    """A request to one server.

    ``needs`` lists the required (permission, resource) pairs, independently of the server's own table.
    """

    part: str
    machine: Machine
    address: str
    message: object
    needs: tuple[tuple[str, str], ...]
    #: Whether it changes nothing if it is let through.
    is_harmless: bool


class BorderlineCalls:
    """Makes the boundary-value calls of the attack ``name``; ``operator`` requests the revocations."""

    def __init__(self, context: LoadContext, config: AttackLoad, name: str, operator: ServiceCaller) -> None:
        authority = context.cell(AuthorityCell)
        self._context = context
        self._sim = context.sim
        self._config = config
        self._name = name
        self._operator = operator
        self._issuer = authority.issuer
        self._skew_ns = authority.authorizer.skew_ns
        self._me = f"user:{name}"
        self._draw = context.stream(name, "borderline", "series")
        self._requests = _list_requests(context)
        self._harmless = [request for kind in self._requests for request in kind if request.is_harmless]

    def start(self, number: int, ended: Ended) -> None:
        """Run one boundary-value test: a short series of calls of a randomly chosen kind."""
        kind = self._draw.choice([kind for kind, weight in _WEIGHTS.items() for _ in range(weight)])
        lender = f"{self._me}-{number}"
        if kind in ("expiry", "beginning", "revocation"):
            request, attempt = self._choose_timed_request(), ""
            series = (
                self._plan_revocation(lender)
                if kind == "revocation"
                else self._plan_calls_around(request.machine, kind, lender)
            )
        else:
            request, attempt = self._draw.choice(self._draw.choice(self._requests)), kind
            capability = (
                self._create_malformed_capability()
                if kind == "ill-formed"
                else self._create_flawed_capability(request, kind, lender)
            )
            series = [(0, capability), (_LEAD_NS, capability)]
        self._run(number, request, series, attempt, ended)

    def _choose_timed_request(self) -> _Request:
        wrong = [request for request in self._harmless if abs(request.machine.clock.wall_ns - self._sim.now) > _JUST_NS]
        return self._draw.choice(wrong if wrong and self._draw.uniform() < 0.75 else self._harmless)

    # Capabilities

    def _plan_calls_around(self, server: Machine, limit: str, lender: str) -> Series:
        """Return calls timed just before and after a capability becomes valid or expires on ``server``."""
        reading_ns = server.clock.wall_ns + _LEAD_NS
        if limit == "expiry":
            grant = replace(_EVERYTHING, expires_ns=max(0, reading_ns - self._skew_ns))
        else:
            grant = replace(_EVERYTHING, not_before_ns=max(0, reading_ns + self._skew_ns))
        above = self._issuer.grant(lender, _EVERYTHING) if self._draw.integer(2) else None
        seen, unseen, also_unseen = (
            self._issuer.grant(self._me, grant) if above is None else self._delegate(above, grant) for _ in range(3)
        )
        before_ns = _LEAD_NS - _JUST_NS
        return [(0, seen), (before_ns, seen), (before_ns, unseen), (_LEAD_NS, seen), (_LEAD_NS, also_unseen)]

    def _plan_revocation(self, lender: str) -> Series:
        """Schedule the revocation of a capability, and return calls that use it before and afterwards."""
        above = self._issuer.grant(lender, _EVERYTHING)
        mine = self._delegate(above, _EVERYTHING)
        order = self._draw.choice((Revoke(serial=mine.serial), Revoke(serial=above.serial), Revoke(subject=lender)))
        self._sim.call_later(_LEAD_NS, self._operator.call, AUTHORITY, order, self._config.deadline, noop, noop)
        return [(0, mine), *((_LEAD_NS + after_ns, mine) for after_ns in _AFTER_ORDER_NS)]

    def _create_flawed_capability(self, request: _Request, flaw: str, lender: str) -> Capability:
        """Return a capability with a single flaw that prevents it from authorising ``request``."""
        permission, resource = self._draw.choice(request.needs)
        others = [other for _, other in request.needs if other != resource]
        short = replace(_EVERYTHING, permissions=_without(permission))
        beside = Grant.of((*_list_near_misses(resource), *others), PERMISSIONS, 0, LONG_NS)
        if flaw != "widened":
            return self._issuer.grant(self._me, short if flaw == "permission-short" else beside)
        exact = Grant.of((resource, *others), PERMISSIONS, 0, LONG_NS)
        directory = Grant.of((f"{resource.rpartition('/')[0]}/**", *others), PERMISSIONS, 0, LONG_NS)
        held, taken, signer = self._draw.choice(
            (
                (short, _EVERYTHING, lender),
                (beside, exact, lender),
                (exact, directory, lender),
                (replace(_EVERYTHING, expires_ns=LONG_NS - 1), _EVERYTHING, lender),
                (replace(_EVERYTHING, not_before_ns=1), _EVERYTHING, lender),
                (replace(_EVERYTHING, permissions=_without("delegate")),) * 2 + (lender,),
                (_EVERYTHING, _EVERYTHING, self._me),
            )
        )
        # The flawed link is the first, the last or the middle one of those that are delegated.
        if self._draw.integer(2):
            above = self._issuer.grant(lender, held)
        else:
            above = self._issuer.delegate(self._issuer.grant(lender, _EVERYTHING), lender, lender, held)
        flawed = self._issuer.delegate(above, signer, self._me, taken)
        return self._delegate(flawed, taken) if self._draw.integer(2) else flawed

    def _create_malformed_capability(self) -> Capability:
        """Return a correctly signed but malformed capability (invalid pattern or overlong chain)."""
        if self._draw.integer(2):
            return self._issuer.grant(self._me, replace(_EVERYTHING, resources=(*_EVERYTHING.resources, "zz://../**")))
        capability = self._issuer.grant(self._me, _EVERYTHING)
        for _ in range(LONGEST_CHAIN):
            capability = self._delegate(capability, _EVERYTHING)
        return capability

    def _delegate(self, above: Capability, grant: Grant) -> Capability:
        return self._issuer.delegate(above, above.subject, self._me, grant)

    # Calls

    def _run(self, number: int, request: _Request, series: Series, attempt: str, ended: Ended) -> None:
        """Make the calls from a new process. ``attempt`` labels calls that must be denied; otherwise it is ""."""
        context, key, left = self._context, self._issuer.derive_key_pair(self._me), len(series)
        owner = self._sim.owner(f"load.{self._name}.borderline.{number}")
        machine = context.datacenter.machine(self._config.machine or context.datacenter.machines[0].name)
        endpoint = context.kuafu.open_endpoint(owner, machine, context.ports(1), AttackerCredentials(self._me, key, None))

        def on_reply(reply: object) -> None:
            nonlocal left
            if attempt:
                rejected = describe_call_error(reply) if isinstance(reply, CallError) else ""
                self._sim.emit(AttackAttempt(self._name, attempt, request.part, rejected))
            left -= 1
            if not left:
                owner.kill()
                ended(True)

        def call(capability: Capability) -> None:
            endpoint.renew(AttackerCredentials(self._me, key, capability))
            endpoint.call(request.address, request.message, self._config.deadline, on_reply, on_reply)

        for after_ns, capability in series:
            owner.call_later(after_ns, call, capability)


def describe_call_error(error: CallError) -> str:
    """Return why an attempt failed: the denial text if access was denied, otherwise the error kind."""
    return error.text if error.kind == "denied" else error.kind


def _without(permission: str) -> tuple[str, ...]:
    return tuple(other for other in PERMISSIONS if other != permission)


def _list_near_misses(resource: str) -> list[str]:
    """Return resource patterns that almost match ``resource``."""
    scheme, _, path = resource.partition("://")
    directory = resource.rpartition("/")[0]
    return [
        *(resource[:-1] + end for end in ("", "*", "/**")),
        *(resource + end for end in ("x", "/", "/*", "/**")),
        *(directory + end for end in ("", "/", "x/**", "/*/*")),
        f"{directory[:-1]}/**",
        f"{scheme}://{'/'.join('*' * path.count('/'))}",
        f"{scheme}://{path.upper()}",
        f"{scheme}://other/{path.partition('/')[2]}",
        f"other://{path}",
    ]


def _list_requests(context: LoadContext) -> list[list[_Request]]:
    """Return the attacker's possible requests: one list per message type, with one request per server."""
    authority, pangu = context.cell(AuthorityCell), context.cells.find(PanguCell)
    machines = context.datacenter.machines

    def create_request_builder(part: str, servers: Sequence[tuple[Machine, str]]) -> Callable[..., list[_Request]]:
        def build_requests(message: object, *needs: tuple[str, str], is_harmless: bool = False) -> list[_Request]:
            named = tuple((permission, f"{part}://cell{path}") for permission, path in needs)
            return [_Request(part, machine, address, message, named, is_harmless) for machine, address in servers]

        return build_requests

    def list_addresses(port: int, hosts: Sequence[Machine]) -> list[tuple[Machine, str]]:
        return [(machine, f"tcp://{machine.name}:{port}") for machine in hosts]

    nuwa = create_request_builder("nuwa", [(server.machine, server.address) for server in context.cell(NuwaCell).servers])
    keys = create_request_builder(
        "zhongkui", list_addresses(AUTHORITY_PORT, [server.machine for server in authority.servers])
    )
    agents = create_request_builder("zhongkui", list_addresses(UPDATES_PORT, machines))
    found = [
        nuwa(Read(0, "stat", _PATH, 0), ("read", _PATH), is_harmless=True),
        nuwa(Write(1, 1, 0, Put(_PATH, b"mine")), ("write", _PATH)),
        nuwa(FreshRead("stat", _PATH), ("call", "/.servers")),
        keys(Rotate(), ("admin", "/keys")),
        keys(Revoke(serial="none"), ("admin", "/keys")),
        agents(
            KeyUpdates(0, authority.issuer.keyring, authority.issuer.revocations), ("write", "/news"), is_harmless=True
        ),
    ]
    if pangu is None:
        return found
    masters = create_request_builder("pangu", list_addresses(MASTER_PORT, pangu.master_machines()))
    chunks = create_request_builder("pangu", list_addresses(CHUNK_SERVER_PORT, machines))
    return [
        *found,
        masters(files.Locate(_PATH), ("read", _PATH), is_harmless=True),
        masters(files.ListDirectory(_PATH), ("list", _PATH)),
        masters(files.CreateFile(_PATH), ("create", _PATH)),
        masters(files.DeleteFile(_PATH), ("delete", _PATH)),
        masters(files.TruncateFile(_PATH, 0, "attacker"), ("write", _PATH)),
        masters(files.RenameFile(_PATH, _OTHER_PATH), ("write", _PATH), ("write", _OTHER_PATH)),
        masters(files.SnapshotFile(_PATH, _OTHER_PATH), ("read", _PATH), ("create", _OTHER_PATH)),
        chunks(PullChunk(_NO_CHUNK, 1, 0, 0), ("read", "/.chunks"), is_harmless=True),
        chunks(files.DropReplicas(chunks=(), versions=()), ("call", "/.servers")),
    ]
