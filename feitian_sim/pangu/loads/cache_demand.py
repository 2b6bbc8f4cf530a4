"""The mean traffic of a load through the page caches, for :mod:`feitian_sim.pangu.reads.cache_model`."""

import math

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.portable_math import powers, sum_sequentially
from feitian_sim.pangu.loads.config import AppendLoad, MixLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.reads.cache_model import CacheDemand, sum_in_order
from feitian_sim.workloads.popularity_config import ZipfPopularity

#: The speed of a closed-loop client, which only weighs its load against others. Source: own assumption: one hard disk.
_CLIENT_ACCESS_S, _CLIENT_BYTES_PER_S = 0.01, 1e8


def estimate_demand(load: ReadLoad | WriteLoad | AppendLoad | MixLoad, file_sizes: npt.NDArray[np.int64]) -> CacheDemand:
    """Return the demand of a load at its base rate. ``file_sizes``: the bytes of each file of the dataset."""
    weights: dict[str, float] = dict(load.ratios) if isinstance(load, MixLoad) else {load.kind: 1.0}
    read_bytes, written_bytes = np.zeros(len(file_sizes)), 0.0
    for operation, key in (("write", "file_size"), ("append", "record_size")):
        if weights.get(operation):
            written_bytes += weights[operation] * getattr(load, key).compute_mean()
    if isinstance(load, ReadLoad | MixLoad) and load.over == "dataset" and load.traffic_class != "background":
        popularity = np.ones(len(file_sizes))
        if isinstance(load.popularity, ZipfPopularity):
            popularity = powers(np.cumsum(popularity), -load.popularity.exponent)
        sizes = np.minimum(file_sizes, math.inf if load.read_size is None else load.read_size.compute_mean())
        read_bytes = weights["read"] * popularity / sum_in_order(popularity) * sizes
    total_weight = sum_sequentially(weights.values())
    cycle_s = _CLIENT_ACCESS_S + (sum_in_order(read_bytes) + written_bytes) / total_weight / _CLIENT_BYTES_PER_S
    rate = load.arrival.rate if load.arrival is not None else (load.clients or 1) / cycle_s
    return rate / total_weight * read_bytes, rate / total_weight * written_bytes
