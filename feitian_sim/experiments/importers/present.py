"""What a dump says about its cluster at the moment it was taken. The scenario describes that cluster once healed."""

from dataclasses import dataclass

from feitian_sim.kernel.number_format import format_quantity, pluralize

#: A share of the data that is too small to report. Metadata and rounding cause such differences.
NEGLIGIBLE_RATIO = 0.01


@dataclass(frozen=True, kw_only=True)
class OtherDisks:
    """A set of disks that the import does not cover."""

    #: Such as ``6 disks of class ssd (pool fast)``.
    description: str
    #: None if the dump does not give it.
    fill_ratio: float | None
    #: The options with which the same files give these disks; empty if there are none, for the reason ``obstacle``.
    options: tuple[str, ...] = ()
    obstacle: str = ""


@dataclass(frozen=True, kw_only=True)
class DataAmount:
    """What is known about the amount of data in a dump. By default, the dump gives it and lacks no copy."""

    sentences: tuple[str, ...] = ()
    is_lower_bound: bool = False
    #: Whether the used bytes show that copies are missing.
    lacks_copies: bool = False


@dataclass(frozen=True, kw_only=True)
class PresentState:
    """The sentences on a cluster's state. All texts may contain untrusted names."""

    #: What the import covers, such as ``pool data``.
    subject: str
    #: The first line: the subject, its hardware, and what is down.
    headline: str
    details: tuple[str, ...]
    #: False if redundancy is missing, or may be because hardware is down.
    is_healed: bool
    #: False if the scenario's amount of data may differ from that of the healed cluster.
    has_real_amount: bool = True
    other_disks: tuple[OtherDisks, ...] = ()

    def describe_start(self) -> str:
        """Return the state for which the scenario's results hold; empty if that is the present one."""
        if self.has_real_amount and self.is_healed:
            return ""
        state = "once healed" if self.has_real_amount else "with full redundancy and the scenario's data"
        return f"Results hold for {self.subject} {state}. Until then, a further loss can do more harm."


def describe_count(count: int, noun: str, state: str) -> str:
    """Return a clause such as ``no disk is down``, ``1 disk is down`` or ``2 disks are down``."""
    if not count:
        return f"no {noun} is {state}"
    return f"{pluralize(count, noun)} {'is' if count == 1 else 'are'} {state}"


def describe_fill(fill_ratio: float | None) -> str:
    """Return a phrase such as ``70 % full``."""
    return "fill unknown" if fill_ratio is None else f"{format_quantity(round(fill_ratio, 3), 'ratio')} full"
