"""What can never run is warned of before it is tried, where it stands and with what would be right."""

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load_text

BASE = """\
name: t
duration: 10m
cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 1, disks: 1, memory: 32GiB}}
"""
JOB = "{name: j, tasks: {map: {instances: 2, time: 5s, resources: {cpu: 1, memory: 1GiB}}}}"
ROLES = "roles: {{web: {{instances: {count}, resources: {{cpu: {cpu}, memory: 1GiB}}}}}}, partitions: {{count: 2}}"


def warned(rest: str) -> list[str]:
    """The warnings of a scenario."""
    return [str(problem).removeprefix("scenario:") for problem in load_text(BASE + rest).warnings]


def jobs(fuxi: str, load: str) -> str:
    """A Fuxi and a load of jobs."""
    return f"fuxi: {fuxi}\nload:\n  - {{kind: fuxi-jobs, {load}, jobs: [{JOB}]}}\n"


def test_masters_that_can_fill_all_machines_are_warned_of() -> None:
    """Four machines of one core run four masters of one core, and then no worker; three leave a machine."""
    unlimited = "{application_master: {cores: 1}, schedule: {master_share: 100%}}"
    (warning,) = warned(jobs(unlimited, "clients: 4"))
    assert warning.startswith("6:32: 4 jobs at once have as many masters, and 4 can fill all machines so that no worker")
    assert warned(jobs(unlimited, "clients: 3")) == []
    assert warned(jobs(unlimited, "clients: 9, limit: 3")) == []
    assert warned(jobs("{application_master: {cores: 1}}", "clients: 4")) == []


@pytest.mark.parametrize(
    ("group", "phrase"),
    [
        ("{name: a, maximum: 0%}", "waits for ever: quota group 'a' may have 0 of the cluster"),
        ("{name: a, maximum: 20%}", "waits for ever: quota group 'a' may have 0.2 of the cluster"),
        ("{name: a, maximum: 50%}", ""),
    ],
)
def test_quota_groups_that_are_too_small_are_warned_of(group: str, phrase: str) -> None:
    """A worker of one core is a fourth of this cluster."""
    found = warned(jobs(f"{{schedule: {{groups: [{group}]}}, application_master: {{cores: 0.1}}}}", "clients: 1"))
    assert len(found) == bool(phrase)
    assert all(phrase in warning and warning.startswith("6:") for warning in found)


@pytest.mark.parametrize(
    ("groups", "group", "phrase"),
    [
        ("[{name: a}]", "b", "there is no quota group 'b' (fuxi.schedule.groups: a)"),
        ("[]", "b", "there is no quota group 'b' (fuxi.schedule.groups: default)"),
        ("[{name: a, users: [ann]}]", "a", "user 'user' is not among the users of quota group 'a'"),
        ("[{name: a, users: [ann]}]", "''", "no quota group admits user 'user'"),
    ],
)
def test_a_job_that_no_quota_group_admits_is_an_error(groups: str, group: str, phrase: str) -> None:
    """A rejected job does not count as failed: ``fuxi.jobs_failed_count == 0`` would hold without it."""
    rest = jobs(f"{{schedule: {{groups: {groups}}}}}", "clients: 1").replace("name: j,", f"name: j, group: {group},")
    with pytest.raises(ScenarioError) as rejected:
        load_text(BASE + rest)
    assert f"6:42: would be rejected: {phrase}" in str(rejected.value)


def service(count: int, cpu: float, more: str = "") -> str:
    """A service of so many workers."""
    roles = ROLES.format(count=count, cpu=cpu)
    cells = "pangu: {placement: random}\nfuxi: {}\n"
    return f"{cells}load:\n  - {{kind: fuxi-service, clients: 1, {more} service: {{name: kv, {roles}}}}}\n"


def test_a_service_whose_workers_do_not_fit_is_warned_of() -> None:
    """Two thirds of a core go once on each of four machines; together with the master half cores are too many."""
    assert ["room for 4 of them on 4 machines" in warning for warning in warned(service(5, 0.6))] == [True]
    assert ["there is not enough cpu" in warning for warning in warned(service(8, 0.5))] == [True]
    assert warned(service(4, 0.5)) == []
    with pytest.raises(ScenarioError, match="a worker needs 2 cores, and a machine offers 1"):
        load_text(BASE + service(1, 2))


def test_a_service_that_is_never_asked_anything_is_warned_of() -> None:
    assert ["requests start" in warning for warning in warned(service(1, 0.5, "warm: 10m,"))] == [True]


def test_a_load_that_is_over_before_its_files_are_written_is_warned_of() -> None:
    """Another that continues until they are is not."""
    writes = "  - {kind: write, name: w, start: 5m, clients: 1, file_size: 1MB}\n"
    loads = f"pangu: {{replicas: 1}}\nload:\n{writes}  - {{kind: read, over: w, clients: 1}}\n"
    assert warned(loads) == []
    (found,) = warned(loads.replace("over: w", "over: w, stop: 4m"))
    assert "nothing to read: w starts to write at 5m, and this load ends at 4m" in found


def test_too_few_machines_until_others_are_added_are_warned_of() -> None:
    """Of four machines with chunks, two or one come later."""
    pangu = "pangu: {{masters: 1, replicas: 3, placement: random}}\n"
    rest = f"{pangu}operations:\n  - {{{{kind: machine-add, at: 5m, target: {{}}}}}}\n"
    later = warned(rest.format('{machine: "*/m1", role: pangu.chunkserver, mode: all}'))
    assert ["are added the cluster has 2 machines for 3 replicas: nothing" in warning for warning in later].count(
        True
    ) == 1
    assert not [warning for warning in warned(rest.format("{machine: r1/m1}")) if "until" in warning]
