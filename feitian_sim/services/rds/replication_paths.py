"""Ground truth about the network path between each primary and its standby. It is for measurement only."""

from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.services.rds.facts import PrimaryLocated, ReplicationPathChanged, StandbyLocated


class ReplicationPaths:
    """Emits :class:`ReplicationPathChanged`. Both members may reach all other machines while their own path is cut."""

    def __init__(self, datacenter: DataCenter) -> None:
        self._datacenter = datacenter
        # By database: the hosts of its latest primary, and of that primary's standby.
        self._primaries: dict[str, Machine] = {}
        self._standbys: dict[str, Machine] = {}
        self._cut_databases: set[str] = set()
        datacenter.sim.facts.subscribe(PrimaryLocated, self._on_primary_located)
        datacenter.sim.facts.subscribe(StandbyLocated, self._on_standby_located)
        datacenter.on_change(lambda _: self._check_paths())

    def _on_primary_located(self, _: int, fact: PrimaryLocated) -> None:
        self._primaries[fact.database] = self._datacenter.machine(fact.host)
        self._standbys.pop(fact.database, None)
        self._check_paths()

    def _on_standby_located(self, _: int, fact: StandbyLocated) -> None:
        self._standbys[fact.database] = self._datacenter.machine(fact.host)
        self._check_paths()

    def _check_paths(self) -> None:
        for database, primary in self._primaries.items():
            standby = self._standbys.get(database)
            is_cut = standby is not None and not self._datacenter.network.can_exchange(primary, standby)
            if is_cut != (database in self._cut_databases):
                self._cut_databases ^= {database}
                self._datacenter.sim.emit(ReplicationPathChanged(database, is_cut))
