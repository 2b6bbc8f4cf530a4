"""Publishes, for checkers, how each new replica or piece relates to the spread rule when it is placed.

The witness counts failure domains on the machines themselves, and takes only the rule's limits from the placement. Where
the master and the disks disagree, the doubt favours the master: a copy makes a place illegal only if it is really there,
and a server is an alternative only if it is one both in truth and as far as the master knows.
"""

from collections.abc import Collection, Sequence

from feitian_sim.hardware import Machine
from feitian_sim.kernel import Simulation
from feitian_sim.kernel.names import join_names
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.facts.core import Repair, RepairFailed
from feitian_sim.pangu.facts.moves import DiskMoved, ReplicaMoved
from feitian_sim.pangu.facts.stripes import StripeCoded
from feitian_sim.pangu.facts.trace import PiecesOnDisks, PlacementMade
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.observer.masters import Masters
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.pangu import PanguPlacement
from feitian_sim.pangu.placement.policy import DistinctRacksPlacement
from feitian_sim.pangu.placement.room import measure_room
from feitian_sim.pangu.placement.rule import SpreadRule

#: For each level of a rule, the attribute of a machine that names its domain.
_LEVELS = {"zone": "zone", "power_domain": "power_domain", "rack": "rack_name", "machine": "name"}


class PlacementWitness:
    """Observes the placements of one Pangu cluster. Without a checker it does nothing."""

    def __init__(self, sim: Simulation, local_replicas: dict[int, LocalReplicas], masters: Masters) -> None:
        self._sim = sim
        self._local_replicas = local_replicas
        self._machines = [replicas.machine for replicas in local_replicas.values()]
        self._masters = masters
        # By chunk: the machines on which its repair has failed.
        self._failed: dict[int, list[str]] = {}
        #: Whether a checker listens.
        self.is_active = sim.facts.wants(PlacementMade)
        if self.is_active:
            sim.facts.subscribe(RepairFailed, lambda _, fact: self._failed.setdefault(fact.chunk, []).append(fact.target))
            for stored in (Repair, ReplicaMoved, DiskMoved):
                sim.facts.subscribe(stored, lambda _, fact: self._emit_disks(fact.chunk))
            sim.facts.subscribe(StripeCoded, self._on_stripe_coded)

    def on_preloaded(self, context: MasterContext) -> None:
        """Publish the placement of every chunk or stripe of the dataset."""
        for chunk in range(context.state.chunks.count if self.is_active else 0):
            if context.list_members(chunk)[0] == chunk:
                self.on_placed(context, "preload", chunk, context.list_holders(chunk), ())
                self._emit_disks(chunk)

    def on_placed(
        self, context: MasterContext, cause: str, chunk: int, servers: Sequence[int], avoided: Collection[int]
    ) -> None:
        """Publish a decision of a master; see :attr:`.MasterContext.on_placed`."""
        policy = context.stripe_policy if cause == "coding" else context.get_policy(chunk)
        rule, target = _infer_spread_rule(policy), servers[0]
        if cause not in ("repair", "move"):
            for place, target in enumerate(servers):
                others = [*servers[:place], *servers[place + 1 :]]
                if broken := self._find_exceeded_limit(rule, others, target):
                    legal = self._list_legal_machines(context, rule, others, avoided)
                    self._emit(cause, chunk, target, broken, legal)
                    return
            self._emit(cause, chunk, target, "", [])
            return
        members = context.list_members(chunk)
        listed = [(member, server) for member in members for server in context.locations.list_servers(member)]
        if cause == "move":
            listed.remove((chunk, servers[1]))
        clones = [context.repair.slots.running.get(member) for member in members if member != chunk]
        coming = [clone.target for clone in clones if clone is not None]
        real = [server for member, server in listed if self._local_replicas[server].is_intact(member, 0)]
        broken, legal = self._find_exceeded_limit(rule, real + coming, target), []
        believed = [server for _, server in listed] + coming
        if broken and cause == "move":
            # A move has one alternative that is always available: not to move.
            legal = [] if self._find_exceeded_limit(rule, believed, servers[1]) else [self._machines[servers[1]]]
        elif broken:
            failed = self._failed.get(chunk, [])
            away = [machine.index for machine in self._machines if machine.name in failed]
            if policy.rule is None:
                away += avoided
                if failed or len(members) == 1:
                    # Under a policy's own rule, only the first repair of a piece waits for a busy server.
                    away += (context.view.clones_in >= context.repair.slots.max_incoming).nonzero()[0].tolist()
            legal = self._list_legal_machines(context, rule, believed, away)
        self._emit(cause, chunk, target, broken, legal)

    def _emit(self, cause: str, chunk: int, target: int, broken: str, legal: list[Machine]) -> None:
        names = join_names(machine.name for machine in legal)
        self._sim.emit(PlacementMade(chunk, cause, self._machines[target].name, broken, names))

    def _find_exceeded_limit(self, rule: SpreadRule, others: Sequence[int], target: int) -> str:
        """Return which limit one more copy on ``target`` exceeds; empty if none."""
        if rule.home not in (None, zone := self._machines[target].zone):
            return f"a replica in zone {zone}, outside its home zone {rule.home}"
        for level, limit in rule.limits.items():
            domain = getattr(self._machines[target], _LEVELS[level])
            count = 1 + sum(getattr(self._machines[other], _LEVELS[level]) == domain for other in others)
            if count > limit:
                return f"{count} in {level} {domain}, where the limit is {limit}"
        return ""

    def _list_legal_machines(
        self, context: MasterContext, rule: SpreadRule, others: list[int], away: Collection[int]
    ) -> list[Machine]:
        """Return the machines that could have taken the copy within the limits."""
        view, size_bytes = context.view, context.config.chunk_size
        room_bytes = view.measure_copy_room()
        found = []
        for server, machine in enumerate(self._machines):
            known = view.alive[server] and view.accepting[server] and server not in away
            if not known or not machine.up or room_bytes[server] < size_bytes:
                continue
            disks = sum(measure_room(disk, view.copy_limit) >= size_bytes for disk in machine.disks)
            if min(disks, view.disks[server]) > others.count(server) and not self._find_exceeded_limit(
                rule, others, server
            ):
                found.append(machine)
        return found

    def _on_stripe_coded(self, _time_ns: int, fact: StripeCoded) -> None:
        core = self._masters.core
        stripes = None if core is None else core.context.stripes
        if stripes is not None and fact.stripe < stripes.table.count:
            self._emit_disks(stripes.table.list_members(fact.stripe)[0])

    def _emit_disks(self, chunk: int) -> None:
        """Publish the disks that really hold the pieces of the chunk's stripe, on the servers that the master lists."""
        core = self._masters.core
        if core is None or not core.context.state.chunks.is_coded(chunk):
            return
        disks = [
            self._machines[server].disks[replica.disk].name
            for member in core.context.list_members(chunk)
            for server in core.context.locations.list_servers(member)
            if (replica := self._local_replicas[server].store.get(member)) is not None
        ]
        rule = core.context.stripe_policy.rule
        if rule is not None and rule.machine > 1:
            self._sim.emit(PiecesOnDisks(chunk, join_names(disks)))


def _infer_spread_rule(policy: PlacementPolicy) -> SpreadRule:
    """Return the spread rule, or else the policy's own rule about racks. Only its fields are used, not its logic."""
    return policy.rule or SpreadRule(rack=1 if isinstance(policy, DistinctRacksPlacement | PanguPlacement) else None)
