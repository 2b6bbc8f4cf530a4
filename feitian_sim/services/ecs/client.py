"""InstanceClient, the interface of ECS for other packages: operations on instances, disks and snapshots.

They are SimPy generators: ``name = yield from client.run(flavour="g-large")``. They raise :class:`EcsError` with a
``code`` of the real service (:mod:`.errors`). Each request is retried under the client policy ``ecs.client``;
requests that change something carry an idempotency token. Each operation ends with an ``ecs.operation`` fact.
"""

from collections.abc import Generator, Sequence
from typing import Any, Literal

from feitian_sim.kernel import SECOND, Simulation, Steps
from feitian_sim.kuafu import Endpoint
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.services.common.requests import MasterCaller, MasterErrors
from feitian_sim.services.ecs import messages as m
from feitian_sim.services.ecs.config import EcsConfig
from feitian_sim.services.ecs.errors import FORBIDDEN, NO_SNAPSHOT, THROTTLING, TIMEOUT, EcsError
from feitian_sim.services.ecs.facts import (
    DiskCreated,
    InstanceRequested,
    InstanceWanted,
    Operation,
    OperationStarted,
    SnapshotTaken,
)
from feitian_sim.services.ecs.placement import PlacementGroup
from feitian_sim.services.ecs.records import Disk, Instance, Snapshot

#: Replaces ``request_deadline`` for a live migration, whose duration depends on the memory size.
_MOVE_NS = 1800 * SECOND
_ERRORS = MasterErrors(EcsError, FORBIDDEN, TIMEOUT, THROTTLING)


