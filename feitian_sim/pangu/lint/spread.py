"""Lint checks of the spread rule: whether the cluster and the placement policy can keep it, and what it survives."""

from collections.abc import Iterator
from dataclasses import replace
from typing import Any

import numpy as np

from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.loads.config import MixLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.cluster_view import ClusterView
from feitian_sim.pangu.placement.crush import CrushPlacement
from feitian_sim.pangu.placement.crush_cluster_map import choose_steps
from feitian_sim.pangu.placement.rule import SpreadRule, get_domains
from feitian_sim.pangu.placement.spread import build_home_rules, choose_spread_rule, constrain_policy
from feitian_sim.pangu.redundancy import Redundancy, Replication
from feitian_sim.runtime.lint import KeyPath, LintContext, format_key_path

_SPREAD: KeyPath = ("pangu", "spread")
_READS = (("cluster",), _SPREAD, ("pangu", "replicas"), ("pangu", "redundancy"), ("pangu", "placement"))


def can_lose(scenario: LintContext, level: str) -> bool:
    """Return whether the scenario's faults or drains can take all chunk servers of a domain of ``level``."""
    return scenario.can_lose(level, "pangu.chunkserver")


def resolve_spread_rule(scenario: LintContext, pangu: PanguConfig, scheme: Redundancy) -> SpreadRule | None:
    """Return the spread rule that the scenario will have for ``scheme``; None if the policy keeps its own."""
    return choose_spread_rule(_find_policy(scenario), pangu, _build_view(scenario), scheme)


def check_zonal_disks_fit(scenario: LintContext) -> Iterator[Problem]:
    """For a service with zonal disks: warn about zones that cannot hold one, or only on a single rack."""
    pangu, names = scenario.find_config(PanguConfig), scenario.cluster.zone_names
    if pangu is None or len(names) < 2 or not scenario.is_valid(*_READS) or pangu.spreads_over_zones:
        return
    view = _build_view(scenario)
    policy = _find_policy(scenario)
    rules = build_home_rules(policy, pangu, view)
    if regional := [name for zone, name in enumerate(names) if zone not in rules]:
        remedy = policy.keeps_no_rule or (
            f"add machines or racks for {pluralize(pangu.replicas, 'replica')} in each zone, or choose this with "
            f"pangu.spread.zone"
        )
        message = f"the disks of VMs in {', '.join(regional)} have replicas in other zones, which slows every write"
        yield scenario.create_problem(("cluster", "zones"), f"{message}: {remedy}")
    single = [names[zone] for zone, rule in rules.items() if rule.rack == pangu.replicas > 1]
    if single and can_lose(scenario, "rack"):
        message = f"the disks of VMs in {', '.join(single)} have all replicas on one rack"
        yield scenario.create_problem(
            ("cluster", "zones"), f"{message}: add racks, or spread them with pangu.spread.zone"
        )


def check_rule_feasible(scenario: LintContext) -> Iterator[Problem]:
    """Check that the cluster has a place for every piece under the spread rule, and that the policy can keep it."""
    pangu, cluster = scenario.find_config(PanguConfig), scenario.cluster
    if pangu is None or not scenario.is_valid(*_READS):
        return
    view = _build_view(scenario)
    policy = _find_policy(scenario)
    machines = int((view.capacity_bytes > 0).sum())
    if pangu.code is not None and pangu.code.width > (disks := int(view.disks.sum())):
        message = (
            f"{_format_pieces(pangu.code)} need as many disks; the cluster has {disks} (add some, or narrow the code)"
        )
        yield scenario.create_problem(("pangu", "redundancy"), message)
    elif pangu.replicas > machines and (user := _find_user_of_replicas(scenario, pangu)) is not None:
        path = ("pangu", "redundancy" if pangu.redundancy and pangu.code is None else "replicas")
        having = " with disks" if machines < cluster.server_count else ""
        message = f"{pluralize(pangu.replicas, 'replica')} need as many machines; the cluster has {machines}{having}"
        yield scenario.create_problem(path, message + user)
    elif pangu.spread is not None and pangu.spread.zone is not None and not cluster.zone_names:
        message = "the cluster has no zones: add cluster.zones or a zone column to its machine list, or limit racks"
        yield scenario.create_problem((*_SPREAD, "zone"), message)
    elif cluster.unknown_racks and (level := _find_rack_level(pangu)):
        message = f"data cannot be spread over {_format_level(level)}s, since {cluster.explain_unknown_racks()}"
        yield scenario.create_problem((*_SPREAD, level), message)
    else:
        for scheme in _list_schemes(pangu)[: 1 if pangu.replicas > machines else None]:
            if (rule := choose_spread_rule(policy, pangu, view, scheme)) is None:
                continue
            if shortage := _describe_shortage(rule, view, scheme):
                yield scenario.create_problem(_SPREAD, shortage)
                return
            try:
                kept = constrain_policy(policy, rule)
                has_real_rule = pangu.imported_pools is not None and pangu.imported_pools.keeps_rule
                if isinstance(policy, CrushPlacement) and not has_real_rule:
                    choose_steps(rule, view, (view.capacity_bytes > 0) & ~view.joins_later, scheme.width)
                elif kept.pools(view) is not None:
                    kept.prepare(view, scheme.width, Simulation(seed=1).stream("pangu.placement"))
            except ScenarioError as error:
                why = "" if pangu.spread else f"this cluster needs a spread rule for {_format_pieces(scheme)}, and "
                yield scenario.create_problem(("pangu", "placement"), f"{why}{error}")
                return


