"""When loops are compiled, that the cache follows edits, and that both forms compute alike."""

import os
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

import numpy as np
import pytest

import feitian_sim
from feitian_sim.kernel.jit.compiled import _import_backend, compiled, inlined, set_compile_mode
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text

PACKAGE = Path(feitian_sim.__file__).parent
MODULES = {
    "constants": "BY_NAME = 1\nBY_MODULE = 20\n",
    "helpers": "from constants import BY_NAME\ndef add(value): return value + BY_NAME + 300\n",
    "loop": """
import constants, helpers, itertools, sys
from feitian_sim.kernel.jit.compiled import compiled

# Each interpreted call takes a millisecond.
sys.modules[compiled.__module__].thread_time = itertools.count(step=0.001).__next__

@compiled(lambda value, cost_s: cost_s * 1e6)
def run(value, cost_s): return helpers.add(value) + constants.BY_MODULE
""",
}


@pytest.fixture
def project(tmp_path: Path) -> Path:
    for name, source in MODULES.items():
        (tmp_path / f"{name}.py").write_text(source)
    return tmp_path


def evaluate(project: Path, expression: str) -> str:
    """Return the value in a new process, and how the loop ran: interpreted, compiled, or loaded from the cache."""
    environment = {**os.environ, "NUMBA_CACHE_DIR": str(project / "cache"), "NUMBA_DEBUG_CACHE": "1"}
    environment |= {"FEITIAN_COMPILE": "auto", "NUMBA_DISABLE_JIT": "0", "PYTHONPATH": str(PACKAGE.parent)}
    command = [sys.executable, "-B", "-c", f"from loop import run; print({expression})"]
    output = subprocess.check_output(command, cwd=project, env=environment, text=True)
    form = "compiled" if "data saved" in output else "loaded" if "data loaded" in output else "interpreted"
    return f"{output.splitlines()[-1]} {form}"


@pytest.mark.slow
def test_only_one_module_imports_numba() -> None:
    pattern = re.compile(r"^\s*(from|import) (numba|llvmlite)", re.MULTILINE)
    users = [path for path in PACKAGE.rglob("*.py") if pattern.search(path.read_text(encoding="utf-8"))]
    assert users == [PACKAGE / "kernel" / "jit" / "backend.py"]


@pytest.mark.slow
def test_an_edit_to_another_module_takes_effect(project: Path) -> None:
    assert evaluate(project, "run(0, 60)") == "321 compiled"
    for name, old, new, expected in [
        ("helpers", "3", "4", 421),
        ("constants", "2", "5", 451),
        ("constants", "1", "6", 456),
    ]:
        path = project / f"{name}.py"
        path.write_text(path.read_text().replace(old, new))
        assert evaluate(project, "run(0, 60)") == f"{expected} compiled"
    assert len(list(project.rglob("*.nbi"))) == 1


@pytest.mark.slow
def test_the_form_follows_the_work_and_the_cache(project: Path) -> None:
    assert evaluate(project, "run(0, 1)") == "321 interpreted"
    assert evaluate(project, "run(0, 60)") == "321 compiled"
    assert evaluate(project, "run(0, 1)") == "321 loaded"
    assert evaluate(project, "run(0, 0)") == "321 interpreted"
    assert evaluate(project, "run(0.0, 1)") == "321.0 interpreted"
    assert evaluate(project, "max(run(0, 0) for _ in range(1500))") == "321 loaded"


@compiled(lambda *_: 0)
def mix(narrow, rows, last, ratios):
    for row in rows:
        row.total = narrow[0] * narrow[1] + (row.small << 20) - 1
        row.pair[1] = row.small - 201
    rows[0].small = 2.9
    last.total += 1
    return 1 / ratios[0]


@pytest.mark.parametrize("mode", ["never", pytest.param("always", marks=pytest.mark.slow)])
def test_both_forms_widen_integers_and_write_to_records(mode) -> None:
    rows = np.zeros(2, np.dtype([("small", np.uint8), ("total", np.int64), ("pair", np.int32, (2,))], align=True))
    rows["small"] = 200
    with set_compile_mode(mode):
        assert mix(np.full(2, 10**5, np.int32), rows, rows[1], np.zeros(1)) == np.inf
    total = 10**10 + 200 * 2**20
    assert [rows[name].tolist() for name in rows.dtype.names] == [[2, 200], [total - 1, total], [[0, -1], [0, -1]]]


class Cells(NamedTuple):
    narrow: np.ndarray
    scale: float


def add(cells, value, times=1):
    return cells.scale * value * times


@inlined
def add_twice(cells, value):
    return add(cells, value, times=2)


@compiled(lambda *_: 0)
def add_all(cells, value):
    return add(cells, 1) + add(cells, cells.narrow[0]) + add_twice(cells, value)


@pytest.mark.slow
def test_a_helper_is_compiled_once_for_all_integers_and_callers(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("NUMBA_CACHE_DIR", str(tmp_path))
    translate = _import_backend()._translate
    before = translate.cache_info().currsize
    with set_compile_mode("always"):
        assert add_all(Cells(np.full(1, 20, np.uint8), 0.5), 300) == 310.5
    assert translate.cache_info().currsize - before == len([add, add_twice])


def test_the_determinism_guard_allows_an_interpreted_loop():
    scenario = """
    name: flows
    duration: 10s
    cluster: {racks: 3, machines_per_rack: 1}
    pangu: {dataset: {bytes: 64MiB}}
    load: [{kind: read, clients: 1, limit: 1}]
    check: {}
    """
    with set_compile_mode("never"):
        assert build(load_text(scenario)).run().metrics["pangu.read_latency_s.count"] == 1
