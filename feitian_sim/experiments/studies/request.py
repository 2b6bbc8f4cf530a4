"""The request of a study: everything that determines its results. It is stored as ``plan.json`` before the first run."""

from abc import ABC, abstractmethod
from collections.abc import Mapping
from dataclasses import replace
from fnmatch import fnmatchcase
from hashlib import blake2b
from io import StringIO
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar

from pydantic import BaseModel, ConfigDict, Field, InstanceOf, SerializeAsAny, SkipValidation
from ruamel.yaml import YAML

from feitian_sim.experiments.results.manifest import PLAN
from feitian_sim.experiments.results.reader import SEGMENTS_FILE
from feitian_sim.experiments.results.stored_files import read_document
from feitian_sim.experiments.results.stored_scenario import (
    list_input_dirs,
    load_stored,
    read_input_files,
    read_plugin_files,
)
from feitian_sim.experiments.studies.study import SOURCE, Axes, Point, Study, build_study
from feitian_sim.kernel import EnvironmentFailure
from feitian_sim.kernel.cores import count_usable_cores
from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.scenario.lint.batched_limits import estimate_max_jobs
from feitian_sim.scenario.source.extends import read_extended
from feitian_sim.scenario.source.in_memory import InMemory
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.trust import NEEDS_TRUST, Trust, get_trust_level
lazy from feitian_sim.experiments.estimate.estimate import Estimated, estimate

if TYPE_CHECKING:
    from feitian_sim.experiments.studies.result import Context, Steps, StudyResult
    from feitian_sim.scenario import Loaded


class StudyKind(BaseModel, ABC):
    """A kind of study. Its fields are the parameters that only this kind has."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    name: ClassVar[str]
    #: The function that builds the report of a results folder, as ``module:function``.
    report: ClassVar[str]
    #: The file with the answer.
    document_file: ClassVar[str] = "summary.json"
    #: Patterns of the other files that :meth:`run_steps` writes beside ``runs/``.
    other_files: ClassVar[tuple[str, ...]] = ("summary.json", "summary.csv")
    #: The runs of each variant if the request states none, and the scenario at most one.
    default_runs: ClassVar[int] = 1
    #: Whether the tasks depend on earlier results, so that their number is not known in advance.
    is_search: ClassVar[bool] = False
    #: Whether the name of a task's folder covers all of its inputs, so that other studies of this kind can reuse it.
    shares_tasks: ClassVar[bool] = False
    #: Whether it simulates incidents of its own in the batched model, whatever the scenario states.
    injects_incidents: ClassVar[bool] = False
    #: For ``--dry-run``: the CPU seconds that the estimates of its points leave out.
    start_s: ClassVar[float] = 0.0
    #: The modules that its tasks import beyond those of a run. Local workers share one import of them.
    worker_modules: ClassVar[tuple[str, ...]] = ()

    @classmethod
    def is_summary_file(cls, name: str) -> bool:
        """Whether a file with this relative path is a result of the whole study, rather than of one task."""
        return any(fnmatchcase(name, pattern) for pattern in (cls.document_file, SEGMENTS_FILE, *cls.other_files))

    def prepare(self, request: StudyRequest) -> Study:
        """Load and check all variants. Raises ScenarioError, before anything is run or written."""
        return request.load_study()

    def build_folder_name(self, study: Study) -> str:
        """Return the name of the results folder, which changes with anything that changes the results."""
        inputs = study.base.config_hash, list(study.axes.items()), study.hashes, self.model_dump_json()
        return f"{study.base.label}-{blake2b(repr(inputs).encode(), digest_size=4).hexdigest()}-{self.name}"

    def estimate_point(self, variant: Loaded, pilot_s: float) -> Estimated:
        """Estimate the cost of all tasks of one variant, with a pilot run of ``pilot_s`` CPU seconds."""
        return estimate(variant, pilot_s)

    def has_several_tasks(self, study: Study) -> bool:
        """Return whether the study may have tasks that can run at the same time."""
        return self.is_search or len(study.points) * study.run_count > 1

    def count_fitting_jobs(self, study: Study) -> int:
        """Return how many tasks of the study fit into the memory at once; at least 1."""
        return max(1, min(estimate_max_jobs(variant.scenario) for variant in study.variants.values()))

    def choose_jobs(self, study: Study) -> int:
        """Return the number of processes of a command without ``--jobs``."""
        return min(count_usable_cores(), self.count_fitting_jobs(study)) if self.has_several_tasks(study) else 1

    @abstractmethod
    def run_steps(self, study: Study, context: Context) -> Steps[StudyResult[Any]]:
        """Yield batches of tasks and receive their outcomes; then write the tables into ``context.folder``.

        The same outcomes must give the same next batch: a study is resumed by running this again over stored outcomes.
        """


class Provenance(BaseModel):
    """What refers to the user's own files. A resumed study reads copies, but reports the originals."""

    scenario_file: Path
    data: tuple[Path, ...]
    #: The scenario's warnings, with their positions.
    diagnostics: tuple[Diagnostic, ...] = ()
    #: ``file:line`` of each fault.
    fault_lines: tuple[str, ...] = ()
    #: See :class:`.study.Study`. The copy of the scenario has its presets merged in.
    preset_keys: dict[str, str] = {}
    preset: str = ""


