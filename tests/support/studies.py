"""Runs a study with the fields of its parameters, its request and its execution as one list of keywords."""

from functools import partial
from pathlib import Path
from typing import Any

from feitian_sim.experiments.kinds import import_kind
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.experiments.studies.result import Execution, StudyResult
from feitian_sim.experiments.studies.runner import run_study


def study(kind: str, scenario: Path, **options: Any) -> StudyResult[Any]:
    """Run the study of this kind on a scenario file."""
    params = {name: options.pop(name) for name in import_kind(kind).model_fields if name in options}
    request = {name: options.pop(name) for name in StudyRequest.model_fields if name in options}
    return run_study(StudyRequest(params=import_kind(kind)(**params), scenario=scenario, **request), Execution(**options))


run, sweep, compare, assess, durability = (
    partial(study, kind) for kind in ("run", "sweep", "compare", "assess", "durability")
)
