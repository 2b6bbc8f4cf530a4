"""Checks of the section ``rds``: there are flavours and racks for the members, OSS for backups, and tables for loads."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.kernel.units import rounded_size
from feitian_sim.runtime.lint import Problem, suggestion
from feitian_sim.scenario.partial_scenario import Draft
from feitian_sim.services.rds.config import BankDataset, origin_of
from feitian_sim.services.rds.datasets import initial_bytes
from feitian_sim.services.rds.loads.config import RdsBankLoad, RdsOltpLoad


def databases_are_possible(draft: Draft) -> Iterator[Problem]:
    """Each database has a flavour for its members, hosts and disk space for all of them, and OSS if it has backups."""
    scenario = draft.scenario
    rds, ecs = scenario.rds, scenario.ecs
    if rds is None or ecs is None or not draft.sound(("rds",), ("ecs",), ("cluster",)):
        return
    hosts = ecs.hosts.count or scenario.cluster.server_count
    pangu = scenario.pangu
    stored_bytes = 0
    for number, database in enumerate(rds.databases):
        path = ("rds", "databases", number)
        if database.flavour is not None and database.flavour not in ecs.flavours:
            message = f"there is no flavour {database.flavour!r}{suggestion(database.flavour, ecs.flavours)}"
            yield draft.problem((*path, "flavour"), message)
        elif database.flavour_in(ecs.flavours) is None:
            message = (
                f"no flavour has {database.cores} cores and {rounded_size(database.memory)} of memory: add one to "
                "ecs.flavours, or ask for less"
            )
            yield draft.problem((*path, "cores" if (*path, "cores") in draft.source.values else "memory"), message)
        if len(database.members) > hosts:
            message = f"each of its {len(database.members)} members needs a host of its own, and there are {hosts}"
            yield draft.problem((*path, "replicas"), message)
        size_bytes = initial_bytes(database, origin_of(database, rds.databases))
        if database.disk is not None and database.disk < size_bytes:
            message = f"the dataset and the redo log need {rounded_size(size_bytes)}: make disk larger, or leave it out"
            yield draft.problem((*path, "disk"), message)
        if pangu is not None and database.dataset is not None:
            stored_bytes += size_bytes * len(database.members) * pangu.replicas
            if stored_bytes > scenario.cluster.capacity_bytes:
                message = (
                    f"the datasets of all members in {pangu.replicas} replicas need {rounded_size(stored_bytes)}, the "
                    f"disks hold {rounded_size(scenario.cluster.capacity_bytes)}: add disks, or make the dataset smaller"
                )
                yield draft.problem((*path, "dataset"), message)
        if database.restore is not None and database.restore.at >= scenario.duration:
            message = f"{database.name} is made at that time, and the run ends before: make duration longer"
            yield draft.problem((*path, "restore", "at"), message)
        if database.backup is not None and scenario.oss is None:
            yield draft.problem((*path, "backup"), "backups go to OSS: add the sections ots: {} and oss: {}")


def loads_have_databases(draft: Draft) -> Iterator[Problem]:
    """Each load of a database names one that has a bank, if it needs one."""
    rds = draft.scenario.rds
    if rds is None or not draft.sound(("rds",)):
        return
    databases = {one.name: one for one in rds.databases}
    for path, load in draft.items("load"):
        if not isinstance(load, RdsOltpLoad | RdsBankLoad):
            continue
        if load.database not in databases:
            message = f"there is no database {load.database!r}{suggestion(load.database, databases)}"
            yield draft.problem((*path, "database"), message)
            continue
        has_bank = isinstance(origin_of(databases[load.database], rds.databases).dataset, BankDataset)
        if has_bank != isinstance(load, RdsBankLoad):
            wanted = "{kind: tpcc} or {kind: records}" if has_bank else "{kind: bank}"
            yield draft.problem((*path, "database"), f"{load.database} needs the dataset {wanted} for this load")
