"""An outage is the time in which a process cannot serve. The summary and the timeline show it under its own system."""

from functools import cache

import numpy as np
import pytest

from feitian_sim.experiments.answer.incident import build_timeline
from feitian_sim.experiments.answer.summary_rows import select_summary
from feitian_sim.kernel.measures.incident import Effect
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.scenario import RunResult, build, load_text
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.services.rds.outages import list_outages

CLUSTER = """
name: outage
cluster: {racks: 4, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}}
pangu: {dataset: {bytes: 256MiB, file_size: 32MiB}}
"""
TABLE = "fuxi: {}\nots: {workers: 4, tables: [{name: usertable, records: 100, partitions: 4}]}\n"
SERVICE = """
fuxi: {}
load:
  - kind: fuxi-service
    service: {name: kv, roles: {server: {instances: 2}}, partitions: {count: 2}}
    arrival: {kind: constant, rate: 1/s}
"""
DATABASE = """
fuxi: {}
ecs: {}
rds: {databases: [{name: orders, cores: 1, memory: 2GiB, dataset: {kind: records}}]}
load: [{kind: rds-oltp, database: orders, weights: {insert_record: 1}, arrival: {kind: constant, rate: 2/s}}]
"""
#: The faults that stop a process for a time, by the key of that time.
STOPS = {"process-pause": "duration", "process-kill": "restart_after"}


def run(text: str, duration_s: int, *faults: str, overrides: tuple[str, ...] = ()) -> RunResult:
    scenario = f"{CLUSTER}{text}duration: {duration_s}s\nfaults: [{', '.join(faults)}]"
    return build(load_text(scenario, overrides=overrides)).run()


def stop(kind: str, target: str, lasts_s: int) -> str:
    return f"{{kind: {kind}, at: 20s, {STOPS[kind]}: {lasts_s}s, target: {{{target}}}}}"


def add_up_outages_s(result: RunResult) -> dict[str, float]:
    """Return the total time of each state without a leader or in an outage. All of them must have ended."""
    totals_s: dict[str, float] = {}
    for period in build_timeline(result.tables).periods:
        if period.effect in (Effect.OUTAGE, Effect.LEADERLESS):
            assert period.end_s is not None, period
            state = f"{period.system}: {period.state}"
            totals_s[state] = totals_s.get(state, 0.0) + period.end_s - period.start_s
    return totals_s


def list_summary_groups(result: RunResult, suffix: str) -> dict[str, float]:
    """Return the values of the summary whose names have this suffix, by the first word of their group."""
    values = select_summary([(result.loaded, result.metrics)])
    return {value.group.split()[0]: result.metrics[value.name] for value in values if value.name.endswith(suffix)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "role", "lease_s", "expected_s"),
    [
        ("process-pause", "fuxi.worker", 15, 15),
        ("process-pause", "fuxi.worker", 60, 45),
        ("process-pause", "kuafu.proxy", 60, 45),
        ("process-kill", "kuafu.proxy", 60, 45),
    ],
)
def test_a_table_worker_that_cannot_serve_is_an_outage(kind: str, role: str, lease_s: int, expected_s: int) -> None:
    """The keys are away until the worker continues after 45 s, or its lease ends."""
    fault = stop(kind, f"role: {role}, machine: r1/m0", 45)
    result = run(TABLE, 80, fault, overrides=(f"fuxi.services.lease={lease_s}s",))
    outage_s = add_up_outages_s(result)["ots: partitions unavailable"]
    assert outage_s == pytest.approx(expected_s, abs=2)
    assert list_summary_groups(result, "partition_pause_s.max") == {"Fuxi": pytest.approx(outage_s, abs=0.1)}


@pytest.mark.slow
def test_the_partitions_of_the_service_of_a_workload_have_a_period() -> None:
    result = run(SERVICE, 30, stop("process-pause", "role: fuxi.worker, mode: all", 2))
    assert add_up_outages_s(result) == {"fuxi: partitions unavailable": pytest.approx(2)}


@pytest.mark.slow
def test_the_outage_of_pangus_masters_is_under_pangu() -> None:
    result = run("", 60, stop("process-kill", "role: pangu.master, mode: all", 30))
    outages_s = add_up_outages_s(result)
    assert outages_s == {"pangu: no master": pytest.approx(30, abs=1)}
    assert list_summary_groups(result, "leaderless_s.max") == {"Pangu": pytest.approx(outages_s["pangu: no master"])}
    assert result.metrics["nuwa.elections_count"] == 0


