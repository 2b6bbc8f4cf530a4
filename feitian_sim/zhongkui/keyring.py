"""Key rotation for Zhongkui's own keys: which one signs now, and how long signatures of earlier keys are valid.

A replaced key signs nothing more, but its signatures stay valid for an overlap, in which holders renew their
capabilities. So a key can be replaced without interruption. Pure: keyrings are values, and times are arguments.
"""

from dataclasses import dataclass, replace

#: End of a key that has not been replaced.
FOREVER_NS = 1 << 62


@dataclass(frozen=True, slots=True)
class SigningKey:
    """A public key, the period in which it signs, and the time until which its signatures are valid."""

    key_id: str
    public: bytes
    from_ns: int
    signs_until_ns: int = FOREVER_NS
    good_until_ns: int = FOREVER_NS


@dataclass(frozen=True, slots=True)
class Keyring:
    """All signing keys, with the current key last. ``version`` increases with each change."""

    keys: tuple[SigningKey, ...]
    version: int = 0

    @property
    def present(self) -> SigningKey:
        """The key that signs now."""
        return self.keys[-1]

    def find_key(self, key_id: str) -> SigningKey | None:
        """The key with this id."""
        for key in self.keys:
            if key.key_id == key_id:
                return key
        return None

    def with_new_key(self, key_id: str, public: bytes, at_ns: int, overlap_ns: int) -> Keyring:
        """The keyring after a new key has taken over at ``at_ns``. The previous key stays valid for the overlap."""
        old = replace(self.present, signs_until_ns=at_ns, good_until_ns=at_ns + overlap_ns)
        return Keyring((*self.keys[:-1], old, SigningKey(key_id, public, at_ns)), self.version + 1)
