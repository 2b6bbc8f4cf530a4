"""A capability that expires during the set-up of a service, while the authority is down, does not abort the run."""

from __future__ import annotations

import pytest

from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text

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
