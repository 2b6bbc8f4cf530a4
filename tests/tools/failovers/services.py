"""Draws long operations of the masters of Dayu, Fuxi, ECS, ACE and ODPS."""

from random import Random

from feitian_sim.scenario.platform.wiring import Platform, RunResult
from tests.tools.failovers.oracle import Goal, Node, Operation, read_column

_ECS: Node = {"flavours": {"tiny": {"cores": 1, "memory": "512MiB"}}, "migration": {"rate": "30MB/s"}}
_INSTANCES: Node = {"kind": "ecs-instances", "flavours": {"tiny": 1}, "program": "idle", "lifetime": "1h"}


def _draw_platform(random: Random, duration: str, **sections: object) -> Node:
    machine = {"cores": 16, "memory": "64GiB", "disks": 1, "disk": "ssd-1tb"}
    log = {"snapshot_every": random.choice((16, 10000))}
    return {
        "duration": duration,
        "sample_every": "1m",
        "cluster": {"racks": 3, "machines_per_rack": 2, "machine": machine},
        "nuwa": {"servers": 3, "log": log},
        "pangu": {"placement": random.choice(("pangu", "hdfs", "crush")), "log": log},
        "fuxi": {"masters": 2},
    } | sections


def _count_files(platform: Platform, directory: str) -> int:
    """Count the files under a directory of Pangu, except those of a master's own log."""
    names = platform.pangu.truth.read_state().namespace.list_names_in_order(directory)
    return sum(
        _count_files(platform, directory + name) if name.endswith("/") else 1 for name in names if name != "master/"
    )


def draw_rollout(random: Random) -> Operation:
    """Draw an upgrade, or one that is rolled back because its version does not start in time."""

    def read_goal(_: Platform, result: RunResult) -> Goal:
        columns = [read_column(result.tables, "dayu.installed", name) for name in ("machine", "role", "version")]
        versions = {(machine, role): version for machine, role, version in zip(*columns, strict=True)}
        return {
            "the outcome": read_column(result.tables, "dayu.rollout_ended", "outcome"),
            "the upgraded processes": sum(version == "1.1" for version in versions.values()),
        }

    module = random.choice(("pangu", "fuxi", "nuwa"))
    start = random.choice(({"start": "2s"}, {"start": "2s"}, {"start": "1m", "healthy_within": "10s"}))
    dayu = {
        "log": {"snapshot_every": random.choice((4, 10000))},
        "releases": [{"module": module, "version": "1.1", "size": "8MiB"} | start],
        "strategy": {"canary_duration": "10s", "soak": "2s", "batch": random.choice(("20%", "50%"))},
        "commands": [{"kind": "upgrade", "at": "10s", "versions": {module: "1.1"}}],
    }
    progress = ("dayu.rollout_ended",)
    return Operation(_draw_platform(random, "8m", dayu=dayu), role="dayu.master", progress=progress, read_goal=read_goal)


def draw_job(random: Random) -> Operation:
    """Draw a job that shuffles, and commits its output to Pangu."""

    def read_goal(platform: Platform, result: RunResult) -> Goal:
        return {
            "the outcome": read_column(result.tables, "fuxi.app_ended", "ok"),
            "the files": _count_files(platform, "/out/"),
        }

    worker = {"time": {"kind": "uniform", "low": "2s", "high": "6s"}, "workers": random.choice((2, 6))}
    tasks = {
        "map": worker | {"instances": 12, "output": {"bytes": "4MiB", "to": random.choice(("local", "pangu"))}},
        "reduce": worker | {"instances": 4, "after": "map", "output": {"to": "pangu", "bytes": "1MiB", "path": "/out"}},
    }
    load = {"kind": "fuxi-jobs", "start": "5s", "clients": 1, "limit": 1, "jobs": [{"name": "job", "tasks": tasks}]}
    return Operation(
        _draw_platform(random, "5m", load=[load]),
        role=random.choice(("fuxi.master", "fuxi.jobmaster", "pangu.master", "nuwa.server")),
        progress=("fuxi.instance_ended",),
        read_goal=read_goal,
    )


