"""Declaration of the subsystem Dayu."""

from feitian_sim.dayu.ports import MASTER_ROLE, NODE_ROLE, SOURCE_ROLE
from feitian_sim.runtime.health import inspect_log
from feitian_sim.runtime.subsystem import Layout, Subsystem, create_quorum_choice, every_server, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive
lazy from feitian_sim.dayu import facts, messages
lazy from feitian_sim.dayu.config import DayuConfig
lazy from feitian_sim.dayu.decisions import describe_decisions
lazy from feitian_sim.dayu.invariants import create_invariants
lazy from feitian_sim.dayu.metrics import METRICS, list_periods
lazy from feitian_sim.dayu.stalls import diagnose
lazy from feitian_sim.dayu.wiring import DayuCell


def _place_source(_: DayuConfig, layout: Layout) -> tuple[str, ...]:
    """Return the machine of the package source: the last machine with disks in the first rack that has any."""
    first_rack = next(rack for rack in layout.for_masters if rack)
    return (first_rack[-1],)


DAYU = Subsystem(
    name="dayu",
    config=lambda: DayuConfig,
    administered=True,
    description="The deployment system: it installs and upgrades all others.",
    title="Dayu (deployment)",
    summary=(
        SummaryRow("dayu.leaderless_s.max", "Longest time without a master"),
        SummaryRow("dayu.rollout_s.max", "Longest rollout time"),
        SummaryRow("dayu.completed_count", "Rollouts completed", if_positive=("dayu.rollout_s.count",)),
        show_if_positive("dayu.rolled_back_count", "Rollouts rolled back"),
        show_if_positive("dayu.bad_version_machines_count", "Machines with a bad version"),
    ),
    build=lambda: DayuCell,
    facts=lambda: (facts,),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
    roles={
        MASTER_ROLE: one_per_rack("servers", place=6, has_first_leader=True),
        SOURCE_ROLE: _place_source,
        NODE_ROLE: every_server,
    },
    bare=lambda config, layout: every_server(config, layout) if config.bare else (),
    quorums=(MASTER_ROLE,),
    choices=(create_quorum_choice("dayu"),),
    metrics=lambda: METRICS,
    periods=lambda: list_periods,
    health=lambda cell: inspect_log(MASTER_ROLE, cell.group),
    decisions=lambda: describe_decisions,
    diagnose=lambda: diagnose,
)
