"""Decides whether the runs in an earlier results folder are valid for a study."""

import platform
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path

from feitian_sim.experiments.results.manifest import read_versions
from feitian_sim.experiments.results.origin import read_origin
from feitian_sim.experiments.runs.same_code import compute_source_hash
from feitian_sim.experiments.studies.other_code import name_other_code
from feitian_sim.experiments.studies.request import StudyRequest, read_plan_entry
from feitian_sim.experiments.studies.study import Study
from feitian_sim.scenario.plugins.inputs import find_unhashed_input
from feitian_sim.scenario.subsystems import SUBSYSTEMS


@dataclass(frozen=True, slots=True)
class StudyIdentity:
    """What determines the results of a study. It is stored in ``plan.json``, since a folder can be renamed."""

    #: The default name of the results folder, which covers the scenario, its input files and its plug-ins.
    study: str
    #: The hash of the simulator's code; empty if there is an ``unhashed_input``.
    source_hash: str
    #: Why the results can depend on more than these two; empty if they cannot.
    unhashed_input: str

    @classmethod
    def of(cls, request: StudyRequest, study: Study) -> StudyIdentity:
        """Return the identity of a study that was prepared from ``request``."""
        name = request.params.build_folder_name(study)
        if request.subsystems != SUBSYSTEMS:
            return cls(study=name, source_hash="", unhashed_input="the study has subsystems of your own")
        for part in study.plugins:
            reason = "a policy was passed from Python" if part.own.is_in_session else find_unhashed_input(part.file)
            if reason:
                return cls(study=name, source_hash="", unhashed_input=reason)
        code_hash = compute_source_hash()
        if study.plugins:
            # Unlike the simulator, a plug-in may give other results with other versions of the libraries.
            code_hash = sha256(repr((code_hash, platform.python_version(), read_versions())).encode()).hexdigest()
        return cls(study=name, source_hash=code_hash, unhashed_input="")

    def has_same_code(self, folder: Path) -> bool:
        """Whether a results folder was written by this code, as far as the hashes and the version show."""
        # With an unhashed input, the hash in the plan is empty in every version.
        return read_plan_entry(folder, "source_hash") == self.source_hash and not name_other_code(folder)

    def has_same_study(self, folder: Path) -> bool:
        """Whether a results folder holds this study."""
        return bool(read_plan_entry(folder, "study") == self.study)

    def find_reuse_obstacle(self, folder: Path) -> str:
        """Return why the runs in a results folder cannot be reused; "" if they can."""
        if version := name_other_code(folder):
            return f"it was made by {version}, and this version can give other numbers"
        if self.unhashed_input:
            return f"{self.unhashed_input}, so a change of its inputs cannot be detected"
        if not self.has_same_code(folder):
            return f"it was made by other code ({read_origin(folder)})"
        if not self.has_same_study(folder):
            return "it holds another study"
        return ""
