"""Lint rules for the ``rds`` section: database VMs fit, backups have OSS, and loads have their tables."""

from collections.abc import Iterator

from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.lint.rules import has_size_limits
from feitian_sim.runtime.lint import LintContext, LintRule, format_suggestion
from feitian_sim.runtime.option_lint import Rule, check_ineffective_keys
from feitian_sim.runtime.size_lint import SizeLimit, list_size_errors, list_size_warnings
from feitian_sim.services.ecs.config import EcsConfig
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.lint import upload_limits
from feitian_sim.services.rds.config import BankDataset, DatabaseConfig, RdsConfig, RecordsDataset, resolve_origin
from feitian_sim.services.rds.datasets import compute_initial_bytes
from feitian_sim.services.rds.loads.config import RdsAppendLoad, RdsBankLoad, RdsHistoryLoad, RdsOltpLoad, RdsRowsLoad
from feitian_sim.services.rds.ports import AGENT_ROLE


def check_databases(scenario: LintContext) -> Iterator[Problem]:
    """Check that each database has a VM flavour, enough hosts and disk space, and OSS if it takes backups."""
    rds, ecs = scenario.find_config(RdsConfig), scenario.find_config(EcsConfig)
    if rds is None or ecs is None or not scenario.is_valid(("rds",), ("ecs",), ("cluster",)):
        return
    hosts = ecs.hosts.count or scenario.cluster.server_count
    pangu = scenario.find_config(PanguConfig)
    stored_bytes = 0
    for number, database in enumerate(rds.databases):
        path = ("rds", "databases", number)
        if database.flavour is not None and database.flavour not in ecs.flavours:
            message = f"there is no flavour {database.flavour!r}{format_suggestion(database.flavour, ecs.flavours)}"
            yield scenario.create_problem((*path, "flavour"), message)
        elif database.choose_flavour(ecs.flavours) is None:
            message = (
                f"no flavour has {database.cores} cores and {format_rounded_size(database.memory)} of memory: add one to "
                "ecs.flavours, or request less"
            )
            yield scenario.create_problem(
                (*path, "cores" if (*path, "cores") in scenario.source.values else "memory"), message
            )
        if len(database.members) > hosts:
            message = f"each of its {len(database.members)} members needs a host of its own, and there are {hosts}"
            yield scenario.create_problem((*path, "replicas"), message)
        size_bytes = compute_initial_bytes(database, resolve_origin(database, rds.databases))
        if database.disk is not None and database.disk < size_bytes:
            message = (
                f"the dataset and the redo log need {format_rounded_size(size_bytes)}: make disk larger, or leave it out"
            )
            yield scenario.create_problem((*path, "disk"), message)
        if pangu is not None and database.dataset is not None and not database.local_disk:
            stored_bytes += size_bytes * len(database.members) * pangu.replicas
            if stored_bytes > scenario.cluster.capacity_bytes:
                message = (
                    f"the datasets of all members in {pluralize(pangu.replicas, 'replica')} need "
                    f"{format_rounded_size(stored_bytes)}, the "
                    f"disks hold {format_rounded_size(scenario.cluster.capacity_bytes)}: add disks, or make the dataset "
                    "smaller"
                )
                yield scenario.create_problem((*path, "dataset"), message)
        if database.restore is not None and database.restore.at >= scenario.duration:
            message = f"{database.name} is made at that time, and the run ends before: make duration longer"
            yield scenario.create_problem((*path, "restore", "at"), message)
        if database.backup is not None and scenario.find_config(OssConfig) is None:
            yield scenario.create_problem((*path, "backup"), "backups go to OSS: add the sections ots: {} and oss: {}")


