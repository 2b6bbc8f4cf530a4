"""A database that never serves is reported at the end of a run, with the reason."""

import pytest

from feitian_sim.scenario import build, load_text

pytestmark = pytest.mark.slow


TEXT = """\
name: too-small
duration: 90s
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 8, memory: 64GiB, disks: 2, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
rds:
  databases:
    - {name: one, cores: 4, memory: 16GiB, dataset: {kind: bank}}
    - {name: two, cores: 4, memory: 16GiB, dataset: {kind: bank}}
    - {name: three, cores: 4, memory: 16GiB, dataset: {kind: bank}}
load: [{kind: rds-bank, database: one, clients: 1, operations: 10}]
"""


def test_a_database_without_hosts_is_named():
    ran = build(load_text(TEXT)).run()
    assert any("database" in warning and "no host has room" in warning for warning in ran.warnings), ran.warnings


def test_a_database_whose_clients_are_done_has_no_pause():
    assert build(load_text(TEXT)).run().metrics["rds.longest_commit_pause_s"] < 1
