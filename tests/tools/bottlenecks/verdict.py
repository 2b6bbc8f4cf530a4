"""Checks that the report of a planted bottleneck shows the planted key."""

from dataclasses import dataclass

from tests.support.utilisation import format_utilisation, list_shown_keys
from tests.tools.bottlenecks.planting import Planted, run_scenario


@dataclass(frozen=True)
class Outcome:
    """What the report said, and whether the planted key is in the section of the family's activity."""

    text: str
    is_shown: bool


def evaluate(planted: Planted) -> Outcome:
    """Read the utilisation of a planted case."""
    result = run_scenario(planted.scenario).result
    return Outcome(format_utilisation(result), planted.knob.key in list_shown_keys(result, planted.family.activity))
