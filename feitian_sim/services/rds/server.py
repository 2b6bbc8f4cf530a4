"""Guest program that runs a database server in each RDS VM."""

from collections import defaultdict
from collections.abc import Callable, Mapping
from functools import partial

from feitian_sim.hardware import Machine
from feitian_sim.hardware.disk.disk import DiskRejected
from feitian_sim.kernel import Owner
from feitian_sim.services.common.startup import Latch
from feitian_sim.services.ecs.guest_process import GuestProcess, Incarnation
from feitian_sim.services.ecs.program import BlockDevice, RunningInstance
from feitian_sim.services.rds.facts import InstanceRejected, MemberPinned
from feitian_sim.services.rds.local_disk import LocalDisks
from feitian_sim.services.rds.member import Backups, Member, MemberSettings
from feitian_sim.services.rds.ports import name_process
from feitian_sim.services.rds.warm_pages import WarmPages

ROLE = "rds.server"


class DatabaseProgram:
    """Guest program that runs a database server in an ECS instance (VM).

    A VM's settings hold the server's name, a key of ``members``. ``backups`` is None if the cluster has no OSS.
    """

    #: The type of resource as which the vCPUs of its VMs are metered.
    resource_type = "rds_vcpu"

    #: Not live-migrated, since clients have connections to its port: it hands over and is stopped.
    is_live = False

    def __init__(self, members: Mapping[str, MemberSettings], backups: Backups | None = None) -> None:
        self.settings = dict(members)
        self._backups = backups
        # The members that run, by VM process: two boots of an instance can overlap.
        self._members: dict[Owner, Member] = {}
        #: By database: opens when its first primary serves.
        self.served: defaultdict[str, Latch] = defaultdict(Latch)
        #: By database: what its buffer pools hold at the start.
        self.warm_pages = {member.database.name: WarmPages(member.database) for member in members.values()}
        self._local_disks: dict[str, LocalDisks] = {}

    def start(self, instance: RunningInstance) -> None:
        """See :class:`InstanceProgram`."""
        settings = self.settings[instance.settings]
        process = GuestProcess(instance, name_process(settings.name), partial(self._start_member, settings))
        process.holds = lambda: settings.database.storage.buffer
        process.start()

    def _start_member(self, settings: MemberSettings, incarnation: Incarnation) -> None:
        vm = incarnation.vm
        devices: Mapping[str, BlockDevice]
        has_lost_data = False
        database = settings.database
        if database.local_disk:
            is_replica = dict(database.members)[settings.name] == "replica"
            is_required = not is_replica and (not database.standby or database.on_standby_timeout == "wait")
            vm.sim.trace(MemberPinned, database.name, settings.name, vm.machine.name, is_replica, is_required)
            local_disks = self._local_disks.setdefault(settings.name, LocalDisks(settings.disks))
            try:
                devices = local_disks.open(incarnation)
            except DiskRejected as error:
                vm.sim.emit(InstanceRejected(settings.database.name, settings.name, str(error)))
                incarnation.owner.kill()
                return
            has_lost_data = local_disks.are_replacements
        else:
            devices = {device: vm.get_disk(device) for device in settings.disks}
        self._members[vm.owner] = Member(
            instance=incarnation,
            settings=settings,
            backups=self._backups,
            on_serving=lambda name: self.served[name].open(),
            warm=self.warm_pages[database.name].copy_pool,
            devices=devices,
            has_lost_data=has_lost_data,
        )
        incarnation.owner.on_death(lambda: self._members.pop(vm.owner, None))

    def prepare_stop(self, instance: RunningInstance, done: Callable[[], object]) -> None:
        """See :class:`InstanceProgram`."""
        member = self._members.get(instance.owner)
        if member is None:
            done()
        else:
            member.prepare_stop(done)

    # For others

    @property
    def members(self) -> list[Member]:
        """The database servers whose VMs run; if several boots of an instance run, only that of the last."""
        latest: dict[str, Member] = {}
        for member in self._members.values():
            # The process of a superseded boot may have restarted after that of the last boot.
            if member.name not in latest or member.boot > latest[member.name].boot:
                latest[member.name] = member
        return list(latest.values())

    def find_primary(self, database: str) -> Member | None:
        """The primary of a database, if it has one now."""
        members = self._members.values()
        return next((member for member in members if member.database.name == database and member.is_primary), None)

    def list_standbys(self, database: str) -> list[Member]:
        """The running standbys of a database."""
        return [member for member in self.members if member.database.name == database and member.is_standby]

    def list_replicas(self, database: str) -> list[Member]:
        """The running read replicas of a database."""
        return [member for member in self.members if member.database.name == database and member.is_replica]

    def on(self, machine: Machine) -> list[Member]:
        """Return the database servers that run on a machine."""
        return [member for member in self._members.values() if member.instance.machine is machine]

    def compute_max_lag_ns(self, machine: Machine) -> int:
        """Return the largest replication lag among the followers on a machine; 0 if it hosts none."""
        return max([member.lag_ns or 0 for member in self.on(machine)], default=0)

    def count_unreplicated(self, machine: Machine) -> int:
        """Count the primaries on a machine that acknowledge commits without their configured standby."""
        return len([member for member in self.on(machine) if member.is_unreplicated])
