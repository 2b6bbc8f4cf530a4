"""Resource accounting: the counters that a machine's operating system keeps for its processes, disks and NIC.

They are cumulative counters, as in ``/proc``: readers take the difference. They are kept only where something reads them
(``DataCenter(measured=True)``): in other runs there is no account, and nothing is counted.

Work is charged to the process that it belongs to: that of a part of a process to the whole, that of an application's
processes to the daemon under which they run. Work of no process of the machine (a client of a load) is charged to the
empty role. The processes of one role on one machine have one account. Bytes that a remote process reads from or writes to
a disk of the machine are charged to the process that stores data on it (:attr:`Machine.storage_role`).

Bulk transfers are charged when they end, and those in flight when the counters are read (:meth:`MachineAccount.settle`).
Transfers that represent those of a whole rack (bundles of a shuffle) cross no single NIC or disk, and are on no account.
Nor are elided heartbeats: they are not sent.
"""

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import TYPE_CHECKING, Any

from feitian_sim.hardware.flows.engine import Flow
from feitian_sim.hardware.network.message_faults import MessageFault
from feitian_sim.hardware.network.messages import Messenger
from feitian_sim.hardware.network.topology import Station
from feitian_sim.hardware.power.draw import ONE
from feitian_sim.hardware.service_queue import Job
from feitian_sim.hardware.time_integral import TimeIntegral
from feitian_sim.kernel import Owner, Simulation

if TYPE_CHECKING:
    from feitian_sim.hardware.disk.disk import Disk
    from feitian_sim.hardware.machine import Machine
    from feitian_sim.hardware.network.network import Network


class ProcessAccount:
    """Resource usage counters shared by the processes of one role on one machine."""

    __slots__ = (
        "answer_ns", "answers", "calls", "cpu", "disk_bytes", "failed_answers", "failed_calls", "sent_bytes",
    )  # fmt: skip

    def __init__(self, sim: Simulation) -> None:
        #: CPU time, in thousandths of a core times nanoseconds.
        self.cpu = TimeIntegral(sim)
        #: Bytes read from and written to disks.
        self.disk_bytes = 0
        #: Bytes of messages and bulk transfers that it sent.
        self.sent_bytes = 0
        #: Requests that it answered, the sum of the times from their arrival to the answer, and how many got an error.
        self.answers = 0
        self.answer_ns = 0
        self.failed_answers = 0
        #: Calls by it that have ended, and how many of them failed.
        self.calls = 0
        self.failed_calls = 0


class DiskAccount:
    """Usage counters of a disk. Only queued requests count, not writes absorbed by a volatile cache."""

    __slots__ = ("_machine", "_sim", "bulk_bytes", "busy", "latency_ns", "requests")

    def __init__(self, sim: Simulation, machine: MachineAccount) -> None:
        self._sim = sim
        self._machine = machine
        #: Time for which it worked, for requests and for bulk transfers.
        self.busy = TimeIntegral(sim)
        #: Bytes of bulk transfers from it and to it.
        self.bulk_bytes = 0
        #: Requests that have ended, and the sum of their times, waiting included.
        self.requests = 0
        self.latency_ns = 0

    def record_bytes(self, owner: Owner, size_bytes: int) -> None:
        """Record that a process reads or writes ``size_bytes``."""
        self._machine.of(owner).disk_bytes += size_bytes

    def record_transfer(self, owner: Owner | None, size_bytes: int) -> None:
        """Charge a completed transfer that the disk served as a single request."""
        self.bulk_bytes += size_bytes
        self._machine.get_disk_account(owner).disk_bytes += size_bytes

    def on_job_started(self, job: Job) -> None:
        """See :class:`~feitian_sim.hardware.service_queue.QueueAccount`."""
        self.busy.change(1)
        if job.since_ns < 0:
            job.since_ns = self._sim.now

    def on_job_ended(self, job: Job, *, done: bool) -> None:
        """See :class:`~feitian_sim.hardware.service_queue.QueueAccount`."""
        self.busy.change(-1)
        if done:
            self.requests += 1
            self.latency_ns += self._sim.now - job.since_ns


