"""The state of every server at the worst moment of a run, for the grid of racks on the page."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import numpy as np

from feitian_sim.report.data.machine_views import DOWN, OFF, STATES, Category, Changes, trace_states
from feitian_sim.report.data.stored_run import StoredRun


@dataclass(frozen=True, slots=True, kw_only=True)
class ClusterSnapshot:
    """The servers of run 0 at one time."""

    #: None if no fault has affected a server. The states are then those at the end.
    time_s: float | None
    #: By the name of the rack, and then by the name of the server in it.
    racks: Mapping[str, Mapping[str, Category]]
    run_count: int = 1


def read_worst_moment(folder: Path) -> ClusterSnapshot | None:
    """Return the servers when most are down; None if the run lists none. Raises EnvironmentFailure if it is damaged."""
    run = StoredRun(folder)
    if not run.servers:
        return None
    # The machines of clients follow the servers.
    all_changes = trace_states(run)
    is_server = all_changes.places < len(run.servers)
    changes = Changes(all_changes.places[is_server], all_changes.times_s[is_server], all_changes.values[is_server])
    time_s = find_worst_time(changes)
    is_past = changes.times_s <= (run.duration_s if time_s is None else time_s)
    state_by_place = dict(zip(changes.places[is_past].tolist(), changes.values[is_past].tolist(), strict=True))
    racks: dict[str, dict[str, Category]] = {}
    for place, server in enumerate(run.servers):
        rack, _, name = server.partition("/")
        racks.setdefault(rack, {})[name] = STATES[state_by_place[place]]
    return ClusterSnapshot(time_s=time_s, racks=racks, run_count=run.results.runs)


def find_worst_time(changes: Changes) -> float | None:
    """Return the first time with most machines down and, among such times, most that are affected by any fault.

    Returns None if no machine is ever affected. A machine that is out of service is not affected.
    """
    is_affected = (changes.values != 0) & (changes.values != OFF)
    if not is_affected.any():
        return None
    # One machine that is down outweighs all that are otherwise affected.
    weights = is_affected + (changes.values == DOWN) * len(changes.places)
    is_first = np.diff(changes.places, prepend=-1) != 0
    steps = np.where(is_first, weights, np.diff(weights, prepend=0))
    times_s, time_indices = np.unique(changes.times_s, return_inverse=True)
    return float(times_s[np.bincount(time_indices, steps).cumsum().argmax()])
