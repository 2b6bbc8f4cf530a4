"""Formats a causal chain as lines, showing long steps individually and summarizing consecutive short ones."""

from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from itertools import groupby, zip_longest
from typing import Any

from feitian_sim.faults.facts import FaultStarted
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.tracing.causes import (
    ANSWER,
    MESSAGE,
    NEEDS,
    NO_ANSWER,
    OPERATION,
    PROCESS,
    QUEUED,
    ROOT,
    START,
    STATE,
    TIMER,
    TRANSFER,
    WORK,
    Step,
)

#: A step is shown if it took at least this share of the whole; fewer, if there would be more lines than this.
_SHARE, _MAX_LINES = 0.02, 20
_MAX_NAMES = 3


@dataclass(frozen=True, slots=True)
class Hop:
    """One step of a causal chain, with the time since its cause and the text of the facts it emitted."""

    step: Step
    took_ns: int
    facts: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Line:
    """One line of a causal chain: ``count`` steps that took ``took_s`` in total and ended at ``time_s``."""

    time_s: float
    took_s: float
    what: str
    count: int = 1
    facts: tuple[str, ...] = field(default=())

    @property
    def texts(self) -> tuple[str, ...]:
        """The step's description, followed by the text of the facts that it emitted."""
        return (self.what, *self.facts)

    def dump(self) -> dict[str, Any]:
        """Return this line as a JSON-serializable dict."""
        return {
            "time_s": self.time_s,
            "took_s": self.took_s,
            "what": self.what,
            "count": self.count,
            "facts": list(self.facts),
        }


def build_hops(steps: Sequence[Step], facts: Callable[[int], tuple[str, ...]]) -> list[Hop]:
    """Convert the steps of a causal chain to hops, newest first; ``facts(step)`` formats a step's facts.

    A message that was queued at its receiver has two events, which are merged into one hop.
    """
    hops: list[Hop] = []
    for step, cause in zip_longest(steps, steps[1:]):
        # The answer that a caller missed may have come later.
        took_ns = 0 if cause is None else max(0, step.time_ns - cause.time_ns)
        if hops and hops[-1].step.label == step.label and step.label[0] in (MESSAGE, ANSWER):
            hops[-1] = replace(hops[-1], took_ns=hops[-1].took_ns + took_ns)
        else:
            hops.append(Hop(step, took_ns, facts(step.number)))
    return hops


def format_unfolded_chain(hops: Sequence[Hop]) -> list[Line]:
    """Format a causal chain with one line per step, collapsing nothing."""
    return [_format_hop(hop) for hop in hops]


def format_chain(hops: Sequence[Hop]) -> list[Line]:
    """Format a causal chain as lines, collapsing consecutive short steps into summary lines."""
    whole_ns = hops[0].step.time_ns - hops[-1].step.time_ns
    longest = sorted((hop.took_ns for hop in hops), reverse=True)
    enough_ns = max(1, int(whole_ns * _SHARE), *longest[_MAX_LINES : _MAX_LINES + 1])
    last = len(hops) - 1

    def is_shown(place: int) -> bool:
        hop = hops[place]
        if place in (0, last) or hop.took_ns >= enough_ns or hop.step.label[0] in (STATE, NO_ANSWER):
            return True
        # Facts at the instant of the fault itself are implied by its name.
        return bool(hop.facts) and hop.step.time_ns > hops[-1].step.time_ns

    lines: list[Line] = []
    for shown, places in groupby(range(len(hops)), key=is_shown):
        chosen = [hops[place] for place in places]
        lines += map(_format_hop, chosen) if shown else _summarize_short_steps(chosen)
    return list(_without_repetition(lines))


def _without_repetition(lines: Sequence[Line]) -> Iterator[Line]:
    """Merge consecutive identical lines, adding up their durations and counts."""
    for _, group in groupby(lines, key=lambda line: (line.what, line.facts)):
        same = list(group)
        took_s, count = sum(line.took_s for line in same), sum(line.count for line in same)
        yield replace(same[0], took_s=took_s, count=count)


def _summarize_short_steps(hops: Sequence[Hop]) -> list[Line]:
    """Summarize consecutive short steps in one line, or in none if they have no messages or transfers."""
    names = Counter(hop.step.label[1] for hop in hops if hop.step.label[0] == MESSAGE)
    moved = sum(hop.step.label[0] == TRANSFER for hop in hops)
    count = names.total() + moved
    if not count:
        return []
    kinds = [name if times == 1 else f"{name} ×{times}" for name, times in names.most_common(_MAX_NAMES)]
    more = ["..."] if len(names) > _MAX_NAMES else []
    what = "message" if count == 1 else f"{count} messages and transfers" if moved else f"{count} messages"
    took_ns = sum(hop.took_ns for hop in hops)
    return [Line(hops[0].step.time_ns / SECOND, took_ns / SECOND, f"{what}: {', '.join([*kinds, *more])}", count)]


def _format_hop(hop: Hop) -> Line:
    return Line(hop.step.time_ns / SECOND, hop.took_ns / SECOND, format_text(hop.step), 1, hop.facts)


def format_text(step: Step) -> str:
    """Format a step as text."""
    if step.number == START:
        return "start of the simulation"
    sort, *names = step.label
    if sort == QUEUED:
        sort, *names = names
    match sort:
        case _ if sort == MESSAGE:
            return f"{names[0]} from {_place(names[1])} reached {_place(names[2])}"
        case _ if sort == ANSWER:
            error = f" with an error ({names[3]})" if len(names) > 3 else ""
            return f"{_place(names[1])} answered {names[0]} of {_place(names[2])}{error}"
        case _ if sort == NO_ANSWER:
            return f"{_place(names[1])} got no answer to {names[0]} from {_place(names[2])} in time"
        case _ if sort == TRANSFER:
            return f"transfer from {names[0]} to {names[-1]}"
        case _ if sort == STATE:
            return f"because {names[0]}"
        case _ if sort == NEEDS:
            return f"went on when {names[0]} had changed"
        case _ if sort == OPERATION:
            return f"{names[1]} of {names[2] or names[0]} started"
        case _ if sort == ROOT and names[0] == FaultStarted.kind:
            return f"fault {names[1]}: {names[2]} of {names[3]}"
        case _ if sort in (TIMER, WORK, PROCESS):
            function = ".".join(names[0].rsplit(".", 2)[-2:])
            return f"{sort} {function}" + (f" of {names[1]}" if names[1] else "")
    return " ".join(step.label)


def _place(address: str) -> str:
    """The machine of an address."""
    return address.removeprefix("tcp://").rpartition(":")[0] or address
