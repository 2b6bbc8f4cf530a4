"""Writes into a chunk for a client: a write session at the primary, one flow through all replicas, a commit.

The flow is one pipeline client -> primary -> secondaries and into a disk of each, so every hop and every disk moves the
bytes at the same pace, that of the slowest. Bytes are acknowledged only by the answer to the commit.

With zones, the pipeline starts in the client's zone and enters every other zone once, wherever the primary is. Source:
GFS separates the flow of data from that of control, and forwards to the closest replica (SOSP 2003, sec. 3.2).

With ``pangu.client.via_primary`` there is no pipeline. All bytes go to the primary's memory, and then from there to each
replica's disk.
"""

from collections.abc import Callable, Generator
from typing import Any, NamedTuple

from feitian_sim.hardware import DataCenter, Flow, Machine, TrafficClass
from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import CallFailed, Endpoint
from feitian_sim.kuafu.client import CallEvent
from feitian_sim.pangu.client.lease_renewal import LeaseRenewal
from feitian_sim.pangu.client.retry import PanguError, RetryState
from feitian_sim.pangu.config.cell import ClientConfig
from feitian_sim.pangu.content.extents import Extent, sum_extent_bytes
from feitian_sim.pangu.messages.chunks import (
    CommitWrite,
    OpenWrite,
    WriteCommitted,
    WriteOpened,
    WritePipeline,
    WriteRefused,
)
from feitian_sim.pangu.messages.master import Leased

Pushed = WriteCommitted | WriteRefused


class _Transfer(NamedTuple):
    """The machines that one flow passes, from its source on, and the names of the disks that it writes."""

    machines: tuple[Machine, ...]
    disks: tuple[str, ...]


class WritePath:
    """Writes into chunks for one client."""

    def __init__(
        self,
        sim: Simulation,
        endpoint: Endpoint,
        datacenter: DataCenter,
        address_of: Callable[[int], str],
        config: ClientConfig,
        traffic_class: TrafficClass,
    ) -> None:
        self._sim = sim
        self._endpoint = endpoint
        self._datacenter = datacenter
        self._address_of = address_of
        self._deadline_ns = config.data_deadline
        self._via_primary = config.via_primary
        self._traffic_class = traffic_class

    def push(
        self, target: Leased, extents: tuple[Extent, ...], retry: RetryState, renewal: LeaseRenewal
    ) -> Generator[Any, Any, Pushed]:
        """Append ``extents`` to the chunk. Failures of chunk servers are returned, never raised."""
        length_bytes = sum_extent_bytes(extents)
        primary, *others = (self._address_of(server) for server in target.servers)
        yield from renewal.renew_if_due(retry)
        pipeline = WritePipeline()
        try:
            opened = yield self._endpoint.query(
                primary,
                OpenWrite(target.chunk, target.version, length_bytes, tuple(others), pipeline),
                retry.compute_timeout_ns(self._deadline_ns),
            )
            if not isinstance(opened, WriteOpened):
                rejected: WriteRefused = opened
                return rejected
            for transfers in self._plan_stages(target, opened):
                pipeline.flows, ended = self._start_flows(transfers, length_bytes)
                retry.progress.flows = [(target.chunk, pipeline.flows[-1])] if transfers[-1].disks else []
                try:
                    broken = yield from self._await_transfer(retry.limit_wait(ended, self._deadline_ns), retry, renewal)
                except CallFailed, PanguError:
                    _cancel(pipeline.flows)
                    raise
                if broken is not None:
                    _cancel(pipeline.flows)
                    return WriteRefused(f"the transfer failed: {broken}", failed=self._list_unreachable(target))
                pipeline.ended_ns = self._sim.now
            committed: Pushed = yield self._endpoint.query(
                primary, CommitWrite(opened.session, extents), retry.compute_timeout_ns(self._deadline_ns)
            )
        except CallFailed as error:
            return WriteRefused(str(error), failed=(primary,))
        return committed

    def _await_transfer(
        self, ended: CallEvent, retry: RetryState, renewal: LeaseRenewal
    ) -> Generator[Any, Any, str | None]:
        """Wait for the outcome of :meth:`_start_flows`, and renew the lease meanwhile."""
        while renewal.due_ns is not None and not ended.triggered:
            due = CallEvent(self._sim)
            timer = self._endpoint.owner.start_timer(max(0, renewal.due_ns - self._sim.now), due.arrived, None)
            ended.callbacks.append(due.arrived)
            yield due
            timer.cancel()
            if not ended.triggered:
                yield from renewal.renew_if_due(retry)
        broken: str | None = yield ended
        return broken

    def _plan_stages(self, target: Leased, opened: WriteOpened) -> list[list[_Transfer]]:
        """Return the transfers of a write, in stages that follow each other."""
        client = self._endpoint.machine
        machines = [self._datacenter.machines[server] for server in target.servers]
        if self._via_primary:
            primary = machines[0]
            copies = [
                _Transfer((primary, machine), (disk,)) for machine, disk in zip(machines, opened.disks, strict=True)
            ]
            return [[_Transfer((client, primary), ())], copies]
        zones = [client.zone, *(machine.zone for machine in machines)]
        machines.sort(key=lambda machine: zones.index(machine.zone))
        return [[_Transfer((client, *machines), opened.disks)]]

    def _start_flows(self, transfers: list[_Transfer], length_bytes: int) -> tuple[list[Flow], CallEvent]:
        """Start one stage. The returned event yields None when all flows are done, or the reason of the first failure."""
        answer = CallEvent(self._sim)
        running_count = len(transfers)

        def end_flow(_: Flow) -> None:
            nonlocal running_count
            running_count -= 1
            if not running_count:
                answer.arrived(None)

        flows = [
            self._datacenter.network.transfer(
                machines[0],
                machines[-1],
                length_bytes,
                via=machines[1:-1],
                disks_write=tuple(link for disk in disks for link in self._datacenter.disk(disk).write_links),
                traffic_class=self._traffic_class,
                owner=self._endpoint.owner,
                on_done=end_flow,
                on_fail=lambda _, reason: answer.arrived(reason),
            )
            for machines, disks in transfers
        ]
        return flows, answer

    def select_servers(self, target: Leased, addresses: tuple[str, ...]) -> tuple[int, ...]:
        """Return the indexes of the chunk's replica servers that have these addresses."""
        return tuple(server for server in target.servers if self._address_of(server) in addresses)

    def _list_unreachable(self, target: Leased) -> tuple[str, ...]:
        """Return the addresses of unreachable replicas. A real client learns these from the pipeline's acks."""
        network, here = self._datacenter.network, self._endpoint.machine
        return tuple(
            self._address_of(server)
            for server in target.servers
            if not network.reachable(here, self._datacenter.machines[server])
        )


def _cancel(flows: list[Flow]) -> None:
    for flow in flows:
        flow.cancel()
