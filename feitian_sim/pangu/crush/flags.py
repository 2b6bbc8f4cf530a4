"""The flags of a Ceph cluster that no run simulates: what each does, and which results it falsifies.

Sources: ``OSDMAP_FLAGS`` and ``OSD_FLAGS`` in "Health checks", "Set Pool Values" and "Primary Affinity" in the Ceph
documentation.
"""

from enum import StrEnum
from typing import NamedTuple

from feitian_sim.kernel.measures.phrases import join_words


class Falsified(StrEnum):
    """A kind of result. The values are for messages."""

    REPAIRS = "the times of repairs"
    YEARLY = "the annual probability of data loss"
    GROWTH = "rebalancing"
    REQUESTS = "the results of requests"


class Flag(NamedTuple):
    """What a flag does, as a clause, and the results that do not hold under it."""

    consequence: str
    falsified: tuple[Falsified, ...] = ()
    #: What one failure, or none, is then enough to block: ``reads``, ``writes`` or both.
    blocked: tuple[str, ...] = ()

    def describe_falsified(self) -> str:
        """Return the kinds of results as a phrase."""
        return join_words([kind.value for kind in self.falsified])


_NO_REPAIR = (Falsified.REPAIRS, Falsified.YEARLY, Falsified.REQUESTS)
_NO_COPIES = (*_NO_REPAIR, Falsified.GROWTH)
_NO_NEW_DISKS = (Falsified.YEARLY, Falsified.GROWTH)
_REQUESTS = (Falsified.REQUESTS,)
_OTHER_PRIMARIES = Flag("other OSDs serve the reads than in a run", _REQUESTS)

#: By Ceph's name. The last few are settings of OSDs or pools, which count as flags unless they have their default.
FLAGS = {
    "noout": Flag("an OSD that is down is not marked out, so its data is not rebuilt", _NO_REPAIR),
    "nodown": Flag(
        "an OSD that fails is not marked down, so its requests hang and its data is not rebuilt",
        _NO_REPAIR,
        ("reads", "writes"),
    ),
    "norecover": Flag("no missing copy is rebuilt", _NO_COPIES),
    "nobackfill": Flag("no placement group is copied to another OSD", _NO_COPIES),
    "norebalance": Flag("only degraded placement groups are copied to other OSDs", (Falsified.GROWTH,)),
    "noup": Flag("an OSD that restarts, is replaced or is added stays down", _NO_NEW_DISKS),
    "noin": Flag("an OSD that is out, is replaced or is added gets no data", _NO_NEW_DISKS),
    "pauserd": Flag("all reads wait", _REQUESTS, ("reads",)),
    "pausewr": Flag("all writes wait", _REQUESTS, ("writes",)),
    "full": Flag("the pool accepts no writes", _REQUESTS, ("writes",)),
    "full_quota": Flag("the pool has reached its quota, and accepts no writes", _REQUESTS, ("writes",)),
    "noscrub": Flag("no scrub is scheduled, so damaged copies stay unnoticed"),
    "nodeep-scrub": Flag("no deep scrub is scheduled, so damaged copies stay unnoticed"),
    "nosnaptrim": Flag("deleted snapshots keep their space"),
    "notieragent": Flag("cache tiers neither flush nor evict"),
    "primary_affinity": _OTHER_PRIMARIES,
    "pg_upmap_primaries": _OTHER_PRIMARIES,
    "primary_temp": _OTHER_PRIMARIES,
    "fast_read": Flag("a read asks for all shards, and waits only for the first that suffice", _REQUESTS),
    "tiers": Flag("a cache pool serves requests in place of this one", _REQUESTS),
}
