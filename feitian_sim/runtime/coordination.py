"""Declares the Nuwa subsystem. The declaration is here because Nuwa's package is in a lower layer."""

from collections.abc import Iterator
from typing import TYPE_CHECKING

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.nuwa import metrics
from feitian_sim.nuwa.config import NuwaConfig
from feitian_sim.nuwa.results import SERVER_ERRORS
from feitian_sim.replog.metrics import create_elections_metric
from feitian_sim.runtime.decisions import describe_log_catch_ups
from feitian_sim.runtime.health import diagnose_loss, inspect_log
from feitian_sim.runtime.leaderless import Leadership
from feitian_sim.runtime.limitations import Limitation, diagnose_limitations
from feitian_sim.runtime.measured_run import MeasuredRun
from feitian_sim.runtime.subsystem import ComponentKind, Number, Subsystem, create_quorum_choice, log_window, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive, show_loss
lazy from feitian_sim.nuwa import facts, messages
lazy from feitian_sim.nuwa.invariants import create_invariants
lazy from feitian_sim.nuwa.member_changes import MemberChanges
lazy from feitian_sim.nuwa.messages import list_error_codes
lazy from feitian_sim.nuwa.wiring import NuwaCell
lazy from feitian_sim.paxos.election_timer import ElectionTimer
lazy from feitian_sim.runtime.coordination_limits import LOAD_LIMITS

if TYPE_CHECKING:
    from feitian_sim.runtime.cell_context import CellContext

ROLE = "nuwa.server"
_OPERATOR_PORT = 7204


def build(context: CellContext, config: NuwaConfig) -> NuwaCell:
    """Build the Nuwa service. Its servers start last, once all initial sessions and files are prepared."""
    nuwa = NuwaCell(
        context.datacenter, context.kuafu, context.identities, context.machines(ROLE), config, context.quorums[ROLE]
    )

    def emit_states() -> None:
        for server in nuwa.servers:
            if server.alive:
                server.emit_state("end")

    context.daemons += nuwa.daemons
    context.leaders[ROLE] = lambda: nuwa.leader.machine.name if nuwa.leader is not None else None
    context.at_start.append(nuwa.start)
    context.at_end.append(emit_states)
    if config.changes_members:
        machine, owner = context.datacenter.client_machines[0], context.sim.owner("nuwa.operator")
        endpoint = context.kuafu.open_endpoint(owner, machine, _OPERATOR_PORT, context.identities.issue_for_operator())
        changes = MemberChanges(nuwa, context.datacenter.machines, endpoint, config, context.on_daemon_installed)
        context.at_start.append(changes.start)
    return nuwa


_EXPIRIES = "nuwa.session_expiry_s.* nuwa.sessions_expired_count nuwa.locks_lost_count nuwa.fenced_count"


def _list_session_timeouts_s(run: MeasuredRun) -> list[float]:
    default_ns = run.get_config(NuwaConfig).session
    loads = [load for load in run.scenario.load if load.kind in ("nuwa", "nuwa-history", "lock")]
    return [(getattr(load, "session", None) or default_ns) / SECOND for load in loads]


def _loses_sessions_in_an_election(run: MeasuredRun) -> bool:
    # A session that its client gives up is then closed, and may never expire.
    has_given_up = "out of touch" in run.tables.columns("nuwa.session_lost").get("reason", ())
    has_expired = run.get_value("nuwa.sessions_expired_count") > 0
    return (has_expired or has_given_up) and run.get_value("nuwa.elections_count") > 0


def _outlasts_a_session(run: MeasuredRun) -> bool:
    # The last heartbeat is up to a third of the timeout old when an outage starts.
    pause_s = max(run.get_value("nuwa.write_pause_s"), run.get_value("nuwa.read_pause_s"))
    return any(pause_s > 2 / 3 * timeout_s for timeout_s in _list_session_timeouts_s(run))


LIMITATIONS = (
    Limitation(
        "lease-outage",
        _EXPIRIES,
        "sessions expire sooner than in etcd: Nuwa's clients give them up during a long outage",
        lambda run: _loses_sessions_in_an_election(run) and _outlasts_a_session(run),
        factor=10,
    ),
)


def _diagnose(run: MeasuredRun) -> Iterator[Diagnostic]:
    yield from diagnose_loss(run, "nuwa.acknowledged_lost_count", "Nuwa", "acknowledged write")
    yield from diagnose_limitations(run, LIMITATIONS)


_LEADERSHIP = Leadership(system="nuwa", title="Nuwa", group="nuwa")

NUWA = Subsystem(
    name="nuwa",
    config=NuwaConfig,
    description="The coordination service; default: with its defaults where Pangu or Fuxi is, else none.",
    title="Nuwa (coordination)",
    summary=(
        show_if_positive("nuwa.elections_count", "Paxos leader changes"),
        SummaryRow("nuwa.leaderless_s.max", "Longest time without a leader"),
        show_loss("nuwa.acknowledged_lost_count", "Acknowledged writes lost"),
        show_if_positive("nuwa.client_sessions_lost_count", "Sessions lost by the workloads' clients"),
        show_if_positive("nuwa.locks_lost_count", "Locks lost"),
    ),
    build=build,
    facts=lambda: (facts,),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
    roles={ROLE: one_per_rack("servers", place=1, has_first_leader=True)},
    quorums=(ROLE,),
    resources=(
        ResourceType("nuwa_apply", "Nuwa's apply thread", "nuwa.apply_cpu"),
        log_window("nuwa", "Nuwa log"),
    ),
    load_limits=lambda: LOAD_LIMITS,
    choices=(create_quorum_choice("nuwa"),),
    decisions=lambda tables: describe_log_catch_ups("nuwa", tables),
    health=lambda cell: inspect_log(ROLE, cell.group),
    cost=lambda cell: cell.measure_cost(),
    features=lambda config, _: ("members",) if config.changes_members else (),
    numbers=(Number("nuwa.sessions_count", "", ROLE, "Sessions of clients, as the server's state has them."),),
    components=(ComponentKind("election_timer", lambda: ElectionTimer, explicit_only="its masters hold no elections"),),
    metrics=(
        create_elections_metric(system="nuwa", title="Nuwa", group=_LEADERSHIP.group),
        _LEADERSHIP.create_metric(),
        *metrics.METRICS,
    ),
    load_metrics="nuwa.*_latency_s nuwa.reads_per_s nuwa.writes_per_s",
    periods=_LEADERSHIP.list_periods,
    diagnose=_diagnose,
    # A string, since this layer must not import the workloads.
    invalid_requests="feitian_sim.workloads.nuwa.invalid_requests:NuwaTenant",
    error_codes=SERVER_ERRORS,
    error_codes_in=lambda: list_error_codes,
)
