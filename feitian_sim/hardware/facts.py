"""Facts of machines, disks and power: what really happened to the hardware, whether a process noticed it or not."""

from feitian_sim.kernel import Fact, fact


@fact("hardware.machine_crashed")
class MachineCrashed(Fact):
    """A machine went down with all processes on it."""

    machine: str
    cause: str


@fact("hardware.machine_restarted")
class MachineRestarted(Fact):
    """A machine came up again; its processes boot."""

    machine: str


@fact("hardware.machine_switched_off")
class MachineSwitchedOff(Fact):
    """An operator took a machine out of service, whether up or down: it was not added yet, or will be removed."""

    machine: str
    reason: str


@fact("hardware.machine_switched_on")
class MachineSwitchedOn(Fact):
    """An operator put a machine into service; its processes boot."""

    machine: str


@fact("hardware.clock_changed")
class ClockChanged(Fact):
    """A machine's monotonic clock jumped forwards, and goes at another rate from now on."""

    machine: str
    #: Parts per billion of simulated time.
    rate_ppb: int
    jump_ns: int


@fact("hardware.out_of_memory")
class OutOfMemory(Fact):
    """A machine's memory was full, and its operating system killed the largest process.

    ``role``: that of the process, or of the daemon under which it ran.
    """

    machine: str
    role: str
    held_bytes: int


@fact("hardware.rack_power_lost")
class RackPowerLost(Fact):
    """A rack lost its power."""

    rack: str


@fact("hardware.rack_power_restored")
class RackPowerRestored(Fact):
    """A rack has power again."""

    rack: str


@fact("hardware.switch_lost")
class SwitchLost(Fact):
    """A switch went down with all its links."""

    switch: str


@fact("hardware.switch_restored")
class SwitchRestored(Fact):
    """A switch passes traffic again."""

    switch: str


@fact("hardware.frame_dropped", canonical=False, detail=True)
class FrameDropped(Fact):
    """A machine dropped a network frame because of a bad ``checksum`` or a duplicate ``sequence`` number."""

    source: str
    target: str
    reason: str


@fact("hardware.disk_failed")
class DiskFailed(Fact):
    """A disk failed permanently and lost all its data."""

    disk: str
    machine: str
    rack: str
    cause: str


@fact("hardware.disk_replaced")
class DiskReplaced(Fact):
    """A new, empty disk replaced a failed one."""

    disk: str


@fact("hardware.disk_damaged")
class DiskDamaged(Fact):
    """Data stored on a disk was damaged; no process has noticed it yet.

    ``damage`` is ``rot``, ``sector-error``, ``lost-write``, ``misdirect``, ``stale-read`` or ``wiped``.
    """

    disk: str
    damage: str
    what: str


@fact("hardware.io_failed")
class IoFailed(Fact):
    """A read, write or sync of a disk failed with an error; the process that issued it stopped."""

    disk: str
    what: str
    process: str


@fact("hardware.disk_use", canonical=False)
class DiskUse(Fact):
    """A sample of how full the working disks of a machine in service are."""

    machine: str
    used_bytes: int
    capacity_bytes: int


@fact("hardware.machine_installed", canonical=False)
class MachineInstalled(Fact):
    """The hardware of an installed server, emitted if the scenario names kinds of machines.

    ``label``: the server's name in the machine list from which it was read.
    """

    machine: str
    machine_kind: str
    label: str
    cores: int
    memory_bytes: int
    gpus: int
    disks: int
    disk_bytes: int
    nic_bytes_per_s: float


@fact("hardware.zone_installed", canonical=False)
class ZoneInstalled(Fact):
    """A zone, its racks, and the price in US dollars of a gigabyte that leaves it.

    Spaces separate the racks. A name with a space is in double quotes.
    """

    zone: str
    racks: str
    transfer_gb_usd: float


#: The kind of :class:`RackUnknown`, with which a run has no value for a metric about racks.
RACK_UNKNOWN = "hardware.rack_unknown"


@fact(RACK_UNKNOWN, canonical=False)
class RackUnknown(Fact):
    """A rack only stands for the rack of its one machine, which the machine list leaves unknown."""

    rack: str


@fact("hardware.role_placed", canonical=False)
class RolePlaced(Fact):
    """The machines that run a role's daemon at the start of the run.

    Spaces separate the machines. A name with a space is in double quotes.
    """

    role: str
    machines: str


