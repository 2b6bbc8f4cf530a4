"""The master's handling of users' VM requests: validation, quotas and execution."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import IncomingCall
from feitian_sim.runtime.retry_contract import Execution, RequestTable
from feitian_sim.services.common.answer_log import RecordedAnswers
from feitian_sim.services.ecs import errors
from feitian_sim.services.ecs import messages as m
from feitian_sim.services.ecs.config import EcsConfig, FlavourConfig
from feitian_sim.services.ecs.errors import EcsError
from feitian_sim.services.ecs.facts import RequestRejected
from feitian_sim.services.ecs.master.controller import Controller
from feitian_sim.services.ecs.master.disk_requests import DATA_DEVICES, DiskRequests, check_unused
from feitian_sim.services.ecs.paths import format_image_path
from feitian_sim.services.ecs.records import SYSTEM_DEVICE, Disk, Goal, Instance, Snapshot

_GOALS: dict[str, Goal] = {"start": "running", "stop": "stopped", "delete": "deleted"}


class InstanceRequests:
    """Handles users' requests during one leadership term of the master.

    ``programs``: returns the names of the programs that instances can run.
    """

    def __init__(
        self,
        sim: Simulation,
        controller: Controller,
        disks: DiskRequests,
        config: EcsConfig,
        programs: Callable[[], Iterator[str]],
    ) -> None:
        self._sim = sim
        self._controller = controller
        self._disks = disks
        self._config = config
        self._programs = programs
        self._handlers: dict[type, Callable[[Execution], object]] = {
            m.RunInstance: self._run,
            m.ChangeInstance: self._change,
            m.ResizeInstance: self._resize,
            m.MigrateInstance: self._migrate,
            m.CreateDisk: disks.create,
            m.ChangeDisk: disks.change,
            m.CreateSnapshot: disks.take_snapshot,
            m.DeleteSnapshot: disks.delete_snapshot,
        }
        answers = RecordedAnswers(sim, controller.log, "ecs", rejection=m.Rejected, kinds=(m.Created, m.Done, m.Migrated))
        self._table = RequestTable(answers)
        # Instances and vCPUs of each user.
        self._used: dict[str, tuple[int, int]] = {}
        for instance in controller.instances.values():
            # An instance that is being deleted no longer counts against the quota.
            if instance.goal != "deleted":
                self._count(instance.user, 1, instance.cores)

    def serve(self, call: IncomingCall) -> None:
        """Answer a read, or execute or reject a change at most once."""
        if isinstance(call.message, m.Describe):
            self._describe(call)
        else:
            self._table.serve(call, self._execute)

    def _execute(self, call: Execution) -> None:
        try:
            self._handlers[type(call.message)](call)
        except EcsError as error:
            cores = getattr(self._config.flavours.get(getattr(call.message, "flavour", "")), "cores", 0)
            self._sim.emit(RequestRejected(type(call.message).__name__, error.code, cores))
            call.reply(m.Rejected(error.code, error.text))

    def _count(self, user: str, instances: int, cores: int) -> None:
        there = self._used.get(user, (0, 0))
        self._used[user] = there[0] + instances, there[1] + cores

    def list_unfinished(self) -> Iterator[tuple[str, str]]:
        """For checkers: work in progress, and quota counts that disagree with the records; each with its hosts."""
        yield from (*self._controller.list_unfinished(), *self._disks.list_unfinished())
        for user, used in self._used.items():
            cores = [it.cores for it in self._controller.instances.values() if it.user == user and it.goal != "deleted"]
            if used != (len(cores), sum(cores)):
                yield f"the quota of {user} counts other instances than it has", ""

    def _check_quota(self, user: str, more_instances: int, more_cores: int) -> None:
        instances, cores = self._used.get(user, (0, 0))
        quota = self._config.quota
        if instances + more_instances > quota.instances or cores + more_cores > quota.cores:
            has = f"{user} has {instances} instances with {cores} virtual processors"
            raise EcsError(errors.QUOTA, f"{has}; at most {quota.instances} with {quota.cores} are allowed")

    def _get_flavour(self, name: str) -> FlavourConfig:
        flavour = self._config.flavours.get(name)
        if flavour is None:
            known = ", ".join(self._config.flavours)
            raise EcsError(errors.NO_FLAVOUR, f"there is no flavour {name}; there are {known}")
        return flavour

    def _get_instance(self, user: str, name: str) -> Instance:
        instance = self._controller.instances.get(name)
        if instance is None or instance.user != user or instance.goal == "deleted":
            raise EcsError(errors.NO_INSTANCE, f"{user} has no instance {name}")
        return instance

    # Instances

    def _run(self, call: Execution) -> None:
        requested: m.RunInstance = call.message
        name = f"i-{requested.name or requested.token}"
        existing = self._controller.instances.get(name)
        if requested.name and existing is not None and existing.user == requested.user:
            call.reply(m.Created(name))
            return
        check_unused(existing)
        flavour = self._get_flavour(requested.flavour)
        self._check_quota(requested.user, 1, flavour.cores)
        if requested.program not in self._programs():
            raise EcsError(
                errors.PARAMETER, f"there is no program {requested.program}; there are {', '.join(self._programs())}"
            )
        new, attached = self._build_disks(requested, name)
        instance = Instance(
            id=name,
            user=requested.user,
            flavour=requested.flavour,
            cores=flavour.cores,
            memory_bytes=flavour.memory,
            image=requested.image,
            program=requested.program,
            settings=requested.settings,
            disks=attached,
            goal="running",
            group=() if requested.group is None else _get_group_fields(requested.group),
            security_group=requested.security_group,
        )
        self._controller.add(
            instance, new, call.promise(m.Created(name)), hosts=requested.first_hosts, is_pinned=requested.is_pinned
        )
        self._count(requested.user, 1, flavour.cores)

    def _build_disks(self, requested: m.RunInstance, name: str) -> tuple[tuple[Disk, ...], tuple[tuple[str, str], ...]]:
        """Return the disk records of a new instance, and its (device, disk id) pairs."""
        config, disks = self._config, self._disks
        stem = name.removeprefix("i-")
        if requested.snapshot:
            system = disks.build_disk(f"d-{stem}", requested.user, 0, requested.snapshot)
        else:
            if requested.image not in config.images:
                known = ", ".join(config.images)
                raise EcsError(errors.NO_IMAGE, f"there is no image {requested.image}; there are {known}")
            system = disks.build_disk(f"d-{stem}", requested.user, config.system_disk, "")
            system = replace(system, layers=(format_image_path(requested.image),))
        found = [replace(system, instance=name, is_system=True)]
        for number, (size_bytes, snapshot) in enumerate(requested.disks, 1):
            found.append(
                replace(disks.build_disk(f"d-{stem}-{number}", requested.user, size_bytes, snapshot), instance=name)
            )
        if len(dict.fromkeys(requested.existing)) < len(requested.existing):
            raise EcsError(errors.PARAMETER, "a disk is named twice")
        found += [replace(disks.get_attachable(requested.user, disk), instance=name) for disk in requested.existing]
        if len(found) > 1 + len(DATA_DEVICES):
            raise EcsError(errors.PARAMETER, f"an instance has at most {len(DATA_DEVICES)} data disks")
        return tuple(found), tuple(zip((SYSTEM_DEVICE, *DATA_DEVICES), [disk.id for disk in found], strict=False))

    def _change(self, call: Execution) -> None:
        requested: m.ChangeInstance = call.message
        instance, controller = self._get_instance(requested.user, requested.instance), self._controller
        state = controller.derive_instance_state(instance)
        if requested.change == "reboot":
            if state != "running":
                raise EcsError(errors.INSTANCE_STATUS, f"{instance.id} is {state}: only one that runs can be rebooted")
            controller.reboot(instance, partial(call.reply, m.Done()))
            return
        if requested.change == "start" and state == "stopping":
            raise EcsError(errors.INSTANCE_STATUS, f"{instance.id} is just being stopped")
        if instance.goal == _GOALS[requested.change]:
            call.reply(m.Done())
            return
        if requested.change == "delete":
            self._count(requested.user, -1, -instance.cores)
        controller.set_goal(instance, _GOALS[requested.change], call.promise(m.Done()))

    def _resize(self, call: Execution) -> None:
        requested: m.ResizeInstance = call.message
        instance, flavour = self._get_instance(requested.user, requested.instance), self._get_flavour(requested.flavour)
        state = self._controller.derive_instance_state(instance)
        if state != "stopped":
            raise EcsError(errors.INSTANCE_STATUS, f"{instance.id} is {state}: only a stopped instance can be resized")
        self._check_quota(requested.user, 0, flavour.cores - instance.cores)
        self._count(requested.user, 0, flavour.cores - instance.cores)
        changed = replace(instance, flavour=requested.flavour, cores=flavour.cores, memory_bytes=flavour.memory)
        self._controller.log.write((changed,), call.promise(m.Done()))

    def _migrate(self, call: Execution) -> None:
        requested: m.MigrateInstance = call.message
        instance = self._get_instance(requested.user, requested.instance)
        if requested.host and requested.host not in self._controller.registry.hosts:
            raise EcsError(errors.NO_HOST, f"there is no host {requested.host}")

        def on_migration_ended(error: str) -> None:
            if error:
                call.reply(m.Rejected(errors.INSTANCE_STATUS, error))
            else:
                call.reply(m.Migrated(target))

        target = self._controller.migrate(instance, requested.host, on_migration_ended)

    # States

    def _describe(self, call: IncomingCall) -> None:
        requested: m.Describe = call.message
        controller = self._controller
        kind: type[Any] = (
            Snapshot if requested.id.startswith("s-") else Disk if requested.id.startswith("d-") else Instance
        )
        found = controller.log.get_all(kind).get(requested.id)
        if found is not None and found.user != requested.user:
            call.reply(m.Described(None, "gone"))
        elif kind is not Instance:
            self._disks.describe(call, found)
        elif requested.until:
            controller.await_state(requested.id, requested.until, partial(self._report_reached, call))
        else:
            call.reply(m.Described(found, controller.derive_instance_state(found)))

    def _report_reached(self, call: IncomingCall) -> None:
        requested: m.Describe = call.message
        # The end of the term may have failed the call.
        if not call.answered:
            call.reply(m.Described(self._controller.instances.get(requested.id), requested.until))


def _get_group_fields(group: Any) -> tuple[Any, ...]:
    return group.name, group.at_most_per_host, group.at_most_per_rack, group.spread
