"""Replacement of a member by a newcomer, in steps between which the group always has its full majority. Pure.

The newcomer learns the log first, then it becomes a member, and then the other member leaves. Without a newcomer a
member only leaves, and without a leaving member one only joins.
"""

from __future__ import annotations

from collections.abc import Callable


def next_members(
    members: tuple[int, ...],
    leaving: int | None,
    joining: int | None,
    has_learned: bool,
    is_held_by: Callable[[tuple[int, ...]], bool],
) -> tuple[tuple[int, ...] | None, str]:
    """The next membership, or None; and what the replacement waits for, empty when it is done.

    ``has_learned``: whether the newcomer knows the log; ``is_held_by(members)``: whether a majority of these has answered
    recently.
    """
    if joining in members and leaving not in members:
        return None, ""
    if joining is None and leaving not in members:
        # A deposed leader may not know yet that this member has joined.
        return None, "" if is_held_by(members) else "a majority does not answer"
    if not has_learned:
        return None, "the newcomer learns the log"
    if joining is None or joining in members:
        wanted, waits_for = [member for member in members if member != leaving], "the old member leaves"
    else:
        wanted, waits_for = sorted((*members, joining)), "the newcomer becomes a member"
    if not is_held_by(tuple(wanted)):
        return None, "a majority does not answer"
    return tuple(wanted), waits_for
