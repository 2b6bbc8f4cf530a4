"""The placer: chooses a host for an instance and allocates its resources there, in one step. Pure."""

from collections.abc import Mapping, Sequence

from feitian_sim.kernel import Stream, record
from feitian_sim.services.ecs.placement.groups import GroupCounts, PlacementGroup
from feitian_sim.services.ecs.placement.hosts import WHOLE_GPU, HostTable, Taken
from feitian_sim.services.ecs.placement.needs import Need
from feitian_sim.services.ecs.placement.policy import HostPolicy, choose_host


@record
class Placed:
    """A VM's placement: the host's index, the resources allocated there, and its placement group, if any."""

    host: int
    taken: Taken
    group: str = ""


class Placer:
    """Places instances on a host table with a host policy, subject to the rules of placement groups.

    The cost of a placement does not grow with the number of instances already placed. Each placement uses one draw from
    the random stream.
    """

    def __init__(self, hosts: HostTable, policy: HostPolicy, stream: Stream) -> None:
        self.hosts = hosts
        self.policy = policy
        self.groups = GroupCounts(hosts)
        self._stream = stream
        self._requested: dict[Need, int] = {}
        self._count = 0
        self._next_lesson = 1

    def place(
        self,
        need: Need,
        group: PlacementGroup | None = None,
        *,
        except_on: Sequence[int] = (),
        leaving: int | None = None,
    ) -> Placed | None:
        """Place an instance; None when no host may take it.

        ``except_on``: hosts to exclude. ``leaving``: the host that the instance migrates from, which is excluded too.
        """
        hosts = self.hosts
        self._learn(need)
        uniform = self._stream.uniform()
        allowed = hosts.can_fit(need)
        if except_on:
            allowed[list(except_on)] = False
        if leaving is not None:
            allowed[leaving] = False
        if group is not None:
            self.groups.narrow(group, allowed, leaving)
        host = choose_host(self.policy, hosts, need, allowed, uniform)
        if host < 0:
            return None
        shares_gpu = 0 < need.gpu_thousandths < WHOLE_GPU
        gpu = self.policy.gpu(hosts, host, need, uniform) if shares_gpu else None
        if group is not None:
            self.groups.enter(group.name, host)
        return Placed(host, hosts.take(host, need, gpu), group.name if group is not None else "")

    def restore(self, placed: Placed) -> None:
        """Apply a placement whose host is already known, because it was specified or recovered after a failover."""
        self.hosts.take_again(placed.host, placed.taken)
        if placed.group:
            self.groups.enter(placed.group, placed.host)

    def free(self, placed: Placed) -> None:
        """Free the allocation of an instance."""
        self.hosts.release(placed.host, placed.taken)
        if placed.group:
            self.groups.leave(placed.group, placed.host)

    def expect(self, needs: Mapping[Need, int]) -> None:
        """Set the expected mix of VM sizes explicitly, instead of learning it from incoming requests."""
        self.hosts.expect(needs)
        self._next_lesson = 0

    def _learn(self, need: Need) -> None:
        """Count a request, and refresh the expected mix of VM sizes each time the request count has doubled."""
        self._requested[need] = self._requested.get(need, 0) + 1
        self._count += 1
        if self._count == self._next_lesson:
            self._next_lesson *= 2
            self.hosts.expect(self._requested)
