"""Checks that the releases in the ``dayu`` section name existing modules and that its commands are valid."""

from collections.abc import Collection, Iterator, Sequence

from pydantic import ValidationError

from feitian_sim.dayu.config import PackageConfig
from feitian_sim.dayu.plan import Batch, PlanRejected
from feitian_sim.dayu.ports import PACKAGE
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_duration
from feitian_sim.runtime.lint import KeyPath, format_key_path, format_suggestion
from feitian_sim.runtime.releases import with_parameters
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.rollouts import DEPLOYMENT, RolloutPlans, list_dayu_roles, plan_rollouts
from feitian_sim.scenario.source.validation_errors import convert_errors_to_problems
from feitian_sim.shennong.metric_catalogue import METRICS, get_subject_type
from feitian_sim.shennong.places import selects
from feitian_sim.shennong.rules.rule import RuleOptions

_CRASHES = ("process.restarts_count", "process.up", "process.responding")
#: For each key of a release that states a defect, the metrics of its process or machine that show it.
_SYMPTOMS = {
    "errors": ("process.failed_answers_ratio",),
    "compatible_with": ("process.failed_answers_ratio",),
    "damaged": ("process.failed_calls_ratio",),
    "response_delay": ("process.answer_s",),
    "crash_after": _CRASHES,
    "memory": ("process.memory_bytes", "machine.memory_used_ratio", *_CRASHES),
}


