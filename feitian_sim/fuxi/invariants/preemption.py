"""Invariants of preemption: the order of the victims, and that each is needed (FX3, FX28)."""

from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.fuxi.invariants.resources import parse_vector

if TYPE_CHECKING:
    from feitian_sim.fuxi.trace_facts import Displaced

_REMEDY = "a process must be preempted: add jobs of two priorities that need more than the cluster has"


class LowestPriorityIsPreempted(Invariant):
    """FX3: no process is preempted if lower priorities of its group on its machine could take its place; nor is a master.

    They can if together they free as much. For another group's minimum only a process of the same size can, since more
    might take the victim's group below its own.
    """

    id = "FX3"
    name = "fuxi.preemption-order"
    needs = ("fuxi",)
    exercised_by = ("fuxi-groups",)
    claim = "no process is preempted while lower priorities of its group could take its place; masters never are"
    remedy = _REMEDY

    @on("fuxi.displaced")
    def _on_displaced(self, now_ns: int, fact: Displaced) -> None:
        self.evaluated += 1
        if fact.unit == 0:
            self.violate(now_ns, f"the master of {fact.app} on {fact.machine} was preempted")
        missing = list(parse_vector(fact.vector))
        lower = []
        for entry in fact.spared.split():
            name, priority, count, vector = entry.rsplit(":", 3)
            if int(priority) < fact.priority and (fact.reason != "quota" or vector == fact.vector):
                lower.append(f"{name} of priority {priority}")
                missing = [left - int(count) * amount for left, amount in zip(missing, parse_vector(vector), strict=True)]
        if lower and max(missing) <= 0:
            text = f"{fact.app}/{fact.unit} of priority {fact.priority} was preempted on {fact.machine} ({fact.reason})"
            self.violate(now_ns, f"{text} in place of {', '.join(lower)}")


class PreemptionsAreNeeded(Invariant):
    """FX28: if any preempted process or gang continued, a request would lose room or quota that is claimed for it."""

    id = "FX28"
    name = "fuxi.preemption-needed"
    needs = ("fuxi",)
    exercised_by = ("fuxi-groups",)
    claim = "each preempted process or gang frees room or quota that a waiting request has claimed and needs"
    remedy = _REMEDY

    @on("fuxi.displaced")
    def _on_displaced(self, now_ns: int, fact: Displaced) -> None:
        self.evaluated += 1
        for entry in fact.limits.split():
            for freed, claimed, left in zip(*map(parse_vector, entry.split(":")), strict=True):
                if freed and claimed and left < freed:
                    return
        text = f"{fact.app}/{fact.unit} was preempted on {fact.machine} ({fact.reason})"
        self.violate(now_ns, f"{text}, but no request needs what it frees")
