"""Jobs and services that cannot continue are reported when the run is over, with what is in their way; healthy ones are
not.
"""

from pathlib import Path
from typing import Any

import numpy as np
import pytest

from feitian_sim.experiments.results.reader import StudyFolder
from feitian_sim.fuxi.stalls import find_stalls
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.scenario import build, load_text
from tests.support.studies import run

#: Four machines of one core; each job has a master of so many cores, and instances that need a whole one.
CELL = """\
name: stuck
seed: 1
duration: 10m
cluster: {{racks: 2, machines_per_rack: 2, machine: {{cores: 1, memory: 32GiB, disks: 1}}}}
nuwa: {{servers: 1}}
fuxi: {{masters: 1, application_master: {{cores: {master}}}{fuxi}}}
load:
  - kind: fuxi-jobs
    name: l
    {load}
    jobs:
      - {{name: j, tasks: {{map: {{instances: {instances}, time: 20s, resources: {{cpu: 1, memory: 1GiB}}}}}}}}
"""


def scenario(master: float, load: str, instances: int = 1, fuxi: str = "") -> str:
    """The text of a scenario with jobs."""
    return CELL.format(master=master, load=load, instances=instances, fuxi=fuxi)


@pytest.mark.slow
def test_jobs_whose_masters_fill_all_machines_are_stalled(tmp_path: Path) -> None:
    """Four have a master and no worker, two have no master: said in words, in the summary and in the manifest."""
    path = tmp_path / "stuck.yaml"
    path.write_text(scenario(1, "clients: 6", fuxi=", schedule: {master_share: 100%}"), encoding="utf-8")
    done = run(path, output=tmp_path)
    before, workers, masters, load = done.warnings
    assert "completed nothing: its requests never ended" in load
    assert "no worker ever starts" in before
    assert workers.startswith("fuxi: 4 jobs (")
    assert ", ...) had made no progress for 9.9" in workers
    assert "waiting for 1 core and 1GiB of memory, which no machine has free" in workers
    assert "applications' own masters hold 4 of 4 cores: see fuxi.application_master" in workers
    assert masters.startswith("fuxi: 2 jobs (")
    assert "for its master" in masters
    assert StudyFolder(done.directory).warnings == list(done.warnings)


@pytest.mark.slow
def test_jobs_that_queue_behind_others_are_not_stalled() -> None:
    """Thirty jobs of three minutes of work on four cores: most of them wait for all of the run."""
    ran = build(load_text(scenario(0.01, "clients: 30", instances=9).replace("cpu: 1,", "cpu: 0.9,"))).run()
    assert ran.metrics["fuxi.jobs_open_count"] == 30
    assert ran.warnings == ()


@pytest.mark.slow
def test_a_group_that_may_have_nothing_is_stalled_while_others_work() -> None:
    """What is in its way stays there whoever ends."""
    groups = ", schedule: {groups: [{name: all, users: [ann]}, {name: none, maximum: 0%}]}"
    text = scenario(0.01, "clients: 1", fuxi=groups).replace("{name: j,", "{name: j, user: ann, group: all,")
    second = (
        text[text.index("  - kind: fuxi-jobs") :].replace("name: l\n", "name: m\n").replace("group: all", "group: none")
    )
    ran = build(load_text(text + second)).run()
    (found,) = ran.warnings
    assert found.startswith("fuxi: 1 job (")
    assert "quota group none may have nothing: see fuxi.schedule.groups" in found
    assert ran.metrics["fuxi.jobs_finished_count"] > 10


def reported(**tables: tuple[str, list[tuple[Any, ...]]]) -> list[tuple[str, int, float, str]]:
    """What is stalled in a run of 1000 s with these facts of Fuxi."""

    def columns(kind: str) -> dict[str, Any]:
        names, rows = tables.get(kind.partition(".")[2], ("", []))
        found = zip(names.split(), zip(*rows, strict=True), strict=True) if rows else ()
        return {name: np.array(values, dtype=object if isinstance(values[0], str) else None) for name, values in found}

    return [
        (stall.what, stall.count, stall.since_ns / 1e9, stall.reason)
        for stall in find_stalls(Tables(columns, duration_s=1000.0))
    ]


JOB = ("time_s app app_kind user", [(0.0, "a", "job", "u")])
READY = ("time_s machine epoch", [(0.0, "m", 1)])


def test_without_a_fuxi_master_jobs_are_stalled_until_there_is_one() -> None:
    """An instance that runs, or one that has just ended, is a job that moves."""
    stopped = ("time_s machine epoch", [(300.0, "m", 1)])
    (found,) = reported(app_submitted=JOB, master_ready=READY, master_stopped=stopped)
    assert found == ("job (a)", 1, 0.0, "no FuxiMaster serves: the last one has stopped, and no other was elected")
    runs = ("time_s job", [(1000.0, "a")])
    assert reported(app_submitted=JOB, master_ready=READY, master_stopped=stopped, instance_open=runs) == []
    ended = ("time_s job", [(950.0, "a")])
    assert reported(app_submitted=JOB, master_ready=READY, master_stopped=stopped, instance_ended=ended) == []


def test_jobs_that_no_fuxi_master_has_known_are_reported_with_the_stalled_ones() -> None:
    """One has waited for long enough to be stalled, and two came later."""
    stopped = ("time_s machine epoch", [(300.0, "m", 1)])
    since = {"a": 400.0, "b": 950.0, "c": 990.0}
    requested = [(1000.0, "fuxi.app_ended", job, "l", since_s, 1) for job, since_s in since.items()]
    waits = ("time_s ends_as what load start_s count", requested)
    (found,) = reported(unfinished=waits, master_ready=READY, master_stopped=stopped)
    assert found[:3] == ("job (a)", 1, 400.0)
    assert found[3].endswith("no other was elected; jobs that were submitted later and wait for one too: 2")


def test_a_service_whose_keys_nobody_serves_is_stalled() -> None:
    """Not when that has only just started."""
    service = ("time_s app app_kind user", [(0.0, "kv", "service", "u")])
    started = ("time_s app attempt partitions", [(1.0, "kv", 1, 1)])
    loaded = ("time_s app partition token low high", [(5.0, "kv", 1, 1, 0, 10)])
    tables = {"app_submitted": service, "master_ready": READY, "service_started": started, "partition_loaded": loaded}
    assert reported(**tables) == []
    late, early = (("time_s app partition token reason", [(at_s, "kv", 1, 1, "died")]) for at_s in (950.0, 400.0))
    assert reported(**tables, partition_unloaded=late) == []
    assert reported(**tables, partition_unloaded=early) == [
        ("service (kv)", 1, 400.0, "partitions that no worker serves: 1")
    ]
    assert reported(app_submitted=service, master_ready=READY) == [
        ("service (kv)", 1, 0.0, "waiting for its master to come up")
    ]


def test_a_drain_that_started_long_ago_is_stalled_and_says_what_it_waits_for() -> None:
    """One that has just started is not."""
    drains = [(1000.0, "fuxi.machine_drained", "service kv", "", since_s, 1) for since_s in (400.0, 950.0)]
    waits = ("time_s ends_as what load start_s count", drains)
    assert reported(unfinished=waits) == [("drain of a machine", 1, 400.0, "waiting for service kv")]
