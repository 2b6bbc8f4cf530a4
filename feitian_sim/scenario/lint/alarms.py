"""Checks of the rules in the section ``shennong``: their metrics are reported, and inhibitions form no cycle."""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from graphlib import CycleError, TopologicalSorter

from feitian_sim.faults.cluster_names import places, process_name
from feitian_sim.faults.config import FaultConfig
from feitian_sim.kernel.units import format_duration
from feitian_sim.runtime.lint import KeyPath, Problem, suggestion
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.roles import roles
from feitian_sim.scenario.source.schema_walk import branches
from feitian_sim.scenario.subsystems import GAUGES, SUBSYSTEMS
from feitian_sim.shennong.alarms import silencers
from feitian_sim.shennong.metric_catalogue import METRICS, subject_of
from feitian_sim.shennong.places import selects
from feitian_sim.shennong.rules.rule import RuleOptions
from feitian_sim.shennong.rules.threshold import ThresholdRule
from feitian_sim.shennong.truth import BAD_RELEASE

_RULES: KeyPath = ("shennong", "rules")
#: Metrics that are never above 1.
_SHARES = tuple(name for name in METRICS if name.endswith("_ratio") and name != "machine.slowdown_ratio")
#: The keys of rules that name a metric.
_METRIC_KEYS = ("metric", "over", "load")


def _rules(draft: PartialScenario) -> Sequence[RuleOptions]:
    config = draft.scenario.shennong
    return config.rules if config is not None and draft.is_valid(("shennong",)) else ()


def rules_have_metrics(draft: PartialScenario) -> Iterator[Problem]:
    """Check that an alarm rule's metrics are reported, and that those it combines describe the same entity."""
    parts = draft.scenario.configured()
    for place, rule in enumerate(_rules(draft)):
        named = [(key, getattr(rule, key)) for key in _METRIC_KEYS if hasattr(rule, key)]
        for key, metric in named:
            if metric not in METRICS and not _is_given(metric, parts):
                known = [*METRICS, *(name for name in GAUGES if _is_given(name, parts))]
                message = f"no process reports the metric {metric!r}{suggestion(metric, known)}"
                yield draft.problem((*_RULES, place, key), message)
            elif subject_of(metric) not in ("machine", subject_of(rule.metric)):
                message = f"{metric} is of each {subject_of(metric)}, and {rule.metric} of each {subject_of(rule.metric)}"
                yield draft.problem((*_RULES, place, key), f"{message}: name one of the same, or of machines")
        if rule.group == "role" and subject_of(rule.metric) != "process":
            message = f"{rule.metric} is of each {subject_of(rule.metric)}, which has no role: group by machine or rack"
            yield draft.problem((*_RULES, place, "group"), message)


def _is_given(metric: str, parts: Container[str]) -> bool:
    """Whether a subsystem in ``parts`` exports ``metric``. A user's own subsystem may export any name."""
    of, _, name = metric.partition(".")
    return of in parts and bool(name) and (metric in GAUGES or of not in [system.name for system in SUBSYSTEMS])


def rules_have_samples(draft: PartialScenario) -> Iterator[Problem]:
    """Check that no reporting or rule evaluation period is shorter than the sampling interval."""
    config = draft.scenario.shennong
    if config is None or not draft.is_valid(("shennong",)):
        return
    periods: list[tuple[KeyPath, int | None]] = [
        (("shennong", "period"), config.period),
        (("shennong", "analysis", "period"), config.analysis.period),
        *(((*_RULES, place, "period"), rule.period) for place, rule in enumerate(config.rules)),
    ]
    for path, period in periods:
        if period is not None and period < config.inspect:
            every = format_duration(config.inspect)
            message = (
                f"shorter than the time between samples, {every} (shennong.inspect): write {every}, or a multiple of it"
            )
            yield draft.problem(path, f"a period of {format_duration(period)} is {message}")


