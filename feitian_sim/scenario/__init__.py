"""Scenario: turns a YAML file into a typed, checked experiment, and builds a platform from it.

A file goes through these steps:

1. :mod:`.source` reads the YAML within size limits, keeps the position of every key and value, and merges ``extends`` and
   ``--set``.

2. :mod:`.model` defines the whole scenario as a pydantic model, with the keys of the table :mod:`.subsystems`.

3. :mod:`.partial_scenario` keeps the valid parts of a scenario with errors, so that all problems are reported at once.

4. :mod:`.lint` applies the rules that span several systems, and the rules that each subsystem declares in its
   ``lint.py``. :mod:`.plugins.custom_parts` checks the user's classes (``file.py:Class``).

5. :mod:`.platform` builds a :class:`Platform` from the result of :func:`load`.

In addition, :mod:`.resolved` writes out the full scenario and identifies it by a hash, :mod:`.reference.schema` provides
the schema for editors, :mod:`.reference.explain` documents keys for users, :mod:`.expectations` determines the exit code,
and :mod:`.metrics` is the library of all metrics.
"""

from feitian_sim.kernel.problem import Position, Problem
from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario.expectations import Expectation, Outcome, parse_expectation
from feitian_sim.scenario.load import Loaded, load, load_text
from feitian_sim.scenario.metrics import MetricTable, build_metric_table
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.reference.explain import explain, list_scenario_keys
from feitian_sim.scenario.reference.schema import build_scenario_schema

# Reading and explaining scenarios must be quick. Only building one needs the machinery of all subsystems.
# ``load`` cannot be lazy: the first import of the module of that name would replace the function.
lazy from feitian_sim.scenario.platform.wiring import Platform, RunResult, build

__all__ = [
    "Expectation",
    "Loaded",
    "MetricTable",
    "Outcome",
    "Platform",
    "Position",
    "Problem",
    "RunResult",
    "Scenario",
    "ScenarioProblems",
    "build",
    "build_metric_table",
    "build_scenario_schema",
    "explain",
    "list_scenario_keys",
    "load",
    "load_text",
    "parse_expectation",
]
