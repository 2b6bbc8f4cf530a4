"""Adjusts a check for timeouts that exceed its recovery bound and would make the platform seem stalled."""

from __future__ import annotations

from operator import attrgetter

from feitian_sim.checking.config import CheckConfig
from feitian_sim.scenario import Scenario
from feitian_sim.scenario.invariants import ids_and_names, safety_invariants

#: The timeouts that a recovery waits for. The invariants of Nuwa allow for its sessions by themselves.
_KEYS = (
    "pangu.election.session",
    "pangu.heartbeat.timeout",
    "pangu.client.data_deadline",
    "pangu.lease",
    "pangu.repair.retry_after",
    "fuxi.session",
    "fuxi.rebuild",
    "fuxi.heartbeat.timeout",
    "fuxi.tubo.allocation_timeout",
)
#: A default of ``converge`` that is too short becomes this many times the longest timeout. Source: chosen; a recovery
#: waits for several timeouts in a row.
_MARGIN = 3


def fitted(scenario: Scenario, check: CheckConfig) -> tuple[CheckConfig, str]:
    """Return the check adjusted to the scenario's timeouts, and a note for the user (empty if it fits as written).

    The recovery deadline ``converge`` grows if ``extend_converge`` is set. A run too short for it is checked for safety
    only.
    """
    times_ns = {key: attrgetter(key)(scenario) for key in _KEYS if getattr(scenario, key.partition(".")[0]) is not None}
    slow = {key: time_ns for key, time_ns in times_ns.items() if time_ns >= check.converge}
    safety = ids_and_names(safety_invariants(scenario.subsystems))
    if not slow or (check.invariants is not None and all(name in safety for name in check.invariants)):
        return check, ""
    needed_ns = _MARGIN * max(slow.values())
    named = ", ".join(f"{key} {_seconds(time_ns)}" for key, time_ns in slow.items())
    reason = f"check.converge {_seconds(check.converge)} is not longer than {named}"
    if not check.extend_converge or check.invariants is not None:
        return check, f"{reason}: an invariant of recovery may fail for that reason alone"
    if check.faults_until + needed_ns < scenario.duration:
        return check.model_copy(update={"converge": needed_ns}), f"{reason}, so it is {_seconds(needed_ns)} here"
    return check.model_copy(update={"invariants": safety}), (
        f"recovery is NOT checked, only safety: {reason}. Shorten these as the example check/everything does, or make "
        f"duration longer than {_seconds(check.faults_until + needed_ns)}"
    )


def _seconds(time_ns: int) -> str:
    return f"{time_ns / 1e9:g}s"
