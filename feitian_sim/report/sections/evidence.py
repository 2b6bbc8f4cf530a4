"""Says in plain words what the values of a report were compared with, and whether that covers its scenario."""

from collections.abc import Iterable

from feitian_sim.experiments.results.manifest import Setup
from feitian_sim.experiments.validation.evidence import Evidence, classify, read_evidence
from feitian_sim.report.model import Priority, Row, Table

#: By the class of the best validation, if no real system was predicted.
_WITHOUT_PREDICTION = {
    "calibrated": "The model was only fitted to published values.",
    "program": "The model was only compared with another program.",
    "analytic": "The model was only compared with formulas.",
}


def describe_evidence(metrics: Iterable[str], setup: Setup) -> Table:
    """Return a row for each kind of question that the values named ``metrics`` answer."""
    evidence = read_evidence()
    kinds = {classify(evidence, name, has_incident=setup.has_incident) for name in metrics}
    return Table(
        title="What was compared with real systems",
        columns=("", ""),
        rows=[Row((kind.title, _format_evidence(row, setup))) for kind, row in evidence.items() if kind in kinds],
        legend="These are a few experiments, not bounds on the error: see docs/explanation/evidence.md.",
        priority=Priority.DETAIL,
    )


def _format_evidence(evidence: Evidence, setup: Setup) -> str:
    sentences = [
        f"This scenario extends the preset {preset}, with which we predicted a small real cluster before measuring it. "
        f"The ratio of simulated to real was {ratios}."
        for preset, ratios in evidence.by_preset.items()
        if preset in setup.presets
    ]
    if sentences and setup.is_batched:
        sentences.append("That tested the explicit model. The batched model, used here, has fewer measurements.")
    if not sentences:
        sentences.append("Not compared with a real system in this configuration.")
        if evidence.by_preset:
            sentences.append(f"Our own measurements cover only scenarios that extend {' or '.join(evidence.by_preset)}.")
    if evidence.published:
        sentences.append(f"In copies of published experiments, the ratio of simulated to real was {evidence.published}.")
    if evidence.best in _WITHOUT_PREDICTION:
        sentences.append(_WITHOUT_PREDICTION[evidence.best])
    return " ".join(sentences)