def draw_migration(random: Random) -> Operation:
    """Draw one live migration that a user requests."""

    def read_goal(_: Platform, result: RunResult) -> Goal:
        return {
            "the completed migrations": read_column(result.tables, "ecs.migrated", "error").count(""),
            "the boots": max(read_column(result.tables, "ecs.instance_running", "boot")),
        }

    load = _INSTANCES | {"clients": 1, "limit": 1, "changes": {"migrate": 1}, "change_every": "2m", "lifetime": "230s"}
    return Operation(
        _draw_platform(random, "7m", ecs=_ECS, load=[load]),
        role=random.choice(("ecs.master", "ecs.master", "fuxi.master", "pangu.master")),
        progress=("ecs.migrated",),
        read_goal=read_goal,
    )


def draw_evacuation(random: Random) -> Operation:
    """Draw the drain of a machine with instances and data, which involves four masters."""
    machine = "r2/m1"

    def read_goal(platform: Platform, result: RunResult) -> Goal:
        host = platform.context.find_named("ecs").active_master.term.controller.registry.hosts.get(machine)
        return {
            "whether the host is closed": host is not None and host.is_vacated and not host.instances,
            "the boots": max(read_column(result.tables, "ecs.instance_running", "boot")),
            "the drained servers": result.metrics.get("pangu.drained_count"),
        }

    load = _INSTANCES | {"clients": 6, "limit": 6}
    drain = {"kind": "machine-drain", "at": "90s", "target": {"machine": machine}}
    return Operation(
        _draw_platform(random, "10m", ecs=_ECS, dayu={}, load=[load], operations=[drain]),
        role=random.choice(("ecs.master", "ecs.master", "dayu.master", "fuxi.master", "pangu.master")),
        progress=("ecs.migrated", "pangu.drained"),
        read_goal=read_goal,
    )


def draw_release(random: Random) -> Operation:
    """Draw the release of a web application's version, which may be unhealthy."""

    def read_goal(_: Platform, result: RunResult) -> Goal:
        return {
            "the outcome": read_column(result.tables, "ace.release_ended", "outcome")[-1:],
            "the instances": result.tables.count("ace.instance_requested") - result.tables.count("ecs.instance_deleted"),
        }

    application = {
        "name": "shop",
        "pages": {"home": {"steps": [{"kind": "compute", "time": "10ms"}]}},
        "instances": 2,
        "versions": [{"version": "1.0"}, {"version": "1.1", "healthy": random.random() < 0.7}],
        "releases": [{"at": "1m", "version": "1.1"}],
        "rollout": {"healthy_within": "90s"},
    }
    return Operation(
        _draw_platform(random, "7m", ecs={}, ace={"applications": [application]}),
        role=random.choice(("ace.control", "ace.control", "ecs.master")),
        progress=("ace.release_ended",),
        read_goal=read_goal,
    )


def draw_query(random: Random) -> Operation:
    """Draw a statement that overwrites a table."""

    def read_goal(platform: Platform, result: RunResult) -> Goal:
        return {
            "the outcome": read_column(result.tables, "odps.query_ended", "code"),
            "the files": _count_files(platform, "/odps/"),
        }

    tables = [
        {"name": name, "columns": "shop BIGINT, items BIGINT", "rows": 2_000_000, "files": 4}
        for name in ("sales", "totals")
    ]
    queries = {"overwrite": "INSERT OVERWRITE TABLE totals SELECT shop, sum(items) AS items FROM sales GROUP BY shop"}
    load = {"kind": "odps-queries", "start": "20s", "clients": 1, "limit": 2, "queries": queries}
    return Operation(
        _draw_platform(random, "5m", odps={"tables": tables}, load=[load]),
        role=random.choice(("odps.master", "odps.master", "fuxi.master", "pangu.master")),
        progress=("odps.query_ended",),
        read_goal=read_goal,
    )
