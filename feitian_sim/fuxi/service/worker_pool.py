"""The worker pool of a service: keeps each role at its worker count, using FuxiMaster grants."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field

from feitian_sim.fuxi.appmaster.effects import WorkerEffects
from feitian_sim.fuxi.service.messages import Holds, Row
from feitian_sim.fuxi.service.pins import Pins
from feitian_sim.fuxi.service.table import Partition

#: Workers of one attempt of a ServiceMaster have numbers in a range of this size.
WORKERS_PER_ATTEMPT = 1_000_000


@dataclass(slots=True, eq=False)
class Worker:
    """One worker, from its start command until it has certainly ended. Times are by the master's clock."""

    number: int
    role: int
    machine: str
    ready: bool = False
    #: Whether it has requested a lease, so that it can serve partitions.
    serves: bool = False
    #: The latest time until which it may serve.
    until_ns: int = 0
    #: Whether it is to end when it has no partitions; ``revoked``: because its unit was taken back.
    draining: bool = False
    revoked: bool = False
    #: The number of the last Hold for it, and whether it needs a new one.
    sent: int = 0
    dirty: bool = False
    #: Whether it received the last Hold without taking its partitions, as it does while it has no lease.
    is_behind: bool = False
    #: Its last report, and the partitions in it with their tokens.
    holds: Holds | None = None


@dataclass(frozen=True, slots=True)
class HoldCommand:
    """Send a worker the list of its partitions."""

    worker: int
    machine: str
    number: int
    rows: tuple[Row, ...]


@dataclass(frozen=True, slots=True)
class Moved:
    """A partition was assigned to a worker; ``source``: its former owner, 0 for none."""

    partition: int
    source: int
    worker: int
    machine: str
    token: int
    reason: str


@dataclass(frozen=True, slots=True)
class WasSplit:
    """A partition was split at ``middle`` into two."""

    row: Partition
    middle: bytes
    first: int
    second: int


@dataclass(frozen=True, slots=True)
class WasMerged:
    """Two partitions were merged."""

    first: int
    second: int
    merged: int


@dataclass(slots=True)
class Effects(WorkerEffects[str]):
    """The decisions of a ServiceMaster after an event."""

    wants: list[tuple[int, int]] = field(default_factory=list)
    #: Workers that are to start serving.
    assigns: list[tuple[str, int, int]] = field(default_factory=list)
    holds: list[HoldCommand] = field(default_factory=list)
    moved: list[Moved] = field(default_factory=list)
    #: Partitions whose owners are to be queried for a split key.
    middles: list[Partition] = field(default_factory=list)
    splits: list[WasSplit] = field(default_factory=list)
    merges: list[WasMerged] = field(default_factory=list)
    #: Partitions whose files are not needed any more.
    unneeded: list[int] = field(default_factory=list)
    #: The reason why the service has ended; empty while it runs.
    ended: str = ""


