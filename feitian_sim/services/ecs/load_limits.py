"""Finds the settings that made ECS reject requests for VMs in a finished run.

The report on bottlenecks reads :data:`LOAD_LIMITS` (``docs/explanation/bottlenecks.md``). Each entry names a limit, the
scenario keys that raise the limit, and a function that returns the share of all requests that the limit has rejected.
The entries have the type :class:`~feitian_sim.runtime.load_limits.Wait`, which describes rejections as well as waits.

A rejection has one of two error codes: ``QUOTA`` (the user's quota is used up) or ``NO_STOCK`` (no host has room). The
code does not say which quota or resource ran out, so the functions infer that from the scenario.
"""

from functools import partial
from typing import Literal

from feitian_sim.runtime.load_limits import Wait
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.services.ecs.errors import NO_STOCK, QUOTA
from feitian_sim.services.ecs.facts import InstanceRequested


def _measure_rejected_share(error: str, run: MeasuredRun) -> float:
    """Return the share of all requests for VMs that were rejected with the code ``error``."""
    rejected_count = run.tables.count(InstanceRequested.kind, error=error)
    return rejected_count / run.tables.count(InstanceRequested.kind) if rejected_count else 0.0


def _measure_quota_rejections(run: MeasuredRun, *, quota_name: Literal["instances", "cores"]) -> float:
    """Return the share of ``QUOTA`` rejections if VMs of the mean size use up the named quota first; otherwise 0."""
    rejected_share = _measure_rejected_share(QUOTA, run)
    if not rejected_share:
        return 0.0
    quota = run.scenario.ecs.quota
    mean_cores = run.tables.total(InstanceRequested.kind, "cores") / run.tables.count(InstanceRequested.kind)
    cores_at_instance_quota = quota.instances * mean_cores
    tighter_quota_name = "cores" if quota.cores < cores_at_instance_quota else "instances"
    return rejected_share if tighter_quota_name == quota_name else 0.0


def _measure_host_count_rejections(run: MeasuredRun) -> float:
    """Return the share of ``NO_STOCK`` rejections if the scenario limits the number of hosts; otherwise 0.

    Without ``ecs.hosts.count``, ECS already asks for a host on every server, so that key is not the limit.
    """
    if run.scenario.ecs.hosts.count is None:
        return 0.0
    return _measure_rejected_share(NO_STOCK, run)


def _measure_host_size_rejections(run: MeasuredRun, *, resource: Literal["cores", "memory"]) -> float:
    """Return the share of ``NO_STOCK`` rejections if every requested flavour uses up a host's ``resource`` first.

    Otherwise return 0. Also return 0 if ``ecs.hosts.resources`` fixes the size of a host, since larger machines would
    then not help.
    """
    ecs = run.scenario.ecs
    rejected_share = _measure_rejected_share(NO_STOCK, run)
    if not rejected_share or ecs.hosts.resources is not None:
        return 0.0
    host = ecs.hosts.resolve_resources(run.scenario.cluster)
    host_bytes_per_core = host.memory / (host.cpu * ecs.hosts.oversubscription)
    # A flavour counts as requested if any request had its number of cores.
    requested_core_counts = set(run.tables.columns(InstanceRequested.kind)["cores"].tolist())
    requested_flavours = [flavour for flavour in ecs.flavours.values() if flavour.cores in requested_core_counts]
    # A flavour with less memory per core than the host uses up the host's cores first.
    scarce_resources = {
        "cores" if flavour.memory < flavour.cores * host_bytes_per_core else "memory" for flavour in requested_flavours
    }
    return rejected_share if scarce_resources == {resource} else 0.0


_REJECTED_PHRASE = "of the VMs rejected"

LOAD_LIMITS = (
    Wait(
        label="VM quota",
        keys=("ecs.quota.instances",),
        measure=partial(_measure_quota_rejections, quota_name="instances"),
        phrase=_REJECTED_PHRASE,
    ),
    Wait(
        label="vCPU quota",
        keys=("ecs.quota.cores",),
        measure=partial(_measure_quota_rejections, quota_name="cores"),
        phrase=_REJECTED_PHRASE,
    ),
    Wait(
        label="Number of ECS hosts",
        keys=("ecs.hosts.count",),
        measure=_measure_host_count_rejections,
        phrase=_REJECTED_PHRASE,
    ),
    Wait(
        label="Cores of ECS hosts",
        keys=("cluster.machine.cores", "cluster.machines_per_rack"),
        measure=partial(_measure_host_size_rejections, resource="cores"),
        phrase=_REJECTED_PHRASE,
    ),
    Wait(
        label="Memory of ECS hosts",
        keys=("cluster.machine.memory", "cluster.machines_per_rack"),
        measure=partial(_measure_host_size_rejections, resource="memory"),
        phrase=_REJECTED_PHRASE,
    ),
    Wait(
        label="Capacity of ECS hosts",
        keys=("cluster.machines_per_rack",),
        measure=partial(_measure_rejected_share, NO_STOCK),
        phrase=_REJECTED_PHRASE,
    ),
)
