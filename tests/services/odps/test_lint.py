"""Errors in the section ``odps`` and in loads of queries, which are reported with their line before anything runs."""

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import load_text

TEXT = """\
name: queries
duration: 1m
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 8, memory: 64GiB}}
pangu: {}
fuxi: {schedule: {groups: [{name: reports}]}}
odps:
  projects: {default: {group: reports}}
  tables: [{name: big, rows: 1000, columns: 'id BIGINT'}]
load: [{kind: odps-queries, clients: 2, queries: {count: SELECT count(*) FROM big}}]
"""


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ("{group: reports}", "{group: report}", "7:31: there is no quota group 'report'; did you mean 'reports'?"),
        ("clients: 2", "clients: 2, project: defalt", "there is no project 'defalt'; did you mean 'default'?"),
        ("clients: 2", "clients: 2, answers: true", "of big only statistics are known, so queries have no answer"),
        ("rows: 1000, ", "", "big needs a file with its rows, or rows, the number of them: neither is given"),
        (", columns: 'id BIGINT'", "", "big has no file: "),
        ("clients: 2", "clients: 2, file: q.sql", "the statements come from a file or from queries: both are given"),
    ],
)
def test_what_is_wrong(old: str, new: str, message: str) -> None:
    with pytest.raises(ScenarioProblems) as found:
        load_text(TEXT.replace(old, new))
    assert message in str(found.value)


def test_a_program_of_the_users_own_is_looked_for_when_the_scenario_is_read() -> None:
    with pytest.raises(ScenarioProblems, match=r"nowhere\.py"):
        load_text(TEXT.replace("SELECT count(*) FROM big", "jar nowhere.py:Count big big"))
