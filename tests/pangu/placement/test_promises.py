"""Every built-in policy, on clusters of awkward sizes, against the promises in the table of its documentation."""

from pathlib import Path
from typing import NamedTuple

import numpy as np
import pytest

from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement import POLICIES, create_placement_policy
from feitian_sim.pangu.placement.spread import with_spread
from feitian_sim.pangu.risk.survey import make_layout
from feitian_sim.testing.placement import cluster

PAGE = Path(__file__).parents[3] / "docs/how-to/spread-rules.md"
CLUSTER_COUNT = 30
DISKS = 4
#: The mean is then 5 standard deviations of a random placement below 1.5 times the mean.
PIECES_PER_SERVER = 100


class Shape(NamedTuple):
    rack_sizes: list[int]
    racks_per_zone: int
    replicas: int

    @property
    def zones(self) -> list[list[int]]:
        step = self.racks_per_zone or len(self.rack_sizes)
        return [self.rack_sizes[first : first + step] for first in range(0, len(self.rack_sizes), step)]

    @property
    def is_uniform(self) -> bool:
        return len(set(self.rack_sizes)) == len({len(zone) for zone in self.zones}) == 1


def draw_shape(seed: int) -> Shape:
    random = np.random.default_rng(seed)
    replicas = (3, 2, 3, 4, 3, 5, 3)[seed % 7]
    racks_per_zone = 0
    match seed % 6:
        case 0:  # A prime number of racks.
            rack_sizes = [random.integers(1, 4)] * random.choice([7, 11, 13, 17])
        case 1:  # One server more than a multiple of the widths 3, 6 and 9, or of the first two.
            racks, servers = random.choice([(13, 1), (19, 1), (5, 5), (7, 7), (11, 5), (37, 1)])
            rack_sizes = [servers] * racks
        case 2:  # Fewer racks than pieces, and sometimes fewer servers.
            rack_sizes = [random.integers(3, 8)] * random.integers(2, 6)
        case 3:
            rack_sizes = random.integers(1, 7, random.integers(3, 14))
        case 4:
            racks_per_zone = int(random.integers(1, 6))
            rack_sizes = [random.integers(3, 6)] * (racks_per_zone * random.integers(2, 4))
        case _:  # Unequal racks, and a smaller last zone.
            racks_per_zone = int(random.integers(2, 6))
            rack_sizes = random.integers(1, 6, racks_per_zone * random.integers(2, 4) - 1)
    return Shape([int(size) for size in rack_sizes], racks_per_zone, replicas)


def read_promises() -> dict[str, list[str]]:
    """Return the limits in a rack for replicas and for stripes, by policy."""
    section = PAGE.read_text().split("## How many racks may be lost")[1].split("\n## ")[0]
    rows = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("| `")]
    return {name.strip("`"): limits for names, *limits in rows for name in names.split(", ")}


def count_fewest(shape: Shape, width: int) -> int:
    """Return the lowest limit in a rack that has room for ``width`` pieces, under the lowest limit in a zone."""
    per_server = 1 if sum(shape.rack_sizes) >= width else DISKS
    return next(
        in_rack
        for in_zone in range(1, width + 1)
        for in_rack in range(1, width + 1)
        if sum(min(in_zone, sum(min(in_rack, size * per_server) for size in zone)) for zone in shape.zones) >= width
    )


def compute_limit(promise: str, shape: Shape, width: int) -> int:
    fewest = count_fewest(shape, width)
    of_hdfs = min(2 + (width - 1) // len(shape.rack_sizes), width - 1)
    return {"Fewest": fewest, "One": 1, "HDFS's limit": max(of_hdfs, fewest), "No limit": width}[promise]


def find_broken_promises(kind: str, shape: Shape, redundancy: str, seed: int) -> list[str]:
    view = cluster(shape.rack_sizes, racks_per_zone=shape.racks_per_zone, disks=DISKS)
    scheme = PanguConfig.model_validate({"redundancy": redundancy}).scheme
    chunks = PIECES_PER_SERVER * view.count // scheme.width * scheme.data_count
    config = PanguConfig.model_validate(
        {"redundancy": redundancy, "chunk_size": "1MiB", "dataset": {"bytes": f"{chunks}MiB"}}
    )
    promise = read_promises()[kind][scheme.is_code]
    try:
        policy = with_spread(create_placement_policy(kind), config, view, scheme)
        layout = make_layout(Simulation(seed=seed), view, policy, config)
    except ScenarioError as error:
        is_documented = promise == "One" and len(shape.rack_sizes) < scheme.width
        return [] if is_documented else [f"is rejected: {error}"]

    broken = []
    racks = view.rack[layout.rows]
    in_racks = np.column_stack([(racks == rack).sum(axis=1) for rack in range(len(shape.rack_sizes))])
    worst_losses = np.sort(in_racks, axis=1)[:, ::-1].cumsum(axis=1).max(axis=0)
    tolerated = int((worst_losses < scheme.fewest_fatal).sum())
    promised = (scheme.fewest_fatal - 1) // compute_limit(promise, shape, scheme.width)
    if tolerated < promised:
        broken.append(f"tolerates the loss of {tolerated} racks, not {promised}")
    pieces = np.bincount(layout.rows.ravel(), minlength=view.count)
    # One of two tiers is then a single rack, whose servers have 1.5 times the mean before any chance.
    max_ratio = 1.5 * 1.25 if (kind, scheme.width, len(shape.rack_sizes)) == ("tiered", 2, 3) else 1.5
    if shape.is_uniform and (pieces.min() == 0 or pieces.max() > max_ratio * pieces.mean()):
        broken.append(f"gives a server {pieces.min()} to {pieces.max()} pieces, with a mean of {pieces.mean():.0f}")
    return broken


def test_every_policy_has_a_documented_promise() -> None:
    assert sorted(read_promises()) == sorted(POLICIES)


@pytest.mark.slow
@pytest.mark.parametrize("kind", POLICIES)
def test_a_policy_survives_the_promised_racks_and_uses_equal_servers_evenly(kind: str) -> None:
    broken = [
        f"{redundancy} on {shape} {problem}"
        for seed, shape in enumerate(map(draw_shape, range(CLUSTER_COUNT)))
        for redundancy in (f"replicas-{shape.replicas}", "rs-4-2", "rs-6-3")
        for problem in find_broken_promises(kind, shape, redundancy, seed)
    ]
    assert not broken, "\n".join(broken)
