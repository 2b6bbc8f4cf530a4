"""The host table: the capacity and free resources of each host, as placement policies see them. Pure.

vCPUs may be oversubscribed; memory and GPUs never are. The GPUs of a host are tracked individually, since a fractional
request must fit on one GPU. All amounts are integers, in arrays with a column for each host.
"""

from collections.abc import Callable, Hashable, Mapping
from typing import Any, cast

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import Stream, record
from feitian_sim.services.ecs.placement.needs import ExpectedNeeds, Need

Integers = npt.NDArray[np.int64]
Floats = npt.NDArray[np.float64]
Mask = npt.NDArray[np.bool_]

#: Rows of :attr:`HostTable.free` and :attr:`HostTable.capacity`: thousandths of vCPUs, bytes of memory, thousandths of
#: GPUs.
CPU, MEMORY, GPU = range(3)
#: A whole GPU in thousandths.
WHOLE_GPU = 1000
#: Rows of the table before those of the individual GPUs.
_RACK, _MODEL, _OPEN, _LARGEST, _WHOLE, _CHANGED, _RANK, _ZONE, _GPUS = range(6, 15)
_FEWEST_COLUMNS = 64
#: Number of distinct values of a uniform draw.
_RANKS = 1 << 53
#: Maximum number of cached score arrays, each for all hosts.
_MAX_SCORES = 512


@record
class Capacity:
    """Capacity of a host: millicores, memory, and the number and model of its GPUs."""

    millicores: int
    memory_bytes: int
    gpus: int = 0
    gpu_model: str = ""


@record
class Taken:
    """The resources allocated to a VM on a host, with the indices of the GPUs that it uses."""

    need: Need
    gpu_devices: tuple[int, ...] = ()


