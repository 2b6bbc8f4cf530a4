"""Permissions for OTS requests: each needs ``read`` or ``write`` on the table that its keys belong to.

A table is the resource ``ots://cell/<instance>/<table>``. The same resource covers the table's catalogue row: describing
a table needs ``read``, and creating or deleting it needs ``write``. Listing all tables needs ``read`` on the instance,
``ots://cell/<instance>/``. Requests that span several tables are also checked against the instance.
"""

from collections.abc import Sequence
from functools import lru_cache

from feitian_sim.services.ots.keys import decode_key, decode_table_name, encode_table_prefix

CELL = "ots://cell"
_CATALOGUE = encode_table_prefix("")


def format_table_resource(instance: str, keys: Sequence[bytes]) -> str:
    """Return the resource to authorize for a request on these keys, or on the range between two keys."""
    first = keys[0]
    if first.startswith(_CATALOGUE):
        if len(keys) == 1 and len(first) > len(_CATALOGUE):
            return f"{CELL}/{instance}/{decode_key(first)[0]!s}"
    else:
        prefix = first[: first.index(0) + 1]
        if len(keys) == 1 or all(key.startswith(prefix) for key in keys):
            return _format_prefix_resource(instance, prefix)
    return f"{CELL}/{instance}/"


@lru_cache(1 << 10)
def _format_prefix_resource(instance: str, prefix: bytes) -> str:
    """Return the access-control resource name of the table with this key prefix."""
    return f"{CELL}/{instance}/{decode_table_name(prefix)}"