def check_load_databases(scenario: LintContext) -> Iterator[Problem]:
    """Check that each load's database exists, and that bank loads, and no others, use the bank dataset."""
    rds = scenario.find_config(RdsConfig)
    if rds is None or not scenario.is_valid(("rds",)):
        return
    databases = {database.name: database for database in rds.databases}
    for path, load in scenario.list_items("load"):
        if not isinstance(load, RdsOltpLoad | RdsHistoryLoad):
            continue
        if load.database not in databases:
            message = f"there is no database {load.database!r}{format_suggestion(load.database, databases)}"
            yield scenario.create_problem((*path, "database"), message)
            continue
        if isinstance(load, RdsAppendLoad | RdsRowsLoad):
            origin = resolve_origin(databases[load.database], rds.databases)
            if databases[load.database].restore is not None and (isinstance(load, RdsAppendLoad) or load.write):
                message = f"{load.database} is restored, so its rows have another history: use the source database"
                yield scenario.create_problem((*path, "database"), message)
            elif load.table not in [table.name for table in origin.tables]:
                message = f"{load.database} has no table {load.table!r}: add tables: [{{name: {load.table}}}] to it"
                yield scenario.create_problem((*path, "table"), message)
            continue
        has_bank = isinstance(resolve_origin(databases[load.database], rds.databases).dataset, BankDataset)
        if has_bank != isinstance(load, RdsBankLoad):
            wanted = "{kind: tpcc} or {kind: records}" if has_bank else "{kind: bank}"
            yield scenario.create_problem(
                (*path, "database"), f"{load.database} needs the dataset {wanted} for this load"
            )


def check_load_replicas(scenario: LintContext) -> Iterator[Problem]:
    """Check that the database of a load that reads only from replicas has one."""
    rds = scenario.find_config(RdsConfig)
    if rds is None or not scenario.is_valid(("rds",)):
        return
    without_replicas = [database.name for database in rds.databases if not database.replicas]
    for path, load in scenario.list_items("load"):
        if not isinstance(load, RdsBankLoad | RdsRowsLoad) or load.database not in without_replicas:
            continue
        write_weight = load.transfer if isinstance(load, RdsBankLoad) else load.write
        if not load.read and not write_weight:
            message = (
                f"this load reads only from replicas, and {load.database} has none: add replicas: 1 to the database, "
                "or use read instead"
            )
            yield scenario.create_problem((*path, "read_replica"), message)


def check_faults_hit_members(scenario: LintContext) -> Iterator[Problem]:
    """Warn of a fault on the agent's process, which users mistake for the database."""
    for path, fault in scenario.list_items("faults"):
        role = getattr(getattr(fault, "target", None), "role", None)
        if role == AGENT_ROLE and getattr(fault, "unit", None) == "role":
            message = (
                f"{AGENT_ROLE} only upgrades and monitors, so this fault hits no database: say role: rds.primary, "
                "rds.standby or rds.replica"
            )
            yield scenario.create_problem((*path, "target", "role"), message)


def _check_size_limits(scenario: LintContext) -> Iterator[SizeLimit]:
    rds = scenario.find_config(RdsConfig)
    if rds is None or not has_size_limits(scenario, "oss", "rds"):
        return
    if scenario.find_config(OssConfig) is not None and any(database.backup for database in rds.databases):
        yield from upload_limits(scenario, (), "a backup", None)
    for number, database in enumerate(rds.databases):
        if isinstance(database.dataset, RecordsDataset):
            path, size = ("rds", "databases", number, "dataset", "record"), database.dataset.record
            reason = f"a transaction may fill a quarter of storage.log, {format_rounded_size(database.storage.log)}"
            yield SizeLimit(path, "a record", size, database.storage.log // 4, reason)


# fmt: off
OPTION_RULES: tuple[Rule[LintContext], ...] = (
    Rule(RdsOltpLoad, "terminal_waits", lambda load, _: load.arrival is not None, "on an open load"),
    Rule(DatabaseConfig, "cores memory", lambda database, _: database.flavour is not None,
         "when flavour is set, which gives the size of the members"),
    Rule(DatabaseConfig, "on_standby_timeout allow_data_loss", lambda database, _: not database.standby,
         "while standby is false"),
)
# fmt: on


ERRORS: tuple[LintRule, ...] = (
    check_databases,
    check_load_databases,
    check_load_replicas,
    lambda scenario: list_size_errors(scenario, _check_size_limits(scenario)),
)
WARNINGS: tuple[LintRule, ...] = (
    check_faults_hit_members,
    lambda scenario: list_size_warnings(scenario, _check_size_limits(scenario)),
    lambda scenario: check_ineffective_keys(scenario, OPTION_RULES, scenario),
)
