"""The decision to finish or roll back a release, without a simulation."""

import pytest

from feitian_sim.services.ace.control.rollback import Answers, ReleaseDecision, decide_release


@pytest.mark.parametrize(
    ("requests", "errors", "changes", "expected"),
    [
        (20, 0, {}, ReleaseDecision("done")),
        (20, 10, {}, ReleaseDecision("done")),
        (20, 11, {}, ReleaseDecision("rolled-back", "11 of its 20 requests ended with an error")),
        (20, 11, {"can_roll_back": False}, None),
        (20, 0, {"is_complete": False}, None),
        (20, 0, {"is_complete": False, "is_late": True}, ReleaseDecision("rolled-back", "it does not get healthy")),
        (19, 19, {}, None),
        (3, 3, {"is_late": True}, ReleaseDecision("rolled-back", "3 of its 3 requests ended with an error")),
        (3, 0, {"is_late": True}, ReleaseDecision("done", "only 3 requests tested it")),
        (0, 0, {"has_traffic": False}, ReleaseDecision("done", "only 0 requests tested it")),
        (0, 0, {"can_roll_back": False}, ReleaseDecision("done")),
    ],
)
def test_a_release_is_evaluated_against_the_last_good_version(requests, errors, changes, expected):
    """The last good version fails 25 % of its requests, and the margin is another 25 %."""
    state = {"is_complete": True, "is_late": False, "has_traffic": True, "can_roll_back": True} | changes
    assert decide_release(Answers(requests, errors), Answers(100, 25), 0.25, **state) == expected
