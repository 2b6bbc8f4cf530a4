"""Enlarges the samples of a batched run that has fallen short."""

from collections.abc import Sequence
from dataclasses import replace

from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.measures.shortfall import Refined, Shortfall, find_shortfall
from feitian_sim.pangu.batched.shortfalls import choose_refined_size
from feitian_sim.scenario.lint.batched_limits import check_memory
from feitian_sim.scenario.load import Loaded
from feitian_sim.scenario.roles import list_absent


def refine(
    loaded: Loaded, shortfalls: Sequence[Shortfall], needed_values: Sequence[str] = ()
) -> tuple[Loaded, list[Refined]]:
    """Return the scenario of the second attempt, and a fact for each sample that it enlarges.

    If there are ``needed_values``, a shortfall must withhold one of them or the statistics of a load. All samples that
    fell short are then enlarged, so that a replay need not know these values. The runs of a table of designs are never
    replayed, and enlarge only the others.

    Raises ScenarioError if that does not fit into memory: to keep the first attempt instead would make the results depend
    on the machine.
    """
    needed = [each for each in shortfalls if each.load or not needed_values or find_shortfall([each], *needed_values)]
    if not needed:
        return loaded, []
    scenario = loaded.scenario
    assert scenario.pangu is not None
    refinements: dict[str, Refined] = {}
    for shortfall in needed if loaded.has_coarse_rows else shortfalls:
        size = choose_refined_size(shortfall.key, scenario.pangu, scenario.cluster, list_absent(scenario))
        if size is not None:
            refinements.setdefault(shortfall.key, Refined(key=shortfall.key, value=size, reason=shortfall.reason))
    if not refinements:
        return loaded, []
    sizes = {key.removeprefix("pangu."): refinement.value for key, refinement in refinements.items()}
    scenario = scenario.model_copy(update={"pangu": scenario.pangu.model_copy(update=sizes)})
    try:
        check_memory(scenario)
    except ScenarioError as error:
        needs = "; ".join(f"{each.key}: {each.value}, because {each.reason}" for each in refinements.values())
        raise ScenarioError(f"the run needs {needs}. That is too large: {error}") from None
    return replace(loaded, scenario=scenario), list(refinements.values())