def check_releases(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that each release names a configured module and changes only keys read at process start."""
    config = partial_scenario.scenario.dayu
    if config is None or not _sections_are_valid(partial_scenario):
        return
    modules = dict.fromkeys(role.module for role in list_dayu_roles(partial_scenario.scenario))
    configs = partial_scenario.scenario.collect_configs()
    known = {subsystem.name: subsystem.parameters for subsystem in partial_scenario.scenario.subsystems}
    for place, release in enumerate(config.releases):
        path: KeyPath = ("dayu", "releases", place)
        if release.module not in modules:
            message = f"there is no module {release.module!r}{format_suggestion(release.module, modules)}"
            yield partial_scenario.create_problem((*path, "module"), message)
            continue
        allowed = known.get(release.module, ())
        wrong = [key for key in release.parameters if key not in allowed]
        for key in wrong:
            message = f"a release of {release.module} cannot change {key!r}{format_suggestion(key, allowed)}"
            yield partial_scenario.create_problem((*path, "parameters", key), message)
        if release.parameters and not wrong:
            try:
                with_parameters(configs[release.module], release.release)
            except ValidationError as error:
                changed = (*path, "parameters")
                for problem in convert_errors_to_problems(
                    partial_scenario.source.extract_part(changed), type(configs[release.module]), error.errors()
                ):
                    yield Problem(problem.position, problem.message, f"{format_key_path(changed)}.{problem.key}")


def check_strategy_roles(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that ``max_unavailable`` names only roles that Dayu installs."""
    config = partial_scenario.scenario.dayu
    if config is None or not config.strategy.max_unavailable or not _sections_are_valid(partial_scenario):
        return
    names = [role.name for role in list_dayu_roles(partial_scenario.scenario)]
    for name in config.strategy.max_unavailable:
        if name not in names:
            yield partial_scenario.create_problem(
                ("dayu", "strategy", "max_unavailable", name),
                f"there is no role {name!r}{format_suggestion(name, names)}",
            )


def check_rollout_commands(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Report the commands that Dayu would reject."""
    plans = _plan_if_configured(partial_scenario)
    for order, rejected in plans.rejected if plans is not None else ():
        yield partial_scenario.create_problem(_place(partial_scenario, order, rejected), str(rejected))


def check_rollout_timing(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warning: an upgrade is requested while the previous one probably still runs, or too late to finish."""
    plans = _plan_if_configured(partial_scenario)
    if plans is None:
        return
    for order, last in plans.too_soon:
        message = (
            f"Dayu rejects this unless the rollout of dayu.commands[{last.order}] ends early: that takes "
            f"{format_duration(last.min_ns)} at least"
        )
        yield partial_scenario.create_problem(("dayu", "commands", order, "at"), message)
    duration = partial_scenario.scenario.duration
    for rollout in plans.rollouts if partial_scenario.is_valid(("duration",)) else ():
        if rollout not in plans.cut_short and rollout.at_ns + rollout.min_ns >= duration:
            message = (
                f"the rollout cannot end in time: it takes {format_duration(rollout.min_ns)} at least, and the "
                f"simulation lasts {format_duration(duration)}"
            )
            yield partial_scenario.create_problem(("dayu", "commands", rollout.order, "at"), message)


def check_gate_coverage(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if no Shennong alarm rule can detect a release's defect before the rollout proceeds."""
    plans, config, shennong = (
        _plan_if_configured(partial_scenario),
        partial_scenario.scenario.dayu,
        partial_scenario.scenario.shennong,
    )
    if plans is None or config is None:
        return
    rules = [rule for rule in shennong.rules if rule.rule_set in (None, shennong.rule_set)] if shennong else []
    for place, release in enumerate(config.releases):
        batches = [
            batch
            for rollout in plans.rollouts
            if rollout.order != DEPLOYMENT and rollout.versions.get(release.module) == release.version
            for batch in rollout.batches
            if batch.role.startswith(f"{release.module}.") and not batch.role.endswith(PACKAGE)
            if release.release_of(batch.role).is_bad
        ]
        if not batches:
            continue
        path, name = ("dayu", "releases", place), f"{release.module} {release.version}"
        metrics = [metric for key, shown_by in _SYMPTOMS.items() if _has_defect(release, key) for metric in shown_by]
        seeing = [rule for rule in rules if _can_see(rule, metrics, batches)]
        if shennong is None or not seeing:
            message = (
                f"no gate can see an alarm for the defect of {name}, so dayu.strategy.on_alarm will not stop it: "
                f"add a rule to shennong.rules that watches {metrics[0]} of {release.role or batches[-1].role}"
            )
            yield partial_scenario.create_problem(path, message)
            continue
        needed_ns = min((rule.period or shennong.period) + rule.for_ for rule in seeing)
        if batches[0].soak_ns < needed_ns:
            key = "canary_duration" if config.strategy.canary else "soak"
            message = (
                f"the first gate of {name} opens after {format_duration(batches[0].soak_ns)}, and shennong.rules may "
                f"need {format_duration(needed_ns)} (period + for) to raise an alarm: raise dayu.strategy.{key}"
            )
            written = ("dayu", "strategy", key)
            yield partial_scenario.create_problem(written if written in partial_scenario.source.values else path, message)


def _has_defect(release: PackageConfig, key: str) -> bool:
    return release.compatible_with is not None if key == "compatible_with" else bool(getattr(release, key))


def _can_see(rule: RuleOptions, metrics: Collection[str], batches: Sequence[Batch]) -> bool:
    """Return whether ``rule`` could detect, in ``batches``, a defect that shows in ``metrics``."""
    if rule.group == "rack":
        return False
    if any(metric not in METRICS or metric == "process.failed_calls_ratio" for metric in rule.metrics):
        # These may show the defect in other processes of the same machine.
        return True
    subjects = (
        f"{batch.role}@{machine}" if get_subject_type(rule.metric) == "process" else machine
        for batch in batches
        for machine in batch.machines
    )
    return any(metric in metrics for metric in rule.metrics) and any(selects(rule.where, name) for name in subjects)


def _plan_if_configured(partial_scenario: PartialScenario) -> RolloutPlans | None:
    config = partial_scenario.scenario.dayu
    return (
        plan_rollouts(partial_scenario.scenario, config, partial_scenario.policies)
        if config is not None and _sections_are_valid(partial_scenario)
        else None
    )


def _sections_are_valid(partial_scenario: PartialScenario) -> bool:
    return partial_scenario.is_valid(
        ("cluster",), ("kuafu",), *((subsystem.name,) for subsystem in partial_scenario.scenario.subsystems)
    )


def _place(partial_scenario: PartialScenario, order: int, rejected: PlanRejected) -> KeyPath:
    """Return the key path that caused a rejection, or the command's path if that key is not in the scenario."""
    config, ordered = partial_scenario.scenario.dayu, ("dayu", "commands", order)
    assert config is not None, "there are commands"
    where, *rest = rejected.key
    path: KeyPath = (*ordered, *rejected.key)
    if where == "strategy":
        path = ("dayu", *rejected.key)
    elif where == "releases":
        versions = getattr(config.commands[order], "versions", {})
        found = [(release.module, release.version) for release in config.releases]
        wanted = rest[0], versions.get(rest[0], "")
        path = ("dayu", "releases", found.index(wanted)) if wanted in found else ordered
    return path if path in partial_scenario.source.values else ordered


ERRORS = (check_releases, check_strategy_roles, check_rollout_commands)
WARNINGS = (check_rollout_timing, check_gate_coverage)
