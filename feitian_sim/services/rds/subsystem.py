"""Declaration of the RDS subsystem."""

from collections.abc import Iterator
from typing import Any

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import LoadKind, Number, Subsystem, every_server
from feitian_sim.runtime.summary import SummaryRow, show_after_faults, show_if_positive, show_loss
from feitian_sim.services.rds.ports import AGENT_ROLE, PRIMARY_ROLE, REPLICA_ROLE, STANDBY_ROLE


def _list_core_keys(scenario: Any) -> Iterator[str]:
    for database in scenario.rds.databases:
        yield f"ecs.flavours.{database.flavour}.cores" if database.flavour else "rds.databases.cores"


RDS = Subsystem(
    name="rds",
    config="feitian_sim.services.rds.config:RdsConfig",
    administered=True,
    description="Relational databases.",
    lint="feitian_sim.services.rds.lint:ERRORS",
    warnings="feitian_sim.services.rds.lint:WARNINGS",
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
    load_limits="feitian_sim.services.rds.load_limits:LOAD_LIMITS",
    metrics="feitian_sim.services.rds.metrics:METRICS",
    diagnose="feitian_sim.services.rds.metrics:diagnose",
    load_metrics="rds.transaction_latency_s rds.goodput_per_s",
    loads=(
        LoadKind(
            "feitian_sim.services.rds.loads.config:RdsOltpLoad",
            "feitian_sim.services.rds.loads.oltp:OltpClients",
            kind="rds-oltp",
            needs=("rds",),
        ),
        LoadKind(
            "feitian_sim.services.rds.loads.config:RdsBankLoad",
            "feitian_sim.services.rds.loads.bank:BankClients",
            kind="rds-bank",
            needs=("rds",),
        ),
        LoadKind(
            "feitian_sim.services.rds.loads.config:RdsAppendLoad",
            "feitian_sim.services.rds.loads.appends:AppendClients",
            kind="rds-append",
            needs=("rds",),
        ),
        LoadKind(
            "feitian_sim.services.rds.loads.config:RdsRowsLoad",
            "feitian_sim.services.rds.loads.rows:RowClients",
            kind="rds-rows",
            needs=("rds",),
        ),
    ),
    invalid_requests="feitian_sim.services.rds.loads.invalid_requests:RdsTenant",
    drainable=(AGENT_ROLE,),
    error_codes="feitian_sim.services.rds.errors:SERVER_ERRORS",
    error_codes_in="feitian_sim.services.rds.messages:list_error_codes",
    health="feitian_sim.services.rds.health:inspect",
    decisions="feitian_sim.services.rds.catch_up:describe_decisions",
    periods="feitian_sim.services.rds.outages:list_periods",
    title="RDS (databases)",
    summary=(
        SummaryRow("rds.outage_s.max", "Longest database outage"),
        SummaryRow("rds.failover_s.max", "Longest failover time"),
        show_after_faults("rds.longest_commit_pause_s", "Longest time without a commit"),
        show_if_positive("rds.unreplicated_commits_count", "Commits without a second copy"),
        show_loss("rds.lost_transactions_count", "Committed transactions lost"),
    ),
    build="feitian_sim.services.rds.wiring:build",
    invariants="feitian_sim.services.rds.invariants:create_invariants",
)
