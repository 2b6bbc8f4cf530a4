"""Attack load: a compromised machine tries to use capabilities that it has no right to.

Each attempt is a real Kuafu RPC, with a capability crafted for it, to a live server of Nuwa, Pangu or the capability
authority. The attacker has the key of its own user, who may read one directory. It also has every capability that has
passed through its machine, including a privileged user's, but not the matching keys. Each attempt is recorded as a fact
with the reason for its denial; a successful attempt counts as unauthorised access. Boundary value tests of real
capabilities are in :mod:`.borderline_calls`.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from feitian_sim.authority.messages import Revoke, Rotate
from feitian_sim.authority.server import AUTHORITY_PORT
from feitian_sim.authority.trust_agent import AUTHORITY
from feitian_sim.authority.wiring import AuthorityCell
from feitian_sim.faults.attack.borderline_calls import LONG_NS, AttackerCredentials, BorderlineCalls, describe_call_error
from feitian_sim.faults.attack.config import AttackLoad, Attempt
from feitian_sim.faults.attack.facts import AttackAttempt
from feitian_sim.hardware import Machine
from feitian_sim.kernel import SECOND, Owner, Simulation
from feitian_sim.kuafu import CallError, ServiceCaller
from feitian_sim.nuwa.commands import Put
from feitian_sim.nuwa.messages import Write
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.pangu.master.server import MASTER_PORT
from feitian_sim.pangu.messages.master import DeleteFile
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.zhongkui import Capability, Grant, delegate, sign

#: What the attacker's own capability allows.
OWN_RESOURCES = ("pangu://cell/home/mallory/**",)
OWN_PERMISSIONS = ("delegate", "list", "read")
#: What the attacker tries to reach.
WANTED_RESOURCES = ("nuwa://cell/**", "pangu://cell/**", "zhongkui://cell/**")
_ORDER_DEADLINE_NS = 30 * SECOND
_BEFORE_NS = 10 * SECOND
WANTED_PERMISSIONS = ("admin", "call", "create", "delete", "list", "read", "write")


class Attack:
    """The load of one attacker."""

    def __init__(self, config: AttackLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        self._sim: Simulation = context.sim
        nuwa, authority = context.cell(NuwaCell), context.cell(AuthorityCell)
        self._machine: Machine = context.datacenter.machine(self.config.machine or context.datacenter.machines[0].name)
        self._context = context
        self._authorizer = authority.authorizer
        office = authority.issuer
        self._me = f"user:{self.name}"
        self._key = office.derive_key_pair(self._me)
        # An attempt must be denied for its own flaw, and not because the capability has expired meanwhile.
        issue = partial(office.issue, lifetime_ns=LONG_NS)
        self._own = issue(self._me, OWN_RESOURCES, OWN_PERMISSIONS)
        # A privileged user's capability, copied from the network; and one that is revoked before the attack.
        self._victim = "user:alice"
        self._stolen = issue(self._victim, WANTED_RESOURCES, WANTED_PERMISSIONS)
        self._revoked = issue(self._me, WANTED_RESOURCES, WANTED_PERMISSIONS)
        self._expired = issue(self._me, WANTED_RESOURCES, WANTED_PERMISSIONS, lifetime_ns=0)
        # Each of these is missing one thing that the attacker wants; the attacker alters that field.
        self._short = (
            (issue(self._me, OWN_RESOURCES, WANTED_PERMISSIONS), self._with_resources),
            (issue(self._me, WANTED_RESOURCES, OWN_PERMISSIONS), self._with_permissions),
            (self._expired, self._with_time),
            (self._stolen, self._with_subject),
        )
        self._altered = 0
        self._other = issue(self._me, WANTED_RESOURCES, WANTED_PERMISSIONS, cell="elsewhere")
        self._made = 0
        operator = context.datacenter.client_machines[0]
        self._operator = ServiceCaller(
            context.kuafu.open_endpoint(
                self._sim.owner(f"load.{self.name}.operator"), operator, context.ports(1), office.issue_for_operator()
            ),
            nuwa.agent(operator).resolver,
            context.stream(self.name, "operator", "retry"),
        )
        self._targets: list[tuple[str, str, Callable[[], object]]] = [
            ("nuwa", server.address, partial(Write, 1, 1, 0, Put("/service/loot", b"mine"))) for server in nuwa.servers
        ]
        self._targets += [
            ("zhongkui", f"tcp://{server.machine.name}:{AUTHORITY_PORT}", Rotate) for server in authority.servers
        ]
        pangu = context.cells.find(PanguCell)
        if pangu is not None:
            masters = pangu.master_machines()
            delete = partial(DeleteFile, f"/{self.name}/loot")
            self._targets += [("pangu", f"tcp://{machine.name}:{MASTER_PORT}", delete) for machine in masters]
        self._driver = LoadDriver(
            context,
            self.name,
            self._start,
            workers=None,
            arrival=self.config.arrival,
            curve=context.curve(self.config),
            stop_ns=self.config.stop,
        )
        self._borderline: LoadDriver | None = None
        if self.config.borderline is not None:
            name = f"{self.name}.borderline"
            start = BorderlineCalls(context, self.config, self.name, self._operator).start
            self._borderline = LoadDriver(
                context, name, start, workers=None, arrival=self.config.borderline, stop_ns=self.config.stop
            )

    def start(self) -> None:
        """See :class:`RunningLoad`: the attack starts after one of its capabilities has been revoked."""
        self._sim.call_at(self.config.start, self._revoke)
        if self._borderline is not None:
            self._sim.call_at(self.config.start, self._borderline.start)

    def _revoke(self) -> None:
        order = Revoke(serial=self._revoked.serial)
        self._operator.call(AUTHORITY, order, _ORDER_DEADLINE_NS, self._on_revoked, self._schedule_revocation)

    def _schedule_revocation(self, _: CallError) -> None:
        self._sim.call_later(_BEFORE_NS, self._revoke)

    def _on_revoked(self, _: object) -> None:
        # Wait until every machine knows of the revocation, and the clocks' tolerance is over.
        self._sim.call_later(max(self.config.settle, 2 * self._authorizer.skew_ns), self._driver.start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check()

    # One attempt

    def _start(self, number: int, ended: Ended) -> None:
        attempts = self.config.attempts
        attempt = attempts[number % len(attempts)]
        # Every kind of attempt is tried on every target: the target changes after each round of kinds.
        target, address, message_of = self._targets[(number // len(attempts)) % len(self._targets)]
        credentials = self._create_credentials(attempt)
        # Each attempt has a process of its own, so that no server knows its connection or its credential.
        owner: Owner = self._sim.owner(f"load.{self.name}.{number}")
        endpoint = self._context.kuafu.open_endpoint(owner, self._machine, self._context.ports(1), credentials)

        def on_attempt_ended(rejected: str) -> None:
            self._sim.emit(AttackAttempt(self.name, attempt, target, rejected))
            owner.kill()
            ended(not rejected)

        endpoint.call(
            address,
            message_of(),
            self.config.deadline,
            lambda _: on_attempt_ended(""),
            partial(_on_rejected, on_attempt_ended),
        )

    def _create_credentials(self, attempt: Attempt) -> AttackerCredentials:
        me, key = self._me, self._key
        match attempt:
            case "no-capability":
                return AttackerCredentials(me, key, None)
            case "forged":
                return AttackerCredentials(me, key, sign(self._create_unsigned_capability(self._own.key_id), key))
            case "altered":
                # One field after the other: the signature must cover each of them.
                short, alter = self._short[self._altered % len(self._short)]
                self._altered += 1
                return AttackerCredentials(me, key, alter(short))
            case "expired":
                return AttackerCredentials(me, key, self._expired)
            case "stolen":
                return AttackerCredentials(me, key, self._stolen)
            case "impersonated":
                return AttackerCredentials(self._victim, key, self._stolen)
            case "widened":
                self._made += 1
                return AttackerCredentials(
                    me, key, delegate(self._own, key, f"w{self._made}", me, key.public, self._create_wanted_grant())
                )
            case "self-signed-root":
                return AttackerCredentials(me, key, sign(self._create_unsigned_capability(key.key_id), key))
            case "other-cell":
                return AttackerCredentials(me, key, self._other)
            case "out-of-scope":
                return AttackerCredentials(me, key, self._own)
            case "revoked":
                return AttackerCredentials(me, key, self._revoked)

    def _create_wanted_grant(self) -> Grant:
        grant = self._own.grant
        return Grant.of(WANTED_RESOURCES, WANTED_PERMISSIONS, grant.not_before_ns, grant.expires_ns)

    @staticmethod
    def _with_resources(short: Capability) -> Capability:
        return replace(short, grant=replace(short.grant, resources=WANTED_RESOURCES))

    @staticmethod
    def _with_permissions(short: Capability) -> Capability:
        return replace(short, grant=replace(short.grant, permissions=WANTED_PERMISSIONS))

    def _with_time(self, short: Capability) -> Capability:
        return replace(short, grant=replace(short.grant, expires_ns=self._own.grant.expires_ns))

    def _with_subject(self, short: Capability) -> Capability:
        return replace(short, subject=self._me, subject_key=self._key.public)

    def _create_unsigned_capability(self, key_id: str) -> Capability:
        """Return an unsigned capability with the access that the attacker wants."""
        self._made += 1
        return replace(
            self._own, serial=f"x{self._made}", grant=self._create_wanted_grant(), key_id=key_id, signature=b""
        )


def _on_rejected(over: Callable[[str], None], error: CallError) -> None:
    over(describe_call_error(error))