def _find_rack_level(pangu: PanguConfig) -> str:
    """Return a level of the stated spread rule that needs the racks; empty if there is none."""
    stated = {} if pangu.spread is None else pangu.spread.model_dump(exclude_none=True)
    return next((level for level in ("rack", "power_domain") if level in stated), "")


def check_unknown_racks(scenario: LintContext) -> Iterator[Problem]:
    """Warn if a policy would spread over racks by its own rule, and some are unknown."""
    pangu, cluster = scenario.find_config(PanguConfig), scenario.cluster
    if pangu is None or pangu.spread is not None or not scenario.is_valid(*_READS) or not cluster.unknown_racks:
        return
    if not _find_policy(scenario).ignores_racks:
        yield scenario.create_problem(
            ("pangu", "placement"),
            f"this policy spreads data over racks, but can only spread it over machines, since "
            f"{cluster.explain_unknown_racks()}, or write pangu.spread: {{machine: 1}}",
        )


def check_default_rule_bypass(scenario: LintContext) -> Iterator[Problem]:
    """Reject a spread rule that the user never stated, if it would bypass a method of the user's policy."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is None or pangu.spread is not None or not scenario.is_valid(*_READS):
        return
    policy = _find_policy(scenario)
    bypassed = _list_bypassed_methods(policy)
    if not bypassed or not policy.spreads_over or "spreads_over" in policy.overridden:
        return
    if (rule := resolve_spread_rule(scenario, pangu, pangu.scheme)) is not None:
        yield scenario.create_problem(
            ("pangu", "placement"),
            f"on this cluster {type(policy).__name__} inherits the spread rule {rule}, which replaces its "
            f"{' and '.join(bypassed)}: state pangu.spread, so that all variants share the rule, or set "
            "`spreads_over = ()` in the class to run without it",
        )


def check_own_methods_called(scenario: LintContext) -> Iterator[Problem]:
    """Warn of the decisions that a stated spread rule or a backfill takes from the user's policy."""
    pangu = scenario.find_config(PanguConfig)
    if pangu is None or not scenario.is_valid(*_READS):
        return
    policy = _find_policy(scenario)
    name = type(policy).__name__
    if pangu.spread is not None and (bypassed := _list_bypassed_methods(policy)):
        message = f"pangu.spread replaces {' and '.join(bypassed)} of {name}; under a rule, the method chooser decides"
        yield scenario.create_problem(("pangu", "placement"), message)
    elif policy.has_custom_rule and policy.backfills and "backfills" not in policy.overridden:
        yield scenario.create_problem(
            ("pangu", "placement"),
            f"{name} repairs by placement groups, as its parent does, so it does not choose the targets of their "
            "repairs: override the property backfills with False to change that",
        )


def _list_bypassed_methods(policy: PlacementPolicy) -> list[str]:
    """Return the user's methods whose decisions are lost under a spread rule."""
    own = policy.overridden
    bypassed = ["satisfied"]
    if "chooser" not in own:
        if type(policy).chooser is not PlacementPolicy.chooser:
            bypassed += ["next_server", "place", "place_many"]
        elif own.isdisjoint(("next_server", "place")):
            bypassed.append("place_many")
    return [name for name in bypassed if name in own]


