"""Experiments on services without their servers."""

import json
import random
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar

import pytest

from feitian_sim.experiments.validation.validate import validate
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import load_text
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.recordings import read_samples
from tests.tools.testbed import campaign, measure, systems
from tests.tools.testbed.service import Measurement, Observable, ServiceExperiment


@dataclass(frozen=True)
class Crash(ServiceExperiment):
    """A server is down for ``down_s``, and then for twice as long. The measurement of the second is far off."""

    system: ClassVar[str] = "crash"
    programs: ClassVar[dict[str, str]] = {}
    runs: ClassVar[int] = 2
    down_s: int = 4

    @classmethod
    def draw(cls, rng: random.Random, number: int) -> Crash:
        return cls()

    def build_scenario(self, name: str) -> dict[str, Any]:
        fault = {"kind": "machine-crash", "at": "1s", "duration": f"{self.down_s}s", "target": {"machine": "r3/m0"}}
        return {
            "name": name,
            "duration": "20s",
            "cluster": {"racks": 4, "machines_per_rack": 1},
            "pangu": {"dataset": {"bytes": "1GB"}},
            "faults": [fault],
        }

    def list_observables(self) -> list[Observable]:
        longer = {"faults[0].duration": f"{2 * self.down_s}s"}
        metric = "pangu.time_at_risk_s"
        return [Observable("short", "short outage", metric), Observable("long", "long outage", metric, longer)]

    def measure(self) -> Measurement:
        return Measurement("Crash 1.0", {"short": [3.0, 6.0], "long": [30.0]})


@pytest.mark.slow
def test_the_samples_of_a_service_become_a_validation(tmp_path: Path):
    folder = tmp_path / "crash"
    files = campaign.predict(folder, Crash())
    measure.measure(Crash(), folder / "recording.csv")
    assert [comparison.holds for comparison in files.compare()] == [True, False]
    assert len(files.draw().axes) == 2
    files.publish(tmp_path / "published.yaml")
    short, long = validate(tmp_path / "published.yaml", quick=False, data=(), listener=None)
    assert (short.class_, short.published, short.verdict) == ("recorded", 4.5, "ok")
    assert (long.published, long.verdict, long.as_expected) == (30, "gap", True)


@pytest.mark.parametrize(
    ("text", "message"), [("quantity,value\nother,1\n", "no sample of 'lag'.*other"), ("quantity,value\nlag,x\n", ":2:")]
)
def test_malformed_samples_are_an_error_that_says_where(tmp_path: Path, text: str, message: str):
    (tmp_path / "recording.csv").write_text(text)
    with pytest.raises(ScenarioError, match=message):
        read_samples(tmp_path / "recording.csv", "lag")


@pytest.mark.slow
@pytest.mark.parametrize("system", systems.SYSTEMS)
def test_drawn_experiments_survive_json_and_name_known_metrics(system: str):
    experiments = [each for number in range(4) for each in systems.draw(system, 1, number).values()]
    assert len(set(experiments)) > 1
    for experiment in experiments:
        assert systems.parse_experiment(json.loads(json.dumps(systems.list_fields(experiment)))) == experiment
        for observable in experiment.list_observables() if isinstance(experiment, ServiceExperiment) else ():
            overrides = [f"{key}={json.dumps(value)}" for key, value in observable.given.items()]
            load_text(json.dumps(experiment.build_scenario("drawn")), overrides=overrides)
            build_metric_table().split(observable.metric)
