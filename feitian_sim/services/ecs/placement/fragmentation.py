"""``fragmentation``: chooses the host where the instance strands the fewest free GPUs (FGD)."""

from typing import Literal

import numpy as np
from pydantic import Field

from feitian_sim.kernel import Ratio, portable_math
from feitian_sim.services.ecs.placement.hosts import (
    CPU,
    GPU,
    MEMORY,
    WHOLE_GPU,
    Floats,
    HostTable,
    Integers,
    Mask,
)
from feitian_sim.services.ecs.placement.needs import FrequentNeeds, Need
from feitian_sim.services.ecs.placement.policy import HostPolicy, choose_lowest, convert_to_points

#: Hosts that are scored at once; it bounds the memory.
_AT_ONCE = 64
#: Number of GPUs beyond which the logistic function saturates at 0 or 1.
_SURE = 40.0


class FragmentationGradientDescent(HostPolicy):
    """Fragmentation gradient descent: chooses the host whose GPU *fragmentation* grows least.

    Fragmentation is the expected amount of free GPUs that the next instance cannot use, if that instance is drawn from
    the typical requests (:attr:`HostTable.expected`). The score is the logistic function of the decrease in
    fragmentation, measured in GPUs, and is rounded to whole points (see :func:`points`). Source: "Beware of
    Fragmentation", USENIX ATC 2023, sec. 4, and the simulator published with it.
    """

    kind: Literal["fragmentation"] = "fragmentation"
    coverage: Ratio = Field(
        default=0.95,
        gt=0,
        description="Share of all requests whose kinds are considered, the most frequent first (ratio); default 95%. "
        "Source: the simulator of the paper, podPopularityThreshold.",
    )

    def choose(self, hosts: HostTable, need: Need, allowed: Mask, uniform: float) -> int:
        """Return the allowed host whose GPU fragmentation would grow least. Without GPUs, all hosts tie."""
        if not len(hosts.gpu_devices):
            return choose_lowest(hosts, np.zeros(len(hosts)), allowed)

        def score(indexes: Integers) -> Floats:
            growth = self._estimate_growth(hosts, need, indexes).min(axis=0)
            return -convert_to_points(1 / (1 + portable_math.exps(np.clip(growth, -_SURE, _SURE))))

        return choose_lowest(hosts, hosts.scored((self.coverage, need), allowed, score), allowed)

    def gpu(self, hosts: HostTable, host: int, need: Need, uniform: float) -> int:
        """Return the host's GPU on which a fractional request would increase fragmentation least."""
        return int(self._estimate_growth(hosts, need, np.array([host]))[:, 0].argmin())

    def _estimate_growth(self, hosts: HostTable, need: Need, indexes: Integers) -> Floats:
        """Return how much the placement would increase fragmentation, in GPUs, on each of the hosts ``indexes``.

        All these hosts have room for the instance. The result has a row for each GPU on which a fractional request may be
        placed.
        """
        frequent = hosts.expected.select_most_frequent(self.coverage)
        parts = [indexes[at : at + _AT_ONCE] for at in range(0, len(indexes), _AT_ONCE)]
        return np.concatenate([_estimate_batch_growth(hosts, need, part, frequent) for part in parts], axis=1)


def _estimate_batch_growth(hosts: HostTable, need: Need, indexes: Integers, frequent: FrequentNeeds) -> Floats:
    free, gpus = hosts.free[:, indexes], hosts.gpu_devices[:, indexes]
    if 0 < need.gpu_thousandths < WHOLE_GPU:
        has_room = gpus >= need.gpu_thousandths
        # Case n puts the share on GPU n.
        then = gpus[:, None] - need.gpu_thousandths * np.eye(len(gpus), dtype=np.int64)[:, :, None]
    else:
        has_room = np.ones((1, len(indexes)), dtype=np.bool_)
        is_whole = gpus == WHOLE_GPU
        is_taken = is_whole & (is_whole.cumsum(axis=0) * WHOLE_GPU <= need.gpu_thousandths)
        then = np.where(is_taken, 0, gpus)[:, None]
    left = free - np.array([need.millicores, need.memory_bytes, need.gpu_thousandths])[:, None]
    # The first case is the state before the placement.
    free = np.stack([free] + [left] * then.shape[1], axis=1)
    useless = _sum_unusable_gpus(hosts, indexes, free, np.concatenate([gpus[:, None], then], axis=1), frequent)
    return np.where(has_room, (useless[1:] - useless[0]) / (frequent.requests * WHOLE_GPU), np.inf)


def _sum_unusable_gpus(
    hosts: HostTable, indexes: Integers, free: Integers, gpus: Integers, frequent: FrequentNeeds
) -> Integers:
    """Return the free but unusable GPU thousandths on the hosts ``indexes``, summed over the typical requests.

    ``free`` and ``gpus`` are as in the host table, but with several alternative states for each host. Their axes are
    (resource or GPU, alternative, host).
    """
    cpu, memory, gpu, counts = frequent.rows[:, :, None, None]
    share = np.minimum(gpu, WHOLE_GPU)
    is_usable = gpus >= share[:, None]
    has_room = (is_usable.sum(axis=1) * share >= gpu) & (free[CPU] >= cpu) & (free[MEMORY] >= memory) & (gpu > 0)
    for number, need in enumerate(frequent.needs):
        if need.gpu_models:
            has_room[number] &= hosts.has_model(need.gpu_models)[indexes]
    usable = np.where(has_room, (gpus * is_usable).sum(axis=1), 0)
    useless: Integers = (counts * (free[GPU] - usable)).sum(axis=0)
    return useless


def estimate_stranded(hosts: HostTable) -> tuple[int, int]:
    """Expected millicores and thousandths of GPUs that are free but unusable by the next instance.

    The next instance is drawn from the typical requests.
    """
    frequent = hosts.expected.select_most_frequent()
    cores = 0
    for need, count in zip(frequent.needs, frequent.rows[3].tolist(), strict=True):
        cores += count * int(hosts.free[CPU][~hosts.can_fit(need)].clip(0).sum())
    gpus = 0
    for at in range(0, len(hosts) if hosts.free[GPU].any() else 0, _AT_ONCE):
        indexes = np.arange(at, min(at + _AT_ONCE, len(hosts)))
        gpus += int(
            _sum_unusable_gpus(
                hosts, indexes, hosts.free[:, None, indexes], hosts.gpu_devices[:, None, indexes], frequent
            ).sum()
        )
    return cores // frequent.requests, gpus // frequent.requests