class InstanceClient:
    """A client process of ECS, which acts for ``user``. Several operations may run at once."""

    def __init__(
        self,
        sim: Simulation,
        endpoint: Endpoint,
        directory: LeaderDirectory,
        config: EcsConfig,
        *,
        user: str,
        name: str,
        load: str = "",
    ) -> None:
        self._sim = sim
        stream = sim.stream("ecs.client", name, "backoff")
        self._caller = MasterCaller(endpoint, directory, config.client, stream, "ecs", _ERRORS, is_of_workload=bool(load))
        self._config = config.client
        self._flavours = config.flavours
        self.user = user
        self.name = name
        self.load = load
        self._tokens = 0

    # Instances

    def run(
        self,
        flavour: str,
        *,
        image: str = "linux",
        program: str = "idle",
        settings: Any = None,
        disks: Sequence[tuple[int, str]] = (),
        existing: Sequence[str] = (),
        group: PlacementGroup | None = None,
        security_group: str = "default",
        first_hosts: Sequence[str] = (),
        snapshot: str = "",
        waits: bool = True,
        token: str = "",
        name: str = "",
        is_pinned: bool = False,
        epoch: int = 0,
    ) -> Generator[Any, Any, str]:
        """Create and start an instance, and return its id.

        If ``waits``, first wait until the instance's program is running. ``token``: idempotency token; a retry with the
        same token gets the same answer. See :class:`~.messages.RunInstance` for the other options.
        """
        request = m.RunInstance(
            token=token or ("" if name else self._issue_token()),
            user=self.user,
            flavour=flavour,
            image=image,
            program=program,
            settings=settings,
            disks=tuple(disks),
            existing=tuple(existing),
            group=group,
            security_group=security_group,
            first_hosts=tuple(first_hosts),
            snapshot=snapshot,
            name=name,
            is_pinned=is_pinned,
            epoch=epoch,
        )
        instance: str = yield from self._run_operation("run", self._run(request, waits))
        return instance

    def _run(self, request: m.RunInstance, waits: bool) -> Generator[Any, Any, str]:
        until_ns = self._config.end_ns(self._sim.now)
        try:
            created: m.Created = yield from self.query(request, until_ns)
        except EcsError as error:
            self._emit_requested(request, error.code)
            raise
        self._emit_requested(request, "")
        self._sim.trace(InstanceWanted, created.id, True)
        if waits:
            yield from self.query(m.Describe(self.user, created.id, "running"), until_ns, is_accepted=True)
        return created.id

    def _emit_requested(self, request: m.RunInstance, error: str) -> None:
        if self.load:
            flavour = self._flavours.get(request.flavour)
            self._sim.trace(InstanceRequested, self.load, 0 if flavour is None else flavour.cores, error)

    def change(self, instance: str, change: Literal["start", "stop", "reboot", "delete"], *, waits: bool = True) -> Steps:
        """Start, stop, reboot or delete a VM. If ``waits``, return only when it has reached the target state."""
        state = {"start": "running", "stop": "stopped", "reboot": "running", "delete": "gone"}[change]
        yield from self._run_operation(change, self._change(instance, change, state if waits else ""))

    def _change(self, instance: str, change: Any, state: str) -> Steps:
        until_ns = self._config.end_ns(self._sim.now)
        if change in ("stop", "delete"):
            self._sim.trace(InstanceWanted, instance, False)
        yield from self.query(m.ChangeInstance(self.user, instance, change), until_ns)
        if change == "start":
            self._sim.trace(InstanceWanted, instance, True)
        if state:
            yield from self.query(m.Describe(self.user, instance, state), until_ns, is_accepted=True)

    def resize(self, instance: str, flavour: str) -> Steps:
        """Change the flavour of a stopped instance."""
        yield from self._run_operation("resize", self.query(m.ResizeInstance(self.user, instance, flavour)))

    def migrate(self, instance: str, host: str = "") -> Generator[Any, Any, str]:
        """Migrate a running instance to the given host, or to any other; returns the new host."""
        request = m.MigrateInstance(self.user, instance, host)
        moved = yield from self._run_operation("migrate", self.query(request))
        name: str = moved.host
        return name

    def describe(self, name: str, until: str = "") -> Generator[Any, Any, tuple[Instance | Disk | Snapshot | None, str]]:
        """Return the record and state of a VM, disk or snapshot, first waiting for state ``until`` if given."""
        found: m.Described = yield from self.query(m.Describe(self.user, name, until))
        return found.found, found.state

    # Disks

    def create_disk(self, size_bytes: int, snapshot: str = "") -> Generator[Any, Any, str]:
        """Create a disk, empty or from a snapshot, and return its id."""
        request = m.CreateDisk(self._issue_token(), self.user, size_bytes, snapshot)
        created = yield from self._run_operation("create-disk", self.query(request))
        name: str = created.id
        self._sim.trace(DiskCreated, name, snapshot)
        return name

    def attach(self, disk: str, instance: str) -> Steps:
        """Attach a currently unattached disk to a VM."""
        yield from self._run_operation("attach", self.query(m.ChangeDisk(self.user, disk, "attach", instance)))

    def detach(self, disk: str) -> Steps:
        """Detach a disk. The data that the instance has written to the disk is durable afterwards."""
        yield from self._run_operation("detach", self.query(m.ChangeDisk(self.user, disk, "detach")))

    def delete_disk(self, disk: str) -> Steps:
        """Delete a disk that is not attached to any instance."""
        yield from self._run_operation("delete-disk", self.query(m.ChangeDisk(self.user, disk, "delete")))

    def snapshot(self, disk: str, *, waits: bool = True) -> Generator[Any, Any, str]:
        """Take a snapshot of a disk and return its id. If ``waits``, first wait until the snapshot is ready."""
        name: str = yield from self._run_operation("snapshot", self._take_snapshot(disk, waits))
        return name

    def _take_snapshot(self, disk: str, waits: bool) -> Generator[Any, Any, str]:
        start_ns, until_ns = self._sim.now, self._config.end_ns(self._sim.now)
        created: m.Created = yield from self.query(m.CreateSnapshot(self._issue_token(), self.user, disk), until_ns)
        if waits:
            described: m.Described = yield from self.query(
                m.Describe(self.user, created.id, "ready"), until_ns, is_accepted=True
            )
            if described.found is None:
                raise EcsError(NO_SNAPSHOT, f"{disk} was deleted before {created.id} was ready")
            self._sim.trace(SnapshotTaken, created.id, disk, start_ns)
        return created.id

    def delete_snapshot(self, snapshot: str) -> Steps:
        """Delete a snapshot."""
        yield from self._run_operation("delete-snapshot", self.query(m.DeleteSnapshot(self.user, snapshot)))

    # Requests

    def _issue_token(self) -> str:
        self._tokens += 1
        return f"{self.name}-{self._tokens}"

    def query(self, message: object, until_ns: int | None = None, *, is_accepted: bool = False) -> Steps:
        """Send a request to the master, and return its answer by the time ``until_ns``. Raises :class:`EcsError`."""
        usual_ns = _MOVE_NS if isinstance(message, m.MigrateInstance) else 0
        is_patient = m.is_long(message) or (isinstance(message, m.ChangeInstance) and message.change == "reboot")
        answer = yield from self._caller.query(
            message, until_ns, usual_ns, is_patient=is_patient, is_accepted=is_accepted
        )
        if isinstance(answer, m.Rejected):
            raise EcsError(answer.code, answer.text)
        return answer

    def _run_operation(self, op: str, steps: Steps) -> Steps:
        """Execute an operation and emit its outcome."""
        start_ns, unfinished = self._sim.now, self._sim.unfinished
        number = unfinished.start(start_ns, Operation.kind, op if self.load else f"internal {op}", self.load or self.name)
        self._sim.trace(OperationStarted, self.name, op)
        try:
            answer = yield from steps
        except EcsError as error:
            self._sim.emit(Operation(self.name, self.load, op, start_ns, error.code))
            raise
        finally:
            # Also when the client's process dies.
            unfinished.end(number)
        self._sim.emit(Operation(self.name, self.load, op, start_ns, ""))
        return answer
