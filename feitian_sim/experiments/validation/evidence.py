"""How well each kind of question has been checked against real systems: the rows of ``docs/explanation/evidence.md``.

``make reference`` computes them from the validations. They are shipped, so that a report can show them offline.
"""

import json
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

from feitian_sim.kernel.measures.metric import without_kind
from feitian_sim.kernel.settings import shipped_files
from feitian_sim.runtime.limitations import select_names


@dataclass(frozen=True, slots=True)
class QuestionKind:
    """A kind of question, and the metrics that answer it."""

    title: str
    #: The names of their values, as shell patterns separated by spaces.
    patterns: str
    #: Whether it covers only runs with a fault or a planned change.
    needs_incident: bool = False

    @property
    def anchor(self) -> str:
        """The id of its row in a page."""
        return "evidence-" + self.title.lower().replace(",", "").replace(" ", "-")


@dataclass(frozen=True, slots=True)
class Evidence:
    """The evidence for one kind of question, as the cells of a table."""

    #: The class of its strongest validation, such as ``recorded``; empty without any.
    best: str
    #: The range of simulated / measured in the blind predictions of the testbed; empty without any.
    testbed: str
    #: The same for each preset that was tested.
    by_preset: dict[str, str]
    #: The same for the predictions of published measurements.
    published: str
    #: The validations that give these ranges, or else the best evidence.
    validations: str


def locate_evidence() -> Path:
    """Return the shipped file: a JSON list with the fields of a ``kind`` and of its ``evidence`` for each row."""
    return shipped_files.locate_folder() / "validation" / "evidence.json"


def read_evidence() -> dict[QuestionKind, Evidence]:
    """Return the shipped evidence of each kind of question. The last kind matches every metric."""
    rows = json.loads(locate_evidence().read_text(encoding="utf-8"))
    return {QuestionKind(**row["kind"]): Evidence(**row["evidence"]) for row in rows}


def classify(kinds: Iterable[QuestionKind], name: str, *, has_incident: bool) -> QuestionKind:
    """Return the first of ``kinds`` that the value ``name`` answers. Raises LookupError if there is none."""
    for kind in kinds:
        if (has_incident or not kind.needs_incident) and select_names([without_kind(name)], kind.patterns):
            return kind
    raise LookupError(f"no kind of question has the metric {name}")
