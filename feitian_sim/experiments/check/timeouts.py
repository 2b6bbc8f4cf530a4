"""Derives the recovery bound of a check from the scenario's timeouts, so that waiting is not mistaken for a stall."""

from collections.abc import Collection
from contextlib import suppress
from functools import cache

from pydantic import BaseModel

from feitian_sim.checking.config import CheckConfig
from feitian_sim.experiments.check.aim import is_duration
from feitian_sim.kernel import Distribution, ScenarioError
from feitian_sim.kernel.settings.marks import Recovery, WaitsWith
from feitian_sim.kernel.settings.types import parse_default
from feitian_sim.runtime.lint import format_key_path
from feitian_sim.runtime.option_lint import walk_models
from feitian_sim.scenario import Loaded, Scenario
from feitian_sim.scenario.invariants import list_ids_and_names, list_safety_invariants
from feitian_sim.scenario.load import with_settings
from feitian_sim.scenario.platform.wiring import list_checked_parts

#: The derived bound is this many times the longest timeout. Source: chosen; a recovery waits for several timeouts in
#: a row.
TIMEOUTS_PER_RECOVERY = 3
#: The number of timeouts that a note names.
_MAX_NAMED = 8


def fit_check(loaded: Loaded, check: CheckConfig) -> tuple[CheckConfig, str]:
    """Return the check adjusted to the scenario's timeouts, and a note for the user (empty if it fits as written).

    The recovery bound ``converge`` grows if ``extend_converge`` is set. A run too short for it is checked for safety
    only, unless the check names its invariants.
    """
    scenario = loaded.scenario
    if not checks_recovery(scenario, check):
        return check, ""
    if check.extend_converge:
        waits_ns = _find_longest_waits(loaded, check)
        slow = {key: time_ns for key, time_ns in waits_ns.items() if TIMEOUTS_PER_RECOVERY * time_ns > check.converge}
    else:
        slow = {key: time_ns for key, time_ns in find_waits(scenario).items() if time_ns >= check.converge}
    if not slow:
        return check, ""
    needed_ns = TIMEOUTS_PER_RECOVERY * max(slow.values())
    reason = f"check.converge {_format_seconds(check.converge)} is too short for {_format_longest(slow)}"
    if check.extend_converge and check.faults_until + needed_ns < scenario.duration:
        return check.model_copy(update={"converge": needed_ns}), f"{reason}, so it is {_format_seconds(needed_ns)} here"
    if not check.extend_converge or check.invariants is not None:
        return check, f"{reason}: an invariant of recovery may fail for that reason alone"
    safety = list_ids_and_names(list_safety_invariants(scenario.subsystems))
    return check.model_copy(update={"invariants": safety}), (
        f"recovery is NOT checked, only safety: {reason}. Shorten these as the example check/everything does, or make "
        f"duration longer than {_format_seconds(check.faults_until + needed_ns)}"
    )


def find_failover_ns(loaded: Loaded, check: CheckConfig) -> int:
    """Return the longest silence after which a leader is replaced; 0 if recovery is not checked.

    A leader whose outages are shorter stays the leader, and no protocol could serve its clients. Under a written
    ``converge``, only the elections of the replicated logs count.
    """
    scenario = loaded.scenario
    if not checks_recovery(scenario, check):
        return 0
    logs = [section.log for section in (scenario.nuwa, scenario.pangu) if section is not None]
    times_ns = [log.election_timeout + log.election_delay + log.election_spread // 2 for log in logs]
    if check.extend_converge:
        waits_ns = _find_longest_waits(loaded, check)
        times_ns += [time_ns for key, time_ns in waits_ns.items() if key.endswith((".session", ".election_timeout"))]
    return max(times_ns, default=0)


def find_waits(scenario: Scenario) -> dict[str, int]:
    """Return the times that a recovery may wait for, in nanoseconds, by dotted key; of a distribution its median."""
    parts = list_checked_parts(scenario)
    sections = {**scenario.collect_configs(), "kuafu": scenario.kuafu, "cluster": scenario.cluster, "load": scenario.load}
    waits_ns = {}
    for path, section in walk_models(sections):
        # Most times of a load are its schedule, so they count only with a marker.
        needs_mark = path[0] == "load" or isinstance(section, Distribution)
        for name, field in type(section).model_fields.items():
            mark = find_recovery_mark(type(section), name)
            if mark is None and (needs_mark or not is_duration(field.annotation, *field.metadata)):
                continue
            value = getattr(section, name)
            time_ns = int(value.quantile(0.5)) if isinstance(value, Distribution) else value
            if isinstance(time_ns, int) and _is_awaited(type(section), name, time_ns, parts):
                waits_ns[format_key_path((*path, field.alias or name))] = time_ns
    return waits_ns


@cache
def find_recovery_mark(model: type[BaseModel], name: str) -> Recovery | WaitsWith | None:
    """Return what a field declares about recovery, in ``model`` or a base class."""
    for base in model.__mro__:
        if issubclass(base, BaseModel) and name in base.model_fields:
            for marker in base.model_fields[name].metadata:
                if isinstance(marker, Recovery | WaitsWith):
                    return marker
    return None


def checks_recovery(scenario: Scenario, check: CheckConfig) -> bool:
    """Return whether ``check`` evaluates any invariant other than those of safety."""
    if check.invariants is None:
        return True
    safety = list_ids_and_names(list_safety_invariants(scenario.subsystems))
    return any(name not in safety for name in check.invariants)


def _is_awaited(model: type[BaseModel], name: str, time_ns: int, parts: Collection[str]) -> bool:
    mark = find_recovery_mark(model, name)
    if isinstance(mark, WaitsWith):
        return any(part in parts for part in mark.parts)
    if mark is Recovery.WAITS_IF_RAISED:
        default_ns = parse_default(model, name)
        return not isinstance(default_ns, int) or time_ns > default_ns
    return mark is not Recovery.INDEPENDENT


def _find_longest_waits(loaded: Loaded, check: CheckConfig) -> dict[str, int]:
    """Return the maximum of each of :func:`find_waits` over the scenario and the values of ``check.knobs``."""
    waits_ns = find_waits(loaded.scenario)
    settings = [(key, value) for key, values in (check.knobs or {}).items() for value in values]
    for setting in settings:
        # Trials drop an invalid setting too.
        with suppress(ScenarioError):
            for key, time_ns in find_waits(with_settings(loaded, (setting,))).items():
                waits_ns[key] = max(time_ns, waits_ns.get(key, 0))
    return waits_ns


def _format_longest(times_ns: dict[str, int]) -> str:
    keys = sorted(times_ns, key=lambda key: -times_ns[key])
    named = ", ".join(f"{key} {_format_seconds(times_ns[key])}" for key in keys[:_MAX_NAMED])
    return named if len(keys) <= _MAX_NAMED else f"{named} and {len(keys) - _MAX_NAMED} more"


def _format_seconds(time_ns: int) -> str:
    return f"{time_ns / 1e9:g}s"
