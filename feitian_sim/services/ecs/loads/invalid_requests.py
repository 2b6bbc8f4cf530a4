"""Invalid requests to ECS. The test fixture is a running VM, a stopped VM, and an unattached disk.

The requests that exceed the quota or every host's capacity are sent only if the scenario defines a large enough flavour.
"""

from collections.abc import Callable, Generator, Iterator
from dataclasses import replace
from typing import Any

from feitian_sim.kernel import GIB, Steps
from feitian_sim.runtime.service_error import CAPABILITY_EXPIRED
from feitian_sim.services.ecs import errors
from feitian_sim.services.ecs import messages as m
from feitian_sim.services.ecs.errors import EcsError
from feitian_sim.services.ecs.facts import InstancePlaced
from feitian_sim.services.ecs.records import Instance
from feitian_sim.services.ecs.wiring import EcsCell
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.tenant import (
    OVERTAKEN,
    InvalidRequest,
    Tenant,
    build_invalid_request,
    catch_error,
)


class EcsTenant(Tenant):
    """Tenant that sends invalid requests to ECS."""

    undecided = (errors.TIMEOUT, errors.THROTTLING, errors.FORBIDDEN, CAPABILITY_EXPIRED)

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        self._cell = cell = context.cell(EcsCell)
        self._request = cell.create_client_for(self.create_endpoint(name), name, name=name).query
        self._operator = cell.create_client_for(self.create_operator_endpoint(), name, name=f"{name}-operator")
        flavours = cell.config.flavours
        self._smallest = min(flavours, key=lambda flavour: (flavours[flavour].cores, flavours[flavour].memory))
        # Names of the fixture's instances: the same in every attempt.
        self._instances = [self.allocate_name() for _ in range(2)]
        # The hosts on which each instance was ever placed.
        self._hosts: dict[str, dict[str, None]] = {}
        self.sim.facts.subscribe(InstancePlaced, self._on_instance_placed)

    def _on_instance_placed(self, _: int, fact: InstancePlaced) -> None:
        self._hosts.setdefault(fact.instance, {})[fact.host] = None

    def call_when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        self._cell.when_ready(then)

    def _run(self, **changes: Any) -> m.RunInstance:
        image = next(iter(self._cell.config.images))
        return replace(m.RunInstance(self.allocate_name(), self.name, self._smallest, image), **changes)

    def make(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        user = self.name
        first, second = self._instances
        self._disk_token = self.allocate_name()
        self._running: str = (yield from self._request(self._run(name=first))).id
        self._stopped: str = (yield from self._request(self._run(name=second))).id
        yield from self._request(m.ChangeInstance(user, self._stopped, "stop"))
        self._disk: str = (yield from self._request(m.CreateDisk(self._disk_token, user, GIB))).id
        stopped = yield from self._request(m.Describe(user, self._stopped, "stopped"))
        self._system_disk: str = stopped.found.disks[0][1]
        return str([("running", self._smallest, 1), ("stopped", self._smallest, 1), "available", "in-use"])

    def read(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        states: list[object] = []
        for name in (self._running, self._stopped, self._disk, self._system_disk):
            described: m.Described = yield from self._request(m.Describe(self.name, name))
            found = described.found
            states.append(
                (found.goal, found.flavour, len(found.disks)) if isinstance(found, Instance) else described.state
            )
        return str(states)

    def list_requests(self) -> Iterator[InvalidRequest]:
        """See :class:`Tenant`."""
        user, other, running, stopped, disk = self.name, f"{self.name}-other", self._running, self._stopped, self._disk
        table: dict[str, dict[str, object]] = {
            errors.NO_FLAVOUR: {"run a missing flavour": self._run(flavour="missing")},
            errors.NO_IMAGE: {"run a missing image": self._run(image="missing", existing=(disk,))},
            errors.PARAMETER: {
                "run a missing program": self._run(program="missing"),
                "run with too many disks": self._run(disks=((GIB, ""),) * 15, existing=(disk,)),
                "run with one disk twice": self._run(existing=(disk, disk)),
                "run with the name of another user's instance": self._run(name=self._instances[0], user=other),
                "create a disk with the token of another user": m.CreateDisk(self._disk_token, other, GIB),
            },
            errors.NO_INSTANCE: {
                "delete the instance of another user": m.ChangeInstance(other, running, "delete"),
                "attach a disk to a missing instance": m.ChangeDisk(user, disk, "attach", "i-missing"),
            },
            errors.NO_DISK: {"delete the disk of another user": m.ChangeDisk(other, disk, "delete")},
            errors.NO_SNAPSHOT: {
                "create a disk from a missing snapshot": m.CreateDisk(self.allocate_name(), user, 0, "s-no")
            },
            errors.NO_HOST: {"migrate to a missing host": m.MigrateInstance(user, running, "missing")},
            errors.DISK_SIZE: {"create half a disk": m.CreateDisk(self.allocate_name(), user, GIB // 2)},
            errors.INSTANCE_STATUS: {
                "resize a running instance": m.ResizeInstance(user, running, self._smallest),
                "reboot a stopped instance": m.ChangeInstance(user, stopped, "reboot"),
                "migrate a stopped instance": m.MigrateInstance(user, stopped),
            },
            errors.DISK_STATUS: {
                "delete an attached disk": m.ChangeDisk(user, self._system_disk, "delete"),
                "detach a system disk": m.ChangeDisk(user, self._system_disk, "detach"),
                "attach a disk to a second instance": m.ChangeDisk(user, self._system_disk, "attach", running),
            },
            **self._build_oversized_requests(),
        }
        for expected, messages in table.items():
            yield from (
                build_invalid_request(name, expected, self._request, message) for name, message in messages.items()
            )
        delete = m.ChangeInstance(user, running, "delete")
        yield build_invalid_request(
            "delete an instance without the right", errors.FORBIDDEN, self._operator.query, delete
        )
        yield build_invalid_request("await the instance of another user", errors.NO_INSTANCE, self._describe_as, other)
        # A new master knows neither the hosts nor what runs there.
        yield build_invalid_request(
            "migrate to the same host",
            errors.SAME_HOST,
            self._migrate_to_first_host,
            undecided=(errors.INSTANCE_STATUS, errors.NO_HOST),
        )

    def _build_oversized_requests(self) -> dict[str, dict[str, object]]:
        """Return requests for VM flavours too large for the remaining quota or for any machine's memory."""
        config, found = self._cell.config, dict[str, dict[str, object]]()
        machine_bytes = max(kind.machine.memory for kind in self.context.datacenter.config.kinds)
        used = config.flavours[self._smallest].cores
        for name, flavour in config.flavours.items():
            if used + flavour.cores > config.quota.cores:
                found[errors.QUOTA] = {
                    "run above the quota": self._run(flavour=name),
                    "resize above the quota": m.ResizeInstance(self.name, self._stopped, name),
                }
            elif 2 * used + flavour.cores <= config.quota.cores and flavour.memory > machine_bytes:
                too_large = self._run(flavour=name, existing=(self._disk,))
                found[errors.NO_STOCK] = {"run what no host has room for": too_large}
        return found

    def _describe_as(self, user: str) -> Steps:
        """Describe the stopped instance as another user; raise :class:`EcsError` if it is hidden, as it must be."""
        described: m.Described = yield from self._request(m.Describe(user, self._stopped, "stopped"))
        if described.found is None:
            raise EcsError(errors.NO_INSTANCE)

    def _migrate_to_first_host(self) -> Steps:
        """Request a migration to the instance's first host, which is invalid if it has never left that host."""
        hosts = self._hosts[self._running]
        error = None
        if len(hosts) == 1:
            error = yield from catch_error(self._request(m.MigrateInstance(self.name, self._running, next(iter(hosts)))))
        if len(hosts) > 1:
            raise EcsError(OVERTAKEN)
        if error is not None:
            raise error
