"""Checks of the section ``shennong``: periods, inhibitions, rule sets and thresholds of its alarm rules."""

from collections.abc import Iterator, Sequence
from graphlib import CycleError, TopologicalSorter

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_duration
from feitian_sim.runtime.lint import KeyPath, LintContext, LintRule, format_suggestion
from feitian_sim.shennong.alarms import map_inhibitors
from feitian_sim.shennong.config import ShennongConfig
from feitian_sim.shennong.metric_catalogue import METRICS, list_unbatched
from feitian_sim.shennong.rules.absence import AbsenceRule
from feitian_sim.shennong.rules.rule import RuleOptions
from feitian_sim.shennong.rules.threshold import ThresholdRule

RULES_PATH: KeyPath = ("shennong", "rules")
#: Metrics that are never above 1.
_SHARES = tuple(name for name in METRICS if name.endswith("_ratio") and name != "machine.slowdown_ratio")


def list_valid_rules(scenario: LintContext) -> Sequence[RuleOptions]:
    """The alarm rules; none if the section ``shennong`` is missing or has errors."""
    config = scenario.find_config(ShennongConfig)
    return config.rules if config is not None and scenario.is_valid(("shennong",)) else ()


def check_periods(scenario: LintContext) -> Iterator[Problem]:
    """Check that no reporting or rule evaluation period is shorter than the sampling interval."""
    config = scenario.find_config(ShennongConfig)
    if config is None or not scenario.is_valid(("shennong",)):
        return
    periods: list[tuple[KeyPath, int | None]] = [
        (("shennong", "period"), config.period),
        (("shennong", "analysis", "period"), config.analysis.period),
        *(((*RULES_PATH, place, "period"), rule.period) for place, rule in enumerate(config.rules)),
    ]
    for path, period in periods:
        if period is not None and period < config.inspect:
            every = format_duration(config.inspect)
            key = "the rule's period" if path[:2] == RULES_PATH else ".".join(map(str, path))
            message = (
                f"shorter than the time between samples, {every} (shennong.inspect): write {every}, or a multiple of it, "
                f"as {key}"
            )
            yield scenario.create_problem(path, f"a period of {format_duration(period)} is {message}")


def check_rule_metrics_measured(scenario: LintContext) -> Iterator[Problem]:
    """Reject rules on metrics to which a batched model adds nothing, since they would stay quiet."""
    models = [
        f"{name}.model" for name, config in scenario.get_sections().items() if getattr(config, "model", "") == "batched"
    ]
    unmeasured = list_unbatched([load.kind for _, load in scenario.list_items("load")])
    for place, rule in enumerate(list_valid_rules(scenario) if models else ()):
        if rule.metric in unmeasured:
            message = f"the batched models do not measure {rule.metric} here: set {' and '.join(models)} to explicit"
            yield scenario.create_problem((*RULES_PATH, place, "metric"), message)


def check_window_multiples(scenario: LintContext) -> Iterator[Problem]:
    """Check that each sliding window is a multiple of its rule's period."""
    config = scenario.find_config(ShennongConfig)
    if config is None:
        return
    for place, rule in enumerate(list_valid_rules(scenario)):
        period_ns = rule.period or config.period
        if rule.window_ns % period_ns:
            message = (
                f"a window slides by whole periods: write a multiple of {format_duration(period_ns)}, or change period"
            )
            yield scenario.create_problem((*RULES_PATH, place, "window"), message)


