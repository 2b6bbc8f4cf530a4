"""What the rest of the platform knows about a kind of fault. Each fault class declares its own :class:`FaultTraits`.

Code that has a fault reads ``fault.traits``. Invariants, metrics and reports have only the kind's name, from a fact, and
call :func:`find_traits`. This module is in the kernel because some of that code is in layers below the faults.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from enum import Enum, Flag, auto


class DataEffect(Enum):
    """What a fault does to the data that is stored on its target. The rare-event durability methods read it."""

    #: The class does not say, so the fault may destroy data. The methods reject it.
    UNDECLARED = auto()
    #: It affects only CPUs, clocks, single messages or writes in progress.
    NONE = auto()
    #: It destroys nothing, but may delay repairs. Only the simulation of years models the delay.
    DELAY = auto()
    #: It destroys nothing, but may delay repairs. No durability method models the delay.
    UNMODELLED_DELAY = auto()
    #: All data on the target is unavailable while the fault lasts.
    OUTAGE = auto()
    #: It silently damages ``damaged_pieces`` replicas or fragments on a disk.
    DAMAGE = auto()
    #: It destroys all data on the target.
    LOSS = auto()
    #: It may destroy data in any other way. The methods reject it.
    UNMODELLED_LOSS = auto()


class Batched(Flag):
    """The batched models in which a fault has its effect. They have no messages, and few processes."""

    NONE = 0
    PANGU = auto()
    #: Batched Fuxi, with or without Pangu.
    FUXI = auto()
    #: Batched Fuxi, only if its jobs have data in Pangu.
    FUXI_ON_PANGU = auto()


@dataclass(frozen=True, slots=True, kw_only=True)
class FaultTraits:
    """The properties of a kind of fault. The defaults describe a fault about which nothing is known."""

    data_effect: DataEffect = DataEffect.UNDECLARED
    #: With ``DataEffect.DAMAGE``: how many pieces one injection damages.
    damaged_pieces: int = 1
    #: Whether the master of the file system counts the replicas on a target as lost and has them copied again. The
    #: estimate of a run's cost reads it.
    loses_replicas: bool = False
    #: Whether a target stops answering although it keeps its data and memory. Warnings about spare domains read it.
    isolates: bool = False
    #: Whether it affects one machine, and no message between two others. It then excuses no lost message in a check.
    is_local: bool = False
    #: Whether it is planned work of an operator, for which no alarm is expected.
    is_planned: bool = False
    #: Whether it is instantaneous although its end, a replacement, comes later. Without that end, plots show an instant.
    is_momentary: bool = False
    #: Whether the hardware's own facts report its effect, so that the console need not mark its target.
    is_reported_by_hardware: bool = False
    #: All other kinds whose effect it always has: the machines of a rack without power have crashed. An alarm rule that
    #: detects one of those kinds is expected to detect this kind too.
    includes: tuple[str, ...] = ()
    #: The batched models that can run it. The others reject it.
    batched: Batched = Batched.NONE


_BUILT_IN: dict[str, FaultTraits] = {}


def register_traits(traits_by_kind: Mapping[str, FaultTraits]) -> None:
    """Record the traits of the built-in kinds. ``faults/config.py`` calls this when it is imported."""
    _BUILT_IN.update(traits_by_kind)


def get_built_in_traits() -> Mapping[str, FaultTraits]:
    """Return the traits of each built-in kind. Raises RuntimeError if the faults have not been imported."""
    if not _BUILT_IN:
        raise RuntimeError("no kind of fault is registered: import feitian_sim.faults.config first")
    return _BUILT_IN


def find_traits(kind: str) -> FaultTraits:
    """Return the traits of the built-in kind with this name, or the defaults for any other name."""
    return get_built_in_traits().get(kind, FaultTraits())


def list_batched_kinds(models: Batched) -> tuple[str, ...]:
    """Return the built-in kinds that have their effect in any of these batched models."""
    return tuple(kind for kind, traits in get_built_in_traits().items() if traits.batched & models)
