"""Checks of a scenario's loaded plug-ins: those that the batched model cannot run, and those that are slow at scale."""

import math
from collections.abc import Collection, Iterable, Iterator

from feitian_sim.kernel.problem import Problem
from feitian_sim.pangu.batched.table.weights import choose_weight
from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.pangu.placement import PlacementPolicy
from feitian_sim.pangu.placement.policy import is_vectorised
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.plugins.components import list_replaced
from feitian_sim.scenario.plugins.custom_parts import OwnPart
from feitian_sim.scenario.roles import list_absent
from feitian_sim.workloads.custom import is_controller

#: The keys whose plug-ins change durability, so that a study in the batched model cannot leave them out.
DURABILITY_KEYS = ("pangu.heartbeat.detector", "pangu.redundancy", "pangu.coding.repair_plan")
#: Why the batched model cannot run the plug-in at a key. For loads and faults, see :mod:`.model_support`.
_EXPLICIT_ONLY = {
    "pangu.client.replica_selection": "it chooses replicas in a compiled loop",
    "pangu.heartbeat.detector": "it has no heartbeat messages",
    "pangu.redundancy": "its compiled loops know only the built-in codes",
    "pangu.coding.repair_plan": "it sends all data of a repair straight to the target",
    "pangu.log.quorums": "its masters commit by majority in a compiled loop",
}
#: CPU seconds to place one piece through Python, as a constant and per server: without and with a spread rule. Measured
#: with the policy of docs/tutorials/own-policy.md on 100 and 2,000 servers.
_PER_PIECE_S, _PER_PIECE_UNDER_RULE_S = (20e-6, 12e-9), (160e-6, 30e-9)
_SLOW_S = 30


def find_unbatched(
    scenario: Scenario, parts: Collection[OwnPart], keys: Collection[str] = _EXPLICIT_ONLY
) -> Iterator[Problem]:
    """Yield an error for each component, and each plug-in at one of ``keys``, that the batched model cannot run."""
    reasons = {key: _EXPLICIT_ONLY[key] for key in keys}
    reasons |= {part.key: kind.explicit_only for kind, part in list_replaced(scenario, parts)}
    for part in parts:
        if reason := reasons.get(part.key):
            message = (
                f"the batched model cannot run {part.reference}, because {reason}: simulate it with "
                f"`feitian run` and pangu.model: explicit, or leave {part.key} out"
            )
            yield Problem(part.position, message, part.key)


def find_unassessed(scenario: Scenario, parts: Iterable[OwnPart]) -> Iterator[Problem]:
    """Yield an error for each controller and custom fault, whose effects an estimate of durability cannot include."""
    controllers = [f"load[{index}]" for index, load in enumerate(scenario.load) if is_controller(load)]
    for part in parts:
        if part.key in controllers or part.key.startswith("faults["):
            message = (
                f"the batched model cannot run {part.reference} in an estimate of durability: simulate it with "
                f"`feitian run`, or leave {part.key} out"
            )
            yield Problem(part.position, message, part.key)


def lacks_bulk_method(scenario: Scenario, parts: Iterable[OwnPart]) -> bool:
    """Return whether a user's placement policy is called for each piece of the dataset."""
    pangu = scenario.pangu
    part = next((part for part in parts if part.key == "pangu.placement"), None)
    if pangu is None or part is None or not isinstance(policy := part.create(), PlacementPolicy):
        return False
    kind = type(policy)
    if pangu.spread is None:
        return kind.place_many is PlacementPolicy.place_many
    # A spread rule bypasses ``place_many``.
    has_groups = kind.groups_on is not PlacementPolicy.groups_on or kind.pools is not PlacementPolicy.pools
    samples = is_vectorised(policy, "sampling", "place", "next_server") and policy.sampling() is not None
    return not has_groups and not samples


def warn_of_slow_placement(scenario: Scenario, parts: Iterable[OwnPart]) -> Iterator[Problem]:
    """Warn, with the expected time, if a user's policy places a large dataset one chunk at a time."""
    pangu = scenario.pangu
    part = next((part for part in parts if part.key == "pangu.placement" and part.own.is_imported), None)
    if pangu is None or part is None or not lacks_bulk_method(scenario, [part]):
        return
    method = "place_many" if pangu.spread is None else "sampling, groups_on or pools"
    fixed_s, per_server_s = _PER_PIECE_S if pangu.spread is None else _PER_PIECE_UNDER_RULE_S
    piece_s = fixed_s + per_server_s * scenario.cluster.server_count
    all_pieces = pangu.scheme.count_groups(estimate_chunk_count(pangu)) * pangu.scheme.width
    weight = choose_weight(pangu, scenario.cluster, list_absent(scenario)) if scenario.is_batched else 1
    pieces = math.ceil(all_pieces / weight)
    if pieces * scenario.runs * piece_s >= _SLOW_S:
        has_default_table = scenario.is_batched and not pangu.max_pieces
        exception = " (`feitian assess` places only as many as it needs)" if has_default_table else ""
        message = (
            f"{part.reference} has no bulk method, so it is called for each of {pieces:,} replicas or pieces: expect "
            f"about {_format_time(pieces * piece_s)} before each run starts{exception}. Define {method}, or make "
            "pangu.dataset.bytes smaller"
        )
        yield Problem(part.position, message, part.key)


def _format_time(seconds: float) -> str:
    value, unit = (seconds, "s") if seconds < 120 else (seconds / 60, "minutes")
    return f"{float(f'{value:.2g}'):,g} {unit}"
