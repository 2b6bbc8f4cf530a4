"""The authority's durable state: its keys and revocations, stored in Nuwa as one small file."""

from dataclasses import dataclass, replace

from feitian_sim.zhongkui import Keyring, Revocations, SigningKey
from feitian_sim.zhongkui.encoding import decode, encode


@dataclass(frozen=True, slots=True)
class AuthorityState:
    """The keys and revocations of the cell. ``barred``: subjects that are denied new capabilities."""

    keyring: Keyring
    revocations: Revocations
    barred: tuple[str, ...] = ()

    @property
    def version(self) -> int:
        """Version of the state: it grows with each change that machines must receive."""
        return self.keyring.version + self.revocations.version

    def with_revocation(self, subject: str, serial: str, bar: bool) -> AuthorityState:
        """The state after revoking all capabilities of a subject, or a single one."""
        revocations = self.revocations
        if subject:
            revocations = revocations.with_next_epoch(subject)
        if serial:
            revocations = revocations.without(serial)
        barred = (*self.barred, subject) if bar and subject not in self.barred else self.barred
        return replace(self, revocations=revocations, barred=barred)

    def with_new_key(self, key_id: str, public: bytes, now_ns: int, overlap_ns: int) -> AuthorityState:
        """The state after a key rotation."""
        return replace(self, keyring=self.keyring.with_new_key(key_id, public, now_ns, overlap_ns))


def to_bytes(state: AuthorityState) -> bytes:
    """Serialize the state for its file in Nuwa."""
    ring, revocations = state.keyring, state.revocations
    keys = tuple((key.key_id, key.public, key.from_ns, key.signs_until_ns, key.good_until_ns) for key in ring.keys)
    return encode(
        (
            (ring.version, keys),
            (revocations.version, tuple(revocations.epochs.items()), tuple(revocations.serials)),
            state.barred,
        )
    )


def from_bytes(content: bytes) -> AuthorityState:
    """Deserialize the state from its file in Nuwa.

    Raises :class:`~feitian_sim.zhongkui.encoding.NotCanonical` for malformed content.
    """
    (ring_version, keys), (version, epochs, serials), barred = decode(content)
    return AuthorityState(
        Keyring(tuple(SigningKey(*key) for key in keys), ring_version),
        Revocations(dict(epochs), dict.fromkeys(serials), version),
        barred,
    )