class _Transfer:
    """One machine's view of an in-flight bulk transfer: the local links used and the bytes charged so far."""

    __slots__ = ("booked_bytes", "comes", "disks", "heads", "process", "sends")

    def __init__(self, flow: Flow, disks: Mapping[int, Disk], nic: Sequence[int]) -> None:
        path = flow.path
        self.sends = nic[0] in path
        self.comes = nic[1] in path
        #: The disks that work for it, each with the link that gives the speed.
        self.heads: list[tuple[Disk, int]] = []
        #: The disks from which or to which it goes.
        self.disks: list[Disk] = []
        for link in dict.fromkeys(path):
            disk = disks.get(link)
            if disk is None:
                continue
            if link in (disk.read_link, disk.write_link):
                self.disks.append(disk)
            if link in (disk.read_links[-1], disk.write_links[-1]):
                self.heads.append((disk, link))
        self.process: ProcessAccount
        self.booked_bytes = 0


class MachineAccount:
    """Resource usage counters of one machine and its processes."""

    __slots__ = (
        "_disks",
        "_machine",
        "_nic",
        "_owners",
        "_settled_ns",
        "_sim",
        "collect",
        "collect_latencies",
        "flows",
        "jobs",
        "messages",
        "processes",
        "received_bytes",
        "resent",
        "sent_bytes",
        "waited_ns",
    )  # fmt: skip

    def __init__(self, machine: Machine, network: Network) -> None:
        self._sim = machine.sim
        self._machine = machine
        #: By role.
        self.processes: dict[str, ProcessAccount] = {}
        self._owners: dict[Owner, ProcessAccount] = {}
        #: Jobs that have started on a core, and the sum of their waiting times.
        self.jobs = 0
        self.waited_ns = 0
        #: Messages that left through the NIC, and how many of them were retransmissions.
        self.messages = 0
        self.resent = 0
        #: Bytes of messages and bulk transfers through the NIC.
        self.sent_bytes = 0
        self.received_bytes = 0
        # The links of the NIC: out and in.
        self._nic = network.topology.pairs[f"{machine.name}/nic"]
        # The machine's disks, by each of their links.
        self._disks = {link: disk for disk in machine.disks for link in disk.read_links + disk.write_links}
        #: The bulk transfers in flight that cross the machine.
        self.flows: dict[Flow, _Transfer] = {}
        self._settled_ns = -1
        #: In a batched model: brings the counters of the disks and the NIC up to date.
        self.collect: Callable[[], object] | None = None
        #: The same for the requests and latencies of the disks.
        self.collect_latencies: Callable[[], object] | None = None

    def process(self, role: str) -> ProcessAccount:
        """Return a role's usage counters; the empty role collects work that belongs to no local process."""
        found = self.processes.get(role)
        if found is None:
            found = self.processes[role] = ProcessAccount(self._sim)
        return found

    def of(self, owner: Owner) -> ProcessAccount:
        """Return the usage counters of the process to which ``owner`` belongs."""
        return self._owners.get(owner) or self._register(owner)

    def get_disk_account(self, owner: Owner | None) -> ProcessAccount:
        """Return the counters to charge for ``owner``'s disk transfers; the storage role's if it is remote."""
        account = self.process("") if owner is None else self.of(owner)
        return self.process(self._machine.storage_role) if account is self.processes.get("") else account

    def _register(self, owner: Owner) -> ProcessAccount:
        whole = owner.whole or owner
        found = self.process(
            next((daemon.role for daemon in self._machine.daemons if daemon.is_current_incarnation(whole)), "")
        )
        if owner.alive:
            self._owners[owner] = found
            owner.on_death(partial(self._owners.pop, owner, None))
        return found

    # Cores

    @property
    def cpu(self) -> int:
        """CPU time of all processes, in thousandths of a core times nanoseconds."""
        return sum([process.cpu.total for process in self.processes.values()])

    def on_job_started(self, job: Job) -> None:
        """See :class:`~feitian_sim.hardware.service_queue.QueueAccount`."""
        job.account = account = self.of(job.owner)
        account.cpu.change(ONE)
        self.jobs += 1
        if job.since_ns >= 0:
            self.waited_ns += self._sim.now - job.since_ns

    def on_job_ended(self, job: Job, *, done: bool) -> None:
        """See :class:`~feitian_sim.hardware.service_queue.QueueAccount`."""
        job.account.cpu.change(-ONE)

    def charge_work(self, role: str, cpu_ns: int, sent: Sequence[int]) -> None:
        """Charge ``role`` for work not simulated as events: ``cpu_ns`` of CPU, and messages of sizes ``sent``."""
        account, sent_bytes = self.process(role), sum(sent)
        account.cpu.add(cpu_ns * ONE)
        account.sent_bytes += sent_bytes
        self.jobs += 1
        self.messages += len(sent)
        self.sent_bytes += sent_bytes

    # NIC and disks

    def start(self, flow: Flow) -> None:
        """Start tracking a bulk transfer if it uses this machine's NIC or disks."""
        transfer = _Transfer(flow, self._disks, self._nic)
        if not (transfer.sends or transfer.comes or transfer.heads):
            return
        if transfer.disks:
            transfer.process = self.get_disk_account(flow.owner)
        else:
            transfer.process = self.process("") if flow.owner is None else self.of(flow.owner)
        self.flows[flow] = transfer

    def end(self, flow: Flow) -> None:
        """Charge the remaining bytes of a finished or failed transfer, and stop tracking it."""
        transfer = self.flows.pop(flow, None)
        if transfer is not None:
            self._book(flow, transfer)

    def settle(self) -> None:
        """Charge the bytes that the transfers in flight have carried so far."""
        if self._settled_ns != self._sim.now:
            self._settled_ns = self._sim.now
            for flow, transfer in self.flows.items():
                self._book(flow, transfer)

    def _book(self, flow: Flow, transfer: _Transfer) -> None:
        carried_bytes = flow.carried_bytes
        more_bytes = carried_bytes - transfer.booked_bytes
        transfer.booked_bytes = carried_bytes
        for disk, head in transfer.heads:
            disk.account.busy.add(disk.transfer_ns(head, more_bytes))  # type: ignore[union-attr]
        for disk in transfer.disks:
            disk.account.bulk_bytes += more_bytes  # type: ignore[union-attr]
            transfer.process.disk_bytes += more_bytes
        if transfer.sends:
            self.sent_bytes += more_bytes
            transfer.process.sent_bytes += more_bytes
        if transfer.comes:
            self.received_bytes += more_bytes


