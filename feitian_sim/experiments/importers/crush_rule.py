"""Translates a CRUSH rule into the most pieces in one bucket of each type, and bucket types into zones and racks.

Sources: Weil et al., SC 2006, algorithm 1; "CRUSH Maps" and "CRUSH MSR" in the Ceph documentation.
"""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field

from feitian_sim.experiments.importers.dump import Field

#: The buckets above a disk as ``{type: name}``, outermost first.
Location = Mapping[str, str]

_CHOICES = ("choose_firstn", "choose_indep", "chooseleaf_firstn", "chooseleaf_indep", "choosemsr")
#: Bucket types that stand for a site, and for a group of machines within one, each in order of preference.
SITES = ("zone", "datacenter", "site", "az", "dc", "region", "room")
GROUPS = ("rack", "chassis", "pdu", "row", "pod")


@dataclass
class Take:
    """The steps of a rule from one ``take`` to its ``emit``."""

    bucket: str
    #: Empty for all classes.
    device_class: str
    #: The bucket type of each choice, and how many buckets it chooses.
    choices: list[tuple[str, int]] = field(default_factory=list)
    pieces: int = 0

    def compute_max_pieces(self, kind: str, order: Sequence[str]) -> int:
        """Return the most pieces in one bucket of the type ``kind``; ``order`` has the types, outermost first."""
        inside = order[order.index(kind) + 1 :]
        return min(self.pieces, math.prod(count for chosen, count in self.choices if chosen in inside or chosen == "osd"))

    def __str__(self) -> str:
        """Describe the steps."""
        steps = "".join(f", choose {count} of type {kind}" for kind, count in self.choices)
        return f"take {self.bucket}" + (f" class {self.device_class}" if self.device_class else "") + steps


def parse_takes(rule: Field, width: int, buckets: Mapping[int, str]) -> list[Take]:
    """Return the parts of a rule that place any of ``width`` pieces, given bucket names by id. Raises ScenarioError."""
    takes: list[Take] = []
    for step in rule["steps"].list_items():
        op = step["op"].read_string()
        if op == "take":
            name = buckets.get(step["item"].read_integer(least=-math.inf)) or step["item_name"].read_string()
            bucket, _, device_class = name.partition("~")
            takes.append(Take(bucket, device_class))
        elif op in _CHOICES and takes:
            count = step["num"].read_integer(least=-math.inf)
            takes[-1].choices.append((step["type"].read_string(), count if count > 0 else max(0, width + count)))
        elif op == "emit" and takes:
            left = width - sum(take.pieces for take in takes[:-1])
            takes[-1].pieces = min(left, math.prod(count for _, count in takes[-1].choices))
        elif op != "noop" and not op.startswith("set_"):
            step["op"].raise_expected(f"take, and after it {', '.join(_CHOICES)}, emit or set_*")
    if (placed := sum(take.pieces for take in takes)) < width:
        rule["steps"].fail(f"the rule places {placed} of the pool's {width} pieces: choose another pool with --pool")
    return [take for take in takes if take.pieces]


def order_bucket_types(locations: Sequence[Location]) -> list[str]:
    """Return the bucket types of these locations, outermost first."""
    order: list[str] = []
    for kinds in sorted(dict.fromkeys(map(tuple, locations)), key=len, reverse=True):
        position = len(order)
        for kind in reversed(kinds):
            if kind in order:
                position = order.index(kind)
            else:
                order.insert(position, kind)
    return order


def limit(kind: str, takes: Sequence[Take], locations: Sequence[Location], order: Sequence[str]) -> int:
    """Return the most pieces that the rule puts into one bucket of the type ``kind``."""
    reaching: dict[str, set[int]] = {}
    for location in locations:
        if kind in location:
            reached = {index for index, take in enumerate(takes) if take.bucket in location.values()}
            reaching.setdefault(location[kind], set()).update(reached)
    return max(sum(takes[index].compute_max_pieces(kind, order) for index in indexes) for indexes in reaching.values())


def choose_zone_and_rack_types(above_host: Sequence[str], limited: Sequence[str]) -> tuple[str, str]:
    """Return the bucket types that become zones and racks; empty for none.

    ``above_host``: the types that divide the cluster, outermost first. ``limited``: those that the rule spreads over,
    which take precedence.
    """
    if len(limited) > 1:
        return limited[0], limited[-1]
    if limited:
        position = above_host.index(limited[0])
        below = above_host[position + 1 :]
        if limited[0] not in SITES and "rack" not in below:
            return next((kind for kind in SITES if kind in above_host[:position]), ""), limited[0]
        zone = limited[0]
    else:
        zone = next((kind for kind in SITES if kind in above_host), "")
        below = above_host[above_host.index(zone) + 1 :] if zone else above_host
    return zone, next((kind for kind in GROUPS if kind in below), below[-1] if below else "")
