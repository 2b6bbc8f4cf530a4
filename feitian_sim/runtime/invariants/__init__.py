"""Invariants that hold for the servers of every subsystem."""

from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant
from feitian_sim.runtime.invariants.commands import CommandsKeepTheirOrder, RequestsTakeEffectOnce
from feitian_sim.runtime.invariants.healing import CostReturns, HealthReturns
from feitian_sim.runtime.invariants.registrations import LeadersServe, NamesLeadToServers, NodesComeBack, WorkersRegister
from feitian_sim.runtime.invariants.renewals import CapabilitiesAreRenewed, KeyUpdatesArrive, LeasesAreRenewed


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """Return the invariants of commands, elections, registrations and renewals, ordered with causes before effects."""
    if context.core is None:
        return [CommandsKeepTheirOrder(), RequestsTakeEffectOnce()]
    return [
        CommandsKeepTheirOrder(),
        RequestsTakeEffectOnce(),
        LeadersServe(context.core),
        NamesLeadToServers(context.core),
        WorkersRegister(context.core),
        CapabilitiesAreRenewed(context.core),
        KeyUpdatesArrive(context.core),
        LeasesAreRenewed(context.core),
        NodesComeBack(context.core),
        HealthReturns(context.core),
        CostReturns(context.core, dict(context.config.limits.items())),
    ]
