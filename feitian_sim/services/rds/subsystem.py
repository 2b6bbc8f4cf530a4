"""Declaration of the RDS subsystem."""

from collections.abc import Iterator
from typing import Any

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import LoadKind, Number, Subsystem, every_server
from feitian_sim.runtime.summary import SummaryRow, show_after_faults, show_if_positive, show_loss
from feitian_sim.services.rds.ports import AGENT_ROLE, PRIMARY_ROLE, REPLICA_ROLE, STANDBY_ROLE
lazy from feitian_sim.services.rds import facts, messages
lazy from feitian_sim.services.rds.catch_up import describe_decisions
lazy from feitian_sim.services.rds.config import RdsConfig
lazy from feitian_sim.services.rds.errors import SERVER_ERRORS
lazy from feitian_sim.services.rds.health import inspect
lazy from feitian_sim.services.rds.invariants import create_invariants
lazy from feitian_sim.services.rds.lint import ERRORS, WARNINGS
lazy from feitian_sim.services.rds.load_limits import LOAD_LIMITS
lazy from feitian_sim.services.rds.loads.appends import AppendClients
lazy from feitian_sim.services.rds.loads.bank import BankClients
lazy from feitian_sim.services.rds.loads.config import RdsAppendLoad, RdsBankLoad, RdsOltpLoad, RdsRowsLoad
lazy from feitian_sim.services.rds.loads.invalid_requests import RdsTenant
lazy from feitian_sim.services.rds.loads.oltp import OltpClients
lazy from feitian_sim.services.rds.loads.rows import RowClients
lazy from feitian_sim.services.rds.messages import list_error_codes
lazy from feitian_sim.services.rds.metrics import METRICS, diagnose
lazy from feitian_sim.services.rds.outages import list_periods
lazy from feitian_sim.services.rds.wiring import build


def _list_core_keys(scenario: Any) -> Iterator[str]:
    for database in scenario.rds.databases:
        yield f"ecs.flavours.{database.flavour}.cores" if database.flavour else "rds.databases.cores"


RDS = Subsystem(
    name="rds",
    config=lambda: RdsConfig,
    administered=True,
    description="Relational databases.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
    needs=("nuwa", "ecs"),
    runs_in=("ecs.host",),
    roles={AGENT_ROLE: every_server},
    guest_roles={
        PRIMARY_ROLE: lambda rds: [database.name for database in rds.databases],
        STANDBY_ROLE: lambda rds: [database.name for database in rds.databases if database.standby],
        REPLICA_ROLE: lambda rds: [database.name for database in rds.databases for _ in range(database.replicas)],
    },
    # Its leader is the agent on the primary's host, which is upgraded last.
    elected=(AGENT_ROLE,),
    numbers=(
        Number("rds.lag_s", "s", AGENT_ROLE, "Largest lag of the standbys and replicas on a host."),
        Number(
            "rds.alone_count", "", AGENT_ROLE, "Primaries on a host that answer commits while their standby is missing."
        ),
    ),
    resources=(
        ResourceType("rds_vcpu", "RDS vCPUs", "rds.databases.cores", find_keys=_list_core_keys),
        ResourceType("rds_member", "RDS threads", "rds.databases.admission.threads", meter="slots"),
    ),
    load_limits=lambda: LOAD_LIMITS,
    metrics=lambda: METRICS,
    diagnose=lambda: diagnose,
    load_metrics="rds.transaction_latency_s rds.goodput_per_s",
    loads=(
        LoadKind(lambda: RdsOltpLoad, lambda: OltpClients, kind="rds-oltp", needs=("rds",)),
        LoadKind(lambda: RdsBankLoad, lambda: BankClients, kind="rds-bank", needs=("rds",)),
        LoadKind(lambda: RdsAppendLoad, lambda: AppendClients, kind="rds-append", needs=("rds",)),
        LoadKind(lambda: RdsRowsLoad, lambda: RowClients, kind="rds-rows", needs=("rds",)),
    ),
    invalid_requests=lambda: RdsTenant,
    drainable=(AGENT_ROLE,),
    error_codes=lambda: SERVER_ERRORS,
    error_codes_in=lambda: list_error_codes,
    health=lambda: inspect,
    decisions=lambda: describe_decisions,
    periods=lambda: list_periods,
    title="RDS (databases)",
    summary=(
        SummaryRow("rds.outage_s.max", "Longest database outage"),
        SummaryRow("rds.failover_s.max", "Longest failover time"),
        show_after_faults("rds.longest_commit_pause_s", "Longest time without a commit"),
        show_if_positive("rds.unreplicated_commits_count", "Commits without a second copy"),
        show_loss("rds.lost_transactions_count", "Committed transactions lost"),
    ),
    build=lambda: build,
    facts=lambda: (facts,),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
)
