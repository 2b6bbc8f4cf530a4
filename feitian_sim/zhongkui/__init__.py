"""Zhongkui 钟馗, the one who catches demons: authentication and authorization.

Users and modules are subjects with Ed25519 keys (Z1). A capability states which resources a subject may use, how and
until when (Z2). It is signed over all its fields: by Zhongkui's own key, or, if it was narrowed, by the subject that
holds the capability above it (Z3). Internal modules need capabilities like any user (Z4). Everything here is pure,
without clock or I/O: the time and the revocations are arguments. The server that issues capabilities and the check at
every port are in ``authority``.

- ``keys``, ``challenge``: key pairs, and the proof of holding a key;
- ``resources``: names, patterns, and whether one pattern lies within another;
- ``encoding``, ``capability``: the fields, their unique encoding, the signature;
- ``keyring``: which keys sign and verify at which time, for key rotation; ``revocation``: revoked capabilities;
- ``verify``: the complete check, with the reason for each rejection.
"""

from feitian_sim.zhongkui.capability import PERMISSIONS, Capability, Grant, delegate, sign
from feitian_sim.zhongkui.challenge import answer, answers
from feitian_sim.zhongkui.keyring import Keyring, SigningKey
from feitian_sim.zhongkui.keys import KeyPair, Signatures, derive_key_pair
from feitian_sim.zhongkui.resources import BadPattern, Pattern
from feitian_sim.zhongkui.revocation import Revocations
from feitian_sim.zhongkui.verify import Reason, verify

__all__ = [
    "PERMISSIONS",
    "BadPattern",
    "Capability",
    "Grant",
    "KeyPair",
    "Keyring",
    "Pattern",
    "Reason",
    "Revocations",
    "Signatures",
    "SigningKey",
    "answer",
    "answers",
    "delegate",
    "derive_key_pair",
    "sign",
    "verify",
]
