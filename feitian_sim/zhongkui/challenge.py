"""Challenge-response proof that the process at the other end of a connection holds its subject's key.

Each session between two proxies has its own nonce, and the signed text names the subject. A proof therefore cannot be
reused in another session or for another subject.
"""

from feitian_sim.zhongkui.encoding import encode
from feitian_sim.zhongkui.keys import KeyPair, Signatures

#: Purpose of the signature, so that a proof cannot be used for anything else.
_PURPOSE = encode("connection")
_LENGTH_BYTES = 4


def answer(signatures: Signatures, key: KeyPair, subject: str, nonce: bytes) -> bytes:
    """Sign the challenge ``nonce`` to prove that the caller holds the subject's key."""
    return signatures.sign(key, _build_message(subject, nonce))


def answers(signatures: Signatures, public: bytes, subject: str, nonce: bytes, proof: bytes) -> bool:
    """Return whether ``proof`` is a valid signature of this challenge and subject under the key ``public``."""
    return signatures.are_right(public, _build_message(subject, nonce), proof)


def _build_message(subject: str, nonce: bytes) -> bytes:
    name = subject.encode()
    return b"".join((_PURPOSE, len(name).to_bytes(_LENGTH_BYTES, "big"), name, nonce))