def _find_user_of_replicas(scenario: LintContext, pangu: PanguConfig) -> str | None:
    """Return the end of an error that says why data is replicated; None if all of it is coded on write."""
    if pangu.code is None:
        return "; if the failure domain is the disk, describe each disk as a machine, and each host as a rack"
    if pangu.model == "batched":
        return None
    if not pangu.codes_on_write:
        return "; new data is replicated before it is coded: set pangu.coding.on_write: true, or lower pangu.replicas"
    for path, load in scenario.list_items("load"):
        if not isinstance(load, ReadLoad | WriteLoad | MixLoad) or (isinstance(load, MixLoad) and load.ratios.append):
            return (
                f"; {format_key_path(path)} may use appends, logs or blocks, which stay replicated: lower pangu.replicas"
            )
    return None


def check_domain_loss(scenario: LintContext) -> Iterator[Problem]:
    """Warn if faults can take a domain that pieces must share, or one whose limit allows a loss of data."""
    pangu, cluster = scenario.find_config(PanguConfig), scenario.cluster
    if pangu is None or not scenario.is_valid(*_READS) or next(check_rule_feasible(scenario), None):
        return
    view = _build_view(scenario)
    policy = _find_policy(scenario)
    scheme = pangu.scheme
    rule, spare = choose_spread_rule(policy, pangu, view, scheme), scheme.fewest_fatal - 1
    if rule is None:
        if policy.keeps_no_rule and len(cluster.zone_names) > 1 and spare and can_lose(scenario, "zone"):
            message = f"this policy ignores zones, so the loss of one can lose data: {policy.keeps_no_rule}"
            yield scenario.create_problem(("pangu", "placement"), message)
    elif pangu.spread is not None:
        for level, limit in rule.limits.items():
            if limit > spare and getattr(pangu.spread, level) is not None and can_lose(scenario, level):
                message = (
                    f"the loss of one {_format_level(level)} can lose data: it may hold {limit} of "
                    f"{_format_pieces(scheme)}, and only {spare} may be lost; {_advise_limit(rule, level, view, scheme)}"
                )
                yield scenario.create_problem((*_SPREAD, level), message)
    elif rule.machine > 1 or (rule.rack or 1) > 1 or (rule.zone or 0) > spare > 0:
        if not any(limit > 1 and can_lose(scenario, level) for level, limit in rule.limits.items()):
            return
        survives = [
            f"{spare // limit} {_format_level(level)}{'s' * (spare // limit > 1)}"
            for level, limit in rule.limits.items()
            if limit <= spare
        ]
        fatal = [_format_level(level) for level, limit in rule.limits.items() if limit > spare]
        message = (
            f"the cluster is too small to keep {_format_pieces(scheme)} apart, so they get the most even spread, "
            f"at most {rule}; "
            f"data survives the loss of any {' or '.join([*survives, f'{spare} disk' + 's' * (spare != 1)])}"
            f"{f', but not of a {fatal[-1]}' if fatal else ''}; state pangu.spread to choose the rule yourself"
        )
        yield scenario.create_problem(("pangu", "redundancy" if pangu.redundancy else "replicas"), message)


