"""The table of the kinds of study, and what needs it: recognising a results folder, and reading its request."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from feitian_sim.experiments.results.manifest import PLAN
from feitian_sim.experiments.runs.task import isolate
from feitian_sim.experiments.studies.other_code import explain_rejected_scenario, reject_other_code
from feitian_sim.experiments.studies.request import StudyKind, StudyRequest, read_plan, restore_request
from feitian_sim.experiments.studies.result import Execution, StudyResult
from feitian_sim.experiments.studies.retired import RETIRED_KINDS
from feitian_sim.experiments.studies.run import Run
from feitian_sim.experiments.studies.runner import run_study
from feitian_sim.experiments.studies.status import locate_study
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.trust import use_replay_trust
lazy from feitian_sim.experiments.compare.compare import Compare
lazy from feitian_sim.experiments.planning.commands.assess import Assess
lazy from feitian_sim.experiments.planning.commands.durability import Durability
lazy from feitian_sim.experiments.sensitivity.study import Sensitivity
lazy from feitian_sim.experiments.sweep.sweep import Sweep

#: Imports each kind. The report of one study does not import the others.
KINDS: dict[str, Callable[[], type[StudyKind]]] = {
    "durability": lambda: Durability,
    "sensitivity": lambda: Sensitivity,
    "compare": lambda: Compare,
    "assess": lambda: Assess,
    "sweep": lambda: Sweep,
    "run": lambda: Run,
}


def import_kind(name: str) -> type[StudyKind]:
    """Return the kind of study with one of the names in :data:`KINDS`."""
    return KINDS[name]()


def read_study_kind(folder: Path) -> type[StudyKind]:
    """Return the kind of the study in a results folder. Raises EnvironmentFailure."""
    if not (folder / PLAN).is_file():
        specific = (kind for kind in map(import_kind, KINDS) if kind.document_file != Run.document_file)
        return next((kind for kind in specific if (folder / kind.document_file).is_file()), Run)
    plan = read_plan(folder)
    name = plan["kind"]
    if name in RETIRED_KINDS:
        return RETIRED_KINDS[name]
    if name not in KINDS:
        raise EnvironmentFailure(f"{folder / PLAN} has the unknown kind {plan['kind']!r}; the kinds: {', '.join(KINDS)}")
    return import_kind(name)


def read_request(folder: Path, *, use_original: bool) -> StudyRequest:
    """Return the request of the study in ``folder``; see :func:`.studies.request.restore_request`.

    Raises OtherCodeError if other code stored a kind of study or a parameter that this version does not have.
    """
    plan = read_plan(folder)
    if plan["kind"] not in KINDS:
        reject_other_code(folder, f"has no study of the kind {plan['kind']!r}", alternative="to repeat or continue it")
    kind = read_study_kind(folder)
    try:
        return restore_request(folder, plan, kind.model_validate(plan["params"]), use_original=use_original)
    except ValidationError as error:
        names = dict.fromkeys(".".join(map(str, each["loc"])) or "params" for each in error.errors())
        reject_other_code(folder, f"does not accept the parameters of its study ({', '.join(names)})")
        raise


@isolate()
@use_replay_trust()
def resume(directory: str | Path, execution: Execution | None = None) -> StudyResult[Any]:
    """Run the stored request of a results folder again, in that folder, which executes only what is missing.

    A study that other code made starts again, and its folder is kept beside the new one.

    Raises EnvironmentFailure if there is no such study, its scenario has changed, or this version does not accept it.
    Raises ScenarioProblems if the scenario names code or outside files, unless the trust level is ``Trust.ALL``.
    """
    folder = locate_study(Path(directory))
    with explain_rejected_scenario(folder):
        request = read_request(folder, use_original=True)
        return run_study(request, replace(execution or Execution(), output=folder.parent), folder)
