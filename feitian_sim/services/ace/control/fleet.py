"""Fleet: creates one application's ECS instances (VMs), publishes them to the routers, and deletes them.

An instance's record is made durable before the instance is requested from ECS, and the request gives the instance its
name. After a failover, the next control server therefore reuses the same instance and never creates a duplicate.
"""

from collections.abc import Callable, Generator
from typing import Any, Protocol

from feitian_sim.kernel import SECOND, Owner, Simulation, Steps
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.discovery import format_service_directory
from feitian_sim.nuwa.results import Answer
from feitian_sim.services.ace.config import ApplicationConfig
from feitian_sim.services.ace.control.records import AppInstance
from feitian_sim.services.ace.facts import InstanceGone, InstanceRejected
from feitian_sim.services.ace.ports import PROGRAM, format_pool_service
from feitian_sim.services.ecs.errors import NO_INSTANCE, NO_STOCK, EcsError
from feitian_sim.services.ecs.placement import PlacementGroup

_RETRY_NS = SECOND


class Instances(Protocol):
    """The ECS operations that the control server uses.

    See :class:`~feitian_sim.services.ecs.client.InstanceClient`.
    """

    @property
    def run(self) -> Callable[..., Generator[Any, Any, str]]:
        """Creates an instance and starts it; returns its id."""
        ...

    def change(self, instance: str, change: Any, *, waits: bool = True) -> Steps:
        """Delete an instance."""
        ...


class Fleet:
    """Manages the instances of one application during one term of the control server.

    ``made(name, then)`` is called when ECS has created an instance, and must call ``then()`` once the creation is
    recorded. ``gone(name)`` is called when an instance has been deleted.
    """

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        ecs: Instances,
        nuwa: NuwaClient,
        config: ApplicationConfig,
        image: str,
        epoch: int,
        made: Callable[[str, Callable[[], object]], object],
        gone: Callable[[str], object],
    ) -> None:
        self._sim = sim
        self._owner = owner
        self._ecs = ecs
        self._nuwa = nuwa
        self._config = config
        self._image = image
        # The control server's term. ECS ignores a late request of a predecessor, whose instance may be deleted by now.
        self._epoch = epoch
        self._made = made
        self._gone = gone
        # By instance: the event that triggers its removal.
        self._leaving: dict[str, Any] = {}
        # Instances that are in the list.
        self._listed: dict[str, str] = {}

    def start(self, instance: AppInstance) -> None:
        """Create an instance, or resume managing one that an earlier control server has created."""
        self._leaving[instance.name] = self._sim.event()
        if instance.address:
            # It is in the list, unless the previous control server ended before it was added.
            self.enlist(instance.name, instance.address)
        if instance.is_leaving:
            self.leave(instance.name)
        self._owner.process(self._run_instance(instance))

    def leave(self, name: str) -> None:
        """Drain and delete an instance."""
        if not self._leaving[name].triggered:
            self._leaving[name].succeed()

    def enlist(self, name: str, address: str) -> None:
        """Publish a serving VM's address in Nuwa, where the routers discover it."""
        if self._leaving[name].triggered:
            return
        self._listed[name] = address
        path, content = self._format_pool_path(name), address.encode()

        def on_written(answer: Answer) -> None:
            if answer.error == "exists":
                self._nuwa.read("get", path, on_read, fresh=True)

        def on_read(answer: Answer) -> None:
            if (not answer.ok or answer.value != content) and self._listed.get(name) == address:
                # Delete and recreate the entry, since routers watch the names in the list.
                self._nuwa.delete(path, on_deleted)

        def on_deleted(_: Answer) -> None:
            # A later boot may have been enlisted meanwhile.
            if name in self._listed:
                self.enlist(name, self._listed[name])

        self._nuwa.create(path, content, on_written)

    def _format_pool_path(self, name: str) -> str:
        return f"{format_service_directory(format_pool_service(self._config.name))}{name}"

    def _run_instance(self, instance: AppInstance) -> Steps:
        name = instance.name
        if instance.is_made or (yield from self._request_instance(instance)):
            yield self._leaving[name]
            if self._listed.pop(name, ""):
                yield self._nuwa.wait(self._nuwa.delete, self._format_pool_path(name))
                yield self._sim.timeout(self._config.rollout.drain)
            yield from self._delete(f"i-{name}")
        del self._leaving[name]
        self._sim.emit(InstanceGone(self._config.name, name, instance.version))
        self._gone(name)

    def _request_instance(self, instance: AppInstance) -> Generator[Any, Any, bool]:
        """Request an instance from ECS; False if it is removed before there is capacity for it."""
        application, is_rejected = self._config.name, False
        while True:
            try:
                yield from self._ecs.run(
                    self._config.flavour,
                    image=self._image,
                    program=PROGRAM,
                    settings=(application, instance.version, instance.name),
                    group=PlacementGroup(f"ace/{application}", spread=True),
                    security_group="ace",
                    waits=False,
                    name=instance.name,
                    epoch=self._epoch,
                )
            except EcsError as error:
                if not is_rejected:
                    is_rejected = True
                    self._sim.emit(InstanceRejected(application, instance.name, str(error)))
                if error.code == NO_STOCK and self._leaving[instance.name].triggered:
                    return False
                yield self._sim.timeout(_RETRY_NS)
            else:
                # Record the creation before any deletion: otherwise ECS would create another instance of the same name.
                noted: Any = self._sim.event()
                self._made(instance.name, noted.succeed)
                yield noted
                return True

    def _delete(self, id: str) -> Steps:
        while True:
            try:
                yield from self._ecs.change(id, "delete")
            except EcsError as error:
                if error.code == NO_INSTANCE:
                    return
                yield self._sim.timeout(_RETRY_NS)
            else:
                return
