"""The survey of a design's layout: balance, copysets, bursts of failures, and the data that a change of size moves."""

from copy import deepcopy
from dataclasses import replace

from feitian_sim.experiments.planning.capacity.survival import list_pieces
from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.config.cell import SurveyConfig
from feitian_sim.pangu.risk.survey import Survey, measure_removal, survey


def survey_layout(design: Design) -> Survey:
    """Return the survey that a run with this layout publishes. Raises ScenarioError if the data cannot be placed."""
    scenario = design.loaded.scenario
    config = design.config
    rows, policy = list_pieces(design)
    # Later runs on this layout must find the policy as placing has left it.
    policy = deepcopy(policy)
    measures = survey(
        sim=Simulation(scenario.seed, design.run),
        layout=rows,
        policy=policy,
        cluster=scenario.cluster,
        config=config,
        requested=config.survey or SurveyConfig(),
        disk_bytes=None if design.unbatched_reason else design.refine().losses.fills.estimate_bytes(),
    )
    return replace(measures, shrunk=measure_removal(rows, policy, config))