class StudyRequest(BaseModel):
    """A study to run. ``seed`` and ``runs`` are None, and ``axes`` is empty, if the scenario's values apply."""

    model_config = ConfigDict(frozen=True)

    params: SerializeAsAny[StudyKind]
    scenario: InstanceOf[InMemory] | Path = Field(exclude=True)
    overrides: tuple[str, ...] = ()
    axes: Axes = {}
    #: Points to run in place of the combinations of the axes; see :func:`.study.build_study`.
    listed_points: tuple[dict[str, str], ...] = ()
    seed: int | None = None
    runs: int | None = None
    #: Folders with input files.
    data: tuple[Path, ...] = Field((), exclude=True)
    #: The table by which the scenario is read and its platform is built.
    subsystems: SkipValidation[tuple[Any, ...]] = Field(SUBSYSTEMS, exclude=True)
    #: Set if the request was read from a results folder.
    provenance: Provenance | None = Field(None, exclude=True)

    def load_study(self, **options: Any) -> Study:
        """Load the variants, with the ``options`` and the errors of :func:`.study.build_study`."""
        options.setdefault("listed", [Point(tuple(point.items())) for point in self.listed_points])
        given = self.scenario, self.overrides, self.axes, self.seed, self.runs, self.data
        study = build_study(self.params.name, *given, subsystems=self.subsystems, **options)
        default = self.params.default_runs
        if default > 1 and study.base.own["runs"] == 1:
            # The default counts as the file's own number, so the folder's name does not show it.
            study = replace(study, base=replace(study.base, own={**study.base.own, "runs": default}))
        if self.runs is None and study.run_count == 1:
            return study.with_runs(default)
        return study


def read_source_files(study: Study) -> dict[str, bytes]:
    """Return the scenario, its plug-ins and its small input files, by the paths of their copies in the results folder."""
    writer = YAML(typ="safe", pure=True)
    writer.sort_base_mapping_type_on_output = False  # type: ignore[assignment]
    data = read_extended(study.base.origin)[0].data
    text = StringIO()
    writer.dump(data, text)
    variants = study.base, *study.variants.values()
    inputs = {name: file for variant in variants for name, file in variant.portable_inputs.items()}
    return {SOURCE: text.getvalue().encode(), **read_plugin_files(study.plugins), **read_input_files(inputs)}


def read_plan(folder: Path) -> dict[str, Any]:
    """Return the content of a folder's ``plan.json``. Raises EnvironmentFailure."""
    if not (folder / PLAN).is_file():
        raise EnvironmentFailure(f"{folder} is not the folder of a study: it has no {PLAN}")
    plan = read_document(folder / PLAN)
    if not isinstance(plan.get("kind"), str):
        raise EnvironmentFailure(f"{folder / PLAN} is not the plan of a study")
    return plan


def read_plan_entry(folder: Path, key: str) -> Any:
    """Return an entry of a folder's ``plan.json``; None if the folder, the file or the entry is missing or unreadable."""
    try:
        return read_plan(folder).get(key)
    except EnvironmentFailure:
        return None


def restore_request(folder: Path, plan: Mapping[str, Any], params: StudyKind, *, use_original: bool) -> StudyRequest:
    """Return the request that ``plan`` describes, on the folder's copy of the scenario. Needs ``use_replay_trust()``.

    With ``use_original`` and ``Trust.ALL``, the user's scenario file is taken if it exists. Raises EnvironmentFailure
    without a scenario, and ScenarioProblems if it needs ``--trust``.
    """
    provenance, path = Provenance.model_validate(plan), folder.absolute() / SOURCE
    original, recorded = provenance.scenario_file, [provenance.scenario_file.parent, *provenance.data]
    if get_trust_level() is Trust.ALL and original.is_file() and (use_original or not path.is_file()):
        path, data = original, provenance.data
    elif path.is_file():
        data = list_input_dirs(path.parent, recorded)
        # List everything that needs trust at once; loading the study stops at the first variant with a problem.
        points = [(), *(Point(tuple(point["axes"].items())).overrides for point in plan["points"])]
        settings = [[*plan["overrides"], *point] for point in points]
        load_stored(path, settings, plan["seed"], recorded, plan.get("inputs", ()), lint=False)
    elif original.is_file():
        raise EnvironmentFailure(f"{folder} has no {SOURCE}, and {original} is outside the folder: {NEEDS_TRUST}")
    else:
        raise EnvironmentFailure(f"{folder}: its scenario file {original} is missing: restore it, or start again")
    given = {"params": params, "scenario": path, "data": data, "provenance": provenance, "subsystems": SUBSYSTEMS}
    return StudyRequest.model_validate({**plan, **given})
