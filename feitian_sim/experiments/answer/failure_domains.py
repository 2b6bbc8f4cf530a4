"""Finds the racks or zones that the targets of a fault or an operation fill completely."""

from collections.abc import Iterable, Mapping, Set
from dataclasses import dataclass
from functools import cached_property

from feitian_sim.hardware.facts import RACK_UNKNOWN
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.names import split_names


@dataclass(frozen=True, slots=True, kw_only=True)
class WholeDomains:
    """Racks or zones, of which every member is a target."""

    #: ``rack`` or ``zone``.
    level: str
    names: tuple[str, ...]
    #: ``machines`` or ``racks``.
    members: str


class FailureDomains:
    """The racks and zones of a run, with the servers that join during it. The facts are read at the first need."""

    def __init__(self, run: Tables) -> None:
        self._run = run

    def find_whole(self, targets: Iterable[str]) -> WholeDomains | None:
        """Return the zones, or else the racks, that consist of exactly these targets; None for a single target."""
        chosen = set(targets)
        if len(chosen) < 2:
            return None
        if zones := _find_filled(self._zones, chosen):
            return WholeDomains(level="zone", names=zones, members="racks")
        racks = _find_filled(self._racks, chosen)
        if zones := _find_filled(self._zones, set(racks)):
            return WholeDomains(level="zone", names=zones, members="machines")
        if not racks or not set(racks).isdisjoint(self._run.read_column(RACK_UNKNOWN, "rack").tolist()):
            return None
        return WholeDomains(level="rack", names=racks, members="machines")

    @cached_property
    def _racks(self) -> dict[str, set[str]]:
        racks: dict[str, set[str]] = {}
        for kind in ("hardware.disk_use", "hardware.machine_switched_off"):
            for machine in self._run.read_column(kind, "machine").tolist():
                racks.setdefault(machine.partition("/")[0], set()).add(machine)
        return racks

    @cached_property
    def _zones(self) -> dict[str, set[str]]:
        racks = self._run.lookup("hardware.zone_installed", "zone", "racks")
        return {zone: set(split_names(names)) for zone, names in racks.items()}


def _find_filled(domains: Mapping[str, Set[str]], targets: Set[str]) -> tuple[str, ...]:
    """Return the domains whose members are all targets; none if a target is outside these domains."""
    filled = tuple(name for name, members in domains.items() if members <= targets)
    return filled if sum(len(domains[name]) for name in filled) == len(targets) else ()