def inhibitions_are_valid(draft: PartialScenario) -> Iterator[Problem]:
    """Check that rule names are unique, inhibited rules exist, and inhibitions form no cycle."""
    rules = _rules(draft)
    names = [rule.name for rule in rules]
    for place, rule in enumerate(rules):
        if rule.name in names[:place]:
            first = draft.source.value((*_RULES, names.index(rule.name), "name"))
            yield draft.problem((*_RULES, place, "name"), f"another rule is called {rule.name!r}, at {first}")
        for number, name in enumerate(rule.inhibits):
            if name not in names:
                message = f"there is no rule {name!r} to silence{suggestion(name, names)}"
                yield draft.problem((*_RULES, place, "inhibits", number), message)
    try:
        TopologicalSorter(silencers(rules)).prepare()
    except CycleError as error:
        # Each rule inhibits the next.
        circle = error.args[1]
        message = f"rules silence each other in a circle, {' -> '.join(circle)}: take one of them out of silences"
        yield draft.problem((*_RULES, names.index(circle[0]), "inhibits"), message)


def rules_have_subjects(draft: PartialScenario) -> Iterator[Problem]:
    """Check that each rule's ``where`` pattern matches a machine, disk, process, rack or role."""
    rules = [(place, rule) for place, rule in enumerate(_rules(draft)) if rule.where != "*"]
    if not rules or not draft.is_valid(("cluster",)):
        return
    running = roles(draft.scenario)
    there = places(draft.scenario.cluster, running)
    processes = [process_name(role, machine) for role, machines in running.items() for machine in machines]
    subjects = {"machine": there.machines, "disk": there.disks, "process": processes}
    for place, rule in rules:
        names = subjects[subject_of(rule.metric)]
        if not any(selects(rule.where, name) for name in names):
            message = (
                f"{rule.where!r} matches no {subject_of(rule.metric)}; machines are {there.machines[0]} to "
                f"{there.servers[-1]}, and * stands for any letters"
            )
            yield draft.problem((*_RULES, place, "where"), message)


def rules_detect_known_faults(draft: PartialScenario) -> Iterator[Problem]:
    """Check that each entry of a rule's ``detects`` is a known kind of fault or a bad release."""
    kinds = [*(str(branch.tag) for branch in branches(FaultConfig)), BAD_RELEASE]
    for place, rule in enumerate(_rules(draft)):
        for number, kind in enumerate(rule.detects):
            if kind not in kinds:
                message = f"there is no kind of fault {kind!r}{suggestion(kind, kinds)}"
                yield draft.problem((*_RULES, place, "detects", number), message)


def rule_set_has_rules(draft: PartialScenario) -> Iterator[Problem]:
    """Check that the selected ``rule_set`` contains at least one rule."""
    config = draft.scenario.configured().get("shennong")
    sets = {rule.rule_set for rule in _rules(draft) if rule.rule_set is not None}
    if (
        config is not None
        and config.rule_set is not None
        and config.rule_set not in sets
        and draft.is_valid(("shennong",))
    ):
        message = f"no rule has rule_set: {config.rule_set}{suggestion(config.rule_set, sets)}"
        yield draft.problem(("shennong", "rule_set"), message)


def rules_can_fire(draft: PartialScenario) -> Iterator[Problem]:
    """Check that a threshold on a ratio metric is at most 1."""
    for place, rule in enumerate(_rules(draft)):
        key = "above" if rule.above is not None else "below"
        limit = rule.limits()[0] if isinstance(rule, ThresholdRule) and rule.metric in _SHARES else 0
        if limit > 1:
            message = f"{rule.metric} is a share of 100% at most, and {limit:g} is {100 * limit:g}%"
            yield draft.problem((*_RULES, place, key), f"{message}: write {limit:g}%" if limit <= 100 else message)


ERRORS = (
    rules_have_metrics,
    rules_have_samples,
    inhibitions_are_valid,
    rules_have_subjects,
    rules_detect_known_faults,
    rule_set_has_rules,
    rules_can_fire,
)
