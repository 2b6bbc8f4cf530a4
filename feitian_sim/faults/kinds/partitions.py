"""Network partitions: groups of machines that cannot reach each other. Concurrent partitions all apply."""

from collections.abc import Sequence
from functools import partial
from typing import ClassVar, Literal

from pydantic import Field, model_validator

from feitian_sim.faults.cluster_names import Places
from feitian_sim.faults.fault import FOREVER, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.targets import describe_unknown, list_candidates, list_matching_machines
from feitian_sim.faults.timing import Streams
from feitian_sim.hardware.network.topology import Station
from feitian_sim.kernel import DurationDistribution, Stream
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.settings.types import Names

_SIDES = " | "
#: The minimum number of machines for each of these splits.
_FEWEST = {"ring": 4, "bridge": 3, "link": 2}


class NetworkPartition(Fault):
    """Splits the machines into sides that cannot reach each other; traffic within a side is unaffected."""

    unit: ClassVar[Unit] = "groups"
    traits = FaultTraits(data_effect=DataEffect.DELAY, isolates=True, batched=Batched.PANGU)
    kind: Literal["network-partition"]
    split: Literal["one", "majority", "racks", "ring", "bridge", "link"] | None = Field(
        default=None,
        description="Drawn groups: one machine apart, a minority apart (with target's leader), or every rack for itself; "
        "ring: each of the machines reaches only its two neighbours in a ring; bridge: two halves that reach each other "
        "only through one machine, which reaches all; link: only two machines lose each other, and reach all "
        "others. With target's leader these are the leader and one running follower, otherwise two of the target's "
        "machines. Or give groups.",
    )
    groups: tuple[Names, ...] | None = Field(
        default=None,
        description="Explicit groups of machines, racks or zones: [[r0, r1/m3], [r2]]. Machines in no group form the "
        "last side.",
    )
    direction: Literal["both", "out", "in"] = Field(
        default="both",
        description="What is lost between the group that is cut off and the others: both (default), only what it sends "
        "(out), or only what it is sent (in). With split: link, that group is the leader, or else the first "
        "machine.",
    )
    target: Target | None = Field(
        default=None, description="split: one, majority, ring, bridge, link: among these. Default: all."
    )
    among: str | None = Field(
        default=None,
        description="Only machines of this role are cut from each other, all others reach all: a partial partition "
        "(Alquraan et al., OSDI 2018). With split: link, one of the target's machines loses only the leader of this "
        "role. Default: every machine is on some side.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    @model_validator(mode="after")
    def _split_or_groups(self) -> NetworkPartition:
        if self.split is None and self.groups is None:
            raise ValueError(
                "say who is cut off: split: one, majority, racks, ring, bridge or link; or groups, for example "
                "[[r0], [r1/m0]]"
            )
        if self.split is not None and self.groups is not None:
            raise ValueError("split and groups both say who is cut off: leave one of them out")
        if self.groups is not None and self.target is not None:
            raise ValueError("target goes with split only: groups name the machines themselves")
        if self.split == "racks" and self.target is not None:
            raise ValueError("split: racks separates all racks: leave target out")
        if self.among is not None and self.split == "link" and self.target is None:
            raise ValueError("split: link with among needs a target: the machines of which one loses that role's leader")
        if self.among is not None and self.split in ("racks", "ring", "bridge"):
            raise ValueError(f"among does not go with split: {self.split}: give groups, or split: one or majority")
        if self.direction != "both" and self.split in ("ring", "bridge"):
            raise ValueError(f"direction does not go with split: {self.split}: it cuts machines off in both directions")
        sides = (
            2 if self.groups is None and self.split != "racks" else len(self.groups or "") + (self.split == "racks") * 9
        )
        if self.direction != "both" and sides > 2:
            raise ValueError(
                "direction goes with one group and the others: give one or two groups, or split: one or majority"
            )
        return self

    def problems(self, where: Places) -> list[str]:
        """Return errors for unknown names, overlapping or all-inclusive groups, and splits of too few machines."""
        if self.among is not None and self.among not in where.roles:
            return [describe_unknown("role", self.among, tuple(where.roles))]
        if self.groups is not None:
            return _group_problems(self.groups, where)
        if self.split == "link" and self.among is not None:
            return []
        names = where.servers if self.target is None else list_candidates(self.target, self.unit, where)
        if self.split == "link" and (role := self._leader_role) in where.roles:
            if len(where.roles[role]) == 1:
                return [f"split: link cuts the leader of {role} from a follower, but it has one server: add servers"]
            return []
        fewest = _FEWEST.get(self.split or "", 0)
        if names and len(names) < fewest:
            return [
                f"split: {self.split} cuts no machine off among {len(names)}: it needs {pluralize(fewest, 'machine')}"
            ]
        return []

    @property
    def _leader_role(self) -> str:
        return (self.target.leader if self.target is not None else None) or ""

    def with_peers(self, names: tuple[str, ...], context: FaultContext) -> tuple[str, ...]:
        """If a link of a leader is to be cut, return the leader and then the candidates for the other end."""
        if self.split == "link" and self.among is not None:
            leader = context.leader(self.among)
            return () if leader is None else (leader, *(name for name in names if name != leader))
        if self.split == "link" and self._leader_role and names:
            return (*names, *context.followers(self._leader_role))
        return names

    def absorbs(self, context: FaultContext, target: str) -> str:
        """Return a reason to skip the fault if a link has no second end."""
        return "fewer than two matching machines run now" if self.split == "link" and _SIDES not in target else ""

    def injection_targets(self, names: tuple[str, ...], where: Places, stream: Stream) -> tuple[str, ...]:
        """Return the partition's sides as one string, such as ``r0,r1/m3 | r2``; random splits use ``names``."""
        if self.groups is not None:
            return (_SIDES.join(",".join(group) for group in self.groups),)
        if self.split == "racks":
            return (_SIDES.join(where.racks),)
        if self.split == "link":
            leader = names[:1] if self._leader_role or self.among else ()
            rest = names[len(leader) :]
            drawn = sorted(stream.permutation(len(rest)).tolist()[: 2 - len(leader)])
            return (_SIDES.join((*leader, *(rest[position] for position in drawn))),)
        if self.split in ("ring", "bridge"):
            order = [names[position] for position in stream.permutation(len(names)).tolist()]
            if self.split == "ring":
                return (",".join(order),)
            half = len(order) // 2
            sides = (sorted(order[1 : half + 1]), order[:1], sorted(order[half + 1 :]))
            return (_SIDES.join(",".join(side) for side in sides),)
        role = self._leader_role
        if role and self.split == "majority" and len(names) == 1:
            # The leader with as many members of its group as still form a minority.
            others = [member for member in where.roles.get(role, {}) if member != names[0]]
            drawn = sorted(stream.permutation(len(others)).tolist()[: max(0, len(others) // 2 - 1)])
            return (",".join((names[0], *(others[position] for position in drawn))),)
        count = 1 if self.split == "one" else max(1, (len(names) - 1) // 2)
        apart = sorted(stream.permutation(len(names)).tolist()[:count])
        return (",".join(names[position] for position in apart),)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Partition the network, and heal it when the fault ends."""
        network = context.datacenter.network
        if self.split in ("ring", "bridge"):
            return partial(
                network.heal, network.restrict_reachability(_map_reachable(context, target, is_ring=self.split == "ring"))
            )
        where = context.places()
        is_link = self.split == "link"
        named = [(name,) for name in target.split(_SIDES)] if is_link else _parse_sides(target, where)
        if self.among is not None and not is_link:
            members = where.roles.get(self.among, {})
            named = [tuple(name for name in side if name in members) for side in named]
        sides = [[context.datacenter.machine(name) for name in side] for side in named]
        if self.direction == "in":
            sides.reverse()
        token = network.partition(sides, one_way=self.direction != "both", bystanders=is_link or self.among is not None)
        return partial(network.heal, token)


class ZonePartition(Fault):
    """A zone, with its client machines, is cut off from all other zones; traffic within it is unaffected."""

    unit: ClassVar[Unit] = "zone"
    traits = FaultTraits(
        data_effect=DataEffect.DELAY,
        isolates=True,
        includes=("network-partition",),
        batched=Batched.PANGU,
    )
    kind: Literal["zone-partition"]
    target: Target = Field(description="Which zones: zone. Each is cut off by itself.")
    direction: Literal["both", "out", "in"] = Field(
        default="both",
        description="What is lost between the zone and the others: both (default), only what it sends (out), or only "
        "what it is sent (in).",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def problems(self, where: Places) -> list[str]:
        """Return an error if there is no other zone."""
        return ["the only zone cannot be cut off from others: write more cluster.zones"] if len(where.zones) == 1 else []

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Partition the network, and heal it when the fault ends."""
        sides = [[context.datacenter.machine(name) for name in side] for side in _parse_sides(target, context.places())]
        network = context.datacenter.network
        token = network.partition(sides[::-1] if self.direction == "in" else sides, one_way=self.direction != "both")
        return partial(network.heal, token)


def _group_problems(groups: tuple[tuple[str, ...], ...], where: Places) -> list[str]:
    problems: list[str] = []
    seen: dict[str, int] = {}
    for number, group in enumerate(groups):
        for name in group:
            members = list_matching_machines(name, where)
            if not members:
                problems.append(describe_unknown("rack or machine", name, where.racks + where.zones + where.machines))
            for machine in members:
                if seen.setdefault(machine, number) != number:
                    problems.append(f"{machine} is in two groups: a machine can be on one side only")
    if not problems and len(groups) == 1 and len(seen) == len(where.machines):
        problems.append("the only group holds every machine: no machine is cut off")
    return problems


def _parse_sides(target: str, where: Places) -> list[tuple[str, ...]]:
    """Parse ``target`` into the machines on each side; unlisted machines go on the last side."""
    sides = [_list_members(side.split(","), where) for side in target.split(_SIDES)]
    named = {machine for side in sides for machine in side}
    rest = tuple(machine for machine in where.machines if machine not in named)
    if len(sides) == 1:
        return [*sides, rest]
    return [*sides[:-1], sides[-1] + rest]


def _list_members(names: Sequence[str], where: Places) -> tuple[str, ...]:
    return tuple(dict.fromkeys(machine for name in names for machine in list_matching_machines(name, where)))


def _map_reachable(context: FaultContext, target: str, *, is_ring: bool) -> dict[Station, list[Station]]:
    """Map each machine to the machines that it can still reach in a ring or bridge partition.

    ``target`` lists the ring in order, or one half, the bridge machine and the other half.
    """
    sides: list[list[Station]] = [
        [context.datacenter.machine(name) for name in side.split(",")] for side in target.split(_SIDES)
    ]
    if is_ring:
        (ring,) = sides
        return {station: [ring[number - 1], ring[(number + 1) % len(ring)]] for number, station in enumerate(ring)}
    left, middle, right = sides
    return {
        **{station: [*left, *middle] for station in left},
        **{station: [*left, *middle, *right] for station in middle},
        **{station: [*right, *middle] for station in right},
    }
