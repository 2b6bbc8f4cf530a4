"""Declaration of the subsystem ODPS."""

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import LoadKind, Number, Subsystem, one_per_rack
from feitian_sim.runtime.summary import SummaryRow
from feitian_sim.services.odps.ports import MASTER_ROLE

ODPS = Subsystem(
    name="odps",
    config="feitian_sim.services.odps.config:OdpsConfig",
    description="The data warehouse: tables, and queries in SQL.",
    lint="feitian_sim.services.odps.lint:ERRORS",
    warnings="feitian_sim.services.odps.lint:WARNINGS",
    needs=("nuwa", "pangu", "fuxi"),
    runs_in=("fuxi.worker", "fuxi.jobmaster"),
    roles={MASTER_ROLE: one_per_rack("servers", place=6, has_first_leader=True)},
    elected=(MASTER_ROLE,),
    numbers=(
        Number(
            "odps.queries_waiting_count",
            "",
            MASTER_ROLE,
            "Queries that wait for others of their project; of the active master.",
        ),
    ),
    resources=(ResourceType("odps_master", "ODPS threads", "odps.admission.threads", meter="slots"),),
    load_limits="feitian_sim.services.odps.load_limits:LOAD_LIMITS",
    metrics="feitian_sim.services.odps.metrics:METRICS",
    periods="feitian_sim.services.odps.metrics:list_periods",
    load_metrics="odps.statement_s",
    loads=(
        LoadKind(
            "feitian_sim.services.odps.loads.config:OdpsQueriesLoad",
            "feitian_sim.services.odps.loads.queries:QueryClients",
            kind="odps-queries",
            noun="statement",
            needs=("odps",),
            classes="feitian_sim.services.odps.loads.custom_classes:list_query_classes",
        ),
    ),
    invalid_requests="feitian_sim.services.odps.loads.invalid_requests:OdpsTenant",
    error_codes="feitian_sim.services.odps.errors:SERVER_ERRORS",
    error_codes_in="feitian_sim.services.odps.messages:list_error_codes",
    requests="feitian_sim.services.odps.metrics:load_requests",
    decisions="feitian_sim.services.odps.decisions:describe_decisions",
    title="ODPS (SQL analytics)",
    summary=(
        SummaryRow("odps.leaderless_s.max", "Longest time without a master"),
        SummaryRow("odps.statement_s.mean", "Mean query time"),
    ),
    build="feitian_sim.services.odps.wiring:OdpsCell",
    invariants="feitian_sim.services.odps.invariants:create_invariants",
)
