"""Assesses one design."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace

from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import Assessment, Assumptions, Section


def assess(
    design: Design,
    assumptions: Assumptions,
    sections: Collection[Section],
    incidents: Sequence[str] = (),
    metrics: Sequence[str] = (),
) -> Assessment:
    """Return the ``sections`` of a design's assessment. No value depends on which other sections are requested.

    ``incidents``: levels, or named losses such as ``machine=ada``; by default every level that the cluster has.
    ``metrics``: values of a run, such as ``pangu.repaired_bytes``, to take from the run with requests.
    Raises ScenarioError if the data cannot be placed.
    """
    assessment = Assessment()
    if Section.SURVIVAL in sections:
        from feitian_sim.experiments.assessment.survival import measure_survival

        assessment = replace(assessment, survival=measure_survival(design))
    if Section.INCIDENTS in sections:
        from feitian_sim.experiments.assessment.incidents import simulate_incidents

        assessment = replace(assessment, incidents=simulate_incidents(design, assumptions, incidents))
    if Section.ROOM in sections:
        from feitian_sim.experiments.assessment.room import measure_room

        assessment = replace(assessment, room=measure_room(design, assumptions))
    if Section.YEARLY in sections:
        from feitian_sim.experiments.assessment.risks import estimate_yearly_risk

        assessment = replace(assessment, yearly=estimate_yearly_risk(design))
    if Section.OUTAGE in sections:
        from feitian_sim.experiments.assessment.risks import estimate_outage_risk

        assessment = replace(assessment, outage=estimate_outage_risk(design, assumptions))
    if Section.CLIENTS in sections:
        from feitian_sim.experiments.assessment.clients import measure_clients

        assessment = replace(assessment, clients=measure_clients(design, assumptions, incidents, metrics))
    if Section.GROWTH in sections:
        from feitian_sim.experiments.assessment.growth import measure_growth

        assessment = replace(assessment, growth=measure_growth(design))
    if Section.LAYOUT in sections:
        from feitian_sim.experiments.assessment.layout import survey_layout

        assessment = replace(assessment, layout=survey_layout(design))
    return assessment