def _advise_limit(rule: SpreadRule, level: str, view: ClusterView, scheme: Redundancy) -> str:
    """Return how data can survive the loss of one domain of ``level``: by a lower limit only if the cluster keeps it."""
    spare = scheme.fewest_fatal - 1
    if not spare:
        return "use more redundancy"
    limit: dict[str, Any] = {level: spare}
    if not _describe_shortage(replace(rule, **limit), view, scheme):
        return f"write {level}: {spare}, or use more redundancy"
    count, needed = len(np.unique(get_domains(view, level)[view.capacity_bytes > 0])), -(-scheme.width // spare)
    if count >= needed:
        return f"the cluster has no room for a limit of {spare}: add hardware, or use more redundancy"
    return f"surviving it takes at least {needed} {_format_level(level)}s, and the cluster has {count}"


def _describe_shortage(rule: SpreadRule, view: ClusterView, scheme: Redundancy) -> str:
    """Return why the cluster cannot keep the rule, with the arithmetic; empty if it can."""
    width, space = scheme.width, np.full(view.count, scheme.width)
    room = rule.room(view, space, width)
    if room == width:
        return ""
    why = f"the domains differ in size, and the limits together leave room for {room}"
    for level, limit in rule.limits.items():
        count = len(np.unique(get_domains(view, level)[view.capacity_bytes > 0]))
        if count * limit < width:
            why = f"{count} {_format_level(level)}{'s' * (count != 1)} x {limit} = {count * limit}"
            break
    loosest = SpreadRule(machine=width if scheme.is_code else 1)
    possible = loosest.tightened(view, width, rule.limits)
    return f"{rule} has no room for {_format_pieces(scheme)}: {why}; add hardware, or write spread: {possible}"


def _list_schemes(pangu: PanguConfig) -> list[Redundancy]:
    return [pangu.scheme] if pangu.code is None else [pangu.code, Replication(pangu.replicas)]


def _format_pieces(scheme: Redundancy) -> str:
    return f"the {scheme.width} pieces of {scheme.name}" if scheme.is_code else pluralize(scheme.width, "replica")


def _format_level(level: str) -> str:
    return level.replace("_", " ")


def _find_policy(scenario: LintContext) -> PlacementPolicy:
    """Return the scenario's placement policy, or the base class if it is unknown."""
    return scenario.create_policy("pangu.placement") or PlacementPolicy()


def _build_view(scenario: LintContext) -> ClusterView:
    """Return the servers' domains and disks. A capacity is 1 or 0, since only having disks matters here."""
    cluster = scenario.cluster
    by_rack = list(cluster.inventory.list_kinds_by_rack())
    rack = np.repeat(np.arange(len(by_rack)), [len(kinds) for kinds in by_rack])
    disks = np.array([kind.machine.disk_count for kinds in by_rack for kind in kinds])
    power_domain, zone = np.array(cluster.rack_power_domains)[rack], np.array(cluster.rack_zones)[rack]
    view = ClusterView([""] * len(rack), rack, power_domain, disks > 0, disks, zone)
    if absent := set(scenario.list_absent()):
        view.joins_later[:] = [name in absent for name, _ in cluster.inventory.list_servers()]
    return view


def check_spare_racks(scenario: LintContext) -> Iterator[Problem]:
    """Warn if faults can take a rack and there is no spare one, so that copies cannot stay on separate racks."""
    pangu, racks = scenario.find_config(PanguConfig), scenario.cluster.racks
    if pangu is None or _find_policy(scenario).ignores_racks or compute_widest_group(pangu)[0] == 1:
        return
    if not scenario.is_valid(("cluster", "racks"), ("pangu", "replicas"), ("pangu", "placement")):
        return
    width, pieces = compute_widest_group(pangu)
    if pangu.spread is not None or racks > width or not can_lose(scenario, "rack"):
        return
    if racks == width:
        yield scenario.create_problem(
            ("cluster", "racks"),
            f"no spare failure domain: {pluralize(racks, 'rack')} for {racks} {pieces}; after the loss of one no "
            f"chunk can have "
            f"its {pieces} on different racks; add a rack",
        )
    elif racks < width and "rack" not in _find_policy(scenario).spreads_over and not scenario.cluster.zone_names:
        # The other policies get the most even spread, which has a warning of its own.
        yield scenario.create_problem(
            ("cluster", "racks"),
            f"fewer racks ({racks}) than {pieces} ({width}): no placement can keep them on different racks",
        )


def compute_widest_group(pangu: PanguConfig) -> tuple[int, str]:
    """Return the most servers that one chunk or stripe spans, and the noun for its parts in messages."""
    code = pangu.code
    is_widest = code is not None and (code.width >= pangu.replicas or pangu.codes_on_write or pangu.model == "batched")
    return (pangu.scheme.width, "pieces") if is_widest else (pangu.replicas, "replicas")


def wants_racks(scenario: LintContext) -> bool:
    """Whether the placement needs as many racks as replicas."""
    return "rack" in _find_policy(scenario).spreads_over


def check_power_domain_spread(scenario: LintContext) -> Iterator[Problem]:
    """Warn if a fault takes whole power domains, and nothing limits the pieces in one of them."""
    pangu, cluster = scenario.find_config(PanguConfig), scenario.cluster
    if pangu is None or cluster.zone_names or (pangu.spread is not None and pangu.spread.power_domain is not None):
        return
    (width, pieces), domains = compute_widest_group(pangu), cluster.power_domain_count
    for path, fault in scenario.list_items("faults") if 1 < domains < width else ():
        if fault.kind == "rack-power-loss" and fault.by == "power-domain":
            even = -(-width // domains)
            yield scenario.create_problem(
                (*path, "by"),
                f"this fault takes a whole power domain, and the {domains} domains are fewer than the {width} {pieces}, "
                f"so placement may put more than {even} into one; if they are sites, write cluster.zones: {domains} and "
                f"the fault zone-loss, or set pangu.spread: {{power_domain: {even}}}",
            )
