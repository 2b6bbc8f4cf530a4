"""``feitian doctor --compile`` leaves out no loop, and does nothing twice."""

import ast
import os
from collections.abc import Callable
from pathlib import Path
from typing import Any, Literal

import numpy as np
import pytest

import feitian_sim
from feitian_sim.cli.exit_codes import ExitCode
from feitian_sim.cli.main import invoke
from feitian_sim.experiments.precompile import precompile
from feitian_sim.kernel.jit import compiled
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text

PACKAGE = Path(feitian_sim.__file__).parent
#: The file and the name of a loop, and the types of its arguments.
Call = tuple[str, str, object]
#: The README's kind of scenario, with a table of weighted rows.
LARGE = {
    "name": "large",
    "duration": "10m",
    "cluster": {"racks": 4, "machines_per_rack": 2, "machine": {"disks": 2, "disk": {"capacity": "2GB"}}},
    "pangu": {"model": "batched", "dataset": {"fill": "50%"}, "max_pieces": 120, "heartbeat": {"timeout": "30s"}},
    "load": [{"kind": "read", "read_size": "1MiB", "arrival": {"kind": "poisson", "rate": "0.2/s"}}],
    "faults": [{"kind": "machine-loss", "at": "1m", "target": {"rack": "r3", "mode": "all"}}],
}


def _describe_type(value: Any) -> object:
    """Return all that numba distinguishes."""
    if isinstance(value, tuple):
        return type(value), *map(_describe_type, value)
    if isinstance(value, np.ndarray):
        layout = "C" if value.flags.c_contiguous else "F" if value.flags.f_contiguous else "A"
        return value.dtype, value.ndim, layout, value.flags.writeable
    return np.asarray(value).dtype


def _record_calls(work: Callable[[], object], mode: Literal["always", "never"]) -> set[Call]:
    """Return the calls from Python. One loop's call of another is compiled as a part of the caller."""
    calls: set[Call] = set()
    call = compiled._Loop.call

    def record(loop: Any, arguments: tuple[Any, ...]) -> Any:
        if not compiled._process.is_interpreting:
            calls.add((loop._function.__code__.co_filename, loop._function.__name__, _describe_type(arguments)))
        return call(loop, arguments)

    with pytest.MonkeyPatch.context() as patch, compiled.set_compile_mode(mode):
        patch.setattr(compiled._Loop, "call", record)
        work()
    return calls


@pytest.fixture(scope="module")
def precompiled() -> set[Call]:
    return _record_calls(lambda: [build(load_text(text)).run() for text in precompile.list_scenarios()], "never")


@pytest.mark.slow
def test_the_scenarios_call_every_loop(precompiled: set[Call]) -> None:
    loops = {
        (str(path), node.name)
        for path in PACKAGE.rglob("*.py")
        if "@compiled(" in (source := path.read_text(encoding="utf-8"))
        for node in ast.walk(ast.parse(source))
        if isinstance(node, ast.FunctionDef)
        and any(ast.unparse(decorator).startswith("compiled(") for decorator in node.decorator_list)
    }
    assert {(file, name) for file, name, _ in precompiled} == loops


@pytest.mark.slow
def test_runs_and_tables_call_the_loops_with_the_same_types(precompiled: set[Call], tmp_path: Path) -> None:
    def work() -> None:
        feitian_sim.run(LARGE, output=tmp_path)
        feitian_sim.assess(LARGE, {"pangu.placement": ["pangu", "crush"]}, quick=True, output=tmp_path)

    assert [name for _, name, _ in _record_calls(work, "always") - precompiled] == []


def test_the_work_is_repeated_only_after_a_change_or_an_interruption(tmp_path: Path, monkeypatch, capsys, queue) -> None:
    source = tmp_path / "package" / "loop.py"
    source.parent.mkdir()
    source.touch()
    monkeypatch.setenv("NUMBA_CACHE_DIR", str(tmp_path / "cache"))
    monkeypatch.setattr(precompile, "_PACKAGE", source.parent)
    monkeypatch.setattr(precompile, "list_scenarios", lambda: [queue.read_text()])
    compiled.find_cache_folder().mkdir(parents=True)

    def compiles() -> bool:
        assert invoke(["doctor", "--compile"]) is ExitCode.DONE
        return "compiling" in capsys.readouterr().err

    def interrupt(_step: str) -> None:
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        precompile.compile_loops(interrupt)
    assert [compiles(), compiles()] == [True, False]
    os.utime(source, (0, 0))
    assert [compiles(), compiles()] == [True, False]


def test_nothing_is_compiled_without_a_writable_cache(monkeypatch, capsys) -> None:
    monkeypatch.setattr(precompile, "find_cache_folder", lambda: None)
    assert invoke(["doctor", "--compile"]) is ExitCode.REJECTED
    assert "NUMBA_CACHE_DIR" in capsys.readouterr().err
