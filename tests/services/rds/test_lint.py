"""Errors in the section ``rds`` and in loads of databases, which are reported with their line before anything runs."""

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import load_text

TEXT = """\
name: databases
duration: 1m
cluster: {racks: 4, machines_per_rack: 2, machine: {cores: 8, memory: 64GiB}}
pangu: {}
fuxi: {}
ecs: {}
rds: {databases: [{name: orders, RDS}]}
load: [{kind: rds-oltp, clients: 2, database: orders}]
"""


@pytest.mark.parametrize(
    ("rds", "old", "new", "message"),
    [
        ("dataset: {kind: tpcc}, flavour: g-larg", "", "", "7:66: there is no flavour 'g-larg'; did you mean 'g-large'?"),
        (
            "dataset: {kind: tpcc}, cores: 64",
            "",
            "",
            "no flavour has 64 cores and 8GiB of memory: add one to ecs.flavours",
        ),
        ("dataset: {kind: tpcc}, replicas: 9", "", "", "each of its 11 members needs a host of its own, and there are 8"),
        ("dataset: {kind: tpcc}, backup: {}", "", "", "backups go to OSS: add the sections ots: {} and oss: {}"),
        ("dataset: {kind: tpcc}", "database: orders", "database: order", "there is no database 'order'; did you mean"),
        ("dataset: {kind: bank}", "", "", "8:47: orders needs the dataset {kind: tpcc} or {kind: records} for this load"),
        ("dataset: {kind: tpcc}", "rds-oltp", "rds-append, table: lists", "orders has no table 'lists': add tables"),
        ("dataset: {kind: tpcc}", "rds-oltp", "rds-bank", "8:47: orders needs the dataset {kind: bank} for this load"),
        ("dataset: {kind: bank}", "rds-oltp", "rds-bank, read_replica: 1", "only from replicas, and orders has none"),
        ("tables: [{name: t}]", "rds-oltp", "rds-rows, table: t, read_replica: 1", "and orders has none"),
    ],
)
def test_what_is_wrong(rds: str, old: str, new: str, message: str):
    with pytest.raises(ScenarioProblems) as found:
        load_text(TEXT.replace(old or "\0", new).replace("RDS", rds))
    assert message in str(found.value)
    assert len(found.value.problems) == 1


def test_the_smallest_flavour_that_is_large_enough_is_taken():
    loaded = load_text(TEXT.replace("RDS", "dataset: {kind: tpcc}, cores: 2, memory: 5GiB"))
    assert loaded.scenario.rds.databases[0].choose_flavour(loaded.scenario.ecs.flavours) == "g-large"
