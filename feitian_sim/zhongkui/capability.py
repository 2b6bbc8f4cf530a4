"""Capabilities: signed statements that grant a subject permissions on resources until an expiry time.

The signature covers the canonical encoding of every field, including the parent capability (``above``), so any changed
field invalidates it. Zhongkui's key signs root capabilities. A holder may delegate a subset of its capability, signing
with its own key; the parent capability contains the matching public key.
"""

import json
from collections.abc import Iterable
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import Any

from feitian_sim.zhongkui.encoding import encode
from feitian_sim.zhongkui.keys import KeyPair, compute_key_id
from feitian_sim.zhongkui.resources import Pattern

#: All permissions.
PERMISSIONS = ("admin", "call", "create", "delegate", "delete", "list", "read", "write")


@dataclass(frozen=True, slots=True)
class Grant:
    """A set of ``permissions`` on ``resources`` (patterns), valid from ``not_before_ns`` until ``expires_ns``.

    Both tuples are sorted and deduplicated, so that equal grants encode to equal bytes. Raises ValueError for an unknown
    permission or a bad pattern.
    """

    resources: tuple[str, ...]
    permissions: tuple[str, ...]
    not_before_ns: int
    expires_ns: int

    @classmethod
    def of(cls, resources: Iterable[str], permissions: Iterable[str], not_before_ns: int, expires_ns: int) -> Grant:
        """Create a validated grant, with its resources and permissions sorted and deduplicated."""
        return _make_valid_grant(
            tuple(sorted(set(resources))), tuple(sorted(set(permissions))), not_before_ns, expires_ns
        )

    def check(self) -> None:
        """Raise ValueError for an unknown permission or a bad pattern."""
        unknown = [permission for permission in self.permissions if permission not in PERMISSIONS]
        if unknown:
            raise ValueError(f"no such permission: {unknown[0]}; there are {', '.join(PERMISSIONS)}")
        for resource in self.resources:
            Pattern.parse(resource)


@lru_cache(maxsize=1024)
def _make_valid_grant(
    resources: tuple[str, ...], permissions: tuple[str, ...], not_before_ns: int, expires_ns: int
) -> Grant:
    grant = Grant(resources, permissions, not_before_ns, expires_ns)
    grant.check()
    return grant


@dataclass(frozen=True, slots=True, eq=False)
class Capability:
    """Capability, signed by Zhongkui or, if delegated, by the holder of the parent capability ``above``.

    ``key_id`` names the Zhongkui key that signed the root. ``creator`` records for whom a resource was created; it gives
    no permission (N4).
    """

    cell: str
    serial: str
    subject: str
    subject_key: bytes
    grant: Grant
    epoch: int
    key_id: str
    creator: str
    above: Capability | None
    signature: bytes

    @property
    def body(self) -> bytes:
        """The signed bytes: every field except the signature."""
        grant = self.grant
        return _encode_fields(
            self.cell,
            self.serial,
            self.subject,
            self.subject_key,
            grant.resources,
            grant.permissions,
            grant.not_before_ns,
            grant.expires_ns,
            self.epoch,
            self.key_id,
            self.creator,
            None if self.above is None else (self.above.body, self.above.signature),
        )

    @property
    def chain(self) -> tuple[Capability, ...]:
        """The capabilities from the root, which Zhongkui signed, down to this one."""
        found: list[Capability] = []
        link: Capability | None = self
        while link is not None:
            found.append(link)
            link = link.above
        return tuple(reversed(found))

    def __str__(self) -> str:
        """All fields as text, for facts: a line of JSON for each link of the chain, the root first."""
        return _as_text(self)


@lru_cache(maxsize=1024)
def _as_text(capability: Capability) -> str:
    grant = capability.grant
    link = {
        "cell": capability.cell,
        "serial": capability.serial,
        "subject": capability.subject,
        "subject_key": compute_key_id(capability.subject_key),
        "resources": grant.resources,
        "permissions": grant.permissions,
        "not_before_ns": grant.not_before_ns,
        "expires_ns": grant.expires_ns,
        "epoch": capability.epoch,
        "key": capability.key_id,
        "creator": capability.creator,
        "signature": capability.signature.hex(),
    }
    return json.dumps(link) if capability.above is None else f"{capability.above}\n{json.dumps(link)}"


# The cell's own capabilities are the same in every simulation of a scenario. ``typed``: 1 and True must not share an
# entry.
@lru_cache(maxsize=1024, typed=True)
def _encode_fields(*fields: Any) -> bytes:
    return encode(fields)


def sign(capability: Capability, key: KeyPair) -> Capability:
    """Return a copy of the capability, signed with ``key``."""
    return replace(capability, signature=key.sign(capability.body))


def delegate(
    above: Capability, holder: KeyPair, serial: str, subject: str, subject_key: bytes, grant: Grant
) -> Capability:
    """Delegate a subset of the parent capability ``above`` to another subject, signed by the parent's holder.

    Nothing is checked here: verification rejects a capability that is wider than its parent.
    """
    unsigned = Capability(
        cell=above.cell,
        serial=serial,
        subject=subject,
        subject_key=subject_key,
        grant=grant,
        epoch=above.epoch,
        key_id=above.key_id,
        creator=above.creator,
        above=above,
        signature=b"",
    )
    return sign(unsigned, holder)
