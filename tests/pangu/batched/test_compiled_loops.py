"""Whole runs: small ones never import numba, compiled ones give the same digest, and edits reach the cache."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any, NamedTuple

import pytest

import feitian_sim
from feitian_sim.kernel.jit.compiled import set_compile_mode
from feitian_sim.kernel.measures.shortfall import Refined
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text

pytestmark = pytest.mark.slow

PACKAGE = Path(feitian_sim.__file__).parent
READS = {"kind": "read", "read_size": "1MiB", "arrival": {"kind": "poisson", "rate": "1/s"}}
WRITES = {"kind": "write", "file_size": "4MiB", "arrival": {"kind": "poisson", "rate": "0.2/s"}}
CRASH = {"kind": "machine-crash", "at": "10s", "duration": "1m", "target": {"rack": "r2"}}
LOSS = {"kind": "machine-loss", "at": "20s", "target": {"rack": "r1"}}
DRAIN = {"kind": "machine-decommission", "at": "20s", "target": {"rack": "r5"}}
#: With fewer rows, the run would be repeated without weights.
WEIGHTED = {"redundancy": "rs-4-2", "max_pieces": 480, "dataset": {"bytes": "32GB", "file_size": "1GiB"}}
RUN = """
import json
import sys
from feitian_sim.kernel.jit import compiled
compiled.thread_time = lambda: 0.0  # Only the estimates count, so that the speed of this machine does not.
from feitian_sim.kernel.measures.shortfall import Refined
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
for scenario in sys.argv[1:]:
    result = build(load_text(scenario)).run()
    print(json.dumps([result.metrics["pangu.repaired_bytes"], result.digest, "numba" in sys.modules]))
"""
PRINT_KEY = """
from feitian_sim.kernel.jit.compiled import _trace
from feitian_sim.pangu.batched.copies.loop import advance
print(_trace(advance.__wrapped__)[1])
"""


def make_scenario(pangu: dict[str, Any], racks: int = 8, **sections: Any) -> str:
    cluster = {"racks": racks, "machines_per_rack": 1, "machine": {"disks": 2}}
    pangu = {
        "model": "batched",
        "dataset": {"bytes": "16GB", "file_size": "1GiB"},
        "heartbeat": {"timeout": "30s"},
        **pangu,
    }
    defaults = {"name": "small", "duration": "3m", "sample_every": "30s", "load": [READS], "faults": [LOSS]}
    return json.dumps({**defaults, "cluster": cluster, "pangu": pangu, **sections})


SCENARIOS = {
    "reads": make_scenario({}),
    "writes": make_scenario({"placement": "two-choices"}, load=[READS, WRITES], faults=[CRASH, LOSS]),
    "drain": make_scenario({"placement": "crush"}, operations=[DRAIN]),
    "coded-groups": make_scenario({"placement": "crush", "redundancy": "rs-4-2"}, faults=[CRASH, LOSS]),
    "code": make_scenario({"redundancy": "rs-4-2"}, load=[READS, WRITES], faults=[CRASH, LOSS]),
    "local-code": make_scenario({"redundancy": "lrc-6-2-2", "placement": "available-space"}, racks=12),
    "shared-servers": make_scenario({"redundancy": "rs-6-3"}),
    "weighted": make_scenario(WEIGHTED, load=[READS, WRITES], faults=[CRASH, LOSS]),
    "explicit": make_scenario({"model": "explicit", "placement": "two-choices"}, duration="1m"),
}


class FreshRun(NamedTuple):
    scenario: str
    repaired_bytes: float
    digest: str
    has_imported_numba: bool


@pytest.fixture(scope="module")
def fresh_runs(tmp_path_factory: pytest.TempPathFactory) -> dict[str, FreshRun]:
    """The runs of a new process with an empty cache. Its clock stands still, so their work does not add up."""
    cache = tmp_path_factory.mktemp("cache")
    environment = {**os.environ, "NUMBA_CACHE_DIR": str(cache), "FEITIAN_COMPILE": "auto", "NUMBA_DISABLE_JIT": "0"}
    command = [sys.executable, "-c", RUN, *SCENARIOS.values()]
    lines = subprocess.check_output(command, cwd=PACKAGE.parent, env=environment).splitlines()
    return {name: FreshRun(SCENARIOS[name], *json.loads(line)) for name, line in zip(SCENARIOS, lines, strict=True)}


def test_a_small_run_with_an_empty_cache_does_not_import_numba(fresh_runs: dict[str, FreshRun]) -> None:
    assert [name for name, run in fresh_runs.items() if run.has_imported_numba] == []


@pytest.mark.parametrize("name", SCENARIOS)
def test_compiled_and_interpreted_runs_have_one_digest(name: str, fresh_runs: dict[str, FreshRun]) -> None:
    fresh_run = fresh_runs[name]
    assert not fresh_run.has_imported_numba, "the reference must be interpreted"
    with set_compile_mode("always"):
        result = build(load_text(fresh_run.scenario)).run()
    assert result.metrics["pangu.repaired_bytes"] == fresh_run.repaired_bytes > 0
    assert result.digest == fresh_run.digest
    assert not result.tables.count(Refined.kind)


def test_an_edit_to_an_inlined_function_changes_the_key_of_the_cache(tmp_path: Path) -> None:
    """That another key gives other code is tested on small loops, in tests/kernel/jit/test_compiled.py."""
    copy = shutil.copytree(PACKAGE, tmp_path / PACKAGE.name, ignore=shutil.ignore_patterns("__pycache__"))
    source, statement = copy / "pangu" / "config" / "dispatch.py", "    period_ns = max(1, 2 * mean_ns)\n"
    original, keys = source.read_text(), []
    for inserted in ("", "    # A comment.\n", "    return 0\n"):
        source.write_text(original.replace(statement, inserted + statement))
        keys.append(subprocess.check_output([sys.executable, "-c", PRINT_KEY], cwd=tmp_path))
    assert keys[0] == keys[1] != keys[2]
