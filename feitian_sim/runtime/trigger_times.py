"""The facts with which triggers start. Metrics read the times here, because they lie below the list of triggers."""

from collections.abc import Mapping

import numpy as np

from feitian_sim.kernel.measures.columns import select
from feitian_sim.kernel.measures.metric import Column, Tables

FAULT_STARTED = "faults.started"
#: The facts with which a fault starts and ends.
FAULT_CHANGES = (FAULT_STARTED, "faults.ended")
OPERATION_REQUESTED = "operations.requested"
ROLLOUT_STARTED = "dayu.rollout_started"
ROLLOUT_REJECTED = "dayu.rollout_rejected"
RELEASE_STARTED = "ace.release_started"
CROWD = "workloads.crowd"
_KINDS = (FAULT_STARTED, OPERATION_REQUESTED, ROLLOUT_STARTED, ROLLOUT_REJECTED, RELEASE_STARTED, CROWD)


def read_trigger_facts(tables: Tables, kind: str) -> Mapping[str, Column]:
    """Return the facts of a kind that start a trigger before the end of the run, each with its ``start_s``."""
    facts = tables.columns(kind)
    if not facts:
        return {}
    start_s = facts["start_s" if kind == CROWD else "time_s"]
    is_trigger = start_s < tables.duration_s
    if kind == ROLLOUT_STARTED:
        # The first deployment of the platform changes no version.
        is_trigger &= facts["versions"] != ""
    return select({**facts, "start_s": start_s}, is_trigger)


def list_trigger_starts_s(tables: Tables) -> list[float]:
    """Return the distinct times at which triggers start, in ascending order."""
    parts = [read_trigger_facts(tables, kind).get("start_s", np.zeros(0)) for kind in _KINDS]
    starts_s: list[float] = np.unique(np.concatenate(parts)).tolist()
    return starts_s
