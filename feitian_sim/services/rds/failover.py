"""Pure decision logic for failover: whether to promote a database server that has won the primary lease.

Nuwa stores the *in-sync set*: the servers that have every committed transaction. Promoting any other server would lose
commits, so that is rejected unless the database allows data loss. :mod:`.member` executes the decision.
"""

from collections.abc import Collection
from enum import Enum, auto


class Failover(Enum):
    """Action that a database server takes after winning the primary lease."""

    PROMOTE = auto()
    #: Promote a member that may lack committed transactions.
    PROMOTE_WITH_DATA_LOSS = auto()
    #: Release the lease: only the return of an in-sync member can help.
    REJECT = auto()
    #: Release the lease and retry soon: the obstacle is temporary.
    WAIT = auto()


def decide_failover(
    candidate: str, in_sync: Collection[str] | None, *, in_sync_known: bool, is_ready: bool, allow_data_loss: bool
) -> Failover:
    """Decide whether to promote ``candidate``.

    ``in_sync`` is None for a database that never had a primary. ``in_sync_known`` is false if reading it failed.
    ``is_ready`` means that the candidate has recovered and its storage is consistent.
    """
    if not in_sync_known:
        return Failover.WAIT
    has_all_commits = in_sync is None or candidate in in_sync
    if not has_all_commits and not allow_data_loss:
        return Failover.REJECT
    if not is_ready:
        return Failover.WAIT
    return Failover.PROMOTE if has_all_commits else Failover.PROMOTE_WITH_DATA_LOSS
