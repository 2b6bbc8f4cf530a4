"""The records of the FuxiMaster's hard (durable) state, which a new FuxiMaster reads before any report.

They hold the descriptions of submitted applications, the outcomes of ended applications, and the disabled machines. They
hold nothing that changes while an application runs (VLDB 2014, sec. 4.3.1).
"""

from dataclasses import dataclass
from typing import Any

from feitian_sim.fuxi.messages import Kind


@dataclass(frozen=True, slots=True)
class AppRecord:
    """An application that was submitted. ``number`` counts submissions."""

    number: int
    app: str
    kind: Kind
    user: str
    group: str
    description: Any
    size_bytes: int
    submitted_ns: int


@dataclass(frozen=True, slots=True)
class EndRecord:
    """An application has ended; ``number`` is that of its :class:`AppRecord`."""

    number: int
    app: str
    ok: bool
    reason: str
    #: The directories from which a failed job's output is removed. None: it writes nothing to Pangu.
    rollback: tuple[str, ...] | None = None


@dataclass(frozen=True, slots=True)
class DisabledRecord:
    """The list of all disabled machines, as (name, time disabled, reason)."""

    machines: tuple[tuple[str, int, str], ...]
    #: The tokens of the latest commands of operators, and of requests to stop an unknown application.
    tokens: tuple[str, ...] = ()


HardRecord = AppRecord | EndRecord | DisabledRecord


@dataclass(frozen=True, slots=True)
class Recovered:
    """The durable state that a new FuxiMaster reads: unfinished applications, outcomes, disabled machines.

    ``numbers``: the number of submissions so far.
    """

    numbers: int = 0
    apps: tuple[AppRecord, ...] = ()
    ended: tuple[tuple[str, bool, str], ...] = ()
    disabled: tuple[tuple[str, int, str], ...] = ()
    tokens: tuple[str, ...] = ()
    #: The name and the :attr:`EndRecord.rollback` of each ended job that has one.
    rollbacks: tuple[tuple[str, tuple[str, ...]], ...] = ()
