"""Invariants of the security service."""

from feitian_sim.authority.invariants.authorization import (
    AllCallersAreVerified,
    EachVerdictIsRecorded,
    KeyRotationIsTransparent,
    NarrowedOnly,
    NothingWithoutRight,
)
from feitian_sim.authority.invariants.capabilities import PermissionsAreJustified, RejectionsAreJustified
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.invariant import Invariant


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of Zhongkui."""
    permissions = PermissionsAreJustified()
    return [
        NothingWithoutRight(),
        NarrowedOnly(),
        AllCallersAreVerified(),
        EachVerdictIsRecorded(),
        KeyRotationIsTransparent(),
        permissions,
        RejectionsAreJustified(permissions),
    ]
