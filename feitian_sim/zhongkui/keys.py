"""Key pairs, and signature verification with cached results.

Ed25519 (Bernstein et al., CHES 2011; RFC 8032) by libsodium, through PyNaCl. A signature is a pure function of key and
message. The result of each verification is therefore cached for the whole simulation, and recent results across
simulations. The CPU time of a verification is charged elsewhere, at every simulated server that verifies.
"""

from functools import lru_cache
from hashlib import blake2b
from typing import Any

from nacl import bindings as sodium
from nacl.exceptions import CryptoError
from nacl.signing import VerifyKey

SEED_BYTES = 32
_ID_BYTES = 8
#: Results kept across simulations: enough for many seeds of one scenario, some megabytes.
_REMEMBERED = 1 << 14


class KeyPair:
    """Ed25519 key pair derived from a 32-byte secret seed. Raises ValueError for any other seed length."""

    __slots__ = ("_secret", "public")

    def __init__(self, seed: bytes) -> None:
        if len(seed) != SEED_BYTES:
            raise ValueError(f"a key is made from {SEED_BYTES} bytes, not {len(seed)}")
        #: The public key has 32 bytes.
        self.public, self._secret = sodium.crypto_sign_seed_keypair(seed)

    @property
    def key_id(self) -> str:
        """Short id of the public key."""
        return compute_key_id(self.public)

    def sign(self, message: bytes) -> bytes:
        """The signature of ``message``, 64 bytes."""
        return _sign(self._secret, message)


@lru_cache(_REMEMBERED)
def derive_key_pair(seed: bytes) -> KeyPair:
    """Return the key pair derived from ``seed``; results are cached."""
    return KeyPair(seed)


@lru_cache(_REMEMBERED)
def _sign(secret: bytes, message: bytes) -> bytes:
    return sodium.crypto_sign(message, secret)[: sodium.crypto_sign_BYTES]


def compute_key_id(public: bytes) -> str:
    """Short id of a public key."""
    return blake2b(public, digest_size=_ID_BYTES).hexdigest()


class Signatures:
    """Caches verification results, so that each signature is verified only once per simulation."""

    __slots__ = ("_known", "flaws", "verifications")

    def __init__(self) -> None:
        self._known: dict[bytes, bool] = {}
        #: The result of the time-independent check of each capability (:mod:`.verify`).
        self.flaws: dict[Any, tuple[Any]] = {}
        #: Number of signatures actually verified.
        self.verifications = 0

    def sign(self, key: KeyPair, message: bytes) -> bytes:
        """Sign ``message`` with ``key``, and cache the signature as valid to skip verifying it later."""
        signature = key.sign(message)
        self._known[_compute_digest(key.public, message, signature)] = True
        return signature

    def are_right(self, public: bytes, message: bytes, signature: bytes) -> bool:
        """Whether ``signature`` is valid for ``message`` under the key ``public``."""
        digest = _compute_digest(public, message, signature)
        known = self._known.get(digest)
        if known is None:
            self.verifications += 1
            known = self._known[digest] = _verify(public, message, signature)
        return known


def _compute_digest(public: bytes, message: bytes, signature: bytes) -> bytes:
    return blake2b(b"".join((public, len(signature).to_bytes(4, "big"), signature, message)), digest_size=16).digest()


@lru_cache(_REMEMBERED)
def _verify(public: bytes, message: bytes, signature: bytes) -> bool:
    try:
        VerifyKey(public).verify(message, signature)
    except CryptoError:
        return False
    return True
