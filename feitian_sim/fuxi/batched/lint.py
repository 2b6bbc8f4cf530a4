"""Checks of ``fuxi.model``: what the batched model leaves out, and when it would save much time."""

from collections.abc import Collection, Iterator, Sequence
from typing import Any

from feitian_sim.fuxi.batched.limits import REMEDY
from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.loads.config import FuxiTraceLoad
from feitian_sim.fuxi.ports import JOB_KINDS, TUBO_ROLE
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.fault_traits import Batched, list_batched_kinds
from feitian_sim.kernel.problem import Problem
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.runtime.lint import KeyPath, LintContext
from feitian_sim.workloads.custom import is_controller
from feitian_sim.workloads.traces.reading import estimate_instances

#: The keys of ``fuxi`` that are about messages, processes or the FuxiMaster's failover.
IGNORED_KEYS = (
    "session rebuild message admission grace call retry watch watch_margin drain spread unpack services disable "
    "probe_timeout heartbeat.elide tubo.watch_every tubo.memory_slack tubo.allocation_timeout tubo.launch_timeout "
    "jobs.decision_cost jobs.batch jobs.adopt_timeout jobs.shuffle.bundle_above jobs.shuffle.window"
)
#: The keys that it reads only beside Pangu.
DATA_KEYS = (
    "schedule.machine_wait schedule.rack_wait jobs.locality jobs.shuffle.fetches jobs.shuffle.retry "
    "jobs.shuffle.attempts jobs.shuffle.page_cache jobs.shuffle.read_ahead"
)
#: CPU seconds of the explicit model for a job and for an instance, measured on SWF and Alibaba traces.
_PER_JOB_S = 10e-3
_PER_INSTANCE_S = 0.3e-3
_SLOW_S = 120


def list_omitted(scenario: LintContext) -> Iterator[tuple[KeyPath, str]]:
    """Yield the parts of a scenario that the batched model does not have."""
    yield from _list_omitted_sections(scenario)
    loads, faults, operations = (
        [item for _, item in scenario.list_items(key)] for key in ("load", "faults", "operations")
    )
    yield from list_omitted_items(loads, faults, operations, scenario.get_sections())


def _list_neighbors(*, has_shennong: bool) -> tuple[str, ...]:
    """Return the subsystems that can run beside the batched model."""
    return ("pangu", "shennong", "nuwa", "zhongkui") if has_shennong else ("pangu",)


def _list_omitted_sections(scenario: LintContext) -> Iterator[tuple[KeyPath, str]]:
    written = scenario.source.data
    others = _list_neighbors(has_shennong=written.get("shennong") is not None)
    for name in scenario.get_sections():
        if name not in ("fuxi", *others) and written.get(name) is not None:
            yield (name,), f"runs only beside pangu and shennong, not {name}"
    if written.get("check") is not None:
        yield ("check",), "has no messages to check"


def list_omitted_items(
    loads: Sequence[Any], faults: Sequence[Any], operations: Sequence[Any], sections: Collection[str]
) -> Iterator[tuple[KeyPath, str]]:
    """Yield the items that the batched model cannot run beside the subsystems ``sections``, each with the reason."""
    others = _list_neighbors(has_shennong="shennong" in sections)
    kinds = list_batched_kinds(Batched.FUXI | Batched.FUXI_ON_PANGU if "pangu" in sections else Batched.FUXI)
    for index in range(len(operations)):
        yield ("operations", index), "has no operations"
    for index, load in enumerate(loads):
        path = "load", index
        if is_controller(load):
            if getattr(load, "spares", None):
                yield (*path, "spares"), "has no operations, so a controller cannot add spares"
        elif load.kind not in (*JOB_KINDS, "read", "write"):
            yield path, f"has no services, and no load {load.kind} (it has {', '.join(JOB_KINDS)}, read and write)"
        elif getattr(load, "resubmit_after", None) is not None:
            yield (*path, "resubmit_after"), "does not keep the outcomes of jobs"
    for index, fault in enumerate(faults):
        path = "faults", index
        target = getattr(fault, "target", None)
        role = getattr(target, "named_role", None) or TUBO_ROLE
        if fault.kind not in kinds:
            yield path, f"has no fault {fault.kind} (it has {', '.join(kinds)})"
        elif not role.startswith((TUBO_ROLE, *others)) or getattr(target, "busy", False):
            yield (*path, "target"), f"has no master failover, and no processes but {TUBO_ROLE} to aim a fault at"
        elif fault.when is not None and fault.when.message is not None:
            yield (*path, "when"), "has no messages"


def check_batched_support(scenario: LintContext) -> Iterator[Problem]:
    """Reject the sections that the batched model leaves out. A general rule applies :func:`list_omitted_items`."""
    fuxi = scenario.find_config(FuxiConfig)
    if fuxi is not None and fuxi.is_batched:
        for path, what in _list_omitted_sections(scenario):
            yield scenario.create_problem(path, f"Fuxi's batched model {what}: {REMEDY}")
        pangu = scenario.find_config(PanguConfig)
        if pangu is not None and pangu.model != "batched":
            message = f"Fuxi's batched model cannot use explicit Pangu: set pangu.model: batched, or {REMEDY}"
            yield scenario.create_problem(("pangu",), message, at_key=True)


def check_batched_would_be_faster(scenario: LintContext) -> Iterator[Problem]:
    """Warn if the explicit model would take minutes for a trace that the batched model can replay."""
    fuxi = scenario.find_config(FuxiConfig)
    has_pangu = scenario.find_config(PanguConfig) is not None
    if fuxi is None or fuxi.is_batched or has_pangu or any(True for _ in list_omitted(scenario)):
        return
    for path, load in scenario.list_items("load"):
        if not isinstance(load, FuxiTraceLoad):
            continue
        try:
            paths = [scenario.resolve_data_file(name) for name in load.file]
            end_ns = None if load.arrival or load.clients else round((scenario.duration - load.start) / load.time_scale)
            jobs, instances = estimate_instances(load.format, paths, load.selection, end_ns, _is_slow)
        except ScenarioError:
            continue
        if _is_slow(jobs, instances):
            yield scenario.create_problem(
                path,
                f"the explicit model takes over {_SLOW_S // 60} CPU minutes for the first {jobs:,} jobs of this trace "
                "alone, and the batched model 10 to 50 times less: set fuxi.model: batched",
            )


def _is_slow(jobs: int, instances: int) -> bool:
    return jobs * _PER_JOB_S + instances * _PER_INSTANCE_S > _SLOW_S
