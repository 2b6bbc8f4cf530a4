"""Every row of the table of designs against a value that is worked out by hand, on :mod:`tests.support.hand_cluster`."""

from collections.abc import Callable
from functools import cache
from typing import NamedTuple

import numpy as np
import pytest

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.model import Section
from feitian_sim.experiments.planning.repairs.switch import measure_switch
from feitian_sim.experiments.planning.table.assess import assess
from feitian_sim.experiments.planning.table.rows import list_cells
from feitian_sim.scenario import load
from feitian_sim.scenario.design_rows import DESIGN_ROWS, PREFIX, PURCHASE_ROWS, UNTIL_FULL, split_row_name
from tests.support.assumptions import choose_assumptions
from tests.support.hand_cluster import COPY_S, DETECTION_S, write_scenario


class Case(NamedTuple):
    """A variant of the cluster, and the values of some rows by their names without the prefix."""

    sections: tuple[Section, ...]
    settings: tuple[str, ...]
    values: dict[str, float]
    tolerance_ratio: float = 0.001
    incidents: tuple[str, ...] = ()
    #: The settings of the current design, if the case is the switch from it.
    current: tuple[str, ...] | None = None


#: A rack has two machines with two disks each, and a power domain has two racks.
NESTED = ("cluster.machines_per_rack=2", "cluster.machine.disks=2", "cluster.power.racks_per_domain=2")
#: Three machines and 12 GB over four years, and 3 x (200 + 20) W with cooling.
USD_PER_YEAR = (3 * 1000 + 0.012 * 500_000) / 4 + 0.66 * 1.5 * 24 * 365.25 * 0.2
#: The default yearly rates of a machine together with its rack, and of a disk.
MACHINE_RATE = 0.01 + 0.001
DISK_RATE = 0.02
YEAR_S = 365.25 * 86400
#: The time in which the failure of either other server loses data, if a machine is declared dead after 10 h.
DEGRADED_S_PER_YEAR = 3 * (MACHINE_RATE * (36_000 + 12 * COPY_S) + DISK_RATE * 12 * COPY_S)
DEGRADED_WITHOUT_RACKS_S_PER_YEAR = 3 * (0.01 * (36_000 + 12 * COPY_S) + DISK_RATE * 12 * COPY_S)
#: Repairs keep both remaining disks busy, and leave a request 4/5 of their bandwidth.
SATURATING = (
    "pangu.repair.rate=1GB/s",
    "pangu.heartbeat.timeout=5s",
    "cluster.machine.disk.capacity=1TB",
    "pangu.placement.sample=4",
    "pangu.chunk_size=1200MB",
    "pangu.dataset={bytes: 7.2GB, file_size: 1200MB}",
)

