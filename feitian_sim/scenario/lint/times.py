"""Lint checks for periods so short that timers round to zero, and for timeouts that no call can meet.

Both checks walk all values of the scenario, so they cover new keys automatically.
"""

from collections.abc import Iterator, Mapping
from typing import Any

from pydantic import BaseModel, PlainSerializer
from pydantic.fields import FieldInfo

from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import MICROSECOND, format_duration
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.source.schema_walk import list_branches, rebuild_annotation

#: The shortest period. Models wait for fractions of a period (a third of a session, a random share of a backoff), which
#: must not round to 0 ns. Source: own assumption, shorter than any message takes by default.
MIN_PERIOD_NS = MICROSECOND
#: Positive durations that are amounts; no timer is derived from them.
AMOUNTS = ("min_std_deviation", "default_duration", "delay", "offset", "by")
#: Timeout keys: a call must be answered within them, as within every ``*_deadline``.
_TIMEOUTS = ("deadline", "timeout", "election_timeout", "call", "session", "lease", "node_timeout", "allocation_timeout")


def is_positive_duration(field: FieldInfo) -> bool:
    """Whether a field is a duration that must be above zero."""
    serializers = [
        item.func
        for branch in list_branches(rebuild_annotation(field))
        for item in branch.metadata
        if isinstance(item, PlainSerializer)
    ]
    return format_duration in serializers and any(getattr(item, "gt", None) == 0 for item in field.metadata)


def check_periods_and_timeouts(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Check that no period could stall simulated time, and that no timeout is shorter than a round trip."""
    scenario = partial_scenario.scenario
    has_messages = partial_scenario.is_valid(("cluster",), ("kuafu",), ("pangu", "model")) and not scenario.is_batched
    round_trip_ns = _round_trip_ns(partial_scenario) if has_messages else 0
    sections = {"cluster": scenario.cluster, "kuafu": scenario.kuafu, "zhongkui": scenario.zhongkui}
    parts: list[tuple[KeyPath, Any]] = [((name,), part) for name, part in (sections | scenario.collect_configs()).items()]
    for root, part in (*parts, *partial_scenario.list_items("load"), *partial_scenario.list_items("faults")):
        for path, value_ns in _list_short_durations(root, part, max(MIN_PERIOD_NS, round_trip_ns)):
            key, duration_text = str(path[-1]), format_duration(value_ns)
            if value_ns < round_trip_ns and (key in _TIMEOUTS or key.endswith("_deadline")):
                yield partial_scenario.create_problem(
                    path,
                    f"no call is answered within {duration_text}: a round trip takes at least "
                    f"{format_duration(round_trip_ns)} "
                    "(cluster.network.latency, kuafu.cpu_per_message); make it longer",
                )
            elif value_ns < MIN_PERIOD_NS and key not in AMOUNTS:
                message = f"{duration_text} is so short that simulated time could stand still"
                yield partial_scenario.create_problem(path, f"{message}: write {format_duration(MIN_PERIOD_NS)} or more")


def _round_trip_ns(partial_scenario: PartialScenario) -> int:
    """Return a lower bound on the round-trip time between machines, or locally if there is only one."""
    cluster = partial_scenario.scenario.cluster
    latency = cluster.network.latency
    one_way_ns = min(latency.local, 2 * latency.nic) if cluster.server_count == 1 else 2 * latency.nic
    return 2 * (one_way_ns + partial_scenario.scenario.kuafu.cpu_per_message)


def _list_short_durations(path: KeyPath, value: object, below_ns: int) -> Iterator[tuple[KeyPath, int]]:
    """Yield the key path and value of each positive-only duration in ``value`` that is below ``below_ns``."""
    if isinstance(value, BaseModel):
        for name, field in type(value).model_fields.items():
            field_value, key = getattr(value, name), (*path, field.alias or name)
            if not isinstance(field_value, int):
                yield from _list_short_durations(key, field_value, below_ns)
            elif 0 < field_value < below_ns and is_positive_duration(field):
                yield key, field_value
    elif isinstance(value, Mapping | tuple):
        for part, item in value.items() if isinstance(value, Mapping) else enumerate(value):
            if isinstance(item, BaseModel):
                yield from _list_short_durations((*path, part), item, below_ns)
