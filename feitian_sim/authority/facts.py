"""Facts of Zhongkui: allowed and denied calls, keys, capabilities and revocations."""

from feitian_sim.kernel import Fact, fact


@fact("zhongkui.denied")
class Denied(Fact):
    """A server denied a call: the subject, the requested access, and the reason."""

    machine: str
    subject: str
    permission: str
    resource: str
    reason: str


@fact("zhongkui.allowed", canonical=False, detail=True)
class Allowed(Fact):
    """A server allowed a call."""

    machine: str
    subject: str
    permission: str
    resource: str


@fact("zhongkui.totals", canonical=False)
class Totals(Fact):
    """Totals of the run: calls checked and denied, signatures verified by servers, and CPU time spent."""

    checked: int
    denied: int
    verified: int
    logins: int
    cpu_ns: int


@fact("zhongkui.issued")
class Issued(Fact):
    """The authority renewed a subject's capabilities."""

    subject: str
    serial: str
    key: str


@fact("zhongkui.renewal_due", canonical=False, detail=True)
class RenewalDue(Fact):
    """A periodic check found a live process overdue for capability renewal. ``retry_ns``: max retry delay."""

    machine: str
    subject: str
    expires_ns: int
    retry_ns: int


@fact("zhongkui.key_updates_received")
class KeyUpdatesReceived(Fact):
    """A machine received a key or revocation update."""

    machine: str
    version: int


@fact("zhongkui.key_rotated")
class KeyRotated(Fact):
    """Zhongkui switched to a new signing key."""

    key: str


@fact("zhongkui.revoked")
class Revoked(Fact):
    """All capabilities of a subject, or a single capability, were revoked."""

    subject: str
    serial: str


@fact("zhongkui.key_founded", canonical=False, detail=True)
class KeyBootstrapped(Fact):
    """Announces the authority's initial signing key, which was already in use before time 0."""

    key: str


@fact("zhongkui.key_proposed", canonical=False, detail=True)
class KeyProposed(Fact):
    """An authority server requested that Nuwa store a new signing key, replacing the key ``before``.

    ``version`` is the version of the update that announces the new key.
    """

    key: str
    before: str
    version: int
    overlap_ns: int


@fact("zhongkui.capability_inspected", canonical=False, detail=True)
class CapabilityInspected(Fact):
    """A server verified a capability for the first time since its last key or revocation update.

    ``reason`` says why the capability is invalid, and is empty if it is valid.
    """

    machine: str
    subject: str
    serial: str
    key: str
    clock_ns: int
    reason: str


@fact("zhongkui.rules", canonical=False, detail=True)
class RulesSet(Fact):
    """The settings by which capabilities are verified in this run (:class:`ZhongkuiConfig`)."""

    cell: str
    skew_ns: int
    lifetime_ns: int
    overlap_ns: int


@fact("zhongkui.signed", canonical=False, detail=True)
class CapabilitySigned(Fact):
    """The key ``signer`` signed the last link of a capability's delegation chain.

    ``capability`` is the capability in text form.
    """

    capability: str
    signer: str


@fact("zhongkui.change", canonical=False, detail=True)
class ChangeProposed(Fact):
    """An authority server proposed a revocation or key rotation to Nuwa, or learned that it is stored (``is_kept``).

    The change revokes a ``subject`` or a ``serial``, or replaces a ``key``. It is part of all updates from ``version``
    on.
    """

    version: int
    requested_ns: int
    is_kept: bool
    subject: str
    serial: str
    key: str