class HostTable:
    """Host table: hosts by index, with their racks, capacities and free resources.

    ``oversubscription``: vCPUs per physical core. ``ties``: the random stream that gives each host its tie-breaking
    :attr:`rank`; without it, hosts rank in the order in which they were added.
    """

    def __init__(self, oversubscription: float = 1.0, ties: Stream | None = None) -> None:
        self._ties = ties
        self.oversubscription = oversubscription
        self.names: list[str] = []
        self.racks: list[str] = []
        self.expected = ExpectedNeeds({})
        self._index: dict[str, int] = {}
        self._models: dict[str, int] = {"": 0}
        self._changes = 0
        #: Scores by key, and the number of the last change when each was computed.
        self._scores: dict[Hashable, Floats] = {}
        self._table: Integers = np.zeros((_GPUS, _FEWEST_COLUMNS), dtype=np.int64)
        self._show()

    def __len__(self) -> int:
        return len(self.names)

    def _show(self) -> None:
        """Point ``free``, ``capacity`` and the other array attributes at their rows of the backing table."""
        shown = self._table[:, : len(self.names)]
        #: Free resources and capacities, each with the rows CPU, MEMORY and GPU.
        self.free: Integers = shown[0:3]
        self.capacity: Integers = shown[3:6]
        #: Position of the rack in ``racks``.
        self.rack: Integers = shown[_RACK]
        #: Index of the zone; all 0 without zones.
        self.zone: Integers = shown[_ZONE]
        #: Free thousandths of each GPU; a row for each GPU number, 0 where a host has no such GPU.
        self.gpu_devices: Integers = shown[_GPUS:]
        #: Free thousandths of the emptiest GPU, and number of GPUs that are wholly free.
        self.largest_share: Integers = shown[_LARGEST]
        self.whole_gpus: Integers = shown[_WHOLE]
        #: Of hosts with equal scores, policies take the one with the lowest rank.
        self.rank: Integers = shown[_RANK]
        self._model: Integers = shown[_MODEL]
        self._open: Integers = shown[_OPEN]
        self._changed: Integers = shown[_CHANGED]

    def add(self, name: str, rack: str, capacity: Capacity, identity: str = "", zone: int = 0) -> int:
        """Add a host and return its permanent index. Raises ValueError if the name already exists.

        ``identity``: the key that seeds the host's random tie-breaking rank; by default its name.
        """
        if name in self._index:
            raise ValueError(f"there is a host {name} already: restore it")
        index = self._index[name] = len(self.names)
        rows, columns = self._table.shape
        if index == columns or rows < _GPUS + capacity.gpus:
            wider = np.zeros((max(rows, _GPUS + capacity.gpus), max(columns, 2 * index)), dtype=np.int64)
            wider[:rows, :columns] = self._table
            self._table = wider
        self.names.append(name)
        if rack not in self.racks:
            self.racks.append(rack)
        self._show()
        amounts = (
            round(capacity.millicores * self.oversubscription),
            capacity.memory_bytes,
            capacity.gpus * WHOLE_GPU,
        )
        self.free[:, index] = self.capacity[:, index] = amounts
        self.gpu_devices[: capacity.gpus, index] = WHOLE_GPU
        self.rack[index] = self.racks.index(rack)
        self.zone[index] = zone
        self.rank[index] = index if self._ties is None else self._ties.child(identity or name).integer(_RANKS)
        self._model[index] = self._models.setdefault(capacity.gpu_model, len(self._models))
        self.restore(index)
        self._count_gpus(index)
        return index

    def index(self, name: str) -> int:
        """The index of a host. Raises KeyError for one that was never added."""
        return self._index[name]

    def remove(self, index: int) -> None:
        """Place no more instances on a host. Existing instances keep their allocations."""
        self._open[index] = 0

    def restore(self, index: int) -> None:
        """Reopen a host for the placement of instances."""
        self._open[index] = 1

    def resize(self, index: int, capacity: Capacity) -> None:
        """Change a host's CPU and memory capacity. Its instances keep their allocations, even if they exceed it."""
        cores = round(capacity.millicores * self.oversubscription)
        for row, amount in ((CPU, cores), (MEMORY, capacity.memory_bytes)):
            self.free[row, index] += amount - self.capacity[row, index]
            self.capacity[row, index] = amount
        self._changes += 1
        self._changed[index] = self._changes

    def is_open(self, index: int) -> bool:
        """Whether instances may be placed on a host."""
        return bool(self._open[index])

    @property
    def open_hosts(self) -> Mask:
        """The hosts on which instances may be placed."""
        mask: Mask = self._open > 0
        return mask

    def can_fit(self, need: Need) -> Mask:
        """Return a mask of the hosts that accept new VMs and have room for ``need``."""
        mask: Mask = self.free[CPU] >= need.millicores
        mask &= self.free[MEMORY] >= need.memory_bytes
        mask &= self._open > 0
        if need.gpu_thousandths:
            if need.gpu_thousandths < WHOLE_GPU:
                mask &= self.largest_share >= need.gpu_thousandths
            else:
                mask &= self.whole_gpus * WHOLE_GPU >= need.gpu_thousandths
            if need.gpu_models:
                mask &= self.has_model(need.gpu_models)
        return mask

    def has_model(self, models: tuple[str, ...]) -> Mask:
        """The hosts whose GPUs are of one of these models."""
        mask: Mask = np.isin(self._model, [self._models.get(model, -1) for model in models])
        return mask

    def fullest_gpu(self, index: int, thousandths: int) -> int:
        """Return the host's fullest GPU that still has ``thousandths`` free. Raises ValueError if there is none."""
        free = self.gpu_devices[:, index].tolist()
        return min((left, gpu) for gpu, left in enumerate(free) if left >= thousandths)[1]

    def take(self, index: int, need: Need, gpu: int | None = None) -> Taken:
        """Allocate a VM's requested resources on a host.

        ``gpu``: the GPU for a fractional request; by default the fullest one that has room.
        """
        gpus: tuple[int, ...] = ()
        if 0 < need.gpu_thousandths < WHOLE_GPU:
            gpus = (self.fullest_gpu(index, need.gpu_thousandths) if gpu is None else gpu,)
        elif need.gpu_thousandths:
            free = np.flatnonzero(self.gpu_devices[:, index] == WHOLE_GPU)
            gpus = tuple(free[: need.gpu_thousandths // WHOLE_GPU].tolist())
        taken = Taken(need, gpus)
        self.take_again(index, taken)
        return taken

    def take_again(self, index: int, taken: Taken) -> None:
        """Restore a known allocation on a host, for example after a failover."""
        self._change(index, taken, -1)

    def release(self, index: int, taken: Taken) -> None:
        """Free the allocation of an instance."""
        self._change(index, taken, 1)

    def _change(self, index: int, taken: Taken, sign: int) -> None:
        need = taken.need
        free = self.free
        free[CPU, index] += sign * need.millicores
        free[MEMORY, index] += sign * need.memory_bytes
        if need.gpu_thousandths:
            free[GPU, index] += sign * need.gpu_thousandths
            for gpu in taken.gpu_devices:
                self.gpu_devices[gpu, index] += sign * min(need.gpu_thousandths, WHOLE_GPU)
            self._count_gpus(index)
        self._changes += 1
        self._changed[index] = self._changes

    def _count_gpus(self, index: int) -> None:
        free = self.gpu_devices[:, index].tolist()
        self.largest_share[index] = max(free, default=0)
        self.whole_gpus[index] = free.count(WHOLE_GPU)

    # Policies that look ahead

    def expect(self, needs: Mapping[Need, int]) -> None:
        """Set the expected mix of VM sizes, each with its frequency, and clear the cached host scores."""
        self.expected = ExpectedNeeds(needs)
        self._scores.clear()

    def scored(self, key: Hashable, allowed: Mask, score: Callable[[Integers], Any]) -> Floats:
        """Return the scores of all hosts, cached under ``key``; only the allowed hosts' scores are valid.

        ``score`` takes an array of host indices and computes their scores from their resources alone. It is called for
        hosts that have changed since the last query with this key, and only once for hosts with equal resources.
        """
        # LRU order: the most recently used key is last; the first is evicted.
        kept = self._scores.pop(key, None)
        if kept is None or kept.shape[1] < len(self.names):
            kept = np.full((2, len(self.names)), -1.0)
        self._scores[key] = kept
        if len(self._scores) > _MAX_SCORES:
            del self._scores[next(iter(self._scores))]
        scores, scored_at = kept
        stale = np.flatnonzero(allowed & (self._changed > scored_at))
        if len(stale):
            first, same = self._deduplicate_states(stale)
            scores[stale] = score(stale[first])[same]
            scored_at[stale] = self._changes
        return cast(Floats, scores)

    def _deduplicate_states(self, some: Integers) -> tuple[Integers, Integers]:
        """Deduplicate hosts by free resources: return one position per distinct state, and each host's state index."""
        resources = (self.free[:, some], np.sort(self.gpu_devices[:, some], axis=0), self._model[None, some])
        rows = np.ascontiguousarray(np.concatenate(resources).T)
        whole_rows = rows.view((np.void, rows.itemsize * rows.shape[1]))
        _, first, same = np.unique(whole_rows, return_index=True, return_inverse=True)
        return first, same.reshape(-1)
