"""Protocols that type the facts of higher layers, whose classes invariants must not import.

A protocol that only one module outside this package needs is defined in that module.
"""

from typing import Protocol


class DiskDamaged(Protocol):
    """``hardware.disk_damaged``."""

    disk: str
    damage: str
    what: str


class DiskFailed(Protocol):
    """``hardware.disk_failed``."""

    disk: str


class MachineCrashed(Protocol):
    """``hardware.machine_crashed``."""

    machine: str


class MachineRestarted(Protocol):
    """``hardware.machine_restarted``."""

    machine: str


class ProcessEnded(Protocol):
    """``hardware.process_ended``."""

    machine: str
    role: str
    incarnation: int


class ProcessStarted(Protocol):
    """``hardware.process_started``."""

    machine: str
    role: str


class Invoked(Protocol):
    """``history.invoked``."""

    service: str
    load: str
    client: str
    number: int
    key: str
    op: str
    argument: str


class Returned(Protocol):
    """``history.returned``."""

    load: str
    client: str
    number: int
    outcome: str
    result: str


class RpcRun(Protocol):
    """``kuafu.rpc_run``."""

    load: str
    number: int
    server: str
    repeatable: bool


class OperationRequested(Protocol):
    """``operations.requested``."""

    action: str
    machine: str


class DamageSurveyed(Protocol):
    """``pangu.damage_surveyed``."""

    chunks: str


class MasterReady(Protocol):
    """``pangu.master_ready``."""

    machine: str


class ReplicaExtended(Protocol):
    """``pangu.stored``."""

    server: str
    chunk: int
    version: int


class MemberBlank(Protocol):
    """``replog.member_blank``."""

    group: str
    member: int
    machine: str


class GroupBootstrapped(Protocol):
    """``replog.members``."""

    group: str
    count: int


class QuorumsDeclared(Protocol):
    """``replog.quorums``."""

    group: str
    members: str
    machines: str
    phase1: str
    phase2: str


class MembersChanged(Protocol):
    """``replog.members_changed``."""

    group: str
    slot: int
    members: str


class Inspected(Protocol):
    """``run.inspected``."""

    end_ns: int


class RoleStatus(Protocol):
    """``runtime.role_status``."""

    role: str
    placed: str
    installed: str
    running: str
    serving: str
    is_elected: bool
    leader: str
    is_quorum: bool
    is_pinned: bool


class MemberPinned(Protocol):
    """``rds.member_pinned``."""

    database: str
    member: str
    machine: str
    is_replica: bool
    is_required: bool


class PrimaryReady(Protocol):
    """``rds.primary_ready``."""

    database: str


class TakeoverRejected(Protocol):
    """``rds.takeover_rejected``."""

    database: str
    member: str
