"""The cache of compiled code survives damage, signals, and processes that share it."""

import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import numpy as np
import pytest

from feitian_sim.experiments.results.signals import raise_on_signals
from feitian_sim.kernel.jit import cache as compiled_cache
from feitian_sim.kernel.jit import compiled
from feitian_sim.kernel.jit.compiled import _Loop, set_compile_mode
from tests.support.timing import HANG_TIMEOUT_S

pytestmark = pytest.mark.slow


def _increment(counts):
    counts[0] += 1
    if counts[0] > 1:
        raise EOFError("raised by the loop")


def _flip_a_bit(file: Path) -> None:
    content = bytearray(file.read_bytes())
    content[len(content) // 4] ^= 1
    file.write_bytes(content)


DAMAGE = {
    "empty": lambda file: file.write_bytes(b""),
    "truncated": lambda file: file.write_bytes(file.read_bytes()[:100]),
    "garbage": lambda file: file.write_bytes(b"garbage" * 100),
    "flipped": _flip_a_bit,
    "missing": Path.unlink,
}


@pytest.fixture(autouse=True)
def _empty_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.setenv("NUMBA_CACHE_DIR", str(tmp_path))
    with set_compile_mode("always"):
        yield


def _new_loop(frequent: bool = False) -> _Loop:
    """Return the loop without any loaded code, as a new process has it."""
    return _Loop(_increment, lambda _: 0, frequent, steady=False)


def _count_compilations(loop: _Loop, dtype: type = np.int64) -> int:
    """Call the loop, check its result, and return how often it was compiled so far."""
    counts = np.zeros(1, dtype)
    loop.call((counts,))
    assert counts[0] == 1
    return loop._dispatcher.stats.cache_misses.total()


@pytest.mark.parametrize("frequent", [False, True])
@pytest.mark.parametrize("pattern", ["*.nbi", "*.nbc", "*.nb[ic]"])
@pytest.mark.parametrize("damage", DAMAGE)
def test_damaged_code_is_rebuilt_once(damage: str, pattern: str, frequent: bool, tmp_path: Path) -> None:
    assert _count_compilations(_new_loop(frequent)) == 1
    for file in tmp_path.rglob(pattern):
        DAMAGE[damage](file)
    assert _count_compilations(_new_loop(frequent)) == 1
    assert _count_compilations(_new_loop(frequent)) == 0


@pytest.mark.parametrize("pattern", ["*.nbi", "*.2.nbc"])
def test_damage_is_found_when_a_loaded_loop_gets_other_argument_types(pattern: str, tmp_path: Path) -> None:
    _count_compilations(_new_loop())
    _count_compilations(_new_loop(), np.float64)
    loop = _new_loop()
    assert _count_compilations(loop) == 0
    (file,) = tmp_path.rglob(pattern)
    DAMAGE["truncated"](file)
    assert _count_compilations(loop, np.float64) == 1
    assert _count_compilations(_new_loop(), np.float64) == 0


def test_an_error_of_the_loop_is_raised_after_one_call_and_keeps_the_cache() -> None:
    counts = np.ones(1, np.int64)
    with pytest.raises(EOFError, match="raised by the loop"):
        _new_loop().call((counts,))
    assert counts[0] == 2
    assert _count_compilations(_new_loop()) == 0


def test_a_compilation_is_reported_but_not_a_load(monkeypatch: pytest.MonkeyPatch) -> None:
    reports = []
    monkeypatch.setattr(compiled._process, "listener", reports.append)
    _count_compilations(_new_loop())
    _count_compilations(_new_loop())
    assert reports == [True, False]


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_in_a_destructor_ends_the_compilation_at_its_next_step(number, tmp_path: Path) -> None:
    """Python drops an exception in a destructor, and llvmlite has many."""

    class Garbage:
        def __del__(self) -> None:
            signal.raise_signal(number)

    backend = compiled._import_backend()
    compile_extra = backend._LoopCompiler.compile_extra

    def compile_after_signal(*arguments):
        Garbage()
        return compile_extra(*arguments)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(backend._LoopCompiler, "compile_extra", compile_after_signal)
        with raise_on_signals(), pytest.raises(KeyboardInterrupt):
            _count_compilations(_new_loop())
    assert not list(tmp_path.rglob("*.nbc"))
    assert _count_compilations(_new_loop()) == 1


HOLD_LOCK = """
import pathlib, sys
from feitian_sim.kernel.jit.cache import use_cache
with use_cache(pathlib.Path(sys.argv[1])):
    print(flush=True)
    sys.stdin.read()
"""


def test_a_process_waits_for_one_that_compiles_and_takes_over_when_that_dies(monkeypatch: pytest.MonkeyPatch) -> None:
    loop = _new_loop()
    command = [sys.executable, "-c", HOLD_LOCK, str(loop._locate_marker((np.zeros(1, np.int64),)))]
    flock = compiled_cache.fcntl.flock

    def kill_the_holder_and_wait(file, mode: int) -> None:
        with pytest.raises(BlockingIOError):
            flock(file, mode | compiled_cache.fcntl.LOCK_NB)
        holder.kill()
        flock(file, mode)

    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        monkeypatch.setattr(compiled_cache.fcntl, "flock", kill_the_holder_and_wait)
        assert _count_compilations(loop) == 1
    assert holder.wait(HANG_TIMEOUT_S) == -signal.SIGKILL


def test_waiting_for_the_compilation_of_other_types_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    loop = _new_loop()
    _count_compilations(loop)
    command = [sys.executable, "-c", HOLD_LOCK, str(loop._locate_marker((np.zeros(1, np.int32),)))]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
        holder.stdout.readline()
        reports = []
        monkeypatch.setattr(compiled._process, "listener", reports.append)
        flock = compiled_cache.fcntl.flock

        def end_the_holder_before_waiting(file, mode: int) -> None:
            if not mode & compiled_cache.fcntl.LOCK_NB:
                holder.kill()
            flock(file, mode)

        monkeypatch.setattr(compiled_cache.fcntl, "flock", end_the_holder_before_waiting)
        assert _count_compilations(_new_loop()) == 0
    assert reports == [True, False]


def test_the_compilation_of_damaged_code_is_reported(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    _count_compilations(_new_loop())
    _flip_a_bit(next(tmp_path.rglob("*.nbc")))
    reports = []
    monkeypatch.setattr(compiled._process, "listener", reports.append)
    assert _count_compilations(_new_loop()) == 1
    assert reports == [True, False]


def test_a_process_that_has_waited_loads_what_the_other_has_compiled(monkeypatch: pytest.MonkeyPatch) -> None:
    def let_the_other_compile(*_arguments) -> None:
        monkeypatch.setattr(compiled_cache.fcntl, "flock", lambda *_: None)
        assert _count_compilations(_new_loop()) == 1

    monkeypatch.setattr(compiled_cache.fcntl, "flock", let_the_other_compile)
    assert _count_compilations(_new_loop()) == 0
