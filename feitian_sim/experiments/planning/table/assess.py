"""Assesses one design."""

from collections.abc import Collection, Sequence
from dataclasses import replace
from typing import Any

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.imported import find_withheld
from feitian_sim.experiments.planning.model import TOO_SMALL, Assessment, Assumptions, Missing, Risk, Room, Section
from feitian_sim.pangu.crush.flags import Falsified
lazy from feitian_sim.experiments.planning.capacity.room import measure_room
lazy from feitian_sim.experiments.planning.capacity.survey import survey_layout
lazy from feitian_sim.experiments.planning.capacity.survival import measure_survival
lazy from feitian_sim.experiments.planning.repairs.added_rack import measure_growth
lazy from feitian_sim.experiments.planning.repairs.clients import measure_clients
lazy from feitian_sim.experiments.planning.repairs.incidents import simulate_incidents
lazy from feitian_sim.experiments.planning.repairs.utilisation import measure_worst_utilisation
lazy from feitian_sim.experiments.planning.risk.risks import estimate_outage_risk, estimate_yearly_risks


def assess(
    design: Design,
    assumptions: Assumptions,
    sections: Collection[Section],
    incidents: Sequence[str] = (),
    metrics: Sequence[str] = (),
    *,
    yearly: Risk | Missing | None = None,
    room: Room | None = None,
) -> Assessment:
    """Return the ``sections`` of a design's assessment. No value depends on which other sections are requested.

    ``incidents``: levels, or named losses such as ``machine=ada``; by default every level that the cluster has.
    ``metrics``: values of a run, such as ``pangu.repaired_bytes``, to take from the run with requests.
    ``yearly``, ``room``: the total risk of a year, and the capacity, if they are already known.
    Raises ScenarioError if the data cannot be placed.
    """
    assessment = Assessment()
    if Section.SURVIVAL in sections:
        assessment = replace(assessment, survival=measure_survival(design))
    if Section.INCIDENTS in sections:
        assessment = replace(assessment, incidents=simulate_incidents(design, assumptions, incidents))
    if Section.ROOM in sections:
        assessment = replace(assessment, room=room or measure_room(design, assumptions.reserved_level))
    if Section.YEARLY in sections and (withheld := find_withheld(design.loaded, Falsified.YEARLY)):
        assessment = replace(assessment, yearly=withheld, yearly_without_racks=withheld)
    elif Section.YEARLY in sections:
        risks = estimate_yearly_risks(design, yearly)
        assessment = replace(assessment, yearly=risks.total, yearly_without_racks=risks.without_racks)
    if Section.OUTAGE in sections:
        assessment = replace(assessment, outage=estimate_outage_risk(design, assumptions))
    if Section.CLIENTS in sections or Section.UTILISATION in sections:
        withheld = find_withheld(design.loaded, Falsified.REQUESTS)
        clients = withheld or measure_clients(design, assumptions, incidents, metrics)
        if Section.CLIENTS in sections:
            assessment = replace(assessment, clients=clients)
        if Section.UTILISATION in sections:
            withheld = find_withheld(design.loaded, Falsified.REPAIRS)
            utilisation = withheld or measure_worst_utilisation(design, assumptions, clients)
            assessment = replace(assessment, utilisation=utilisation)
    if Section.GROWTH in sections:
        assessment = replace(assessment, growth=find_withheld(design.loaded, Falsified.GROWTH) or measure_growth(design))
    if Section.LAYOUT in sections:
        assessment = replace(assessment, layout=survey_layout(design))
    return assessment


def assess_too_small(
    design: Design, shrunk: Design, assumptions: Assumptions, sections: Collection[Section]
) -> Assessment:
    """Return the assessment of a design that cannot hold its data: only the capacity and the cost have values.

    ``shrunk`` is the same design with an amount of data that fits.
    """
    missing = Missing(TOO_SMALL)
    parts: dict[str, Any] = {section.value: missing for section in sections}
    if Section.YEARLY in sections:
        parts["yearly_without_racks"] = missing
    assessment = Assessment(is_too_small=True, **parts)
    if Section.ROOM not in sections:
        return assessment
    room = measure_room(shrunk, assumptions.reserved_level)
    if isinstance(room, Room):
        assert design.config.dataset is not None
        stored_bytes = design.config.dataset.bytes
        room = replace(room, stored_bytes=stored_bytes, fill_ratio=room.fill_ratio * stored_bytes / room.stored_bytes)
    return replace(assessment, room=room)
