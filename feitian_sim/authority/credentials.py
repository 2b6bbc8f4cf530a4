"""Credentials: the keys and capabilities that processes hold, and their issuer at the start of a run.

At time 0 the cell is already running: every module and user that starts holds a key and capabilities that Zhongkui issued
in the past. Key seeds come from the simulation's keyed streams, so a subject has the same key in every run of a seed. By
default a user of the cell has full access to the cell's files, services and tables (N4).
"""

from collections.abc import Callable, Collection, Iterable
from functools import cached_property, lru_cache, partial
from typing import Any

from feitian_sim.authority.config import ZhongkuiConfig
from feitian_sim.authority.facts import CapabilitySigned, KeyBootstrapped
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import Need
from feitian_sim.zhongkui import (
    Capability,
    Grant,
    KeyPair,
    Keyring,
    Revocations,
    Signatures,
    SigningKey,
    delegate,
    derive_key_pair,
)
from feitian_sim.zhongkui.verify import find_denial_reason

CELL = "cell"
#: Resources to which every user of the cell has access.
USER_RESOURCES = ("fuxi://cell/apps/**", "nuwa://cell/**", "pangu://cell/**")
USER_PERMISSIONS = ("create", "delegate", "delete", "list", "read", "write")
#: Modules may also call each other.
MODULE_RESOURCES = ("fuxi://cell/**", "nuwa://cell/**", "pangu://cell/**", "replog://cell/**", "zhongkui://cell/**")
MODULE_PERMISSIONS = ("call", "create", "delegate", "delete", "list", "read", "write")


@lru_cache(64)
def _create_initial_grant(resources: tuple[str, ...], permissions: tuple[str, ...], lifetime_ns: int) -> Grant:
    """The grant that thousands of processes share."""
    return Grant.of(resources, permissions, 0, lifetime_ns)


class Credential:
    """The identity (subject), key pair and capabilities that a process uses to authorize its calls.

    A call carries the first matching capability. ``make`` returns the key and the initial capabilities, which expire at
    ``expires_ns``. It is called lazily: signing is slow, and most processes of a large cluster never communicate.
    """

    def __init__(self, subject: str, expires_ns: int, make: Callable[[], tuple[KeyPair, tuple[Capability, ...]]]) -> None:
        self.subject = subject
        #: When the first of its capabilities expires; 0 if there is none.
        self.expires_ns = expires_ns
        #: How often its capabilities were renewed.
        self.renewals = 0
        self._make = make

    @cached_property
    def _made(self) -> tuple[KeyPair, tuple[Capability, ...]]:
        return self._make()

    @property
    def key(self) -> KeyPair:
        """The key pair of the subject."""
        return self._made[0]

    @cached_property
    def capabilities(self) -> tuple[Capability, ...]:
        """The capabilities that the subject holds."""
        return self._made[1]

    @property
    def is_single(self) -> bool:
        """Whether the subject holds at most one capability, so every message carries the same capability."""
        return len(self.capabilities) < 2

    def renew(self, capabilities: tuple[Capability, ...]) -> None:
        """Replace the subject's capabilities with renewed ones."""
        self.capabilities = capabilities
        self.expires_ns = min((capability.grant.expires_ns for capability in capabilities), default=0)
        self.renewals += 1

    def find_capability(self, need: Need, message: Any) -> Capability | None:
        """Return a capability that covers the message.

        If none matches, return any capability, so that the server reports which permission is missing.
        """
        if len(self.capabilities) == 1:
            return self.capabilities[0]
        resource = need.of(message)
        for capability in self.capabilities:
            if find_denial_reason(capability.grant, need.permission, resource) is None:
                return capability
        return self.capabilities[0] if self.capabilities else None


