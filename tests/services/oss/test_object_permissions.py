"""Which capability permits what in a bucket."""

import pytest

from feitian_sim.services.oss.messages import DeleteObjects
from feitian_sim.services.oss.permissions import NEEDS
from feitian_sim.zhongkui.resources import Pattern


@pytest.mark.parametrize(
    ("pattern", "is_enough"),
    [
        ("oss://cell/**", True),
        ("oss://cell/photos/**", True),
        # To delete the empty bucket.
        ("oss://cell/photos/", False),
        ("oss://cell/photos/*", False),
        ("oss://cell/photos/2024/**", False),
        ("oss://cell/films/**", False),
    ],
)
def test_to_delete_many_objects_at_once_needs_the_whole_bucket(pattern, is_enough):
    need = NEEDS[DeleteObjects]
    assert Pattern.parse(pattern).covers(need.of(DeleteObjects("photos", ("2024/a",)))) == is_enough
