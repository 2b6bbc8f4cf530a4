"""Lint checks of the section ``ecs``: enough machines for hosts, images fit on disks, instances fit on hosts."""

from collections import Counter
from collections.abc import Iterator, Mapping
from typing import Protocol, runtime_checkable

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.pangu.lint.rules import warn_of_uncoded_blocks
from feitian_sim.pangu.lint.spread import check_zonal_disks_fit
from feitian_sim.runtime.lint import KeyPath, LintContext, LintRule, format_suggestion
from feitian_sim.runtime.option_lint import Rule, check_ineffective_keys
from feitian_sim.services.ecs.config import EcsConfig, FlavourConfig
from feitian_sim.services.ecs.loads.config import InstancesLoad, InstanceTraceLoad

_HOSTS = ("ecs", "hosts")


@runtime_checkable
class RunsInstances(Protocol):
    """Protocol for the config section of a service that runs on ECS VMs."""

    def list_initial_instances(self, flavours: Mapping[str, FlavourConfig]) -> Iterator[tuple[KeyPath, str, int]]:
        """Yield the service's initial instances as (key path within the section, flavour, count)."""


def check_host_machines(scenario: LintContext) -> Iterator[Problem]:
    """Check that the cluster has a separate, large enough machine for each host."""
    ecs, fuxi, cluster = scenario.find_config(EcsConfig), scenario.find_config(FuxiConfig), scenario.cluster
    if ecs is None or fuxi is None or not scenario.is_valid((*_HOSTS,), ("fuxi",), ("cluster",)):
        return
    count, machines = ecs.hosts.count or 1, cluster.server_count
    if count > machines:
        message = f"each host is a machine, and the cluster has {machines}: request {machines} at most"
        yield scenario.create_problem((*_HOSTS, "count"), message)
        return
    resources, wanted = fuxi.adapt_to_cluster(cluster).resources, ecs.hosts.resolve_resources(cluster)
    try:
        needed = resources.dimensions.build_vector(wanted.compute_amounts())
    except KeyError:
        # service_workers_fit_a_machine reports the resource that the cell does not have.
        return
    offered = [(kind.count, resources.compute_capacity(kind.machine)) for kind in cluster.kinds]
    fit = sum(many for many, has in offered if all(have >= want for have, want in zip(has, needed, strict=True)))
    if fit < count:
        cores, memory_bytes = max((has[0], has[1]) for _, has in offered)
        message = (
            f"{f'only {fit} of the machines can offer' if fit else 'no machine offers'} a host {wanted.cpu:g} cores and "
            f"{format_rounded_size(wanted.memory)}; the largest has {cores // MILLICORES} and "
            f"{format_rounded_size(memory_bytes)}"
        )
        yield scenario.create_problem((*_HOSTS, "resources" if fit == 0 else "count"), message)


def check_images_fit_disks(scenario: LintContext) -> Iterator[Problem]:
    """Check that each image fits on the system disk."""
    ecs = scenario.find_config(EcsConfig)
    if ecs is None or not scenario.is_valid(("ecs",)):
        return
    for name, image in ecs.images.items():
        if image.size > ecs.system_disk:
            message = (
                f"the image {name} has {format_rounded_size(image.size)}, and the disks from which instances boot "
                f"{format_rounded_size(ecs.system_disk)}: make ecs.system_disk as large"
            )
            yield scenario.create_problem(("ecs", "images", name, "size"), message)


def check_load_instances(scenario: LintContext) -> Iterator[Problem]:
    """The flavours and images that loads request exist, and each flavour fits on a host."""
    ecs = scenario.find_config(EcsConfig)
    if ecs is None or not scenario.is_valid(("ecs",), ("cluster",)):
        return
    for path, load in scenario.list_items("load"):
        if isinstance(load, InstancesLoad | InstanceTraceLoad) and load.image not in ecs.images:
            yield scenario.create_problem(
                (*path, "image"), f"there is no image {load.image!r}{format_suggestion(load.image, ecs.images)}"
            )
        for name in load.flavours if isinstance(load, InstancesLoad) else ():
            flavour, key = ecs.flavours.get(name), (*path, "flavours", name)
            if flavour is None:
                message = f"there is no flavour {name!r}{format_suggestion(name, ecs.flavours)}"
                yield scenario.create_problem(key, message, at_key=True)
            elif message := _describe_misfit(scenario, name):
                yield scenario.create_problem(key, message, at_key=True)


def check_service_instances_fit(scenario: LintContext) -> Iterator[Problem]:
    """Check that the VM flavour of each database and each application fits on a host."""
    for path, _, flavour, count in _list_service_instances(scenario):
        if count and (message := _describe_misfit(scenario, flavour)):
            yield scenario.create_problem(path, message)


