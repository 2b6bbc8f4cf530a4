"""Decides whether the dataset starts at the fills of the machine list, or is placed afresh."""

from typing import Any

from pydantic import ValidationError

from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.settings.value_errors import format_value_error
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.placement import PlacementPolicy, create_placement_policy
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.roles import list_machines_added_later

_KEY = ("pangu", "dataset", "filled_by")
#: The keys of ``filled_by`` that are keys of ``pangu``, and no options of the placement policy.
_LAYOUT_KEYS = ("redundancy", "spread")


def apply_listed_fill(partial_scenario: PartialScenario) -> list[Problem]:
    """Drop the listed fills if another design caused them; else keep each disk's, if the policy can follow it.

    Changes the scenario's cluster in place, and returns the problems of ``pangu.dataset.filled_by``.
    """
    pangu, cluster = partial_scenario.scenario.pangu, partial_scenario.scenario.cluster
    if pangu is None or pangu.dataset is None:
        return []
    policy = partial_scenario.create_policy("pangu.placement")
    if policy is None:
        return []
    follows_disks = policy.remaps_groups or not policy.has_fixed_groups
    # The list describes the start only if all other machines join later.
    is_complete = not cluster.unlisted_names or cluster.unlisted_names.issubset(
        list_machines_added_later(partial_scenario.scenario)
    )
    if pangu.dataset.filled_by is not None:
        try:
            is_same = _is_same_design(pangu.dataset.filled_by, pangu, policy)
        except ValidationError as error:
            detail = error.errors()[0]
            place = "".join(f"{part}: " for part in detail["loc"][:1])
            return [partial_scenario.create_problem(_KEY, place + format_value_error(detail))]
        except ValueError as error:
            return [partial_scenario.create_problem(_KEY, str(error))]
        if is_same and follows_disks and policy.has_custom_rule and cluster.initial_fill is not None:
            message = (
                f"{type(policy).__name__} chooses its own servers, so it cannot have caused the listed fill, "
                "which its parent keeps. So that all variants share one start, state pangu.dataset.filled_by: null to "
                "keep that fill, or name a policy that you do not compare to place the data afresh"
            )
            return [partial_scenario.create_problem(_KEY, message)]
        if not (is_same and is_complete):
            cluster.drop_fill()
    # A policy with groups can follow only the fills of disks, so it takes a machine's fill for each of them.
    is_by_disk = any(row.disk_fills for row in cluster.listed_rows) or (
        pangu.dataset.filled_by is not None and policy.has_fixed_groups
    )
    if is_by_disk and follows_disks and is_complete:
        cluster.keep_disk_fill()
    return []


def _is_same_design(filled_by: str | dict[str, Any], pangu: PanguConfig, policy: PlacementPolicy) -> bool:
    """Return whether the scenario has every value that ``filled_by`` states. Raises ValueError for an invalid one."""
    stated = {"kind": filled_by} if isinstance(filled_by, str) else filled_by
    options = {key: value for key, value in stated.items() if key not in _LAYOUT_KEYS}
    cause = create_placement_policy(options)
    design = PanguConfig.model_validate({key: stated[key] for key in _LAYOUT_KEYS if key in stated})
    return (
        cause.model_dump(include={"kind", *options}).items() <= policy.model_dump().items()
        and ("redundancy" not in stated or design.scheme.name == pangu.scheme.name)
        and ("spread" not in stated or design.spread == pangu.spread)
    )