def check_inhibitions(scenario: LintContext) -> Iterator[Problem]:
    """Check that rule names are unique, inhibited rules exist, and inhibitions form no cycle."""
    rules = list_valid_rules(scenario)
    names = [rule.name for rule in rules]
    for place, rule in enumerate(rules):
        if rule.name in names[:place]:
            first = scenario.source.locate_value((*RULES_PATH, names.index(rule.name), "name"))
            yield scenario.create_problem(
                (*RULES_PATH, place, "name"), f"another rule is called {rule.name!r}, at {first}"
            )
        for number, name in enumerate(rule.inhibits):
            if name not in names:
                message = f"there is no rule {name!r} to silence{format_suggestion(name, names)}"
                yield scenario.create_problem((*RULES_PATH, place, "inhibits", number), message)
    try:
        TopologicalSorter(map_inhibitors(rules)).prepare()
    except CycleError as error:
        # Each rule inhibits the next.
        cycle = error.args[1]
        message = f"rules silence each other in a circle, {' -> '.join(cycle)}: take one of them out of inhibits"
        yield scenario.create_problem((*RULES_PATH, names.index(cycle[0]), "inhibits"), message)


def check_rule_set(scenario: LintContext) -> Iterator[Problem]:
    """Check that the selected ``rule_set`` contains at least one rule."""
    config = scenario.find_config(ShennongConfig)
    sets = {rule.rule_set for rule in list_valid_rules(scenario) if rule.rule_set is not None}
    if (
        config is not None
        and config.rule_set is not None
        and config.rule_set not in sets
        and scenario.is_valid(("shennong",))
    ):
        message = f"no rule has rule_set: {config.rule_set}{format_suggestion(config.rule_set, sets)}"
        yield scenario.create_problem(("shennong", "rule_set"), message)


def check_ratio_thresholds(scenario: LintContext) -> Iterator[Problem]:
    """Check that a threshold on a ratio metric is at most 1."""
    for place, rule in enumerate(list_valid_rules(scenario)):
        key = "above" if rule.above is not None else "below"
        limit = rule.limits()[0] if isinstance(rule, ThresholdRule) and rule.metric in _SHARES else 0
        if limit > 1:
            message = f"{rule.metric} is a share of 100% at most, and {limit:g} is {100 * limit:g}%"
            yield scenario.create_problem(
                (*RULES_PATH, place, key), f"{message}: write {limit:g}%" if limit <= 100 else message
            )


def check_absence_limits(scenario: LintContext) -> Iterator[Problem]:
    """Warn of an absence rule whose limit is shorter than the normal time between two samples."""
    config = scenario.find_config(ShennongConfig)
    if config is None:
        return
    for place, rule in enumerate(list_valid_rules(scenario)):
        if isinstance(rule, AbsenceRule) and rule.above is not None and rule.limits()[0] < config.inspect / SECOND:
            message = (
                f"a silence of {rule.above} is shorter than the time between samples, {format_duration(config.inspect)} "
                "(shennong.inspect), so healthy machines can raise this alarm: raise the limit, or sample more often"
            )
            yield scenario.create_problem((*RULES_PATH, place, "above"), message)


def check_any_rule_active(scenario: LintContext) -> Iterator[Problem]:
    """Warn of monitoring that has no active alarm rule."""
    config = scenario.find_config(ShennongConfig)
    if config is None or not scenario.is_valid(("shennong",)):
        return
    if not config.rules:
        message = (
            "monitoring has no alarm rule, so no alarm can fire: add a rule under shennong.rules, such as "
            "{name: silent, kind: absence, metric: machine.cpu_busy_ratio, above: 2m}"
        )
        yield scenario.create_problem(("shennong",), message, at_key=True)
    elif config.rule_set is None and all(rule.rule_set is not None for rule in config.rules):
        message = (
            "every alarm rule belongs to a rule set and no set is selected, so no alarm can fire: "
            f"set shennong.rule_set, such as to {config.rules[0].rule_set}"
        )
        yield scenario.create_problem(RULES_PATH, message, at_key=True)


ERRORS: tuple[LintRule, ...] = (
    check_periods,
    check_window_multiples,
    check_inhibitions,
    check_rule_set,
    check_ratio_thresholds,
    check_rule_metrics_measured,
)
WARNINGS: tuple[LintRule, ...] = (check_absence_limits, check_any_rule_active)
