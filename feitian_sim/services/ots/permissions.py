"""Permissions that requests to partitions of OTS need: ``read`` or ``write`` on the table that its keys name.

A table is the resource ``ots://cell/<instance>/<table>``. Its row in the catalogue needs the same permission: to describe
a table is to read it, to create or delete it is to write it. To list all tables needs ``read`` on the instance, which is
``ots://cell/<instance>/``; so do requests for rows of several tables.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import lru_cache

from feitian_sim.services.ots.keys import decoded_key, table_of, table_prefix

CELL = "ots://cell"
_CATALOGUE = table_prefix("")


def table_resource(instance: str, keys: Sequence[bytes]) -> str:
    """The resource of a request for these keys, or for all between two."""
    first = keys[0]
    if first.startswith(_CATALOGUE):
        if len(keys) == 1 and len(first) > len(_CATALOGUE):
            return f"{CELL}/{instance}/{decoded_key(first)[0]!s}"
    else:
        prefix = first[: first.index(0) + 1]
        if len(keys) == 1 or all(key.startswith(prefix) for key in keys):
            return _resource(instance, prefix)
    return f"{CELL}/{instance}/"


@lru_cache(1 << 10)
def _resource(instance: str, prefix: bytes) -> str:
    """The resource of the table with this key prefix."""
    return f"{CELL}/{instance}/{table_of(prefix)}"