def keep_account(machine: Machine, network: Network) -> None:
    """Enable resource accounting for a machine's CPU, disks and NIC."""
    machine.account = account = MachineAccount(machine, network)
    machine.cpu.book(account)
    for disk in machine.disks:
        disk.book(DiskAccount(machine.sim, account))


class FlowAccounting:
    """Notifies the usage accounting of each machine that a bulk transfer crosses."""

    def on_flow_started(self, flow: Flow) -> None:
        """Notify the account of each machine involved that a transfer has started."""
        for machine in dict.fromkeys(flow.machines):
            machine.account.start(flow)

    def on_flow_ended(self, flow: Flow) -> None:
        """Notify the account of each machine involved that a transfer is about to end."""
        for machine in dict.fromkeys(flow.machines):
            machine.account.end(flow)


class MeasuredMessenger(Messenger):
    """A messenger that charges each message to sender and receiver; randomly lost messages count as received."""

    def carry(
        self,
        source: Station,
        target: Station,
        size_bytes: int,
        lead_ns: int,
        take_ns: int,
        tail_ns: int,
        deliver: Callable[..., object],
        args: tuple[Any, ...],
        on_loss: Callable[..., object] | None = None,
        on_copy: Callable[..., object] | None = None,
    ) -> MessageFault | None:
        """See :class:`Messenger`."""
        if source is not target and source.up:
            left, network = source.account, self._network  # type: ignore[attr-defined]
            left.messages += 1
            left.sent_bytes += size_bytes
            if target.up and (network.is_fault_free or network.connected(source, target)):
                target.account.received_bytes += size_bytes  # type: ignore[attr-defined]
        return super().carry(source, target, size_bytes, lead_ns, take_ns, tail_ns, deliver, args, on_loss, on_copy)
