"""What limits the requests for VMs, for the utilisation of a run."""

from __future__ import annotations

from functools import partial

from feitian_sim.runtime.load_limits import Wait
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.services.ecs.errors import NO_STOCK, QUOTA
from feitian_sim.services.ecs.facts import InstanceRequested


def _measure_rejections(error: str, run: MeasuredRun) -> float:
    rejected = run.tables.count(InstanceRequested.kind, error=error)
    return rejected / run.tables.count(InstanceRequested.kind) if rejected else 0.0


def _measure_quota(*, of_cores: bool, run: MeasuredRun) -> float:
    share = _measure_rejections(QUOTA, run)
    if not share:
        return 0.0
    quota = run.scenario.ecs.quota
    mean_cores = run.tables.total(InstanceRequested.kind, "cores") / run.tables.count(InstanceRequested.kind)
    return share if (quota.cores < quota.instances * mean_cores) == of_cores else 0.0


def _measure_few_hosts(run: MeasuredRun) -> float:
    return _measure_rejections(NO_STOCK, run) if run.scenario.ecs.hosts.count else 0.0


def _measure_small_hosts(run: MeasuredRun, *, of_cores: bool) -> float:
    """Return the share of rejections, if every flavour in question exhausts a host's cores first, or else its memory."""
    ecs = run.scenario.ecs
    share = _measure_rejections(NO_STOCK, run)
    if not share or ecs.hosts.resources is not None:
        return 0.0
    host = ecs.hosts.resources_in(run.scenario.cluster)
    bytes_per_core = host.memory / (host.cpu * ecs.hosts.oversubscription)
    requested = set(run.tables.columns(InstanceRequested.kind)["cores"].tolist())
    flavours = [flavour for flavour in ecs.flavours.values() if flavour.cores in requested]
    lacks_cores = {flavour.memory < flavour.cores * bytes_per_core for flavour in flavours}
    return share if lacks_cores == {of_cores} else 0.0


_REJECTED = "of the VMs rejected"

LOAD_LIMITS = (
    Wait("VM quota", ("ecs.quota.instances",), lambda run: _measure_quota(of_cores=False, run=run), _REJECTED),
    Wait("vCPU quota", ("ecs.quota.cores",), lambda run: _measure_quota(of_cores=True, run=run), _REJECTED),
    Wait("Number of ECS hosts", ("ecs.hosts.count",), _measure_few_hosts, _REJECTED),
    Wait(
        "Cores of ECS hosts",
        ("cluster.machine.cores", "cluster.machines_per_rack"),
        partial(_measure_small_hosts, of_cores=True),
        _REJECTED,
    ),
    Wait(
        "Memory of ECS hosts",
        ("cluster.machine.memory", "cluster.machines_per_rack"),
        partial(_measure_small_hosts, of_cores=False),
        _REJECTED,
    ),
    Wait("Capacity of ECS hosts", ("cluster.machines_per_rack",), partial(_measure_rejections, NO_STOCK), _REJECTED),
)
