"""The ``rendezvous`` policy: places each group of chunks on the disks with the highest hash scores."""

from __future__ import annotations

from typing import ClassVar, Literal

from feitian_sim.pangu.placement.hashed_groups import HashedGroupsPlacement


class RendezvousPlacement(HashedGroupsPlacement):
    """Rendezvous (highest random weight) hashing, with replicas on distinct racks.

    See Thaler and Ravishankar, IEEE/ACM ToN 1998. The disks are ranked once for each placement group, and the best
    ones on distinct racks get the replicas. Weighted by capacity w, the score is ``-w / ln(u)`` (Schindelhauer and
    Schomaker, SPAA 2005). Data movement is minimal, even with distinct racks: a server that leaves moves only its own
    replicas, and a server that joins takes only its share, evenly from all others.

    In one ranking, a new disk would shift the later pieces of a stripe to other positions. So each position has a
    ranking of its own, and stripes move almost as much as under ``crush``. Balance and copysets are those of ``crush``
    without its balancer;
    hashing each chunk instead of groups would be as even as ``rack-spread``.
    """

    ranks_once: ClassVar[bool] = True

    kind: Literal["rendezvous"] = "rendezvous"
