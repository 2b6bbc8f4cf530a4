"""The severity of a fault can be drawn afresh for each injection, from bounds in the option's own unit."""

from typing import Any

import numpy as np
import pytest
from pydantic import TypeAdapter, ValidationError

from feitian_sim.faults.config import FaultConfig
from feitian_sim.faults.severity import Between
from feitian_sim.faults.wiring import install
from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import MILLISECOND, SECOND, FactTables, Simulation
from feitian_sim.scenario import build_scenario_schema
from feitian_sim.scenario.reference.explain import explain

FAULT: TypeAdapter[Any] = TypeAdapter(FaultConfig)
CLUSTER = ClusterConfig.model_validate({"racks": 2, "machines_per_rack": 2, "machine": {"disks": 2}})
SLOW = {"kind": "disk-slow", "every": "10s", "duration": "5s", "target": {"rack": "r0", "mode": "all"}}


def injections(*faults: dict[str, Any], until_s: int = 42) -> tuple[list[float], dict[str, list[Any]]]:
    """The factors by which the first disk is slower in the middle of each injection, and the facts of what was drawn."""
    sim = Simulation(seed=1)
    tables = FactTables(sim.facts)
    datacenter = DataCenter(sim, CLUSTER)
    install(sim, datacenter, [], [FAULT.validate_python(fault) for fault in faults])
    seen = []
    for time_s in range(12, until_s + 1, 10):
        sim.run_until(time_s * SECOND)
        seen.append(datacenter.disk("r0/m0/d0").slow_factor)
    return seen, {name: column.tolist() for name, column in tables.view_columns("faults.severity_drawn").items()}


def test_each_injection_on_each_target_has_a_severity_of_its_own() -> None:
    seen, drawn = injections({**SLOW, "factor": {"between": [2, 20]}})
    assert len(set(seen)) == 4
    assert all(2 <= factor <= 20 for factor in seen)
    # The facts say what was drawn: for each of the rack's four disks, four times.
    assert len(set(drawn["value"])) == 16
    assert [v for v, target in zip(drawn["value"], drawn["target"], strict=True) if target == "r0/m0/d0"] == seen
    assert set(drawn["option"]) == {"factor"}


def test_a_severity_does_not_depend_on_other_faults_and_a_fixed_one_is_no_fact() -> None:
    one = {**SLOW, "factor": {"between": [2, 20]}, "name": "one"}
    other = {**SLOW, "kind": "machine-slow", "factor": {"between": [2, 20]}}
    assert injections(one)[0] == injections(other, one)[0]
    assert injections({**SLOW, "factor": 3}) == ([3.0] * 4, {})


def test_the_draws_are_log_uniform() -> None:
    """Half of them lie below the geometric mean of the bounds, and each doubling is as likely as any other."""
    uniforms = (np.arange(1000) + 0.5) / 1000
    values = np.array([Between(2.0, 32.0).interpolate(uniform) for uniform in uniforms])
    assert np.median(values) == pytest.approx(8.0, rel=0.01)
    assert np.histogram(values, [2, 4, 8, 16, 32])[0].tolist() == [250] * 4


def test_bounds_have_the_unit_of_the_option_and_are_written_as_they_are_read() -> None:
    written = {"between": ["20ms", "2s"]}
    skew = FAULT.validate_python({"kind": "clock-skew", "at": "1s", "target": {"machine": "r0/m0"}, "offset": written})
    assert skew.offset == Between(20 * MILLISECOND, 2 * SECOND)
    assert isinstance(skew.offset.interpolate(0.3), int)
    assert FAULT.dump_python(skew, mode="json")["offset"] == written


@pytest.mark.parametrize(
    ("factor", "says"),
    [
        ({"between": [0.5, 3]}, "greater than 1"),
        ({"between": [3, 2]}, r"the smaller one first; found \[3, 2\]"),
        ({"between": [2]}, r"write one value, or {between: \[low, high\]}"),
        ({"kind": "lognormal", "median": 3}, r"write one value, or {between: \[low, high\]}"),
        (0.5, "greater than 1"),
    ],
)
def test_a_severity_that_makes_no_sense_is_rejected(factor: Any, says: str) -> None:
    with pytest.raises(ValidationError, match=says):
        FAULT.validate_python({**SLOW, "factor": factor})


def test_the_explanation_of_an_option_says_that_it_can_be_drawn() -> None:
    assert explain("faults.disk-slow.factor").type == "a number or {between: [low, high]}, drawn for each injection"


@pytest.mark.slow
def test_editors_accept_what_is_drawn() -> None:
    jsonschema = pytest.importorskip("jsonschema")
    validator = jsonschema.Draft7Validator(build_scenario_schema())
    for factor, is_right in (({"between": [2, 20]}, True), (3, True), ({"betwen": [2, 20]}, False)):
        errors = list(validator.iter_errors({"name": "drawn", "duration": "1h", "faults": [{**SLOW, "factor": factor}]}))
        assert (not errors) is is_right
