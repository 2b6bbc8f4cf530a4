"""Where the masters of jobs start."""

from feitian_sim.scenario import build, load_text

TWO_JOBS = """
name: two-jobs
duration: 20s
cluster: {racks: 4, machines_per_rack: 2}
fuxi: {model: batched}
load:
  - {kind: fuxi-jobs, name: first, clients: 1, limit: 1, jobs: [{name: a, tasks: {map: {instances: 1, time: 1s}}}]}
  - {kind: fuxi-jobs, name: second, start: 10s, clients: 1, limit: 1, jobs: [{name: b, tasks: {map: {instances: 1}}}]}
"""


def test_the_workers_of_an_earlier_job_do_not_decide_the_machine_of_a_master() -> None:
    machines = set()
    for instances in (1, 3, 6):
        run = build(load_text(TWO_JOBS, overrides=[f"load[0].jobs[0].tasks.map.instances={instances}"])).run()
        machines.add(tuple(run.tables.columns("fuxi.app_started")["machine"]))
    assert len(machines) == 1
    assert len(machines.pop()) == 2
