"""Alarm rules: the registry of rule kinds, and their configuration in a scenario."""

from collections.abc import Callable, Mapping, Sequence
from typing import TYPE_CHECKING, Annotated, Any, Union

from pydantic import ConfigDict, Discriminator, Field, Tag

from feitian_sim.shennong.rules.absence import AbsenceRule
from feitian_sim.shennong.rules.accrual import AccrualRule
from feitian_sim.shennong.rules.baseline import BaselineRule
from feitian_sim.shennong.rules.expected import ExpectedRule
from feitian_sim.shennong.rules.peers import PeersRule
from feitian_sim.shennong.rules.rate import RateRule
from feitian_sim.shennong.rules.ratio import RatioRule
from feitian_sim.shennong.rules.rule import Rule, RuleOptions
from feitian_sim.shennong.rules.threshold import ThresholdRule

RULES: Mapping[str, type[Rule]] = frozendict(
    {
        "threshold": ThresholdRule,
        "absence": AbsenceRule,
        "rate": RateRule,
        "ratio": RatioRule,
        "baseline": BaselineRule,
        "peers": PeersRule,
        "accrual": AccrualRule,
        "expected": ExpectedRule,
    }
)
#: In messages and explanations, the kind of rules of the user's own.
_OWN = "own"


class OwnRule(RuleOptions):
    """Configuration of a user-defined rule class. Keys beyond the common options set the class's fields."""

    model_config = ConfigDict(extra="allow")

    kind: str = Field(pattern=r"\.py:", description="The class, a subclass of Rule, as file.py:Class.")


def _get_discriminator(value: Any) -> str | None:
    """Return the discriminator tag that selects a rule's configuration class."""
    kind = value.get("kind") if isinstance(value, Mapping) else getattr(value, "kind", None)
    return _OWN if isinstance(kind, str) and ".py:" in kind else kind


if TYPE_CHECKING:
    RuleConfig = RuleOptions
else:
    _TAGGED = (Annotated[made, Tag(kind)] for kind, made in {**RULES, _OWN: OwnRule}.items())
    #: Any rule of a scenario, discriminated by ``kind``.
    RuleConfig = Annotated[Union[tuple(_TAGGED)], Discriminator(_get_discriminator)]  # noqa: UP007


def build_active_rules(
    configured: Sequence[RuleOptions], own: Callable[[str], Any], rule_set: str | None = None
) -> list[Rule]:
    """Return the scenario's rules that belong to ``rule_set`` or to no set.

    ``own`` instantiates the user-defined class configured at a scenario key (``CellContext.policy``).
    """
    return [
        rule if isinstance(rule, Rule) else own(f"shennong.rules[{place}]")
        for place, rule in enumerate(configured)
        if rule.rule_set in (None, rule_set)
    ]
