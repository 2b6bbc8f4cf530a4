"""The cost of changes of the cluster map, against sets of times and a copy that waits object by object."""

from random import Random

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.recovery import map_changes

CONFIG = RepairConfig.model_validate({"dispatch_cost": "100ms", "map_interval": "1s"})


def test_groups_share_maps_and_are_queued_once():
    random = Random(1)
    maps = map_changes.create_map_changes(CONFIG)[0]
    times_ns: set[int] = set()
    for now_ns in sorted(random.randrange(200 * SECOND) for _ in range(600)):
        if random.random() < 0.15:
            map_changes.note_finished_group(maps, now_ns)
            times_ns |= {(now_ns // SECOND + later) * SECOND for later in (1, 2)}
        waits_ns = [time_ns + 3 * SECOND - now_ns for time_ns in times_ns if time_ns <= now_ns]
        assert map_changes.count_published(maps, now_ns) == len(waits_ns)
        assert map_changes.compute_wait_ns(maps, 30, now_ns) == max([0, *waits_ns])


@pytest.mark.parametrize("waiting_groups", [1, 5, 30])
def test_a_copy_of_many_objects_loses_as_much_as_they_do_one_by_one(waiting_groups: int):
    random = Random(1)
    maps = map_changes.create_map_changes(CONFIG)[0]
    objects = 5000
    now_ns = 0
    lost_ns = 0
    for number in range(objects):
        if number % 50 == 0:
            map_changes.note_finished_group(maps, now_ns)
        wait_ns = map_changes.compute_wait_ns(maps, waiting_groups, now_ns)
        lost_ns += wait_ns
        now_ns += wait_ns + int(random.uniform(0.12, 0.22) * SECOND)
    estimate_ns = map_changes.estimate_later_waits_ns(maps, waiting_groups, maps.total, objects, now_ns - lost_ns)
    assert estimate_ns == pytest.approx(lost_ns, rel=0.15)
