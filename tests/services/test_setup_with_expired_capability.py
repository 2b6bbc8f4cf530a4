"""A capability that expires during the set-up of a service, while the authority is down, does not abort the run."""

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.services.ots.wiring import OtsCell

TEXT = """\
name: expired-capability
duration: 10s
cluster: {{racks: 4, machines_per_rack: 2}}
zhongkui: {{lifetime: 4s, renew_before: 2s, skew: 100ms}}
pangu: {{}}
fuxi: {{}}
{services}
faults:
  - {{kind: process-kill, at: 1ms, restart_after: 6s, target: {{role: {role}, mode: all}}}}
  - {{kind: process-kill, at: 1ms, restart_after: 14s, target: {{role: zhongkui.authority, mode: all}}}}
"""
OTS = "ots: {workers: 2, client: {deadline: 1s}}\n"
TABLES = "ots: {workers: 2, client: {deadline: 1s}, tables: [{name: t}]}"
HISTORY = OTS + "load: [{kind: table-history, clients: 1, operations: 2}]"
ODPS = "odps: {tables: [{name: small, rows: 1000, columns: 'id BIGINT'}]}"
RDS = """\
ecs: {images: {tiny: {size: 256KiB, boot_read: 128KiB, boot_cpu: 50ms}}}
rds: {databases: [{name: bank, cores: 1, memory: 1GiB, disk: 1GiB, dataset: {kind: bank}}]}"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("services", "role"),
    [
        pytest.param(TABLES, "fuxi.master", id="ots-service"),
        pytest.param(TABLES, "pangu.master", id="ots-tables"),
        pytest.param(HISTORY, "pangu.master", id="table-history"),
        pytest.param(OTS + "oss: {servers: 2}", "pangu.master", id="oss-tables"),
        pytest.param(ODPS, "odps.master", id="odps-tables"),
        pytest.param(RDS, "fuxi.master", id="ecs-hosts"),
        pytest.param(RDS, "ecs.master", id="rds-instances"),
    ],
)
def test_the_run_reaches_its_end(services: str, role: str) -> None:
    platform = build(load_text(TEXT.format(services=services, role=role)))
    platform.run()
    assert platform.sim.now == 10 * SECOND


OUTAGE = TEXT.format(services=TABLES, role="fuxi.master").replace("duration: 10s", "duration: 40s")
PARTITION = OUTAGE.partition("faults:")[0] + (
    "faults: [{kind: network-partition, at: 1ms, duration: 6s, split: one, target: {machine: clients/m0}}]"
)


@pytest.mark.slow
@pytest.mark.parametrize("text", [pytest.param(OUTAGE, id="authority-down"), pytest.param(PARTITION, id="partition")])
def test_the_service_becomes_ready_after_the_fault(text: str) -> None:
    platform = build(load_text(text))
    ready: list[int] = []
    platform.cell(OtsCell).when_ready(lambda: ready.append(platform.sim.now))
    platform.run()
    assert ready
