"""The guard: the interface through which Kuafu authenticates callers and authorizes calls.

Kuafu carries credentials and queries the guard; it decides nothing itself. Zhongkui implements the guard
(``feitian_sim.authority``). This module defines the interface between the two.
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from typing import Any, NamedTuple, Protocol

from feitian_sim.kernel import Owner


class Verdict(NamedTuple):
    """Result of a check: allowed if ``reason`` is empty. ``cpu_ns``: CPU time that the check took."""

    reason: str
    cpu_ns: int

    @property
    def allowed(self) -> bool:
        """Whether the call may proceed."""
        return not self.reason


@dataclass(frozen=True, slots=True)
class Need:
    """The permission that a message needs, on a fixed resource or on the one that ``resource(message)`` returns."""

    permission: str
    resource: str | Callable[[Any], str]
    #: A second permission that the message needs.
    also: Need | None = None

    def of(self, message: Any) -> str:
        """Return the resource on which ``message`` needs the permission."""
        resource = self.resource
        return resource if isinstance(resource, str) else resource(message)

    def chain_with(self, other: Need) -> Need:
        """This chain of required permissions, with ``other`` appended."""
        return replace(self, also=other if self.also is None else self.also.chain_with(other))


class Credential(Protocol):
    """Credential of a process: its identity (subject), the key that proves it, and its capabilities."""

    @property
    def subject(self) -> str:
        """The user or module for which the process acts."""
        ...

    @property
    def is_single(self) -> bool:
        """Whether it holds at most one capability, and so presents the same one with every message."""
        ...


class Holder(Protocol):
    """A process that uses a credential for its whole lifetime."""

    @property
    def owner(self) -> Owner:
        """The process that holds the credential."""
        ...

    @property
    def credential(self) -> Credential:
        """Its credential."""
        ...


class Guard(Protocol):
    """Authentication and authorization for all calls of a simulation."""

    def hold(self, holder: Holder) -> None:
        """Register a process that starts to use its credential, so that the credential can be renewed."""
        ...

    def mark_verified(self, machine: str, credential: Credential) -> None:
        """Start the run with this credential's contents already known to ``machine``."""
        ...

    def answer_challenge(self, credential: Credential, nonce: bytes) -> tuple[bytes, int]:
        """At the caller: the proof that the subject holds its key, and the CPU time to compute it."""
        ...

    def authenticate(self, subject: str, nonce: bytes, proof: bytes) -> Verdict:
        """At the server: whether ``proof`` answers the challenge ``nonce`` for ``subject``."""
        ...

    def choose_capability(self, credential: Credential, need: Need, message: Any) -> object | None:
        """At the caller: the capability to send with a message; None if the credential holds none that fits."""
        ...

    def check(self, machine: str, subject: str, capability: object | None, permission: str, resource: str) -> Verdict:
        """At the server: check whether ``capability`` grants ``subject`` the ``permission`` on ``resource``."""
        ...


class Identities(Protocol):
    """Issues credentials to processes when they start."""

    def issue_for_module(self, role: str, machine: str) -> Credential:
        """The credential of a platform module, such as ``pangu.chunkserver``, on a machine."""
        ...

    def issue_for_user(self, name: str) -> Credential:
        """Return the credential of the user ``name``."""
        ...

    def issue_for_operator(self) -> Credential:
        """Return the credential of the cluster operator."""
        ...
