"""Immutable records of instances, disks and snapshots, which the ECS master stores in its log.

An update replaces the record that has the same id.
"""

from typing import Any, Literal

from feitian_sim.kernel import record

#: Device name of the disk from which an instance boots.
SYSTEM_DEVICE = "vda"

#: The desired state of an instance.
Goal = Literal["running", "stopped", "deleted"]


@record
class Instance:
    """The stored record of a VM. ``host`` is empty while unplaced; ``boot`` is the latest boot's number."""

    id: str
    user: str
    flavour: str
    cores: int
    memory_bytes: int
    image: str
    #: Its program and what the user gave it.
    program: str
    settings: Any
    #: (device, disk), the system disk first.
    disks: tuple[tuple[str, str], ...]
    goal: Goal
    host: str = ""
    boot: int = 0
    #: The group whose instances are kept apart, as the fields of a :class:`~.placement.PlacementGroup`; empty for none.
    group: tuple[Any, ...] = ()
    security_group: str = "default"
    #: The zone of its latest host, and so of its disks; None if they are regional.
    zone: int | None = None
    #: The only host on which it can run, because it keeps data on that host's disks; empty for any.
    pinned_to: str = ""
    #: The target of its migration, until it runs there or stays. After the switch it equals ``host``.
    moving_to: str = ""


@record
class Disk:
    """The record of a disk, whose content is a stack of ``files`` on top of immutable ``layers``.

    Later files override earlier files. All but the last file are being copied into a snapshot.
    """

    id: str
    user: str
    size_bytes: int
    layers: tuple[str, ...]
    files: tuple[str, ...]
    #: The instance that has it; empty if none has.
    instance: str = ""
    #: Whether it is deleted with its instance.
    is_system: bool = False


@record
class Snapshot:
    """Snapshot of a disk at one instant. It can be used when it is ``ready``."""

    id: str
    user: str
    disk: str
    size_bytes: int
    #: The layers that it has in common with its disk, and its own, once it is ready.
    layers: tuple[str, ...]
    is_ready: bool = False


@record
class DrainedHost:
    """A host that an operator has closed to instances, until it is returned to service."""

    id: str


@record
class UnusedFile:
    """The path of a file or layer that is to be deleted, unless a disk or snapshot references it."""

    id: str
    #: The disk whose host must close the file first; empty if none has it open.
    disk: str = ""


#: The kinds of records, in the order in which the log counts them.
KINDS: tuple[type[Any], ...] = (Instance, Disk, Snapshot, DrainedHost, UnusedFile)
