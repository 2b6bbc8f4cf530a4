"""Checks of the loads of a scenario, before anything is built. Pure."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence
from difflib import get_close_matches
from pathlib import Path
from typing import Any

from feitian_sim.faults.attack.config import AttackLoad
from feitian_sim.fuxi.loads.config import FuxiJobsLoad, FuxiTraceLoad
from feitian_sim.fuxi.loads.job_templates import JobFile
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.data_files import find_data_file
from feitian_sim.operations.maintenance_config import MaintenanceLoad
from feitian_sim.pangu.loads.online_config import MixFile, OnlineLoad
from feitian_sim.runtime.subsystem import LoadKind
from feitian_sim.services.ecs.loads.packing_config import PackingLoad
from feitian_sim.workloads.config import KINDS, ClientLoad, MixLoad, RequestsLoad
from feitian_sim.workloads.history_config import FileHistoryLoad, NuwaHistoryLoad, unscripted
from feitian_sim.workloads.paced_config import Load
from feitian_sim.workloads.rpc.config import RpcLoad
from feitian_sim.workloads.traces import FORMATS, INSTANCE_FORMATS
from feitian_sim.workloads.wrong_requests.config import WrongRequestsLoad


def load_names(loads: Sequence[Any]) -> list[str]:
    """The name of each load: its own, or its kind, numbered from the second of a kind on."""
    names: list[str] = []
    for load in loads:
        kind = str(getattr(load, "kind", type(load).__name__))
        given = getattr(load, "name", None)
        if given:
            names.append(str(given))
            continue
        number = 1 + sum(1 for earlier in loads[: len(names)] if _unnamed(earlier) == kind)
        names.append(kind if number == 1 else f"{kind}-{number}")
    return names


def check_load(
    position: int,
    loads: Sequence[Any],
    cluster: ClusterConfig,
    subsystems: Collection[str],
    *,
    has_dataset: bool,
    more_kinds: Iterable[LoadKind] = (),
) -> list[str]:
    """The problems of load ``position`` of a scenario, each with its remedy.

    ``subsystems`` are those of the scenario. ``more_kinds`` are kinds of load beside those of the table.
    """
    load = loads[position]
    names = load_names(loads)
    problems = _name_problems(position, names)
    if isinstance(load, RequestsLoad):
        problems += _machine_problems(load.machine, cluster)
    needs = next((kind.needs for kind in (*KINDS, *more_kinds) if type(load) is kind.config), ())
    if isinstance(load, WrongRequestsLoad):
        needs = (load.service,)
    elif isinstance(load, MaintenanceLoad):
        needs = (load.role.partition(".")[0],)
    problems += [
        f"this load needs {name}: add the {name} section to the scenario" for name in needs if name not in subsystems
    ]
    if isinstance(load, NuwaHistoryLoad | FileHistoryLoad) and load.script is not None:
        problems += unscripted(load.script, load.clients, tuple(type(load.ratios).model_fields))
    if isinstance(load, RpcLoad):
        problems += _rpc_problems(load, cluster, "nuwa" in subsystems)
    if isinstance(load, AttackLoad):
        problems += _machine_problems(load.machine, cluster)
    if isinstance(load, ClientLoad):
        over = getattr(load, "over", None)
        if over is not None and _reads(load):
            problems += _over_problems(load, over, names, loads, has_dataset)
    return problems


def missing_files(load: Any, base_dir: Path | None, data_dirs: Sequence[Path]) -> list[str]:
    """A message for each data file of a load that is missing, with a description of the file where there is one."""
    wanted: list[tuple[str, str]] = []
    if isinstance(load, FuxiTraceLoad):
        wanted = [(name, f"It is {FORMATS[load.format].what_it_is}") for name in load.file]
    elif isinstance(load, FuxiJobsLoad):
        wanted = [(choice.job.file, "It describes a job") for choice in load.jobs if isinstance(choice.job, JobFile)]
    elif isinstance(load, OnlineLoad):
        wanted = [(load.mix.file, "")] if isinstance(load.mix, MixFile) else []
    elif isinstance(load, PackingLoad):
        wanted = [(load.file, f"It is {INSTANCE_FORMATS[load.format].what_it_is}")]
        wanted += [(load.hosts, "It lists the hosts")] if load.hosts is not None else []
    elif getattr(load, "file", None) is not None:
        wanted = [(load.file, "")]
    problems = []
    for name, about in wanted:
        try:
            find_data_file(name, base_dir, data_dirs, about)
        except ScenarioError as error:
            problems.append(str(error))
    return problems


def _unnamed(load: Any) -> str | None:
    return None if getattr(load, "name", None) else str(getattr(load, "kind", type(load).__name__))


def _name_problems(position: int, names: Sequence[str]) -> list[str]:
    if names[position] in names[:position]:
        return [f"another load is called {names[position]!r} already: give each its own name"]
    return []


def _machine_problems(machine: str, cluster: ClusterConfig) -> list[str]:
    known = [name for name, _ in cluster.inventory.named()]
    if machine in known:
        return []
    near = get_close_matches(machine, known, n=1)
    hint = f"; did you mean {near[0]}?" if near else ""
    return [f"there is no machine {machine!r}{hint} (machines: {known[0]} ... {known[-1]})"]


def _rpc_problems(load: RpcLoad, cluster: ClusterConfig, has_nuwa: bool) -> list[str]:
    problems = []
    if load.discovery is not None and not has_nuwa:
        problems.append("discovery finds servers through Nuwa: add the nuwa section to the scenario")
    for machine in (*(load.callers.machines or ()), *(load.servers.machines or ())):
        problems += _machine_problems(machine, cluster)
    callers = load.callers.machines or ("all",)
    servers = load.servers.machines or ("all",)
    if load.discovery is None and len({*callers, *servers}) == 1 and cluster.server_count == 1:
        problems.append("callers call servers of other machines: there is only one machine")
    return problems


def _reads(load: Load) -> bool:
    ratios = getattr(load, "ratios", None)
    return ratios is None or ratios.read > 0


def _over_problems(
    load: ClientLoad, over: str, names: Sequence[str], loads: Sequence[Any], has_dataset: bool
) -> list[str]:
    if over == "dataset":
        return [] if has_dataset else ["there is no dataset to read: add pangu.dataset, or say over: <name of a load>"]
    if over == "own":
        ratios = getattr(load, "ratios", None)
        writes = ratios is not None and ratios.write > 0
        return [] if writes else ["over: own needs a load that also writes: a mix with ratios.write above 0"]
    writers = [name for name, other in zip(names, loads, strict=True) if _writes(other)]
    if over in writers:
        return []
    return [f"no load called {over!r} writes files (over: dataset, own{''.join(', ' + name for name in writers)})"]


def _writes(load: Any) -> bool:
    if isinstance(load, MixLoad):
        return load.ratios.write > 0
    return getattr(load, "kind", "") in ("write", "append")
