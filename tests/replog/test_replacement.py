"""The steps by which a member is replaced; between any two of them the group has its full majority."""

import pytest

from feitian_sim.replog.replacement import choose_next_members

Members = tuple[int, ...]


def step(members: Members, *, learned: bool = True, silent: Members = ()) -> tuple[Members | None, str]:
    """The next step in replacing member 0 by member 3, with some that do not answer."""

    def is_held_by(wanted: Members) -> bool:
        return 2 * len([server for server in wanted if server not in silent]) > len(wanted)

    return choose_next_members(members, 0, 3, learned, is_held_by)


def test_the_newcomer_learns_joins_and_then_the_other_leaves() -> None:
    assert step((0, 1, 2), learned=False) == (None, "the newcomer learns the log")
    assert step((0, 1, 2)) == ((0, 1, 2, 3), "the newcomer becomes a member")
    assert step((0, 1, 2, 3), learned=False) == (None, "the newcomer learns the log")
    assert step((0, 1, 2, 3)) == ((1, 2, 3), "the old member leaves")
    assert step((1, 2, 3), learned=False) == (None, "")


@pytest.mark.parametrize("members", [(0, 1, 2), (0, 1, 2, 3)])
def test_no_step_is_taken_to_members_without_a_majority_that_answers(members: Members) -> None:
    assert step(members, silent=(0,))[0] is not None
    assert step(members, silent=(1, 2)) == (None, "a majority does not answer")