class CredentialIssuer:
    """Creates keys and signs capabilities, at simulation start and for the authority's servers.

    Modules and users also get access to the resources of ``subsystems``, such as ``oss://cell/**`` for ``oss``. The
    operator gets the ``admin`` permission on the resources of the ``administered`` subsystems.
    """

    def __init__(
        self, sim: Simulation, config: ZhongkuiConfig, subsystems: Iterable[str] = (), administered: Collection[str] = ()
    ) -> None:
        held = (f"{name}://{CELL}/**" for name in subsystems)
        self._more = tuple(resource for resource in held if resource not in MODULE_RESOURCES)
        self._administered = tuple(resource for resource in self._more if resource.partition(":")[0] in administered)
        self._sim = sim
        self._config = config
        self._serials = 0
        self._keys: dict[str, KeyPair] = {}
        self._credentials: dict[str, Credential] = {}
        self._policies: dict[str, tuple[tuple[str, ...], tuple[str, ...]]] = {}
        #: The current signing key, and all verification keys.
        self.signing = self.get_signing_key(0)
        #: Valid signatures are known here, so those that the cell made itself need no verification.
        self.signatures = Signatures()
        self.keyring = Keyring((SigningKey(self.signing.key_id, self.signing.public, 0),))
        self.revocations = Revocations()
        if sim.facts.wants(KeyBootstrapped):
            sim.emit(KeyBootstrapped(self.signing.key_id))

    def get_signing_key(self, number: int) -> KeyPair:
        """Return Zhongkui's signing key with the given sequence number."""
        return self.derive_key_pair(f"zhongkui#{number}")

    def derive_key_pair(self, subject: str) -> KeyPair:
        """The key pair of a subject."""
        key = self._keys.get(subject)
        if key is None:
            parts = (self._sim.derive_random_bytes("zhongkui.key", subject, half) for half in ("first", "second"))
            key = self._keys[subject] = derive_key_pair(b"".join(parts))
        return key

    def issue(
        self,
        subject: str,
        resources: Iterable[str],
        permissions: Iterable[str],
        *,
        lifetime_ns: int | None = None,
        cell: str = CELL,
    ) -> Capability:
        """Issue a root (non-delegated) capability valid from time 0, signed with the initial signing key."""
        lifetime_ns = self._config.lifetime if lifetime_ns is None else lifetime_ns
        return self.grant(subject, Grant.of(resources, permissions, 0, lifetime_ns), cell)

    def grant(self, subject: str, grant: Grant, cell: str = CELL) -> Capability:
        """Issue a capability with an arbitrary ``grant``, signed with the authority's initial signing key."""
        return self._sign(self._allocate_serial(), subject, grant, 0, self.signing, cell)

    def delegate(self, above: Capability, signer: str, subject: str, grant: Grant) -> Capability:
        """Derive a capability for ``subject`` from the parent capability ``above``, signed with the key of ``signer``.

        The delegation is not validated. The signature is emitted as a fact, so checkers can distinguish it from a
        forgery.
        """
        key = self.derive_key_pair(signer)
        return self._emit_signed(
            delegate(above, key, self._allocate_serial(), subject, self.derive_key_pair(subject).public, grant), key
        )

    def _emit_signed(self, capability: Capability, signer: KeyPair) -> Capability:
        if self._sim.facts.wants(CapabilitySigned):
            self._sim.emit(CapabilitySigned(str(capability), signer.key_id))
        return capability

    def _allocate_serial(self) -> str:
        self._serials += 1
        return f"c{self._serials}"

    def renew(self, subject: str, key: KeyPair, epoch: int, now_ns: int) -> Capability:
        """A new capability with the subject's initial rights (none if it had none), signed with ``key``."""
        resources, permissions = self._policies.get(subject, ((), ()))
        grant = Grant.of(resources, permissions, now_ns, now_ns + self._config.lifetime)
        return self._sign(f"{subject}@{now_ns}", subject, grant, epoch, key)

    def _sign(self, serial: str, subject: str, grant: Grant, epoch: int, key: KeyPair, cell: str = CELL) -> Capability:
        fields = (cell, serial, subject, self.derive_key_pair(subject).public, grant, epoch, key.key_id, subject, None)
        return self._emit_signed(Capability(*fields, self.signatures.sign(key, Capability(*fields, b"").body)), key)

    # Initial credentials

    def issue_for_module(self, role: str, machine: str) -> Credential:
        """Return the credential of a platform service process on a machine; it is unchanged by restarts."""
        return self._ensure_credential(f"module:{role}@{machine}", (*MODULE_RESOURCES, *self._more), MODULE_PERMISSIONS)

    def issue_for_user(self, name: str) -> Credential:
        """The credential of a user of the cell."""
        return self._ensure_credential(f"user:{name}", (*USER_RESOURCES, *self._more), USER_PERMISSIONS)

    def issue_for_operator(self) -> Credential:
        """Return the credential of the cluster's operator.

        It permits key rotation, revocation, adding and removing machines, and rollouts (with Dayu). With ECS, it also
        permits draining VMs, databases or routers from their hosts.
        """
        resources = ("fuxi://cell/.machines", "nuwa://cell/.servers", "pangu://cell/.servers", "zhongkui://cell/**")
        return self._ensure_credential("operator", (*resources, *self._administered), ("admin",))

    def _ensure_credential(self, subject: str, resources: tuple[str, ...], permissions: tuple[str, ...]) -> Credential:
        credential = self._credentials.get(subject)
        if credential is None:
            self._policies[subject] = (resources, permissions)
            grant = _create_initial_grant(resources, permissions, self._config.lifetime)
            make = partial(self._issue_initial, self._allocate_serial(), subject, grant)
            credential = self._credentials[subject] = Credential(subject, grant.expires_ns, make)
        return credential

    def _issue_initial(self, serial: str, subject: str, grant: Grant) -> tuple[KeyPair, tuple[Capability, ...]]:
        return self.derive_key_pair(subject), (self._sign(serial, subject, grant, 0, self.signing),)
