"""How many units of each level a design can lose at once."""

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.imported import limit_availability
from feitian_sim.experiments.planning.model import Survival
from feitian_sim.hardware import DataCenter
from feitian_sim.kernel import Simulation
from feitian_sim.operations import wiring as operations
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.policy import PlacementPolicy
from feitian_sim.pangu.placement.spread import with_spread
from feitian_sim.pangu.redundancy import Replication
from feitian_sim.pangu.risk.layout import Layout
from feitian_sim.pangu.risk.levels import Service, assess_levels
from feitian_sim.pangu.risk.survey import assign_disks, make_layout
from feitian_sim.scenario import Loaded
from feitian_sim.scenario.design_rows import RACK_LEVELS
from feitian_sim.scenario.plugins.loader import report_user_errors
from feitian_sim.scenario.plugins.quorums import build_custom_logs
from feitian_sim.scenario.roles import MASTER_ROLE, NUWA_ROLE, assign_roles, list_spares


def measure_survival(design: Design) -> tuple[Survival, ...]:
    """Return the levels of the cluster, the smallest first. Raises ScenarioError if the data cannot be placed.

    Zones are left out if there is only one, and power domains if each is a rack. If a rack is unknown, there are
    neither racks nor power domains.
    """
    loaded = design.loaded.reload_plugins()
    with report_user_errors(tuple(part.own for part in loaded.policies)):
        layout, policy = list_pieces(design, is_by_disk=True)
        service = _describe_service(loaded, design.run, layout.view, policy)
        levels = assess_levels(layout, service, active_pieces=design.config.active_pieces)
    levels = list(limit_availability(loaded, levels, layout))
    if loaded.scenario.cluster.unknown_racks:
        levels = [survival for survival in levels if survival.level not in RACK_LEVELS]
    return tuple(sorted(levels, key=lambda survival: -survival.unit_count))


def list_pieces(design: Design, *, is_by_disk: bool = False) -> tuple[Layout, PlacementPolicy]:
    """Return the server or the disk of each piece, and the prepared policy. Raises ScenarioError."""
    if design.unbatched_reason:
        layout, policy = _place_all_chunks(design.loaded.reload_plugins(), design.run)
        return assign_disks(layout, policy) if is_by_disk else layout, policy
    placed = design.refine().runs.layout
    return placed.list_rows(design.config, is_by_disk=is_by_disk), placed.policy


def _get_config(loaded: Loaded) -> PanguConfig:
    assert loaded.scenario.pangu is not None
    return loaded.scenario.pangu


def _place_all_chunks(loaded: Loaded, run: int) -> tuple[Layout, PlacementPolicy]:
    """Place the data as the explicit model does, which can also run a user's code."""
    scenario = loaded.scenario
    config = _get_config(loaded)
    sim = Simulation(scenario.seed, run)
    datacenter = DataCenter(sim, scenario.cluster)
    operations.prepare(sim, datacenter, scenario.operations, assign_roles(scenario), list_spares(scenario))
    view = ClusterView.of(datacenter.machines)
    view.alive[:] = [machine.up for machine in datacenter.machines]
    view.joins_later[:] = ~view.alive
    policy = with_spread(loaded.create_policy("pangu.placement"), config, view, config.scheme)
    policy = loaded.create_policy("pangu.rebalance").placement(policy)
    return make_layout(sim, view, policy, config), policy


def _describe_service(loaded: Loaded, run: int, view: ClusterView, policy: PlacementPolicy) -> Service:
    config = _get_config(loaded)
    numbers = {name: number for number, name in enumerate(view.names)}
    hosts = assign_roles(loaded.scenario)
    quorums = {role: [numbers[name] for name in hosts[role]] for role in (NUWA_ROLE, MASTER_ROLE) if role in hosts}
    custom_quorums = {role: log.quorums for role, log in build_custom_logs(loaded.scenario, loaded.policies).items()}
    if config.code is None or config.codes_on_write:
        return Service(policy, config.min_pieces or config.scheme.width, quorums, custom_quorums)
    # New data is replicated, and coded later.
    policy = with_spread(loaded.create_policy("pangu.placement"), config, view, Replication(config.replicas))
    stream = Simulation(loaded.scenario.seed, run).stream("pangu.placement", "", "replicas")
    policy.prepare(view, config.replicas, stream)
    return Service(policy, config.min_replicas, quorums, custom_quorums)
