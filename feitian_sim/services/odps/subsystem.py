"""Declaration of the subsystem ODPS."""

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import LoadKind, Number, Subsystem, one_per_rack
from feitian_sim.runtime.summary import SummaryRow
from feitian_sim.services.odps.ports import MASTER_ROLE
lazy from feitian_sim.services.odps import facts, messages
lazy from feitian_sim.services.odps.config import OdpsConfig
lazy from feitian_sim.services.odps.decisions import describe_decisions
lazy from feitian_sim.services.odps.errors import SERVER_ERRORS
lazy from feitian_sim.services.odps.invariants import create_invariants
lazy from feitian_sim.services.odps.lint import ERRORS, WARNINGS
lazy from feitian_sim.services.odps.load_limits import LOAD_LIMITS
lazy from feitian_sim.services.odps.loads.config import OdpsQueriesLoad
lazy from feitian_sim.services.odps.loads.custom_classes import list_query_classes
lazy from feitian_sim.services.odps.loads.invalid_requests import OdpsTenant
lazy from feitian_sim.services.odps.loads.queries import QueryClients
lazy from feitian_sim.services.odps.messages import list_error_codes
lazy from feitian_sim.services.odps.metrics import METRICS, list_periods, load_requests
lazy from feitian_sim.services.odps.wiring import OdpsCell

ODPS = Subsystem(
    name="odps",
    config=lambda: OdpsConfig,
    description="The data warehouse: tables, and queries in SQL.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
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
    load_limits=lambda: LOAD_LIMITS,
    metrics=lambda: METRICS,
    periods=lambda: list_periods,
    load_metrics="odps.statement_s",
    loads=(
        LoadKind(
            lambda: OdpsQueriesLoad,
            lambda: QueryClients,
            kind="odps-queries",
            noun="statement",
            runs_jobs=True,
            needs=("odps",),
            classes=lambda: list_query_classes,
        ),
    ),
    invalid_requests=lambda: OdpsTenant,
    error_codes=lambda: SERVER_ERRORS,
    error_codes_in=lambda: list_error_codes,
    requests=lambda: load_requests,
    decisions=lambda: describe_decisions,
    title="ODPS (SQL analytics)",
    summary=(
        SummaryRow("odps.leaderless_s.max", "Longest time without a master"),
        SummaryRow("odps.statement_s.mean", "Mean query time"),
    ),
    build=lambda: OdpsCell,
    facts=lambda: (facts,),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
)
