"""Rules for the tests themselves: none reads a clock, each tier keeps its budget, and the fast tier compiles nothing."""

from __future__ import annotations

import re
import subprocess
import sys

import pytest

from feitian_sim.kernel.jit.compiled import compiled, compiling
from tests.support.paths import TESTS
from tests.tools import durations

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


@pytest.mark.fast
def test_the_fast_tier_interprets_a_costly_loop_and_fails_if_compiling_is_forced() -> None:
    assert _costly_loop(1) == 2
    with compiling("always"), pytest.raises(pytest.fail.Exception, match="slow"):
        _costly_loop(1)


@pytest.mark.fast
def test_child_processes_of_the_fast_tier_never_compile() -> None:
    code = "from feitian_sim.kernel.jit.compiled import _process; print(_process.mode)"
    assert subprocess.check_output([sys.executable, "-c", code], text=True) == "never\n"


@pytest.mark.parametrize("tier", durations.BUDGETS_S)
def test_a_tier_keeps_its_budget_by_the_recorded_durations(tier: str) -> None:
    assert 0 < durations.sum_tiers_s(durations.read_durations())[tier] <= durations.BUDGETS_S[tier], "shrink a test"


@pytest.mark.parametrize(
    ("mark", "cases", "budgets", "fast_cases"), [("", 1, 0.9, 1), ("", 1, 1.1, 0), ("", 10, 3, 3), ("fast", 2, 50, 2)]
)
def test_the_cases_beyond_the_budget_of_a_function_are_slow(request, mark, cases, budgets, fast_cases) -> None:
    module = request.node.parent
    items = [pytest.Function.from_parent(module, name=f"test_x[{case}]", callobj=lambda: None) for case in range(cases)]
    for item in items if mark else ():
        item.add_marker(mark)
    function = durations.Function("contracts/test_tiers.py::test_x", mark)
    durations.assign_tiers(items, {function: durations.Duration(cases, budgets * durations.FAST_FUNCTION_S)})
    assert [item for item in items if not item.get_closest_marker("slow")] == items[:fast_cases]