def check_quota_and_capacity(scenario: LintContext) -> Iterator[Problem]:
    """Warning: quota or hosts are insufficient for the instances that databases, applications or loads need."""
    ecs = scenario.find_config(EcsConfig)
    if ecs is None:
        return
    hosts = ecs.hosts.count or scenario.cluster.server_count
    host_cores, host_bytes = _compute_host_size(scenario)
    instances: Counter[str] = Counter()
    cores: Counter[str] = Counter()
    memory_bytes = 0
    for path, user, name, count in _list_service_instances(scenario):
        instances[user] += count
        cores[user] += count * ecs.flavours[name].cores
        memory_bytes += count * ecs.flavours[name].memory
        if message := _describe_quota_excess(ecs, instances[user], cores[user]):
            yield scenario.create_problem(path, f"not all instances can start: {user} needs {message}")
        elif cores.total() > hosts * host_cores or memory_bytes > hosts * host_bytes:
            yield scenario.create_problem(
                path,
                f"not all instances can start: with those before them they need {cores.total()} vCPUs and "
                f"{format_rounded_size(memory_bytes)}, and ecs.hosts have {hosts * host_cores} and "
                f"{format_rounded_size(hosts * host_bytes)}",
            )
    for path, load in scenario.list_items("load"):
        for name in load.flavours if isinstance(load, InstancesLoad) else ():
            if message := _describe_quota_excess(ecs, 1, ecs.flavours[name].cores):
                yield scenario.create_problem(
                    (*path, "flavours", name), f"no {name} can start: it needs {message}", at_key=True
                )


def _describe_quota_excess(ecs: EcsConfig, instances: int, cores: int) -> str:
    if instances > ecs.quota.instances:
        return f"a quota of {instances}, and ecs.quota.instances is {ecs.quota.instances}"
    return f"a quota of {cores}, and ecs.quota.cores is {ecs.quota.cores}" if cores > ecs.quota.cores else ""


def _list_service_instances(scenario: LintContext) -> Iterator[tuple[KeyPath, str, str, int]]:
    """The initial instances of each database and application: key path, user, flavour and count."""
    ecs = scenario.find_config(EcsConfig)
    if ecs is None or not scenario.is_valid(("ecs",), ("cluster",)):
        return
    for user, section in scenario.get_sections().items():
        if isinstance(section, RunsInstances):
            for path, flavour, count in section.list_initial_instances(ecs.flavours):
                yield (user, *path), user, flavour, count


def _only_packs_instances(_: EcsConfig, scenario: LintContext) -> bool:
    kinds = {getattr(load, "kind", "") for _, load in scenario.list_items("load")}
    return kinds == {"instance-packing"} and not any(_list_service_instances(scenario))


def _compute_host_size(scenario: LintContext) -> tuple[int, int]:
    """The vCPUs and the bytes of memory of a host."""
    ecs = scenario.find_config(EcsConfig)
    assert ecs is not None
    host = ecs.hosts.resolve_resources(scenario.cluster).compute_amounts()
    return int(host["cpu"] * ecs.hosts.oversubscription) // MILLICORES, host["memory"]


def _describe_misfit(scenario: LintContext, name: str) -> str:
    """Return why an instance of this flavour does not fit on a host, or an empty string if it fits."""
    ecs = scenario.find_config(EcsConfig)
    assert ecs is not None
    flavour, (cores, memory_bytes) = ecs.flavours[name], _compute_host_size(scenario)
    if flavour.cores <= cores and flavour.memory <= memory_bytes:
        return ""
    return (
        f"no host can fit {name}, with {flavour.cores} vCPUs and {format_rounded_size(flavour.memory)}: a host "
        f"has {cores} and {format_rounded_size(memory_bytes)} (ecs.hosts.resources, by default three quarters of the "
        "smallest machine)"
    )


# fmt: off
OPTION_RULES: tuple[Rule[LintContext], ...] = (
    Rule(InstancesLoad, "cores_busy memory_write working_set disk_writes", lambda load, _: load.program != "load",
         "unless program is load"),
    Rule(InstancesLoad, "change_every", lambda load, _: not any(load.changes.model_dump().values()),
         "while all weights under changes are 0"),
    Rule(EcsConfig, "placement hosts.oversubscription", _only_packs_instances,
         "on a load of kind instance-packing: set the load's own policy and oversubscription"),
)
# fmt: on


ERRORS: tuple[LintRule, ...] = (
    check_host_machines,
    check_images_fit_disks,
    check_load_instances,
    check_service_instances_fit,
)
WARNINGS: tuple[LintRule, ...] = (
    check_quota_and_capacity,
    lambda scenario: (
        warn_of_uncoded_blocks(scenario, "the disks of VMs") if scenario.find_config(EcsConfig) else iter(())
    ),
    lambda scenario: check_zonal_disks_fit(scenario) if scenario.find_config(EcsConfig) else iter(()),
    lambda scenario: check_ineffective_keys(scenario, OPTION_RULES, scenario),
)
