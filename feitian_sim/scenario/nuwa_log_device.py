"""The device of Nuwa's log, where a scenario does not choose one.

A coordination service syncs every write, so its operators give it a fast device that it shares with no data.
"""

from typing import Any

from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.scenario.load_kinds import load_kinds
from feitian_sim.scenario.model import Scenario

#: The default of ``cluster.machine.disk`` in a cluster that only runs Nuwa.
COORDINATION_DISK = "ssd-1tb"


def needs_coordination_disk(data: dict[str, Any]) -> bool:
    """Return whether a scenario file, not yet validated, runs only Nuwa and its workloads, and describes no disk."""
    match data:
        case {"nuwa": dict(), "cluster": dict(cluster)} if data.get("pangu") is None and data.get("fuxi") is None:
            machine, loads = cluster.get("machine", {}), data.get("load", [])
        case _:
            return False
    if not isinstance(machine, dict) or not isinstance(loads, list) or cluster.keys() & {"machines", "machine_list"}:
        return False
    own_kinds = [kind.name for kind in load_kinds(()) if kind.needs == ("nuwa",)]
    has_own_loads = all(isinstance(load, dict) and load.get("kind") in own_kinds for load in loads)
    return has_own_loads and "disk" not in machine and not isinstance(machine.get("disks"), list)


def choose_log_device(config: NuwaConfig, scenario: Scenario) -> NuwaConfig:
    """Return ``config`` with a value of ``log.nvram``: by default, the log stays off the hard disks that hold data."""
    if config.log.nvram is not None:
        return config
    last_disks = [disk for kind in scenario.cluster.kinds for disk in kind.machine.disk_configs[-1:]]
    has_data = scenario.pangu is not None or scenario.fuxi is not None
    nvram = has_data and any(disk.has_slow_seeks for disk in last_disks)
    return config.model_copy(update={"log": config.log.model_copy(update={"nvram": nvram})})