CASES = {
    # Each of 32 disks holds one piece of every stripe. Its data survives the loss of 16 pieces, and writes that of 8.
    "fault tolerance": Case(
        (Section.SURVIVAL,),
        (
            *NESTED,
            "cluster.racks=8",
            "cluster.zones=2",
            "pangu.redundancy=rs-16-16",
            "pangu.min_pieces=24",
            "pangu.coding.on_write=true",
            "pangu.dataset={bytes: 3.2GB, file_size: 1.6GB}",
        ),
        {
            "tolerated_disks_count": 16,
            "tolerated_machines_count": 8,
            "tolerated_racks_count": 4,
            "tolerated_power_domains_count": 2,
            "tolerated_zones_count": 1,
            "tolerated_available_disks_count": 8,
            "tolerated_available_machines_count": 4,
            "tolerated_available_racks_count": 2,
            "tolerated_available_power_domains_count": 1,
            "tolerated_available_zones_count": 0,
        },
    ),
    # A chunk is 2 % of the capacity.
    "capacity": Case(
        (Section.ROOM,),
        (),
        {
            "capacity_bytes": 3 * 4e9 * 0.8 / 2,
            "usable_bytes": 2 * 4e9 * 0.8 / 2,
            "usd_per_tb_year": USD_PER_YEAR / (3 * 0.004 * 0.8 / 2),
        },
        tolerance_ratio=0.02,
    ),
    "cost": Case((Section.ROOM,), (), {"usd_per_year": USD_PER_YEAR}),
    # Any two servers share a third of the data. Both values are sampled.
    "a year": Case(
        (Section.YEARLY,),
        ("pangu.heartbeat.timeout=10h",),
        {
            "yearly_loss_ratio": DEGRADED_S_PER_YEAR * 2 * (MACHINE_RATE + DISK_RATE) / YEAR_S,
            "yearly_loss_bytes": 1.8e9 / 3,
        },
        tolerance_ratio=0.04,
    ),
    # The tolerance is three standard errors of the sampling.
    "a year without lost racks": Case(
        (Section.YEARLY,),
        ("pangu.heartbeat.timeout=10h",),
        {"yearly_loss_without_racks_ratio": DEGRADED_WITHOUT_RACKS_S_PER_YEAR * 2 * (0.01 + DISK_RATE) / YEAR_S},
        tolerance_ratio=0.06,
    ),
    # Two or three machines are lost. Each chunk is lost with the probability 0.01 squared.
    "a power outage": Case(
        (Section.OUTAGE,),
        (),
        {
            "outage_loss_ratio": 3 * 0.01**2 * 0.99 + 0.01**3,
            "outage_loss_bytes": 1.8e9 * 0.01**2 / (3 * 0.01**2 * 0.99 + 0.01**3),
        },
        tolerance_ratio=0.02,
    ),
    # The disk of the leading master also waits a few seconds for an election.
    "a disk": Case((Section.INCIDENTS,), (), {"disk_at_risk_s": 12 * COPY_S}, tolerance_ratio=0.01),
    # Each of 48 disks holds two replicas. The data of one of three zones goes to the other two.
    "larger units": Case(
        (Section.INCIDENTS,),
        (*NESTED, "cluster.racks=12", "cluster.zones=3", "pangu.dataset.bytes=4.8GB"),
        {
            "machine_at_risk_s": DETECTION_S + 4 * COPY_S,
            "rack_at_risk_s": DETECTION_S + 8 * COPY_S,
            "power_domain_at_risk_s": DETECTION_S + 16 * COPY_S,
            "zone_at_risk_s": DETECTION_S + 32 * COPY_S,
            "worst_at_risk_s": DETECTION_S + 32 * COPY_S,
            "worst_last_copy_s": DETECTION_S + 32 * COPY_S,
            "worst_fill_ratio": 3 * 0.1 / 4,
        },
        incidents=("all", "zone"),
    ),
    # With three replicas on four machines, the other three end with all 20 chunks. No chunk is left with one replica.
    "a named unit": Case(
        (Section.INCIDENTS,),
        ("cluster.racks=4", "pangu.replicas=3", "pangu.dataset.bytes=2GB"),
        {
            "named_at_risk_s[machine=r3/m0]": DETECTION_S + 15 * COPY_S,
            "named_last_copy_s[machine=r3/m0]": 0,
            "named_fill_ratio[machine=r3/m0]": 2 / 4,
        },
        incidents=("machine=r3/m0",),
    ),
    # Other repairs wait for the only slot, except during the last of 12 copies.
    "utilisation": Case(
        (Section.UTILISATION,),
        ("pangu.repair.rate=1GB/s", "cluster.machine.disk.write_bandwidth=50MB/s"),
        {"worst_utilisation_ratio": 11 / 12},
    ),
    "reads": Case(
        (Section.CLIENTS,),
        (*SATURATING, "load=[{kind: read, clients: 1, read_size: 20MB, think: 350ms}]"),
        {
            "read_p99_before_s": 0.2,
            "read_p99_repair_s": 0.2 * 5 / 4,
            "throughput_before_per_s": 1 / (0.35 + 0.2),
            "throughput_repair_per_s": 1 / (0.35 + 0.2 * 5 / 4),
        },
        tolerance_ratio=0.02,
        incidents=("disk",),
    ),
    # The largest writes make the p99, and the median is a third lower.
    "writes": Case(
        (Section.CLIENTS,),
        (
            *SATURATING,
            "load=[{kind: write, clients: 1, file_size: {kind: uniform, low: 10MB, high: 30MB}, think: 350ms}]",
        ),
        {"write_p99_before_s": 0.298, "write_p99_repair_s": 0.298 * 5 / 4},
        tolerance_ratio=0.02,
    ),
    "a third replica": Case((), ("pangu.replicas=3",), {"switch_ratio": 1 / 2}, current=()),
    "a code": Case(
        (),
        ("pangu.redundancy=rs-2-1", "pangu.dataset.file_size=200MB"),
        {"switch_ratio": 1.5 / 2},
        current=(),
    ),
    # Three servers hold 22 replicas each, and the new mean is 16.5. The new server is within 4 of it after 13 moves,
    # which start with the first plan and leave the others 18, 18 and 17.
    "growth": Case(
        (Section.GROWTH,),
        ("pangu.dataset.bytes=3.3GB", "pangu.rebalance={kind: threshold, threshold: 10%, interval: 10s}"),
        {
            "growth_moved_bytes": 13 * 100e6,
            "growth_balancing_s": 10 + 13 * COPY_S,
            "growth_imbalance_ratio": (18 - 13) * 0.1 / 4,
        },
    ),
}


