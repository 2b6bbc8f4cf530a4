"""Collects the invariants of a run: the general ones, and those that each subsystem declares.

If one fact violates several invariants, the first is reported. Safety comes before liveness, and within each, lower
layers come before the layers that depend on them.
"""

from collections.abc import Collection, Iterable

from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.determinism_guard import DeterminismGuard
from feitian_sim.checking.invariant import Invariant
from feitian_sim.checking.simulation import (
    EventsStayInBudget,
    EverythingEnds,
    NoEffectsAfterCrash,
    TimeAdvances,
    TimeNeverGoesBack,
)
from feitian_sim.hardware.invariants import create_invariants as hardware_invariants
from feitian_sim.kuafu.invariants import create_invariants as kuafu_invariants
from feitian_sim.replog.invariants import create_invariants as replog_invariants
from feitian_sim.runtime.invariants import create_invariants as runtime_invariants
from feitian_sim.runtime.subsystem import Subsystem, resolve_reference
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.workloads.invalid_requests.invariants import create_invariants as request_invariants
lazy from feitian_sim.operations.invariants import create_invariants as operation_invariants

#: The subsystems whose invariants come first. The others follow in the order of the table of subsystems.
_FIRST = ("nuwa", "zhongkui", "pangu", "fuxi", "shennong", "dayu")


def select_invariants(
    config: CheckConfig, parts: Collection[str], subsystems: Iterable[Subsystem] = SUBSYSTEMS
) -> list[Invariant]:
    """Return the invariants for a scenario's ``parts``: its subsystems, features and workload kinds."""
    all_invariants = _create_invariants(config, subsystems)
    return [
        invariant for invariant in all_invariants if not invariant.needs or any(part in parts for part in invariant.needs)
    ]


def list_invariants(subsystems: Iterable[Subsystem] = SUBSYSTEMS) -> list[Invariant]:
    """One instance of every invariant, liveness included."""
    return _create_invariants(CheckConfig.model_validate({"liveness": {"after": "1s", "core": ["r0/m0"]}}), subsystems)


def list_invariant_ids() -> tuple[str, ...]:
    """The ids of the built-in invariants."""
    return tuple(invariant.id for invariant in list_invariants())


def list_ids_and_names(invariants: Iterable[Invariant]) -> tuple[str, ...]:
    """Every string by which a user may refer to one of these invariants."""
    return tuple(key for invariant in invariants for key in (invariant.id, invariant.name))


def list_safety_invariants(subsystems: Iterable[Subsystem]) -> list[Invariant]:
    """Return the safety invariants, which must hold even while faults are active."""
    return [invariant for invariant in _create_invariants(CheckConfig(), subsystems) if invariant.when != "liveness"]


def _create_invariants(config: CheckConfig, subsystems: Iterable[Subsystem]) -> list[Invariant]:
    context = InvariantContext(config)
    ordered = sorted(subsystems, key=lambda system: _FIRST.index(system.name) if system.name in _FIRST else len(_FIRST))
    # Shared state subscribes before its users.
    found: list[Invariant] = [] if context.core is None else [context.recoverable, context.core]
    found += [TimeNeverGoesBack(), TimeAdvances(), NoEffectsAfterCrash(), EverythingEnds(), DeterminismGuard()]
    found.append(EventsStayInBudget("events" in config.limits))
    for create in (
        kuafu_invariants,
        hardware_invariants,
        replog_invariants,
        runtime_invariants,
        *(resolve_reference(system.invariants) for system in ordered),
        request_invariants,
        operation_invariants,
    ):
        found += create(context)
    return sorted(found, key=lambda invariant: invariant.when == "liveness")
