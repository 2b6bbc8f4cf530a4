"""Messages of the authority: requests, replies, and the key and revocation updates sent to machines."""

from dataclasses import dataclass

from feitian_sim.kuafu import Need
from feitian_sim.zhongkui import Capability, Keyring, Revocations

#: Resource for requesting one's own capabilities: it needs only an authenticated connection.
RENEWAL = "zhongkui://cell/renewal"
KEY_UPDATES = "zhongkui://cell/news"
KEYS = "zhongkui://cell/keys"
_CAPABILITY_BYTES = 400
_ENTRY_BYTES = 64


@dataclass(frozen=True, slots=True)
class Renew:
    """Process to authority: renew the capabilities of the authenticated subject.

    ``has_expired``: they have expired, and the request goes to each authority server, whether it leads or not.
    """

    has_expired: bool = False


@dataclass(frozen=True, slots=True)
class Renewed:
    """Authority to process: capabilities that are valid from now on, and the ``updates`` that verify them, if any."""

    capabilities: tuple[Capability, ...]
    updates: KeyUpdates | None = None

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        updates_bytes = 0 if self.updates is None else self.updates.wire_bytes
        return _ENTRY_BYTES + _CAPABILITY_BYTES * len(self.capabilities) + updates_bytes


@dataclass(frozen=True, slots=True)
class Rotate:
    """Operator to authority: sign with another key from now on."""


@dataclass(frozen=True, slots=True)
class Revoke:
    """Operator to authority: revoke all capabilities of ``subject``, or the capability ``serial``.

    With ``bar``, the subject is also denied new capabilities.
    """

    subject: str = ""
    serial: str = ""
    bar: bool = False


@dataclass(frozen=True, slots=True)
class Done:
    """Reply that a change is in force. ``version`` identifies the update that contains the change."""

    version: int


@dataclass(frozen=True, slots=True)
class GetKeyUpdates:
    """Trust agent to authority: request the current :class:`KeyUpdates`.

    With ``newer_than``, any later version will do, even if it is not the current one.
    """

    newer_than: int | None = None


@dataclass(frozen=True, slots=True)
class KeyUpdates:
    """Authority to trust agent: verification keys and revocations. ``version`` grows with each change."""

    version: int
    keyring: Keyring
    revocations: Revocations

    @property
    def wire_bytes(self) -> int:
        """Bytes on the wire."""
        revocations = self.revocations
        return _ENTRY_BYTES * (1 + len(self.keyring.keys) + len(revocations.epochs) + len(revocations.serials))


NEEDS: dict[type, Need] = {
    Renew: Need("", RENEWAL),
    GetKeyUpdates: Need("", RENEWAL),
    KeyUpdates: Need("write", KEY_UPDATES),
    Rotate: Need("admin", KEYS),
    Revoke: Need("admin", KEYS),
}
