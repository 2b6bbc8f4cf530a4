"""Rules for the tests themselves: none reads a clock, and the fast tier compiles nothing."""

import re
import subprocess
import sys

import pytest

from feitian_sim.kernel.jit.compiled import compiled, set_compile_mode
from tests.support.paths import TESTS

_REAL_TIME = re.compile(
    r"^ *(import|from) (time|timeit)\b|\.ru_[us]time|os\.times\(|\.cpu_times\(|datetime\.now\(|signal\.(alarm|setitimer)"
    r"|\.wait_for_timeout\(|\.(communicate|wait|get|join|result|run|check_output)\(.*\btimeout=[\d._]+[,)]",
    re.MULTILINE,
)
#: The first checks that a simulation cannot read a clock; the second has the guard against hangs.
_EXEMPT = ["checking/test_determinism_guard.py", "support/timing.py"]


def test_no_test_reads_a_clock_or_has_its_own_timeout() -> None:
    users = []
    for file in sorted(TESTS.rglob("*.py")):
        name = file.relative_to(TESTS).as_posix()
        is_program = name.startswith("tools/") and not file.name.startswith("test_")
        if not is_program and _REAL_TIME.search(file.read_text(encoding="utf-8")):
            users.append(name)
    assert users == _EXEMPT, "use tests/support/timing.py, or write a benchmark"


@compiled(lambda _: 1e12)
def _costly_loop(value):
    return value + 1


def test_the_fast_tier_interprets_a_costly_loop_and_fails_if_compiling_is_forced() -> None:
    assert _costly_loop(1) == 2
    with set_compile_mode("always"), pytest.raises(pytest.fail.Exception, match="slow"):
        _costly_loop(1)


def test_child_processes_of_the_fast_tier_never_compile() -> None:
    code = "from feitian_sim.kernel.jit.compiled import _process; print(_process.mode)"
    assert subprocess.check_output([sys.executable, "-c", code], text=True) == "never\n"
