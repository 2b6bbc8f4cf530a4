"""Refines the rows of a weighted table for one probe of :mod:`.waits`.

The groups that miss several pieces are few, and are repaired first and in parallel. A weighted row would take far longer.
So a probe gets a table of its own: a row for each real group at the probed level, or enough rows of a small weight.
"""

import math
from collections.abc import Callable
from dataclasses import dataclass

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream
from feitian_sim.pangu.placement.mixing import hash_pairs
from feitian_sim.pangu.placement.policy import mask_all_distinct
from feitian_sim.pangu.risk.layout import Ints, Layout

#: Returns the rows that have a piece on a disk.
ListRows = Callable[[int], npt.NDArray[np.integer]]


@dataclass(frozen=True, slots=True)
class ProbeRows:
    """The rows of a probe: the row of the weighted table that each comes from, and its disks, [rows, width]."""

    origins: Ints
    disks: Ints
    weight: int


def refine_rows(
    layout: Layout, failed: Ints, group: int, level: int, count: int, stream: Stream, *,
    shares_disks: bool, list_rows: ListRows, rack_of: Ints | None = None, urgent_first: bool = False,
) -> ProbeRows:  # fmt: skip
    """Sample the real groups that miss ``level`` or more pieces if the disks ``failed`` fail, with row ``group``.

    If there are twice ``count`` or more, they get about ``count`` weighted rows. Up to ``count`` rows of less urgent
    groups compete with them. ``shares_disks``: whether the groups of a row really share their disks, as in a placement
    group. Otherwise they only share their servers, each of which chooses a disk. ``list_rows`` looks a disk up in an
    index of ``layout``, so that a probe does not scan all rows. ``rack_of``: that of each disk, if a group has at most
    one piece in a rack, on any of its servers. ``urgent_first``: whether ``count`` urgent rows take all slots, so that
    the others need no rows beside them.
    """
    server_of = layout.server_of
    is_failed = np.isin(np.arange(layout.device_count), failed)
    hit, missing = _count_pieces(layout, is_failed, list_rows)
    urgent = hit[missing >= level]
    lower = hit[missing < level]
    # Few rows share the failed disks, but many share their servers or racks, which gives the expected real groups.
    domain_of = server_of if rack_of is None else rack_of
    domains = np.unique(domain_of[failed])
    is_apart = mask_all_distinct(server_of[layout.rows[[group]]])[0]
    borrows = not shares_disks and is_apart and len(domains) == level and (rack_of is not None or len(failed) == level)
    share = 1.0
    if borrows:
        hit, in_domains = _count_pieces(layout, np.isin(domain_of, domains), list_rows)
        urgent = hit[in_domains == level]
        urgent = urgent[mask_all_distinct(server_of[layout.rows[urgent]])]
        failed_pieces = np.bincount(domain_of[failed], layout.pieces_on[failed])[domains]
        share = math.prod((failed_pieces / np.bincount(domain_of, layout.pieces_on)[domains]).tolist())
    own = layout.weight if shares_disks else 1
    real = own + int(share * layout.weight * (len(urgent) - 1) + stream.uniform())
    weight = max(1, real // count)
    has_rivals = weight == 1 or not urgent_first
    sizes = round(real / weight) - 1, min(count, len(lower) * layout.weight // weight) * has_rivals
    parts = (
        np.resize(rows[stream.permutation(len(rows))], size) for rows, size in zip((urgent, lower), sizes, strict=True)
    )
    origins = np.concatenate([[group], *parts])
    disks = layout.rows[origins].astype(np.int64)
    if not shares_disks:
        servers, first = server_of[disks], np.searchsorted(server_of, server_of)[disks]
        # One turn for each row and server, so that the pieces of a group stay on distinct disks.
        keys = (stream.uniforms(len(disks)) * 2**53).astype(np.int64)[:, np.newaxis]
        turns = (hash_pairs(keys, servers) >> np.uint64(33)).astype(np.int64)
        turned = first + (disks - first + turns) % np.bincount(server_of)[servers]
        disks = np.where(np.isin(servers, server_of[failed]), disks, turned)
        urgent_disks = disks[: 1 + sizes[0]]
        for domain in domains.tolist() if borrows else ():
            own_disks = failed[domain_of[failed] == domain]
            is_moved = (domain_of[urgent_disks] == domain) & ~is_failed[urgent_disks]
            urgent_disks[is_moved] = own_disks[turns[: len(urgent_disks)][is_moved] % len(own_disks)]
    # The table's order is that of the queue, in which ``group`` has no special place.
    order = stream.permutation(len(origins))
    return ProbeRows(origins[order], disks[order], weight)


def _count_pieces(layout: Layout, is_counted: npt.NDArray[np.bool_], list_rows: ListRows) -> tuple[Ints, Ints]:
    """Return the ascending rows that have pieces on the disks that ``is_counted`` marks, and how many each has."""
    is_hit = np.zeros(len(layout.rows), dtype=np.bool_)
    for disk in np.flatnonzero(is_counted).tolist():
        is_hit[list_rows(disk)] = True
    rows = np.flatnonzero(is_hit)
    # Over short rows, this is several times faster than ``sum(axis=1)``.
    counts: Ints = np.einsum("ij->i", is_counted.astype(np.int64).take(layout.rows[rows]))
    return rows, counts
