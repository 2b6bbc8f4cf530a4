"""Where the requests for VMs spend their time, for the limit of a load."""

from __future__ import annotations

from functools import partial

from feitian_sim.kernel import SECOND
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


def _measure_boots(run: MeasuredRun) -> float:
    start_s = run.values.get("ecs.start_s.mean", 0.0)
    images = [load.image for load in run.scenario.load if getattr(load, "image", None) in run.scenario.ecs.images]
    if not start_s or not images:
        return 0.0
    return float(min(run.scenario.ecs.images[image].boot_cpu for image in images) / SECOND / start_s)


_REJECTED = "of the VMs rejected"

LOAD_LIMITS = (
    Wait("the quota of VMs", ("ecs.quota.instances",), lambda run: _measure_quota(of_cores=False, run=run), _REJECTED),
    Wait("the quota of cores", ("ecs.quota.cores",), lambda run: _measure_quota(of_cores=True, run=run), _REJECTED),
    Wait("room on hosts", ("ecs.hosts.count",), _measure_few_hosts, _REJECTED),
    Wait(
        "cores of hosts",
        ("cluster.machine.cores", "cluster.machines_per_rack"),
        partial(_measure_small_hosts, of_cores=True),
        _REJECTED,
    ),
    Wait(
        "memory of hosts",
        ("cluster.machine.memory", "cluster.machines_per_rack"),
        partial(_measure_small_hosts, of_cores=False),
        _REJECTED,
    ),
    Wait("room on hosts", ("cluster.machines_per_rack",), partial(_measure_rejections, NO_STOCK), _REJECTED),
    Wait("booting", ("ecs.images.boot_cpu",), _measure_boots, "of the start of a VM", is_contention=False),
)
