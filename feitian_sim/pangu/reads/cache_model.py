"""The steady state of the chunk servers' page caches, by Che's approximation (Che, Tung and Wang, IEEE JSAC 2002).

An LRU cache holds what was used within a *horizon* that is nearly the same for all data. Here time is measured in the
bytes that pass through all caches, and the caches count as one. Each replica that is read is cached by itself.
The batched model draws its hits from this state. The explicit model starts from it
(:mod:`feitian_sim.pangu.chunkserver.page_cache`).
"""

import math
from collections.abc import Iterable
from functools import cache, partial

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel.portable_math import FloatArray, exps, logs, sum_sequentially
from feitian_sim.pangu.config.cell import PanguConfig

#: Bytes per second that a load reads of each file of the dataset, and that it writes.
CacheDemand = tuple[FloatArray, float]


def sum_in_order(values: FloatArray) -> float:
    """Return the sum from left to right, which has the same bits on every processor."""
    return sum_sequentially(np.cumsum(values)[-1:].tolist())


class SteadyCaches:
    """Caches of ``capacity_bytes`` in all, under the ``demands`` of the loads.

    ``file_sizes``: the bytes of each file of the dataset. Loads count as if they all ran at the same time.
    """

    def __init__(
        self, config: PanguConfig, capacity_bytes: int, file_sizes: npt.NDArray[np.int64], demands: Iterable[CacheDemand]
    ) -> None:
        read_rates, write_rate = np.zeros(len(file_sizes)), 0.0
        copies = config.scheme.width / config.stripe_chunks if config.codes_on_write else config.replicas
        for reads, writes in demands:
            read_rates += reads
            write_rate += writes * copies
        total_rate = sum_in_order(read_rates) + write_rate or 1.0
        reads_all_replicas = config.code is None and not config.client.via_primary
        stored_bytes = file_sizes.astype(np.float64) * (config.replicas if reads_all_replicas else 1)
        self._read_shares = read_rates / (sum_in_order(read_rates) or 1.0)
        #: By file: the reads of one of its stored bytes, for each byte of time.
        self.densities: FloatArray = read_rates / total_rate / stored_bytes
        self._capacity_bytes = capacity_bytes
        self._solve_horizon = cache(partial(_solve_horizon, self.densities, stored_bytes, write_rate / total_rate))
        #: How long unused data stays cached; infinite if all data that is used fits.
        self.horizon_bytes = self._solve_horizon(capacity_bytes)
        #: The time that passes with each byte of a written file, and with each that clients read or write.
        self.per_written_byte = total_rate * copies / write_rate if write_rate else math.inf
        self.per_client_byte = total_rate / (sum_in_order(read_rates) + write_rate / copies or 1.0)

    def compute_horizon_bytes(self, size_ratio: float) -> float:
        """Return the horizon of a cache that has shrunk to ``size_ratio`` of its size, rounded to a thousandth."""
        return self._solve_horizon(self._capacity_bytes * round(1000 * size_ratio) // 1000)

    def draw_ages_bytes(self, files: npt.NDArray[np.int64], uniforms: FloatArray) -> FloatArray:
        """Return the time since the last use of a byte of each of these files of the dataset, which is exponential."""
        densities = self.densities[files]
        ages_bytes = np.full(len(files), np.inf)
        np.divide(-logs(1.0 - uniforms), densities, out=ages_bytes, where=densities > 0)
        return ages_bytes

    @property
    def hit_ratio(self) -> float:
        """The share of the bytes read of the dataset that are cached."""
        return sum_in_order(self._read_shares * (1.0 - exps(-self.densities * min(self.horizon_bytes, 1e200))))


def _solve_horizon(densities: FloatArray, sizes: FloatArray, write_share: float, capacity_bytes: int) -> float:
    """Return the time in which ``capacity_bytes`` of distinct data are used, by bisection."""
    densities, sizes = densities[densities > 0], sizes[densities > 0]
    if not write_share and sum_in_order(sizes) <= capacity_bytes:
        return math.inf
    # Files whose densities share their exponent and six leading bits count as one.
    _, groups = np.unique(densities.view(np.int64) >> 46, return_inverse=True)
    densities, sizes = (np.bincount(groups, weights).astype(np.float64) for weights in (densities * sizes, sizes))
    densities /= sizes
    low, high = 1.0, 1e100
    while high > low * (1 + 1e-6):
        horizon = math.sqrt(low * high)
        used_bytes = sum_in_order(sizes * (1.0 - exps(-densities * horizon))) + write_share * horizon
        low, high = (horizon, high) if used_bytes < capacity_bytes else (low, horizon)
    return low