@pytest.mark.slow
@pytest.mark.parametrize(
    ("system", "role"),
    # The leader of RDS's agents stands for the primary of a database.
    [(system.name, role) for system in SUBSYSTEMS for role in (*system.elected, *system.quorums) if role != "rds.agent"],
)
def test_a_short_pause_of_any_leader_is_under_its_system(system: str, role: str) -> None:
    """No timeout is as short as the pause, so the same leader continues."""
    systems = "fuxi: {}\nshennong: {}\ndayu: {}\necs: {}\nodps: {}\nace: {}\n"
    result = run(systems, 11, f"{{kind: process-pause, at: 10s, duration: 20ms, target: {{leader: {role}}}}}")
    ((state, outage_s),) = add_up_outages_s(result).items()
    ((group, shown_s),) = list_summary_groups(result, "leaderless_s.max").items()
    assert state.partition(":")[0] == group.lower() == system
    assert [outage_s, shown_s] == pytest.approx([0.02, 0.02])


@cache
def find_database_host(kind: str) -> str:
    return str(run(DATABASE, 19).tables.read_column(kind, "host")[0])


@pytest.mark.slow
@pytest.mark.parametrize(
    ("member", "state"), [("primary", "rds: no primary"), ("standby", "rds: waiting for the standby")]
)
@pytest.mark.parametrize("hits_proxy", [False, True])
def test_a_member_that_keeps_its_place_has_an_outage(member: str, state: str, hits_proxy: bool) -> None:
    """The pause of 2 s is shorter than the lease and than the timeout for the standby."""
    host = find_database_host(f"rds.{member}_located")
    target = f"role: kuafu.proxy, machine: {host}" if hits_proxy else f"role: rds.{member}"
    result = run(DATABASE, 25, stop("process-pause", target, 2))
    assert add_up_outages_s(result)[state] == pytest.approx(2)
    assert list_summary_groups(result, "rds.outage_s.max") == {"RDS": pytest.approx(2)}
    assert result.metrics["rds.longest_commit_pause_s"] == pytest.approx(2, abs=0.6)
    assert result.metrics["ecs.outages_count"] >= hits_proxy


@pytest.mark.slow
@pytest.mark.parametrize("on_timeout", ["wait", "continue"])
def test_a_dead_standby_is_an_outage_while_commits_wait(on_timeout: str) -> None:
    overrides = ("rds.databases[0].on_standby_timeout=wait",) if on_timeout == "wait" else ()
    result = run(DATABASE, 50, stop("process-kill", "role: rds.standby", 20), overrides=overrides)
    outage_s = add_up_outages_s(result)["rds: waiting for the standby"]
    assert outage_s == pytest.approx(result.metrics["rds.longest_commit_pause_s"], abs=0.6)
    assert (outage_s >= 20) == (on_timeout == "wait")


@pytest.mark.slow
def test_a_cut_between_the_primary_and_its_standby_is_an_outage() -> None:
    cut = "{kind: network-partition, at: 20s, duration: 3s, split: link, target: {leader: rds.agent}}"
    result = run(DATABASE, 40, cut)
    assert add_up_outages_s(result) == {"rds: waiting for the standby": pytest.approx(3)}
    assert result.metrics["rds.longest_commit_pause_s"] >= 2.5
    assert result.metrics["ecs.outages_count"] == 0


def test_the_pause_of_an_earlier_boot_is_no_outage_of_the_primary() -> None:
    """Boot 1 is paused from 10 s to 90 s. Boot 2 of the same member serves from 40 s, and is paused for 3 s."""
    located = {
        "time_s": [1.0, 40.0],
        "database": ["db", "db"],
        "epoch": [1, 2],
        "member": ["db-1", "db-1"],
        "boot": [1, 2],
        "host": ["r0/m0", "r1/m0"],
        "needs_standby": [False, False],
    }
    paused = {"time_s": [10.0, 50.0, 53.0, 90.0], "process": ["rds.db-1"] * 4, "boot": [1, 2, 2, 1]}
    facts = {
        kind: {name: np.array(values) for name, values in columns.items()}
        for kind, columns in (("rds.primary_located", located), ("ecs.guest_paused", paused))
    }
    assert list_outages(Tables(lambda kind: facts.get(kind, {}), duration_s=100.0)) == [(10, 40), (50, 53)]
