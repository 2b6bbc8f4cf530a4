"""Invariant FX2g: a quota group gets its guaranteed minimum back from the groups that borrowed it."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on
from feitian_sim.fuxi.invariants.resources import parse_vector
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.fuxi import trace_facts

Amounts = tuple[int, ...]


@dataclass(frozen=True, slots=True)
class _Group:
    """A quota group's accounting: resources it keeps, resources reserved for it, and its guaranteed minimum."""

    stays: Amounts
    claimed: Amounts
    minimum: Amounts

    @property
    def borrowed(self) -> Amounts:
        """The quota group's usage minus its minimum, per resource; a positive amount is borrowed."""
        return tuple(has - sure for has, sure in zip(self.stays, self.minimum, strict=True))

    def is_within_minimum(self, vector: Amounts) -> bool:
        """Return whether the quota group would stay within its guaranteed minimum if granted ``vector`` more."""
        places = zip(vector, self.stays, self.claimed, self.minimum, strict=True)
        return all(not more or has + kept + more <= sure for more, has, kept, sure in places)


class BorrowedQuotaIsReclaimed(Invariant):
    """FX2g: a quota group below its minimum reclaims borrowed resources within one adjustment interval.

    The FuxiMaster preempts the borrowers and reserves the freed resources. It must do so if the request fits on some
    machine, counting the borrowers' resources there and those that are free or being released, and if the borrowers would
    stay above their own minimum, counting their gangs whole. It may reclaim more than that, but never less.
    """

    id = "FX2g"
    name = "fuxi.quota-minimum-reclaimed"
    needs = ("fuxi-groups",)
    claim = "a request within the minimum of its quota group gets room at the next adjustment while other groups borrow"
    remedy = "give Fuxi quota groups with a minimum, and jobs of which one group borrows before another one asks"

    def __init__(self) -> None:
        super().__init__()
        self._epoch = 0
        self._preempts = False
        self._groups: dict[str, _Group] = {}
        self._coming: dict[str, Amounts] = {}
        self._held: dict[str, dict[str, trace_facts.GroupHolds]] = {}
        # Requests left waiting although borrowers could give back: application, unit, machine; now and one interval
        # before.
        self._left: dict[tuple[str, int, str], None] = {}
        self._left_before: dict[tuple[str, int, str], None] = {}

    @on("fuxi.adjusted")
    def _on_adjusted(self, now_ns: int, fact: trace_facts.Adjusted) -> None:
        self._left_before = self._left if fact.epoch == self._epoch else {}
        self._left = {}
        self._epoch, self._preempts = fact.epoch, fact.preempts
        self._groups, self._coming, self._held = {}, {}, {}

    @on("fuxi.group_status")
    def _on_group_status(self, now_ns: int, fact: trace_facts.GroupStatus) -> None:
        self._groups[fact.group] = _Group(
            parse_vector(fact.stays), parse_vector(fact.claimed), parse_vector(fact.minimum)
        )

    @on("fuxi.machine_free")
    def _on_machine_free(self, now_ns: int, fact: trace_facts.MachineFree) -> None:
        self._coming[fact.machine] = parse_vector(fact.coming)

    @on("fuxi.group_holds")
    def _on_group_holds(self, now_ns: int, fact: trace_facts.GroupHolds) -> None:
        self._held.setdefault(fact.machine, {})[fact.group] = fact

    @on("fuxi.unit_waits")
    def _on_unit_waits(self, now_ns: int, fact: trace_facts.UnitWaits) -> None:
        if fact.gang > 1 or fact.held_by == "master-share":
            return
        vector = parse_vector(fact.vector)
        others = {name: group for name, group in self._groups.items() if name != fact.group and max(group.borrowed) > 0}
        room_is_made = fact.unclaimed <= 0
        if not self._preempts or not others or not (room_is_made or self._groups[fact.group].is_within_minimum(vector)):
            return
        self.evaluated += 1
        if room_is_made:
            return
        avoided = dict.fromkeys(split_names(fact.avoid))
        for machine in self._coming:
            if machine in avoided or not self._makes_room(machine, vector, others):
                continue
            key = (fact.app, fact.unit, machine)
            self._left[key] = None
            if key in self._left_before:
                text = f"{fact.app}/{fact.unit} of group {fact.group}, which is within its minimum, waits"
                self.violate(now_ns, f"{text} for what {', '.join(others)} could give back on {machine}")

    def _makes_room(self, machine: str, vector: Amounts, others: Mapping[str, _Group]) -> bool:
        there = self._coming[machine]
        for name, holds in self._held.get(machine, {}).items():
            group = others.get(name)
            lost = parse_vector(holds.with_gangs)
            if group is not None and any(more > back for more, back in zip(group.borrowed, lost, strict=True)):
                there = tuple(have + back for have, back in zip(there, parse_vector(holds.vector), strict=True))
        return all(have >= need for have, need in zip(there, vector, strict=True))
