"""Warnings about variants whose comparison would not show what the user wants to know."""

from collections.abc import Iterator

from feitian_sim.experiments.studies.incidents import list_rebalancer_settings
from feitian_sim.experiments.studies.study import Study
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.scenario.roles import list_machines_added_later


def warn_of_shared_rule(study: Study) -> Iterator[Diagnostic]:
    """Yield a warning if the compared placements obey one stated spread rule, which hides how their own rules differ."""
    variants = study.variants.values()
    rules = [variant.scenario.pangu.spread if variant.scenario.pangu else None for variant in variants]
    if any(rule is None or rule != rules[0] for rule in rules):
        return
    if len({type(variant.create_policy("pangu.placement")) for variant in variants}) > 1:
        message = (
            "pangu.spread replaces each placement's own rule for racks, so some may give equal results: "
            "to compare their own rules, add --set pangu.spread=null"
        )
        yield create_warning("shared-spread-rule", message)


def warn_of_missing_rebalancer(study: Study) -> Iterator[Diagnostic]:
    """Yield a warning that names the variants which leave added machines empty."""
    unbalanced = dict.fromkeys(
        point.choice.name or "this scenario"
        for point, variant in study.variants.items()
        if variant.scenario.pangu
        and variant.scenario.pangu.dataset
        and list_machines_added_later(variant.scenario)
        and list_rebalancer_settings(variant)
    )
    # Where the rebalancer is what varies, its absence is intended.
    if unbalanced and "pangu.rebalance" not in study.axes:
        message = f"with {', '.join(unbalanced)}, no rebalancer moves data to the added machines: set pangu.rebalance"
        yield create_warning("no-rebalancer", message)
