"""What stops and what continues while a control plane is away. The expected values are the tables in the documentation.

The tests of single faults are a sample of ``python -m tests.tools.failovers.roles``.
"""

import pytest

from feitian_sim.kuafu import Endpoint
from feitian_sim.scenario import RunResult, build
from feitian_sim.scenario.platform.requests import find_requests
from tests.tools.failovers.cell_checks import (
    LOADS,
    check_elision,
    check_outage_is_shown,
    evaluate_cell,
    read_documented_table,
)
from tests.tools.failovers.cell_runs import is_disrupted, run_temporary
from tests.tools.failovers.cells import find_cell, list_cells, list_declared_roles, load_scenario, read_scenario

pytestmark = pytest.mark.slow

#: What the documentation says of each workload, by the role that is away.
TABLE = {row.pop("Role that is away"): row for row in read_documented_table("Role that is away")}


def run_without(role: str, *, away: str = "45s", duration: str = "80s") -> RunResult:
    fault = {"kind": "process-kill", "at": "20s", "restart_after": away, "target": {"role": role, "mode": "all"}}
    return build(load_scenario(read_scenario() | {"duration": duration, "faults": [fault]})).run()


def classify(result: RunResult, load: str) -> str:
    """Return whether the requests of a load ``stop`` or ``continue``."""
    requests = find_requests(result.facts, result.tables, load, result.loaded.scenario.used)
    assert requests is not None
    assert requests.start_s.min() < 20, f"{load} must run before the fault"
    return "stop" if is_disrupted(requests).any() else "continue"


def count_boots_lost(result: RunResult) -> int:
    return len(result.tables.read_column("ecs.instance_down", "time_s"))


@pytest.mark.parametrize("role", TABLE)
def test_loads_stop_and_continue_as_documented_and_no_vm_reboots(role: str) -> None:
    result = run_without(role)
    assert {workload: classify(result, LOADS[workload]) for workload in TABLE[role]} == TABLE[role]
    assert count_boots_lost(result) == 0


def test_vms_reboot_when_the_agents_of_their_hosts_restart() -> None:
    result = run_without("ecs.host", away="1s", duration="45s")
    assert count_boots_lost(result) >= 6, "five members of databases, and the instance of the application"


def test_every_declared_role_is_paused_killed_and_crashed() -> None:
    hit = {(cell.fault, process.role) for cell in list_cells() for process in cell.processes}
    assert hit == {(fault, role) for fault in ("pause", "kill", "crash") for role in list_declared_roles()}


@pytest.mark.release
@pytest.mark.parametrize(
    ("fault", "process"),
    [
        ("kill", "kuafu.proxy beside shennong.master as leader"),
        ("kill", "fuxi.worker of jobs"),
        ("pause", "fuxi.jobmaster of ots"),
        ("pause", "rds.standby"),
        ("kill", "fuxi.tubo beside fuxi.worker of ots"),
    ],
)
def test_requests_recover_from_the_fault_of_one_process(fault: str, process: str) -> None:
    assert [(finding.cause, finding.detail) for finding in evaluate_cell(find_cell(fault, process))] == []


def test_an_outage_that_the_screen_misses_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("feitian_sim.services.rds.outages._list_standby_waits", lambda tables, term: [])
    cell = find_cell("pause", "rds.standby")
    assert list(check_outage_is_shown(cell, run_temporary(cell)))


@pytest.mark.release
def test_an_elision_that_ignores_proxies_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Endpoint, "_has_fault", lambda endpoint: endpoint.owner.paused)
    cell = find_cell("kill", "kuafu.proxy beside pangu.master as leader")
    assert list(check_elision(run_temporary(cell), run_temporary(cell, elide=False)))
