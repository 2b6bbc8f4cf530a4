"""Roster: the machines on which a role should currently run, as a process of the platform learns it.

A deployment system answers from its database (:mod:`feitian_sim.dayu.roster`). Without one, every process knows which
machines the operator has switched off.
"""

from collections.abc import Sequence
from typing import Protocol

from feitian_sim.hardware import DataCenter, Machine


class Roster(Protocol):
    """One process's view of the machines on which a role is not expected to run."""

    def list_idle_machines(self, role: str) -> Sequence[str]:
        """Return the machines where ``role`` is intentionally not running: out of service or not yet installed."""
        ...


class KnownRoster:
    """The roster of a platform without a deployment system."""

    def __init__(self, datacenter: DataCenter) -> None:
        self._machines = datacenter.machines

    def list_idle_machines(self, role: str) -> Sequence[str]:
        """See :class:`Roster`."""
        return [
            machine.name
            for machine in self._machines
            if machine.is_switched_off or (machine.is_bare and _missing(machine, role))
        ]


def _missing(machine: Machine, role: str) -> bool:
    return any(daemon.role == role and daemon.release is None for daemon in machine.daemons)
