"""The durability assessment of one variant, as a task that any engine can execute; its result is a JSON file."""

from __future__ import annotations

import json
import math
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from pathlib import Path
from time import process_time
from typing import Any

from feitian_sim.experiments.durability.assessment import Assessment
from feitian_sim.experiments.durability.figures import loss_figures, run_figures
from feitian_sim.experiments.results.confinement import child, make_folder, write_file
from feitian_sim.experiments.runs.run_folder import ASSESSMENT, read_assessment
from feitian_sim.experiments.runs.same_code import source_hash
from feitian_sim.kernel import ScenarioError, SimulatedError
from feitian_sim.pangu.durability.estimates import Amount
from feitian_sim.pangu.durability.verdict import Finding
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.plugins import blamed
from feitian_sim.scenario.source.in_memory import Origin
from feitian_sim.trust import Trust, trust_level, trusting

#: Default number of simulated runs: the fewest that give traffic and repair times a useful interval.
RUNS = 3
#: Significant digits of the metrics that are stored, and over which the digest is taken.
_DIGITS = 6


@dataclass(frozen=True, slots=True)
class AssessmentTask:
    """Assesses the scenario at ``path`` with ``overrides``, and stores its :func:`variant_document` in ``folder``.

    ``runs`` defaults to the scenario's, or :data:`RUNS` if that is 1. If ``run_hash`` is given, the task fails unless the
    scenario still has that hash. Paths must be absolute for a worker in another folder.
    """

    path: Origin
    overrides: tuple[str, ...]
    seed: int | None
    folder: Path
    runs: int | None = None
    data: tuple[Path, ...] = ()
    run_hash: str = ""
    #: The trust level of the process that created the task; it applies in the worker, too.
    trust: Trust = field(default_factory=trust_level)
    shares_layout: bool = False
    #: Called before each long step. Only for a task that is executed in this process.
    notify: Callable[[str], None] | None = None

    @property
    def result_file(self) -> Path:
        """The stored document."""
        return child(self.folder, ASSESSMENT)

    def stored(self) -> dict[str, Any] | None:
        """Return the stored document, or None if the task has not finished."""
        return read_assessment(self.folder)

    def execute(self) -> dict[str, Any] | str:
        """Return the stored document, after the assessment if there is none; or the reason why that failed."""
        if (found := self.stored()) is not None:
            return found
        started_s = process_time()
        try:
            with trusting(self.trust):
                loaded = load(self.path, self.overrides, self.seed, self.runs, self.data)
                if self.run_hash not in ("", loaded.run_hash):
                    return f"{self.path}, or a file that it names, has changed since the study started"
                if self.runs is None and loaded.scenario.runs == 1:
                    loaded = load(self.path, self.overrides, self.seed, RUNS, self.data)
                document = variant_document(loaded, self.notify or (lambda _: None))
        except (ScenarioError, SimulatedError) as error:
            return str(error)
        document |= {"cpu_seconds": round(process_time() - started_s, 3), "source_hash": source_hash()}
        text = json.dumps(document, indent=2)
        write_file(make_folder(self.folder), ASSESSMENT, text + "\n")
        # The store keeps the folder of a stopped study if it has such a file.
        write_file(self.folder, "DONE", "")
        return dict(json.loads(text))


def variant_document(loaded: Loaded, notify: Callable[[str], None] = lambda _: None) -> dict[str, Any]:
    """Assess one scenario. Raises ScenarioError or SimulatedError.

    ``figures`` maps the names of :data:`~.figures.FIGURES` to ``value``, ``interval`` (95 %), ``effective_samples`` and
    ``method``; None stands for infinity. If ``method`` is None, all were rejected: the loss metrics are missing, and
    ``remedy`` says what to do. If ``left_out`` is not empty, the losses are only a lower bound.
    """
    try:
        assessment = Assessment(loaded, notify)
        verdict = assessment.verdict()
    except (ScenarioError, SimulatedError):
        raise
    except Exception as error:
        theirs = blamed(error, tuple(part.own for part in loaded.policies))
        if theirs is None:
            raise
        raise theirs from error
    methods = {method: _method(assessment, finding) for method, finding in verdict.findings.items()}
    answer = verdict.answer
    bottleneck = assessment.bottleneck(None if answer is None else answer.method)
    of_losses = {} if answer is None else methods[answer.method]["figures"]
    of_runs = {
        name: _cell(amount, "layout" if amount.effective == math.inf else "plain")
        for name, amount in run_figures(assessment).items()
    }
    return {
        "redundancy": assessment.table.scheme.name,
        "horizon_s": assessment.horizon_s,
        "data_bytes": assessment.runs.layout.data_bytes,
        "method": None if answer is None else answer.method,
        "left_out": "" if answer is None else answer.left_out,
        "remedy": verdict.none_reason,
        "figures": {**of_losses, **of_runs},
        "methods": methods,
        "bottleneck": None if bottleneck is None else asdict(bottleneck),
        "notes": [*assessment.notes, *assessment.detection_notes(bottleneck)],
    }


def _method(assessment: Assessment, finding: Finding) -> dict[str, Any]:
    """Serialize one method's result for JSON, without metrics if the result was rejected."""
    losses, figures = finding.losses, {}
    if losses is not None and not finding.refused:
        amounts = loss_figures(losses, assessment.horizon_s, assessment.runs.layout.data_bytes, assessment.enlarged)
        figures = {name: _cell(amount, finding.method) for name, amount in amounts.items()}
    found = {
        "rejection_reason": finding.refused,
        "left_out": finding.left_out,
        "effective_samples": None if losses is None else _kept(losses.effective),
        "figures": figures,
    }
    if finding.method == "plain" and losses is not None:
        found["incidents_seen"] = round(losses.incidents.effective)
    return found


def _cell(amount: Amount, method: str) -> dict[str, Any]:
    return {
        "value": _kept(amount.value),
        "interval": [_kept(amount.low), _kept(amount.high)],
        "effective_samples": _kept(amount.effective),
        "method": method,
    }


def _kept(value: float) -> float | None:
    return float(f"{value:.{_DIGITS}g}") if math.isfinite(value) else None
