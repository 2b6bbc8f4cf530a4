"""Challenges: the proof that the process at the other end of a connection holds its subject's key.

Each session of two proxies has its own nonce, and the signed text names the subject. So a proof is worthless between
others or for another subject.

A signature is valid for the key and the text from which it was made. So the 64 bytes of a proof are computed, and
verified, only when it is shown for another key, subject or challenge. A large cell opens millions of connections.
"""

from __future__ import annotations

from typing import NamedTuple

from feitian_sim.zhongkui.encoding import encode
from feitian_sim.zhongkui.keys import KeyPair, Signatures

#: Purpose of the signature, so that a proof cannot be used for anything else.
_PURPOSE = encode("connection")
_LENGTH_BYTES = 4


class Proof(NamedTuple):
    """The proof of ``subject``, made with ``key``, for a connection with the challenge ``nonce``."""

    key: KeyPair
    subject: str
    nonce: bytes

    @property
    def signature(self) -> bytes:
        """Its Ed25519 signature, 64 bytes."""
        return self.key.sign(_message(self.subject, self.nonce))


def answers(signatures: Signatures, public: bytes, subject: str, nonce: bytes, proof: Proof) -> bool:
    """Whether ``proof`` was made for this challenge and subject, with the private key that belongs to ``public``."""
    if (proof.key.public, proof.subject, proof.nonce) == (public, subject, nonce):
        return True
    return signatures.are_right(public, _message(subject, nonce), proof.signature)


def _message(subject: str, nonce: bytes) -> bytes:
    name = subject.encode()
    return b"".join((_PURPOSE, len(name).to_bytes(_LENGTH_BYTES, "big"), name, nonce))
