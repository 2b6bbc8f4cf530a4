"""The decisions of repair, which ``components.repair_planner`` can replace."""

from collections.abc import Collection

from feitian_sim.kernel import Stream
from feitian_sim.kernel.components import Component
from feitian_sim.kernel.plugin_errors import build_result_error
from feitian_sim.pangu.config.cell import RepairConfig
from feitian_sim.pangu.master.repair.chunks import ChunkView
from feitian_sim.pangu.master.repair.failures import FailureHistory
from feitian_sim.pangu.master.repair.slots import RepairSlots
from feitian_sim.pangu.placement.cluster_view import ClusterView


class RepairPlanner(Component):
    """Decides when, in which order, and between which servers chunks are repaired. The active master has one.

    A chunk is a number; under an erasure code, each piece is a chunk. Servers are numbers in :attr:`view`. A placement
    policy that backfills by placement groups fixes the order, the sources and the targets itself.
    """

    overridable = ("compute_delay_ns", "compute_rank", "count_slots", "choose_source", "choose_target")
    readable = ("count_losses_left", "count_missing", "list_holders", "view", "waiting", "queued_count", "running_count")

    def __init__(
        self,
        *,
        config: RepairConfig,
        view: ClusterView,
        chunks: ChunkView,
        waiting: Collection[int],
        slots: RepairSlots,
        failures: FailureHistory,
        stream: Stream,
    ) -> None:
        self._config = config
        self._view = view
        self._chunks = chunks
        self._waiting = waiting
        self._slots = slots
        self._failures = failures
        self._stream = stream

    def compute_delay_ns(self, chunk: int) -> int | None:
        """Return how long after the detection of its first loss a chunk is repaired, unless its servers return.

        It is asked again at each further loss, and when the delay ends. None waits for a further loss.
        The default follows ``pangu.repair.delay``.
        """
        delay_ns = self._config.delay
        return delay_ns if delay_ns and (self._config.delays_last_copy or self.count_losses_left(chunk) > 1) else 0

    def compute_rank(self, chunk: int) -> int:
        """Return the queue of a chunk, from 0 to 1000; lower ones go first. It is asked again when its turn comes."""
        return 0 if self._config.order == "fifo" else min(self.count_losses_left(chunk), self._chunks.max_losses_left)

    def count_slots(self) -> int:
        """Return how many repairs may run in the cluster. While chunks are queued, it is asked at least each second."""
        return self._slots.cluster_limit

    def choose_source(self, chunk: int, servers: list[int]) -> int:
        """Return the server to copy a replica from, among holders with a free slot. Not asked under an erasure code."""
        if self._config.source == "random":
            return servers[self._stream.integer(len(servers))]
        out = self._view.clones_out
        avoided = self._failures.get_avoided(chunk)
        # Equally loaded sources take turns by chunk, so that the load spreads over all of them.
        return min(servers, key=lambda server: (server in avoided, int(out[server]), (server + chunk) % len(out)))

    def choose_target(self, chunk: int, servers: list[int]) -> int | None:
        """Return the server to repair a chunk on, among legal ones with a free slot. None leaves it to the placement."""
        return None

    @property
    def view(self) -> ClusterView:
        """The servers as the master knows them."""
        return self._view

    @property
    def waiting(self) -> Collection[int]:
        """The chunks waiting for repair, in the order in which they were queued."""
        return self._waiting

    @property
    def queued_count(self) -> int:
        """The number of chunks waiting for repair."""
        return len(self._waiting)

    @property
    def running_count(self) -> int:
        """The number of clones in progress."""
        return len(self._slots.running)

    def list_holders(self, chunk: int) -> tuple[int, ...]:
        """Return the live servers with a replica of the chunk, or with a piece of its stripe."""
        return self._chunks.list_holders(chunk)

    def count_missing(self, chunk: int) -> int:
        """Return how many replicas of the chunk, or pieces of its stripe, are missing."""
        return self._chunks.count_missing(chunk)

    def count_losses_left(self, chunk: int) -> int:
        """Return the minimum number of further losses that would destroy the chunk, or data of its stripe."""
        return self._chunks.count_losses_left(chunk)


def require_among(planner: RepairPlanner, method: str, server: int, servers: list[int]) -> int:
    """Return the result of a method as an int. Raises ScenarioError, with the method's place, if it was not offered."""
    if server not in servers:
        raise build_result_error(planner, method, server, "one of the servers that it was given")
    return int(server)
