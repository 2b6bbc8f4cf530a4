"""Loads start on healthy services, and what its user has ended is not down."""

import pytest

from feitian_sim.scenario import RunResult, build, load
from feitian_sim.services.ecs.metrics import compute_outages
from tests.support.health import list_unhealthy
from tests.support.paths import TESTS

pytestmark = pytest.mark.slow


def run_case(name: str, *overrides: str) -> RunResult:
    return build(load(TESTS / "data" / "services" / f"{name}.yaml", overrides)).run()


def test_no_commit_precedes_a_distant_standby():
    metrics = run_case("load-starts-before-the-standby", "duration=30s").metrics
    assert metrics["rds.unreplicated_commits_ratio"] == 0
    assert metrics["rds.transactions_per_s"] == pytest.approx(1 / 0.0865, rel=0.05)


def test_the_outage_of_an_instance_ends_with_its_deletion():
    result = run_case("deleted-vm-is-down-forever", "duration=4m")
    assert result.metrics["ecs.outage_s.max"] == pytest.approx(16, abs=3)
    assert not list_unhealthy(result)


def test_the_outage_of_an_instance_ends_when_it_is_stopped():
    stops = ("load[0].lifetime=1h", "load[0].changes={stop: 1}", "load[0].change_every=55s")
    tables = run_case("deleted-vm-is-down-forever", "duration=200s", *stops).tables
    assert compute_outages(tables)[1].tolist() == [tables.read_column("ecs.instance_stopped", "time_s")[0]]


@pytest.mark.parametrize("start", ["1ms", "{kind: uniform, low: 1s, high: 15s}"])
def test_pages_wait_for_all_instances_and_for_their_database(start: str):
    version = f"{{version: '1', start: {start}}}"
    pages = "{home: {steps: [{kind: transaction, database: db}]}}"
    tables = run_case(
        "load-starts-before-the-standby",
        "duration=40s",
        "rds.databases[0].dataset={kind: records, count: 1000000}",
        f"ace={{applications: [{{name: app, instances: 4, versions: [{version}], pages: {pages}}}]}}",
        "load=[{kind: web, application: app, arrival: {kind: poisson, rate: 3/s}}]",
    ).tables
    first_s = tables.read_column("rds.transaction", "start_s").min()
    assert first_s > tables.read_column("ace.instance_serving", "time_s").max()
    assert first_s > tables.read_column("rds.standby_joined", "time_s").max()
