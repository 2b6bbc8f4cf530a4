"""What is wrong with a section ``ots`` is said where it stands, before anything is simulated."""

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import load_text

TEXT = """\
name: tables
duration: 1m
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1}}
pangu: {DATASET}
fuxi: {}
ots: {OTS}
load: [{kind: ycsb, clients: 1, LOAD}]
"""


@pytest.mark.parametrize(
    ("dataset", "ots", "load", "message"),
    [
        (
            "",
            "tables: [{name: usertable, records: 1000}]",
            "",
            "6:15: the records of tables are in files of pangu.dataset",
        ),
        (
            "dataset: {bytes: 8MiB, file_size: 4MiB}",
            "tables: [{name: usertable, records: 1000, partitions: 3}]",
            "",
            "4:26: the records of ots.tables need 12MiB, since no two partitions share a file",
        ),
        (
            # 25 files have 87,746 rows by their size, but 86,400 in whole blocks.
            "dataset: {bytes: 100MiB, file_size: 4MiB}",
            "tables: [{name: usertable, records: 87000}]",
            "",
            "4:26: the records of ots.tables need 104MiB",
        ),
        ("", "tables: [{name: a}, {name: a}]", "", "6:15: ots.tables: two tables are called a"),
        (
            "",
            "tables: [{name: a, partitions: 5000}, {name: b, partitions: 5000}]",
            "",
            "6:15: ots.tables: with the catalogue's there are 10001 partitions; at most 10000 may be",
        ),
        ("", "client: {deadline: 1h}", "", "client.deadline must be at most storage.dedup_window"),
        ("", "tables: [{name: 1a}]", "", "6:16: ots.tables[0]: '1a' names no table"),
        (
            "",
            "tables: [{name: a, key: {x: integer}, partitions: 2}]",
            "",
            "6:16: ots.tables[0]: records and partitions are for tables",
        ),
        ("", "tables: [{name: orders}]", "", "7:8: ots.tables has no table usertable"),
        ("", "tables: [{name: usertable}], workers: 9999", "", "the machines have room for"),
        ("", "tables: [{name: usertable}], workers: 6, resources: {cpu: 24}", "", "master the machines have room for 5"),
        (
            "dataset: {bytes: 8MiB, file_size: 4MiB}",
            "tables: [{name: usertable, records: 1000}]",
            "recordcount: 5",
            "7:46: table usertable has 1000 records at the start: leave recordcount out",
        ),
        (
            "",
            "tables: [{name: usertable}]",
            "readproportion: 0, updateproportion: 0",
            "7:8: load[0]: one of readproportion",
        ),
    ],
)
def test_a_wrong_section_is_rejected_with_its_line(dataset: str, ots: str, load: str, message: str) -> None:
    """And with what would be right."""
    text = TEXT.replace("DATASET", dataset).replace("OTS", ots).replace("LOAD", load)
    with pytest.raises(ScenarioProblems) as caught:
        load_text(text)
    assert message in str(caught.value)
