"""Lays out the page's grid of racks, so that a cluster of any size fills about the same area."""

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from math import ceil, sqrt

from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.data.cluster_snapshot import ClusterSnapshot
from feitian_sim.report.data.machine_views import OFF, STATES, Category

#: The area that the machines should fill in a window of 1,400 px.
_WIDTH_PX = 490
_HEIGHT_PX = 150
#: The width of a machine over its height.
_ASPECT_RATIO = 2.5
_MIN_MACHINE_HEIGHT_PX = 3
_MAX_MACHINE_HEIGHT_PX = 22
#: Lower machines have no sign of their state, and no tooltip of their own.
_MIN_SIGN_HEIGHT_PX = 11
#: Up to two rows of so many racks have names.
_NAMED_RACKS_PER_ROW = 12
_MAX_RACKS_PER_ROW = 25
_UNAFFECTED = frozenset({STATES[0], STATES[OFF]})


@dataclass(frozen=True, slots=True, kw_only=True)
class RackGrid:
    """A snapshot of the cluster, with its texts and measures."""

    snapshot: ClusterSnapshot
    title: str
    note: str
    #: The number of machines in each state that occurs.
    counts: Mapping[Category, int]
    racks_per_row: int
    #: The number of machines side by side in a rack.
    machine_columns: int
    machine_height_px: int
    has_rack_names: bool
    has_signs: bool


def lay_out_racks(snapshot: ClusterSnapshot) -> RackGrid:
    """Return the grid of a snapshot that has at least one machine."""
    rack_count = len(snapshot.racks)
    has_rack_names = rack_count <= 2 * _NAMED_RACKS_PER_ROW
    row_count = ceil(rack_count / (_NAMED_RACKS_PER_ROW if has_rack_names else _MAX_RACKS_PER_ROW))
    racks_per_row = ceil(rack_count / row_count)
    rack_size = max(map(len, snapshot.racks.values()))
    rack_width_px = _WIDTH_PX / racks_per_row
    rack_height_px = _HEIGHT_PX / row_count
    machine_columns = ceil(sqrt(rack_size * rack_width_px / rack_height_px / _ASPECT_RATIO))
    # Prefer a number of columns that fills the last row of a rack.
    divisors = (count for count in range(machine_columns, 2 * machine_columns) if rack_size % count == 0)
    machine_columns = next(divisors, machine_columns)
    if rack_size * _MIN_SIGN_HEIGHT_PX <= rack_height_px:
        machine_columns = 1
    height_px = int(rack_height_px / ceil(rack_size / machine_columns))
    counts = Counter(state for machines in snapshot.racks.values() for state in machines.values())
    scope = " in run 0" if snapshot.run_count > 1 else ""
    if snapshot.time_s is None:
        title = f"Cluster{scope}"
        note = "no machine was affected by a fault"
    else:
        title = f"Cluster at {format_seconds(snapshot.time_s)}{scope}"
        note = "the worst moment of the run"
        affected = [rack for rack, machines in snapshot.racks.items() if set(machines.values()) - _UNAFFECTED]
        if affected and not has_rack_names:
            note += f"; affected: {format_list(affected)}"
    return RackGrid(
        snapshot=snapshot,
        title=title,
        note=note,
        counts={state: counts[state] for state in STATES if counts[state]},
        racks_per_row=racks_per_row,
        machine_columns=machine_columns,
        machine_height_px=min(max(height_px, _MIN_MACHINE_HEIGHT_PX), _MAX_MACHINE_HEIGHT_PX),
        has_rack_names=has_rack_names,
        has_signs=height_px >= _MIN_SIGN_HEIGHT_PX,
    )