@fact("hardware.machine_use", canonical=False)
class MachineUse(Fact):
    """A sample of the resources that a server uses, for the servers that ``cluster.sample_machines`` names.

    ``hardware.machine_installed`` has its capacity. The columns ``*_seconds`` are integrals over time since the start, of
    the use capped at the capacity.
    """

    machine: str
    cores: float
    memory_bytes: int
    gpus: float
    disk_bytes: int
    disk_read_bytes_per_s: float
    disk_write_bytes_per_s: float
    nic_sent_bytes_per_s: float
    nic_received_bytes_per_s: float
    core_seconds: float
    memory_byte_seconds: float
    gpu_seconds: float


@fact("hardware.busiest", canonical=False)
class Busiest(Fact):
    """The busiest resource of one type, and its utilisation after the warm-up; emitted at the end of a run.

    If MSER-5 then finds a longer warm-up, it is emitted again: the last fact of a type counts.
    """

    resource_type: str
    resource: str
    busy_ratio: float
    #: The mean of all resources of the type.
    mean_ratio: float


@fact("hardware.setup_traffic", canonical=False)
class SetupTraffic(Fact):
    """The bytes that the links of one class had carried when a service had loaded the scenario's initial data."""

    link_class: str
    bytes: int


@fact("hardware.metered", canonical=False)
class Metered(Fact):
    """The total of a meter over the same time as ``hardware.busiest``: seconds, or a count if its name says so.

    A meter is a type of resource, a kind of work of the disks, or a wait of requests.
    """

    meter: str
    total: float


@fact("hardware.traffic", canonical=False)
class Traffic(Fact):
    """A sample of the total bytes that all links of one class have carried since the start."""

    link_class: str
    bytes: int


@fact("hardware.transferred", canonical=False)
class Transferred(Fact):
    """A sample of the bytes that transfers have moved for one purpose so far, unfinished and failed ones included.

    Pangu's purposes are ``repair`` and ``move``, the bytes written for them, and ``repair-read``. Fuxi's are
    ``job-input``, ``job-shuffle`` and ``job-output``, without replicas or parity. Samples may be omitted while the total
    is 0. The explicit model also emits Pangu's totals when copies start and end, and all when a fault starts or ends.
    """

    purpose: str
    bytes: int


@fact("hardware.energy", canonical=False)
class EnergyUsed(Fact):
    """A sample of the energy used so far by one ``part``: ``machines``, ``disks`` or ``switches``."""

    part: str
    joules: float


@fact("hardware.work_energy", canonical=False)
class WorkEnergy(Fact):
    """The energy of all computing for one purpose, such as an application of Fuxi; published at the end of a run."""

    work: str
    joules: float


@fact("hardware.process_started", canonical=False, detail=True)
class ProcessStarted(Fact):
    """A process started on a machine. ``version``: its software release; empty if none was ever installed."""

    machine: str
    role: str
    incarnation: int
    version: str = ""


@fact("hardware.process_ended", canonical=False, detail=True)
class ProcessEnded(Fact):
    """An incarnation of a machine's process died: it may send nothing from now on."""

    machine: str
    role: str
    incarnation: int


@fact("hardware.message_left", canonical=False, detail=True)
class MessageLeft(Fact):
    """A message was sent; ``notifies_loss``: whether the sender is notified if the message is lost."""

    number: int
    source: str
    target: str
    notifies_loss: bool


@fact("hardware.message_arrived", canonical=False, detail=True)
class MessageArrived(Fact):
    """The message was delivered at its target."""

    number: int


@fact("hardware.message_lost", canonical=False, detail=True)
class MessageLost(Fact):
    """The message was lost on its way."""

    number: int


@fact("hardware.disk_accessed", canonical=False, detail=True)
class DiskAccessed(Fact):
    """A disk has served a read or a transfer; includes the parameters of its model.

    ``channel``: the part of the disk that serves one request at a time. ``chunk``, ``offset_bytes``: where a read starts;
    -1 and 0 if that is not known. ``min_positioning_ns``: the best-case seek time, with a full queue.
    """

    channel: str
    is_read: bool
    is_bulk: bool
    chunk: int
    offset_bytes: int
    size_bytes: int
    start_ns: int
    end_ns: int
    min_positioning_ns: int
    bytes_per_s: float
    #: The largest request that is no bulk transfer.
    piece_bytes: int


@fact("hardware.link_crossed", canonical=False, detail=True)
class LinkCrossed(Fact):
    """A bulk transfer has delivered all its bytes over a network link whose nominal capacity is ``bytes_per_s``."""

    link: str
    size_bytes: int
    start_ns: int
    bytes_per_s: float
