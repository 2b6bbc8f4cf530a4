"""The conversion of today's data to another policy: the least time that it takes, and the space that it needs.

A migration is a series of copies, as a repair is. So it has the same throttles, and crosses the same links.
"""

from __future__ import annotations

from feitian_sim.experiments.losses.figures import YEAR_S
from feitian_sim.experiments.planning.document import Migration
from feitian_sim.experiments.planning.formulas import Formulas
from feitian_sim.pangu.redundancy import Redundancy
from feitian_sim.scenario import Loaded


def estimate_moves(formulas: Formulas, units: int, moved_bytes: float) -> Migration:
    """Return the migration that copies so many bytes of replicas or pieces after a purchase of ``units``."""
    times_s = formulas.bound_copy_times_s(units, read_bytes=moved_bytes, written_bytes=moved_bytes, is_recoded=False)
    limit = max(times_s, key=times_s.__getitem__)
    return Migration(written_bytes=moved_bytes, min_duration_s=times_s[limit], limit=limit)


def estimate_reencoding(today: Loaded, formulas: Formulas, units: int, old: Redundancy) -> Migration:
    """Return the migration from the scheme ``old`` to that of ``today``, after a purchase of ``units``."""
    pangu = today.scenario.pangu
    plan = today.scenario.plan
    assert pangu is not None
    assert plan is not None
    data_bytes = formulas.data_bytes(0)
    old_bytes = data_bytes / old.data_share_ratio
    new_bytes = data_bytes / pangu.scheme.data_share_ratio
    times_s = formulas.bound_copy_times_s(units, read_bytes=data_bytes, written_bytes=new_bytes, is_recoded=True)
    limit = max(times_s, key=times_s.__getitem__)
    overlap = float(pangu.coding.on_write) if plan.migration_overlap is None else plan.migration_overlap
    # The data grows meanwhile. The use of the disks is highest at the end of the first batch, or of the last.
    final_bytes = formulas.data_bytes(min(times_s[limit] / YEAR_S, plan.years)) / pangu.scheme.data_share_ratio
    return Migration(
        written_bytes=new_bytes,
        min_duration_s=times_s[limit],
        limit=limit,
        peak_bytes=max(old_bytes + overlap * final_bytes, overlap * old_bytes + final_bytes),
        overlap_ratio=overlap,
    )
