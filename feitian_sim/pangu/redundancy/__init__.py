"""Redundancy schemes: replication and erasure codes, as pure rules about which pieces of a group may be missing.

A *group* is a set of *pieces* on different servers that protect each other. Under replication it is the replicas of one
chunk. Under a code it is a *stripe*: k chunks of data and the parities that are computed from them. Pieces are numbered
from 0: data first, then local parities, then global ones. A set of pieces is a bit mask, with bit i for piece i.

A scenario names a scheme in a short form: ``replicas-3``, ``rs-6-3`` (Reed-Solomon, 6 data and 3 parities) or
``lrc-12-2-2`` (local reconstruction code, 12 data, 2 local and 2 global parities). A user's own code extends
:class:`ErasureCode`.
"""

import re
from functools import cache

from feitian_sim.pangu.redundancy.custom import ErasureCode
from feitian_sim.pangu.redundancy.lrc import LocalReconstruction
from feitian_sim.pangu.redundancy.reed_solomon import ReedSolomon, Replication
from feitian_sim.pangu.redundancy.scheme import MAX_PIECES, Masks, Redundancy, mask_of

__all__ = [
    "MAX_PIECES",
    "ErasureCode",
    "LocalReconstruction",
    "Masks",
    "Redundancy",
    "ReedSolomon",
    "Replication",
    "is_reencoded",
    "mask_of",
    "parse_redundancy",
]


def is_reencoded(old: Redundancy, new: Redundancy) -> bool:
    """Return whether all data must be written again to change the scheme."""
    return old.name != new.name and (old.is_code or new.is_code)


@cache
def parse_redundancy(name: str) -> Redundancy:
    """Parse a scheme name such as ``rs-6-3``. Raises ValueError with a description of the valid forms."""
    found = re.fullmatch(r"([a-z]+)((?:-[0-9]{1,6})+)", name)
    match (found[1], *map(int, found[2][1:].split("-"))) if found else ():
        case ("replicas", int(copies)):
            return Replication(copies)
        case ("rs", int(data), int(parities)):
            return ReedSolomon(data, parities)
        case ("lrc", int(data), int(local), int(overall)):
            return LocalReconstruction(data, local, overall)
    raise ValueError(
        f"no redundancy is called {name!r}: write replicas-3, rs-6-3 (Reed-Solomon: data, parities) or lrc-12-2-2 "
        "(local reconstruction code: data, local parities, global parities), with numbers of your own, or "
        "{kind: file.py:Class, k: 10, m: 4}"
    )
