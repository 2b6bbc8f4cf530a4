"""ODPS among the other parts: Dayu gives it another version, and Shennong raises an alarm when queries wait."""

from pathlib import Path

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load, load_text

TEXT = """\
name: odps-on-platform
duration: 90s
cluster: {racks: 3, machines_per_rack: 4, machine: {cores: 8, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
odps:
  projects: {default: {queries: 1}}
  tables: [{name: big, rows: 200000, columns: 'id BIGINT, text STRING'}]
load: [{kind: odps-queries, clients: CLIENTS, think: 1s, stop: 80s, queries: {count: SELECT count(*) FROM big}}]
"""
UPGRADE = """\
dayu:
  releases: [{module: odps, version: '1.1', size: 1MiB}]
  strategy: {canary: 1, canary_duration: 1s, soak: 1s}
  commands: [{kind: upgrade, at: 20s, versions: {odps: '1.1'}}]
"""
ALARM = """\
shennong:
  inspect: 5s
  period: 5s
  rules: [{name: queries-wait, kind: threshold, metric: odps.queries_waiting_count, above: 2, for: 10s}]
"""


@pytest.mark.slow
def test_no_statement_fails_while_masters_get_another_version():
    platform = build(load_text(TEXT.replace("CLIENTS", "2") + UPGRADE))
    ran = platform.run()
    assert platform.facts is not None
    installed = platform.facts.view_columns("dayu.installed")
    assert installed["role"].tolist().count("odps.master") == 3
    assert ran.metrics["odps.statements_failed_count"] == 0
    statements = platform.facts.view_columns("odps.statement")
    assert statements["time_s"].max() > installed["time_s"].max(), "queries go on after it"


@pytest.mark.slow
def test_an_alarm_says_that_queries_wait_for_their_project():
    def alarms(clients: str) -> int:
        platform = build(load_text(TEXT.replace("CLIENTS", clients) + ALARM))
        return int(platform.run().metrics["shennong.alarms_count"] or 0)

    assert alarms("8") == 1
    assert alarms("2") == 0


@pytest.mark.parametrize(
    ("script", "message"),
    [
        (b"\x89PNG\r\n\x1a\n" + bytes(range(32)) * 9, "this is no text file"),
    ],
)
def test_a_script_that_cannot_be_cut_into_statements_is_rejected(tmp_path: Path, script: bytes, message: str):
    (tmp_path / "mine.sql").write_bytes(script)
    text = TEXT.replace("CLIENTS", "1").replace("queries: {count: SELECT count(*) FROM big}", "file: mine.sql")
    (tmp_path / "mine.yaml").write_text(text)
    with pytest.raises(ScenarioError, match=message):
        build(load(tmp_path / "mine.yaml"))
