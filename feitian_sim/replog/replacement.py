"""Pure logic for replacing a Paxos group member in steps that always preserve quorums.

The new member first catches up with the log, then joins, and then the old member leaves. The same logic can also remove
or add a member without replacing one.
"""

from collections.abc import Callable

NO_MAJORITY = "a majority does not answer"


def choose_next_members(
    members: tuple[int, ...],
    leaving: int | None,
    joining: int | None,
    has_learned: bool,
    is_held_by: Callable[[tuple[int, ...]], bool],
) -> tuple[tuple[int, ...] | None, str]:
    """Return the next membership (or None) and the condition that the replacement is waiting for.

    The condition is empty when the replacement is done. ``has_learned`` is whether the new member has caught up with the
    log. ``is_held_by(members)`` returns whether quorums of ``members`` for both phases have answered recently.
    """
    if joining in members and leaving not in members:
        return None, ""
    if joining is None and leaving not in members:
        # A deposed leader may not know yet that this member has joined.
        return None, "" if is_held_by(members) else NO_MAJORITY
    if not has_learned:
        return None, "the newcomer learns the log"
    if joining is None or joining in members:
        wanted, waits_for = [member for member in members if member != leaving], "the old member leaves"
    else:
        wanted, waits_for = sorted((*members, joining)), "the newcomer becomes a member"
    if not is_held_by(tuple(wanted)):
        return None, NO_MAJORITY
    return tuple(wanted), waits_for
