"""A browser, and a small run with sampled machines, for the tests of the console and of the export of traces."""

import shutil
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

import feitian_sim
from tests.support.report.browser import chromium

SMALL = """\
name: small
seed: 3
duration: 100s
sample_every: 5s
cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 2, disks: 2, disk: ssd-1tb}
  clients: {machines: 1}
  sample_machines: ['*']
pangu:
  dataset: {bytes: 2GiB, file_size: 64MiB}
  heartbeat: {timeout: 20s}
load:
  - {kind: read, name: users, read_size: 1MiB, arrival: {kind: poisson, rate: 3/s}}
faults:
  - {kind: machine-crash, at: 12s, duration: 50s, target: {machine: r3/m1}}
  - {kind: machine-slow, at: 20s, duration: 60s, factor: 2, target: {machine: r3/m1}}
  - {kind: switch-loss, at: 70s, duration: 5s, target: {rack: r2}}
  - {kind: disk-fail, at: 85s, target: {disk: r1/m2/d1}}
  - {kind: switch-loss, at: 97s, target: {rack: r3}}
"""

CODED = """\
name: coded
duration: 60s
sample_every: 5s
cluster: {racks: 11, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}, sample_machines: ['*']}
pangu: {redundancy: rs-6-3, heartbeat: {timeout: 20s}, dataset: {bytes: 1536MiB, file_size: 384MiB}}
faults:
  - {kind: machine-loss, at: 12s, target: {machine: r7/m0}}
  - {kind: machine-loss, at: 12s, target: {machine: r8/m0}}
"""


@pytest.fixture(scope="module")
def browser() -> Iterator[Any]:
    with chromium() as started:
        yield started


@pytest.fixture(scope="session")
def small(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The results folder of twelve servers under five faults. Its scenario lies beside it."""
    folder = tmp_path_factory.mktemp("small")
    (folder / "small.yaml").write_text(SMALL, encoding="utf-8")
    return feitian_sim.run(folder / "small.yaml", output=folder, baseline=False).directory


@pytest.fixture
def copy(small: Path, tmp_path: Path) -> Path:
    """A copy of that folder, which a test may change."""
    return shutil.copytree(small, tmp_path / "copy")


@pytest.fixture(scope="session")
def coded(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The results folder of four stripes on eleven servers, two of which are lost at once."""
    folder = tmp_path_factory.mktemp("coded")
    (folder / "coded.yaml").write_text(CODED, encoding="utf-8")
    return feitian_sim.run(folder / "coded.yaml", output=folder, baseline=False).directory
