"""The time that backfills lose to changes of the cluster map, as in Ceph under WPQ. Both models use it.

A primary gives its groups *turns* in one queue, and sleeps before each. A turn copies at most one object. A finished
group changes the map twice: its temporary mapping is removed, and its primary is confirmed (``pg_temp``, ``up_thru``).
The monitor publishes at most one map in an interval. Each map queues every waiting group that is not queued already, for
a turn that copies nothing. So a queue with w such groups is empty w sleeps after the latest map, whatever came before.

Source: Ceph 16, ``PG::on_active_actmap``, ``PG::queue_recovery`` and ``OSD::do_recovery``.
"""

from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.record import Record, Rows

_MAPS_PER_GROUP = 2
#: Turns of a backfill that copy nothing: it scans the target, tells it of the end, and gives up its slots. Source: Ceph
#: 16, ``PrimaryLogPG::recover_backfill`` and ``start_recovery_ops``.
EMPTY_TURNS = 3


class MapChanges(Record):
    """The maps that the monitor publishes, at multiples of ``interval_ns``. With an interval of 0 they cost nothing."""

    interval_ns: int
    sleep_ns: int
    #: All maps so far, those that are yet to be published included.
    total: int
    #: The first and last map of the latest series without a gap, and the map before it; 0 if there is none.
    first_ns: int
    last_ns: int
    earlier_ns: int


def create_map_changes(config: RepairConfig) -> Rows[MapChanges]:
    """Return the one record of a cluster whose map has not changed."""
    return MapChanges.allocate(1, interval_ns=config.map_interval, sleep_ns=config.dispatch_cost)


def note_finished_group(maps: MapChanges, now_ns: int) -> None:
    """Schedule the maps that a finished group needs. It shares those that are scheduled already."""
    tick_ns = now_ns - now_ns % maps.interval_ns
    if maps.last_ns < tick_ns:
        maps.earlier_ns = maps.last_ns
        maps.first_ns = tick_ns + maps.interval_ns
    last_ns = tick_ns + _MAPS_PER_GROUP * maps.interval_ns
    maps.total += (last_ns - max(tick_ns, maps.last_ns)) // maps.interval_ns
    maps.last_ns = last_ns


def count_published(maps: MapChanges, now_ns: int) -> int:
    """Return the number of maps up to now."""
    return maps.total - max(0, maps.last_ns // maps.interval_ns - now_ns // maps.interval_ns)


def compute_wait_ns(maps: MapChanges, waiting_groups: int, now_ns: int) -> int:
    """Return the time until the waiting groups of a primary have had their turns."""
    map_ns = maps.earlier_ns if now_ns < maps.first_ns else min(maps.last_ns, now_ns - now_ns % maps.interval_ns)
    return max(0, map_ns + waiting_groups * maps.sleep_ns - now_ns) if map_ns else 0


def estimate_later_waits_ns(maps: MapChanges, waiting_groups: int, map_count: int, objects: int, copy_ns: int) -> int:
    """Return the mean sum of the waits of all ``objects`` of a copy but the first, if it has met ``map_count`` maps.

    ``copy_ns`` is its time without waits. A map comes at a uniform time during an object, whose rest hides some turns.
    """
    turns_ns = float(waiting_groups * maps.sleep_ns)
    object_ns = max(1.0, copy_ns / objects)
    wait_ns = turns_ns - object_ns / 2 if turns_ns > object_ns else turns_ns * turns_ns / (2 * object_ns)
    # The second map of a group queues only the groups that have had their turn since the first.
    per_map_ns = (wait_ns + min(wait_ns, float(maps.interval_ns))) / _MAPS_PER_GROUP
    # An object waits at most once.
    return int((objects - 1) * min(map_count * per_map_ns / objects, turns_ns))
