"""The fills that steer the simulated writes of a run in windows, or of one that keeps only a few of its files.

A policy that prefers emptier servers crowds new files on those that lag. During a repair, these are the servers whose
next copy has not arrived yet, and they stay the same for many writes. The windows keep that crowding by following their
own clock: the files between them are hidden, each simulated write counts for all that it stands for, and copies arrive
in steps that are as much larger.

A few files that replace each other can level nothing, so they would all go to the emptiest servers for ever. If they are
deleted only to keep a long run from filling the disks, they continue to count. The load then stands for a cluster that
deletes as much old data as it writes, from all servers in proportion to their capacity.
"""

import math

import numpy as np

from feitian_sim.pangu.batched.arrays import Floats, Ints, Mask
from feitian_sim.pangu.batched.table.row_noise import measure_unevenness
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.mixing import convert_to_uniforms, hash_pairs

#: The most copies to one server that are followed apart. So many arrive almost as a Poisson process, as more would.
_MAX_STREAMS = 8


def _count_arrivals(servers: Ints, progress: Floats) -> Floats:
    """Return the copies that have arrived on ``servers`` if each of their streams has made so much ``progress``.

    ``progress``: in copies, [servers, _MAX_STREAMS]. Each copy counts from a random point of its transfer, as a single
    one does in :func:`..copies.changes.measure_arrived`.
    """
    ended_counts, done_ratios = np.divmod(progress, 1.0)
    streams = _MAX_STREAMS * servers[:, np.newaxis] + np.arange(_MAX_STREAMS)
    hashes = hash_pairs(hash_pairs(streams, np.zeros_like(streams)), ended_counts.astype(np.int64))
    counts: Floats = (ended_counts + (done_ratios > convert_to_uniforms(hashes))).sum(axis=1)
    return counts


class WriteHistory:
    """The bytes of each server that count for placement and differ from those in the table. They take no room."""

    def __init__(self, server_count: int, copy_bytes: int, *, has_weighted_rows: bool) -> None:
        self._copy_bytes = copy_bytes
        self._has_weighted_rows = has_weighted_rows
        # By server: the bytes that no load has written, and the copies that each of its parallel streams has brought.
        self._copied_bytes: Floats | None = None
        self._progress = np.zeros((server_count, _MAX_STREAMS))
        self._excess_bytes = np.zeros(server_count)
        # The heaviest writes whose unevenness is still in the fills: their weight, and their largest piece.
        self._weight = 1.0
        self._piece_bytes = 0

    def add(self, size_bytes: Floats) -> None:
        """Count further bytes on each server. They are negative for files that are hidden."""
        self._excess_bytes += size_bytes

    def follow_copies(self, copied_bytes: Floats, is_alive: Mask, incoming_counts: Ints, weight: float) -> None:
        """Let what copies have added since the last call arrive in steps of ``weight`` copies.

        ``copied_bytes``: what each server holds apart from written files. With weighted rows that is an estimate, which
        grows evenly, so it needs the steps even if every request is simulated. ``incoming_counts``: the copies that
        each server is receiving.
        """
        if self._copied_bytes is not None and (weight > 1 or self._has_weighted_rows):
            added_bytes = (copied_bytes - self._copied_bytes) * is_alive
            step_bytes = weight * self._copy_bytes
            servers = np.flatnonzero(added_bytes)
            stream_counts = np.clip(incoming_counts[servers, np.newaxis], 1, _MAX_STREAMS)
            stream_shares = (np.arange(_MAX_STREAMS) < stream_counts) / stream_counts
            earlier_counts = _count_arrivals(servers, self._progress[servers])
            self._progress[servers] += stream_shares * added_bytes[servers, np.newaxis] / step_bytes
            steps = _count_arrivals(servers, self._progress[servers]) - earlier_counts
            self._excess_bytes[servers] += steps * step_bytes - added_bytes[servers]
            if steps.any():
                self._piece_bytes = max(self._piece_bytes, self._copy_bytes)
        self._copied_bytes = copied_bytes

    def estimate_excess_bytes(self, view: ClusterView, weight: float, piece_bytes: int) -> Ints:
        """Return what to add to ``view.used_bytes`` for writes of this weight, with pieces of up to ``piece_bytes``."""
        result = np.zeros(view.count, dtype=np.int64)
        if (weight == 1 and not self._excess_bytes.any()) or not len(servers := view.candidates()):
            return result
        capacity_bytes = view.capacity_bytes[servers].astype(np.float64)
        used_bytes = view.used_bytes[servers]
        excess_bytes = self._excess_bytes[servers]
        excess_bytes -= math.fsum(excess_bytes) / math.fsum(capacity_bytes) * capacity_bytes
        if 2 * weight < self._weight:
            # Lighter writes would crowd a few servers until they had levelled what heavier ones have left.
            uneven_bytes = measure_unevenness(used_bytes + excess_bytes, capacity_bytes, self._weight * self._piece_bytes)
            excess_bytes -= uneven_bytes * (1 - weight / self._weight)
            self._weight = weight
        self._weight = max(self._weight, weight)
        self._piece_bytes = max(self._piece_bytes, piece_bytes)
        self._excess_bytes[servers] = excess_bytes
        # A server must not appear full for bytes that it does not hold.
        result[servers] = np.clip(excess_bytes, -used_bytes, (capacity_bytes - used_bytes) / 2)
        return result
