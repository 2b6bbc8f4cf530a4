"""Checks of Shennong's alarm rules against the gauges and roles of other systems, and the kinds of faults."""

from collections.abc import Container, Iterator

from feitian_sim.faults.cluster_names import build_places, process_name
from feitian_sim.faults.config import FaultConfig
from feitian_sim.kernel.problem import Problem
from feitian_sim.runtime.lint import format_suggestion
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.roles import assign_roles
from feitian_sim.scenario.source.schema_walk import list_branches
from feitian_sim.scenario.subsystems import GAUGES, SUBSYSTEMS
from feitian_sim.shennong.lint import RULES_PATH, list_valid_rules
from feitian_sim.shennong.metric_catalogue import METRICS, get_subject_type
from feitian_sim.shennong.places import selects
from feitian_sim.shennong.truth import BAD_RELEASE

#: The keys of rules that name a metric.
_METRIC_KEYS = ("metric", "over", "load")


def check_rule_metrics(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that an alarm rule's metrics are reported, and that those it combines describe the same entity."""
    parts = partial_scenario.scenario.collect_configs()
    for place, rule in enumerate(list_valid_rules(partial_scenario)):
        named = [(key, getattr(rule, key)) for key in _METRIC_KEYS if hasattr(rule, key)]
        for key, metric in named:
            if metric not in METRICS and not _is_given(metric, parts):
                known = [*METRICS, *(name for name in GAUGES if _is_given(name, parts))]
                message = f"no process reports the metric {metric!r}{format_suggestion(metric, known)}"
                yield partial_scenario.create_problem((*RULES_PATH, place, key), message)
            elif get_subject_type(metric) not in ("machine", get_subject_type(rule.metric)):
                message = (
                    f"{metric} is of each {get_subject_type(metric)}, and {rule.metric} of each "
                    f"{get_subject_type(rule.metric)}"
                )
                yield partial_scenario.create_problem(
                    (*RULES_PATH, place, key), f"{message}: name one of the same, or of machines"
                )
        if rule.group == "role" and get_subject_type(rule.metric) != "process":
            message = (
                f"{rule.metric} is of each {get_subject_type(rule.metric)}, which has no role: group by machine or rack"
            )
            yield partial_scenario.create_problem((*RULES_PATH, place, "group"), message)


def _is_given(metric: str, parts: Container[str]) -> bool:
    """Whether a subsystem in ``parts`` exports ``metric``. A user's own subsystem may export any name."""
    of, _, name = metric.partition(".")
    return of in parts and bool(name) and (metric in GAUGES or of not in [system.name for system in SUBSYSTEMS])


def check_rule_subjects(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that each rule's ``where`` pattern matches a machine, disk, process, rack or role."""
    rules = [(place, rule) for place, rule in enumerate(list_valid_rules(partial_scenario)) if rule.where != "*"]
    if not rules or not partial_scenario.is_valid(("cluster",)):
        return
    running = assign_roles(partial_scenario.scenario)
    cluster_places = build_places(partial_scenario.scenario.cluster, running)
    processes = [process_name(role, machine) for role, machines in running.items() for machine in machines]
    subjects = {"machine": cluster_places.machines, "disk": cluster_places.disks, "process": processes}
    for place, rule in rules:
        names = subjects[get_subject_type(rule.metric)]
        if not any(selects(rule.where, name) for name in names):
            message = (
                f"{rule.where!r} matches no {get_subject_type(rule.metric)}; machines are "
                f"{cluster_places.machines[0]} to {cluster_places.servers[-1]}, and * stands for any letters"
            )
            yield partial_scenario.create_problem((*RULES_PATH, place, "where"), message)


def check_detected_fault_kinds(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that each entry of a rule's ``detects`` is a known kind of fault or a bad release."""
    kinds = [*(str(branch.tag) for branch in list_branches(FaultConfig)), BAD_RELEASE]
    for place, rule in enumerate(list_valid_rules(partial_scenario)):
        for number, kind in enumerate(rule.detects):
            if kind not in kinds:
                message = f"there is no kind of fault {kind!r}{format_suggestion(kind, kinds)}"
                yield partial_scenario.create_problem((*RULES_PATH, place, "detects", number), message)


ERRORS = (check_rule_metrics, check_rule_subjects, check_detected_fault_kinds)
