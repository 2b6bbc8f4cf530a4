"""Reported cases of preemption and of the limit on masters, in whole runs."""

import pytest

from tests.support.fuxi.runs import MODELS, completions_s, job, simulate, task, write

pytestmark = pytest.mark.slow

_OFTEN = "fuxi.schedule.adjust_every=5s"
_GROUPS = "fuxi.schedule.groups=[{name: blue, minimum: 50%}, {name: green, minimum: 50%}]"


def _with_memory(instances, time, memory):
    return {"t": task(instances, time, resources={"cpu": 1, "memory": memory})}


@pytest.mark.parametrize("machines", [1, 3])
@pytest.mark.parametrize("model", MODELS)
def test_small_tasks_survive_where_the_large_one_must_go_anyway(tmp_path, model, machines):
    loads = [
        job("large", "1s", _with_memory(machines, "30s", "720GB")),
        job("small", "5s", _with_memory(10 * machines, "20s", "1GB")),
        job("urgent", "11s", _with_memory(2 * machines, "2s", "400GB"), priority=10),
    ]
    result = simulate(write(tmp_path, loads, (1, machines), cores=64, duration="1m"), model, _OFTEN)
    assert result.metrics["fuxi.attempts_preempted_count"] == machines
    assert completions_s(result)["small.j-0"] < 23
    assert completions_s(result)["urgent.j-0"] < 10


@pytest.mark.parametrize("model", MODELS)
def test_the_borrower_goes_and_not_the_gang_within_the_minimum(tmp_path, model):
    loads = [
        job("train", "1s", {"t": task(8, "30s", gang=True)}, group="blue"),
        job("steady", "5s", {"t": task(7, "1m", gang=True)}, group="green"),
        job("borrower", "8s", {"t": task(1, "1m", gang=True)}, group="blue"),
        job("owner", "12s", {"t": task(1, "5s", gang=True)}, group="green"),
    ]
    result = simulate(write(tmp_path, loads, cores=4, duration="1m"), model, _OFTEN, _GROUPS)
    assert result.metrics["fuxi.attempts_preempted_count"] == 1
    assert list(completions_s(result)) == ["owner.j-0", "train.j-0"]


@pytest.mark.parametrize("group", ["", "blue"])
def test_the_first_master_beside_a_job_of_gangs_violates_nothing(tmp_path, group):
    keys = {"group": group} if group else {}
    loads = [job("gang", "1s", {"t": task(2, "8s", gang=True)}, **keys), job("plain", "5s", {"t": task(1, "1s")}, **keys)]
    path = write(tmp_path, loads, cores=4, duration="1m", check={"invariants": ["FX27"]})
    result = simulate(path, "explicit", "fuxi.application_master.cores=2", *([_GROUPS] if group else []))
    assert result.violation is None
    assert len(completions_s(result)) == 2