def compute_values(
    design: Design, sections: tuple[Section, ...], incidents: tuple[str, ...], current: Design | None = None
) -> dict[str, float | None]:
    """Return the design's column, by the names of the rows without the prefix."""
    assumptions = choose_assumptions(design, incidents)
    assessment = assess(design, assumptions, sections, incidents)
    switch = None if current is None else measure_switch(current, design)
    return {name.removeprefix(PREFIX): cell.value for name, cell in list_cells([assessment], assumptions, switch).items()}


@pytest.fixture(scope="module")
def create_design(tmp_path_factory: pytest.TempPathFactory) -> Callable[..., Design]:
    """A function from settings to a design. Cases with the same settings share its simulated losses."""
    scenario = write_scenario(tmp_path_factory.mktemp("designs"))
    return cache(lambda *settings: Design(load(scenario, settings)))


def test_every_row_has_a_hand_value() -> None:
    covered = {split_row_name(PREFIX + name)[0] for case in CASES.values() for name in case.values}
    # The rows that need a growth have theirs in test_purchase.py.
    assert covered == set(DESIGN_ROWS) - {UNTIL_FULL, *PURCHASE_ROWS}, "add a value for each new row to CASES"


@pytest.mark.parametrize("name", CASES)
def test_the_rows_have_their_hand_values(name: str, create_design: Callable[..., Design]) -> None:
    case = CASES[name]
    current = None if case.current is None else create_design(*case.current)
    values = compute_values(create_design(*case.settings), case.sections, case.incidents, current)
    assert {row: values[row] for row in case.values} == pytest.approx(case.values, rel=case.tolerance_ratio, abs=0)


def test_unequal_racks_differ_in_the_mean_the_worst_and_the_time_without_redundancy(
    create_design: Callable[..., Design],
) -> None:
    """``hdfs`` fills racks unequally, and puts two of three replicas on one rack. Those chunks are repaired first."""
    settings = "cluster.machines_per_rack=2", "pangu.replicas=3", "pangu.placement=hdfs"
    design = create_design(*settings)
    racks = design.runs.layout.build_server_table() // 2
    lost_counts = np.array([(racks == rack).sum(axis=1) for rack in range(3)])
    degraded_s = DETECTION_S + COPY_S * lost_counts.sum(axis=1)
    last_copy_s = DETECTION_S + COPY_S * (lost_counts == 2).sum(axis=1)
    assert degraded_s.max() > 1.05 * degraded_s.mean()
    best = degraded_s.argmin()
    expected = {
        "rack_at_risk_s": DETECTION_S + 18 * COPY_S,
        "worst_at_risk_s": degraded_s.max(),
        "worst_last_copy_s": last_copy_s.max(),
        f"named_at_risk_s[rack=r{best}]": degraded_s[best],
        f"named_last_copy_s[rack=r{best}]": last_copy_s[best],
    }
    values = compute_values(design, (Section.INCIDENTS,), ("rack", "rack=r0", "rack=r1", "rack=r2"))
    assert {row: values[row] for row in expected} == pytest.approx(expected, rel=0.001)
    fills = [values[f"named_fill_ratio[rack=r{rack}]"] for rack in range(3)]
    assert values["worst_fill_ratio"] == max(fills) > min(fills)