class WorkerPool:
    """The workers of one ServiceMaster incarnation. ``instances``: the desired worker count per role."""

    def __init__(self, instances: Sequence[int], attempt: int) -> None:
        self._instances = tuple(instances)
        self._last = attempt * WORKERS_PER_ATTEMPT
        self._first = self._last
        self._requested = [0] * len(self._instances)
        self.workers: dict[int, Worker] = {}
        #: By role: its pinned workers, and the only machines that its request accepts; empty for any.
        self.pins: dict[int, Pins] = {}
        self.accepted: list[tuple[str, ...]] = [()] * len(self._instances)
        # By machine and role: the workers that the Tubo has killed for revocations that have not arrived here yet.
        self._enforced: Counter[tuple[str, int]] = Counter()
        #: Machines that no role accepts, because workers keep failing there; None until there has been one.
        self.blacklist: tuple[str, ...] | None = None
        self.effects = Effects()
        #: Whether the service has ended.
        self.is_over = False

    def end(self, reason: str) -> None:
        """End the service; later events have no effect."""
        if not self.is_over:
            self.is_over = True
            self.effects.ended = reason

    @property
    def is_waiting(self) -> bool:
        """Whether any request for a worker has not been granted yet."""
        return any(self._requested)

    def set_blacklist(self, machines: tuple[str, ...]) -> None:
        """Replace the blacklist, and update the request of each role."""
        self.blacklist = machines
        self.effects.wants += [(role, 0) for role in range(len(self._instances))]

    def started_here(self, number: int) -> bool:
        """Whether the worker with this number was started by the current incarnation of the master."""
        return number > self._first

    def add(self, role: int, machine: str, number: int) -> Worker:
        """Add a worker on a machine."""
        worker = self.workers[number] = Worker(number, role, machine)
        return worker

    def on(self, machine: str, role: int) -> list[Worker]:
        """Return the workers of a role on a machine, excluding draining workers."""
        return [
            worker
            for worker in self.workers.values()
            if worker.machine == machine and worker.role == role and not worker.draining
        ]

    def count_staying(self, role: int) -> int:
        """Return the number of workers of a role, excluding draining workers."""
        return sum(worker.role == role and not worker.draining for worker in self.workers.values())

    def _count_vacancies(self, role: int) -> Counter[str]:
        """Return the number of pinned workers of a role that are missing on each machine."""
        return +Counter(
            {machine: count - len(self.on(machine, role)) for machine, count in self.pins.get(role, {}).items()}
        )

    def _list_unpinned(self, role: int) -> list[Worker]:
        """Return the staying workers of a role that no pin needs, in the order of their numbers."""
        pins = Counter(self.pins.get(role, {}))
        unpinned = []
        for _, worker in sorted(self.workers.items()):
            if worker.role == role and not worker.draining:
                pins[worker.machine] -= 1
                if pins[worker.machine] < 0:
                    unpinned.append(worker)
        return unpinned

    def start(self, role: int, machine: str, count: int) -> None:
        """Start ``count`` new workers."""
        for _ in range(count):
            self._last += 1
            self.add(role, machine, self._last)
            self.effects.starts.setdefault((machine, role), []).append(self._last)

    def on_granted(self, role: int, machine: str, count: int) -> None:
        """Start missing workers on newly granted resources, and give back the surplus."""
        if self._enforced[machine, role] and not self.on(machine, role):
            # Those kills concern earlier grants.
            del self._enforced[machine, role]
        self._requested[role] = max(0, self._requested[role] - count)
        vacancies = self._count_vacancies(role)
        anywhere = max(0, self._instances[role] - self.count_staying(role) - vacancies.total())
        used = min(count, vacancies[machine] + anywhere)
        self.start(role, machine, used)
        if count > used:
            self.effects.unused[machine, role] = self.effects.unused.get((machine, role), 0) + count - used

    def record_enforced(self, killed: Worker) -> None:
        """Record that the Tubo has enforced a revocation by killing a worker that was not chosen for it here."""
        for worker in self.workers.values():
            if worker.revoked and worker.machine == killed.machine and worker.role == killed.role:
                # The revocation has arrived. The chosen worker keeps its grant, and returns it when its drain ends.
                worker.revoked = False
                return
        self._enforced[killed.machine, killed.role] += 1

    def deduct_enforced(self, machine: str, role: int, count: int) -> int:
        """Return how many of ``count`` revoked workers must still be stopped, beside those that the Tubo has killed."""
        killed = min(count, self._enforced[machine, role])
        self._enforced[machine, role] -= killed
        return count - killed

    def stop(self, worker: Worker) -> None:
        """Stop a worker that has no partitions any more."""
        del self.workers[worker.number]
        if worker.revoked:
            self.effects.revoked.setdefault(worker.machine, []).append(worker.number)
        else:
            self.effects.stops.setdefault((worker.machine, worker.role), []).append(worker.number)

    def want(self) -> None:
        """Adjust each role's resource request to its number of missing workers, and drain surplus workers."""
        for role, instances in enumerate(self._instances):
            surplus = self.count_staying(role) - instances
            if surplus > 0:
                # Workers of an earlier attempt that were found late stay; those with the highest numbers end.
                for worker in reversed(self._list_unpinned(role)[-surplus:]):
                    worker.draining = True
            # A role has one request. It accepts any machine until only pinned workers are missing.
            vacancies = self._count_vacancies(role)
            anywhere = max(0, instances - self.count_staying(role) - vacancies.total())
            accepted = () if anywhere else tuple(vacancies)
            delta = (anywhere or vacancies.total()) - self._requested[role]
            if delta or accepted != self.accepted[role]:
                self.accepted[role] = accepted
                self._requested[role] += delta
                self.effects.wants.append((role, delta))
