"""Commands import only the subsystems that a scenario uses."""

import re
import subprocess
import sys
from dataclasses import replace
from pathlib import Path
from typing import get_args

import pytest

from feitian_sim.runtime.subsystem import resolve_reference
from feitian_sim.scenario.subsystems import SUBSYSTEMS

SCENARIO = """
name: lazy
duration: 20s
cluster: {racks: 4, machines_per_rack: 2}
pangu: {heartbeat: {timeout: 5s}, dataset: {bytes: 1GB}}
load: [{kind: read, clients: 1}]
faults: [{kind: machine-crash, at: 2s, target: {machine: r3/m1}}]
expect: [pangu.chunks_lost == 0]
show: [pangu.read_latency_s.p99, hardware.uplink_bytes]
"""
COMMAND = """
import sys
from feitian_sim.cli.main import invoke
assert invoke(sys.argv[1:]) == 0
with open("modules.txt", "w") as file:
    print(*sys.modules, file=file)
"""
OPTIONAL = re.compile(r"feitian_sim\.(?:services\.)?(fuxi|shennong|dayu|ots|oss|ecs|rds|odps|ace|common)\.(.+)")


def _imported(folder: Path, scenario: str, *arguments: str) -> list[str]:
    (folder / "lazy.yaml").write_text(scenario)
    subprocess.run([sys.executable, "-c", COMMAND, *arguments, "lazy.yaml"], cwd=folder, check=True)
    return (folder / "modules.txt").read_text().split()


def _beyond_declarations(modules: list[str]) -> list[str]:
    return [name for name in modules if (found := OPTIONAL.match(name)) and found[2] not in ("subsystem", "ports")]


@pytest.mark.slow
def test_lint_of_pangu_imports_no_other_subsystem_and_no_large_library(tmp_path: Path) -> None:
    modules = _imported(tmp_path, SCENARIO, "lint")
    assert _beyond_declarations(modules) == []
    assert {"numba", "pandas", "scipy", "matplotlib", "sqlglot", "duckdb", "pyarrow"}.isdisjoint(modules)


@pytest.mark.slow
def test_lint_imports_the_subsystem_that_a_scenario_adds(tmp_path: Path) -> None:
    modules = _beyond_declarations(_imported(tmp_path, f"{SCENARIO}fuxi: {{}}", "lint"))
    assert {name.split(".")[1] for name in modules} == {"fuxi"}


@pytest.mark.release
def test_run_of_pangu_with_figures_imports_no_other_subsystem(tmp_path: Path) -> None:
    modules = _imported(tmp_path, SCENARIO, "run")
    assert "matplotlib" in modules
    assert _beyond_declarations(modules) == []
    assert {"sqlglot", "duckdb"}.isdisjoint(modules)


@pytest.mark.slow
def test_intervals_by_students_t_do_not_import_scipy_stats() -> None:
    code = """
import sys
from feitian_sim.experiments.compare.paired import compute_critical_value
from feitian_sim.experiments.results.statistics import compute_confidence_interval
assert round(compute_critical_value(1, 2), 3) == round(compute_confidence_interval([-1, -1, 2])[1], 3) == 4.303
assert "scipy.stats" not in sys.modules
"""
    subprocess.run([sys.executable, "-c", code], check=True)


@pytest.mark.parametrize("subsystem", SUBSYSTEMS, ids=lambda subsystem: subsystem.name)
def test_references_of_a_declaration_exist_and_loads_have_the_declared_kind(subsystem) -> None:
    assert subsystem.config.model_fields
    assert all(metric.id for metric in subsystem.metrics)
    assert all(isinstance(code, str) for code in subsystem.error_codes)
    assert all(map(callable, (*subsystem.lint, *subsystem.warnings)))
    assert all(isinstance(component.base, type) for component in subsystem.components)
    for choice in subsystem.choices:
        assert choice.table or choice.key == "pangu.redundancy"
        assert isinstance(choice.extends, type)
    for kind in subsystem.loads:
        assert get_args(kind.config.model_fields["kind"].annotation) == (kind.name,)
        assert all(metric.id for metric in kind.metrics)
        assert isinstance(resolve_reference(kind.run), type)


@pytest.mark.parametrize("reference", ["re:escape", lambda: re.escape, re.escape], ids=["string", "lambda", "itself"])
def test_each_form_of_a_reference_gives_the_object(reference) -> None:
    assert resolve_reference(reference) is re.escape


@pytest.mark.parametrize("function", [lambda cell: (), lambda *given: (), lambda **given: (), lambda *, cell: (), dict])
def test_resolving_does_not_call_what_takes_arguments(function) -> None:
    assert resolve_reference(function) is function


def test_a_lambda_is_called_only_when_its_field_is_read() -> None:
    calls = []
    subsystem = replace(SUBSYSTEMS[0], error_codes=lambda: calls.append("imported") or ("busy",))
    assert calls == []
    assert subsystem.error_codes == ("busy",)
