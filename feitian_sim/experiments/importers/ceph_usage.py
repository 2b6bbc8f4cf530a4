"""Derives the bytes that each pool of ``ceph report`` takes on the disks once it is healed.

The used bytes of the disks are the only total that includes metadata and excludes lost copies: the statistics of a pool
may still count those. So these statistics only divide the used bytes among the pools.
"""

import math
from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from feitian_sim.experiments.importers.dump import Field
from feitian_sim.pangu.crush.algorithm import Floats, Mask

ERASURE_CODED = 3


class Total(NamedTuple):
    """The used bytes of some ``devices``, a mask. ``silent``: those that are down, and whose bytes are not included."""

    devices: Mask
    used_bytes: float
    silent: Mask


class PoolSize(NamedTuple):
    """What a pool's statistics say: its bytes with redundancy, and the share of its copies that are missing."""

    raw_bytes: float
    missing_ratio: float


def read_count(field: Field) -> float:
    """Return a counter of Ceph, which can be negative or absent."""
    return max(0.0, field.read_number(0, least=-math.inf))


def count_data_pieces(pool: Field, profiles: Field) -> int:
    """Return the pieces of a group that hold data: 1 for replicas. Raises ScenarioError."""
    if pool["type"].read_integer() != ERASURE_CODED:
        return 1
    profile = profiles[pool["erasure_code_profile"].read_string()]
    return profile["mapping"].read_string("").count("D") or profile["k"].read_integer(least=1)


def read_pool_size(pool: Field, stats: Field, profiles: Field) -> PoolSize:
    """Read the entry ``stats`` of a pool, which may be absent. Raises ScenarioError."""
    totals = stats["stat_sum"]
    copies = read_count(totals["num_object_copies"]) or read_count(totals["num_objects"]) * pool["size"].read_integer()
    # Each object that can still be read has one copy, or its data pieces.
    data_ratio = min(1.0, count_data_pieces(pool, profiles) / pool["size"].read_integer())
    missing_ratio = min(1 - data_ratio, read_count(totals["num_objects_degraded"]) / max(1.0, copies))
    nominal_bytes = read_count(totals["num_bytes"]) / data_ratio
    allocated_bytes = read_count(stats["store_stats"]["allocated"])
    # Unlike the allocated bytes, these are counted before compression and padding.
    written_bytes = read_count(stats["store_stats"]["data_stored"]) or allocated_bytes
    if written_bytes < nominal_bytes * (1 - missing_ratio / 2):
        allocated_bytes /= 1 - missing_ratio
    raw_bytes = (allocated_bytes or nominal_bytes) + read_count(stats["store_stats"]["omap_allocated"])
    return PoolSize(raw_bytes=raw_bytes, missing_ratio=missing_ratio)


def heal(sizes: Sequence[PoolSize], shares: Floats, totals: Sequence[Total], is_down: Mask) -> Floats:
    """Return the bytes of each pool when it is healed, such that the copies that exist now add up to the ``totals``.

    ``shares``: float[pools, devices], of each pool's bytes. ``is_down``: a mask of the devices.
    """
    # A byte for each pool divides the metadata of disks whose pools are empty.
    raw_bytes = np.array([max(1.0, size.raw_bytes) for size in sizes])
    # Copies on a device that is down are degraded too, but they are in the map, and may be in its total.
    missing_ratios = np.array([size.missing_ratio for size in sizes])
    lost_ratios = np.maximum(0.0, missing_ratios - shares[:, is_down].sum(axis=1))
    # A piece for which the rule finds no device is in no share. Unless it is degraded, it still has its former device.
    shares = shares / np.maximum(shares.sum(axis=1, keepdims=True), 1e-9)
    scaled_shares = np.zeros(len(sizes))
    for total in totals:
        counted_shares = shares[:, total.devices & ~total.silent].sum(axis=1)
        counted_bytes = float((raw_bytes * (1 - lost_ratios) * counted_shares).sum())
        scale = total.used_bytes / counted_bytes if counted_bytes else 1.0
        scaled_shares += scale * shares[:, total.devices].sum(axis=1)
    healed_bytes: Floats = raw_bytes * scaled_shares
    return healed_bytes
