"""Converts the faults of a scenario into failure sources for the rare-event durability methods.

Every fault is accounted for, by the ``data_effect`` that its class declares. It either becomes a source, cannot affect
stored data, or is reported as a fault that these methods cannot model.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Literal

import numpy as np
import numpy.typing as npt

from feitian_sim.faults.cluster_names import Places, build_places, parse_rack
from feitian_sim.faults.fault import Fault, Traced
from feitian_sim.faults.kinds.machines import MachineCrash, MachineLoss
from feitian_sim.faults.kinds.power import RackPdu, RackPowerLoss
from feitian_sim.faults.targets import list_candidates, select
from feitian_sim.faults.traces.replay import read_trace
from feitian_sim.kernel import SECOND, ScenarioError, Stream, limits
from feitian_sim.kernel.distributions import Constant, Distribution, Exponential
from feitian_sim.kernel.fault_traits import DataEffect
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.pangu.risk.sources import BINS, QUANTILES, TAILED, Source, compute_midpoints
from feitian_sim.scenario.load import Loaded
from feitian_sim.scenario.model import Scenario
from feitian_sim.scenario.roles import assign_roles

Ints = npt.NDArray[np.int64]
Floats = npt.NDArray[np.float64]
Unit = Literal["disk", "machine", "rack"]

_CHUNK_SERVER = "pangu.chunkserver"
#: Steps of the renewal equation, and quantiles from which a distribution function is read.
_STEPS, _GRID = 16 * BINS, 1 << 17
#: If a lifetime ends within one step with this probability, devices count as failing together.
_IN_STEP = 0.1


@dataclass(frozen=True, slots=True)
class FailureSources:
    """The failure sources of a scenario, and the names of the faults that are not fully modelled.

    ``unfollowed`` faults may destroy data in a way that no source describes. ``delaying`` faults destroy no data, but may
    delay repairs. ``ignored`` faults may also delay repairs, but no durability method models them. ``traced`` faults come
    from traces; their sources use the mean rate and ignore correlated failures.
    """

    sources: tuple[Source, ...]
    unfollowed: tuple[str, ...]
    delaying: tuple[str, ...]
    ignored: tuple[str, ...]
    traced: tuple[str, ...]


def with_lasting_as_lost(scenario: Scenario) -> tuple[Scenario, list[Diagnostic]]:
    """Return a scenario copy in which permanent machine and rack outages lose data, and a warning per outage.

    A normal run counts data behind an outage that never ends as unavailable. Over a horizon of years, that data is
    effectively lost.
    """
    faults: list[Any] = []
    changes, seen = [], []
    for position, fault in enumerate(scenario.faults):
        seen.append(fault.kind)
        # The name by which its draws are keyed, which a change of any fault's kind must not move.
        key = fault.name or (fault.kind if seen.count(fault.kind) == 1 else f"{fault.kind}#{seen.count(fault.kind)}")
        faults.append(fault.model_copy(update={"name": key}))
        is_outage = fault.traits.data_effect is DataEffect.OUTAGE
        if not is_outage or fault.lasting is not None or fault.trigger == "trace" or fault.unit == "role":
            continue
        if isinstance(fault, MachineCrash):
            given = {name: getattr(fault, name) for name in Traced.model_fields}
            faults[-1] = MachineLoss.model_construct(**{**given, "kind": "machine-loss", "name": key})
        elif isinstance(fault, RackPowerLoss):
            faults[-1] = faults[-1].model_copy(
                update={"machine_loss_probability": 1.0, "duration": Constant(kind="constant", value=SECOND)}
            )
        counted = "lost" if isinstance(fault, MachineCrash | RackPowerLoss) else "unavailable, not as lost"
        message = f"faults[{position}], {fault.kind}, never ends: the data behind it counts as {counted}"
        changes.append(create_warning("endless-outage", message, subject=key))
    return scenario.model_copy(update={"faults": tuple(faults)}), changes


def failure_sources(loaded: Loaded, horizon_ns: int, stream: Stream) -> FailureSources:
    """Return the failure sources of a scenario within ``horizon_ns``.

    Raises ScenarioError if a fault that destroys data never occurs within the horizon.
    """
    scenario = loaded.scenario
    where = build_places(scenario.cluster, assign_roles(scenario))
    sources: list[Source] = []
    unfollowed: list[str] = []
    delaying: list[str] = []
    ignored: list[str] = []
    traced: list[str] = []
    for position, fault in enumerate(scenario.faults):
        kind = str(getattr(fault, "kind", type(fault).__name__))
        name = fault.name or f"f{position}-{kind}"
        effect = fault.traits.data_effect
        if effect in (DataEffect.UNDECLARED, DataEffect.UNMODELLED_LOSS):
            unfollowed.append(name)
            continue
        target = getattr(fault, "target", None)
        of_other_role = fault.unit == "role" and target is not None and target.named_role not in (None, _CHUNK_SERVER)
        if effect is DataEffect.NONE or of_other_role or getattr(fault, "of", None) == "journal":
            continue
        if effect is DataEffect.DELAY:
            delaying.append(name)
            continue
        if effect is DataEffect.UNMODELLED_DELAY:
            ignored.append(name)
            continue
        if fault.trigger == "trace":
            traced.append(name)
            sources.append(_create_trace_source(loaded, fault, name, where, horizon_ns))
            continue
        destroys = effect is not DataEffect.OUTAGE or bool(getattr(fault, "machine_loss_probability", 0))
        found = _create_sources(fault, name, where, horizon_ns, stream.child(name))
        if isinstance(found, str):
            (unfollowed if destroys else delaying).append(f"{name} ({found})")
        elif destroys and found and not found[0].injections.any():
            raise ScenarioError(
                f"faults[{position}]: {name} never occurs within the horizon of {horizon_ns / SECOND / 86400:g} days, "
                "so no metric would account for it: give a longer horizon (--horizon), or leave the fault out"
            )
        else:
            sources += [source for source in found if source.injections.any()]
    return FailureSources(tuple(sources), tuple(unfollowed), tuple(delaying), tuple(ignored), tuple(traced))


def _create_trace_source(loaded: Loaded, fault: Any, name: str, where: Places, horizon_ns: int) -> Source:
    """Return a source of independent disk or machine failures at the mean rate of a trace.

    Raises ScenarioError for an invalid trace.
    """
    folders = loaded.base_dir, loaded.data_dirs
    injections = read_trace(
        fault.trace, fault.unit, loaded.scenario.cluster, *folders, horizon_ns, ends=fault.ends
    ).injections
    names = where.disks if fault.unit == "disk" else where.servers
    count, member = (
        len(names),
        _map_disks_to_members({unit_name: number for number, unit_name in enumerate(names)}, fault.unit, where),
    )
    each = np.full(BINS, len(injections) * fault.traits.damaged_pieces / count / BINS)
    source = Source(name, "loss", fault.unit, each, member, np.arange(count), np.ones(count, dtype=np.int64))
    if fault.traits.data_effect is DataEffect.DAMAGE:
        return replace(source, effect="damage")
    if fault.traits.data_effect is DataEffect.LOSS:
        return replace(
            source, replace_s=_compute_replacement_times_s(fault, [injection.duration_ns for injection in injections])
        )
    usual_ns = horizon_ns if fault.lasting is None else fault.lasting.compute_mean()
    down_ns = np.sort([usual_ns if injection.duration_ns is None else injection.duration_ns for injection in injections])
    return replace(
        source, effect="outage", down_s=down_ns[(compute_midpoints(TAILED) * len(down_ns)).astype(np.int64)] / SECOND
    )


def _compute_replacement_times_s(fault: Any, traced_ns: Sequence[int | None] = ()) -> Floats | None:
    """Return quantiles of the time to replace failed hardware, in the form of :attr:`Source.replace_s`.

    ``traced_ns`` holds times from a trace, which override ``replace_after``.
    """
    if not hasattr(fault, "replace_after"):
        return None
    never = np.full(QUANTILES, np.inf)
    times_ns: Floats = never if fault.replace_after is None else fault.replace_after.quantiles(compute_midpoints(TAILED))
    if any(time_ns is not None for time_ns in traced_ns):
        usual_ns = np.inf if fault.replace_after is None else fault.replace_after.compute_mean()
        ordered_ns = np.sort([usual_ns if time_ns is None else time_ns for time_ns in traced_ns])
        times_ns = ordered_ns[(compute_midpoints(TAILED) * len(ordered_ns)).astype(np.int64)]
    return times_ns / SECOND


def _create_sources(fault: Any, name: str, where: Places, horizon_ns: int, stream: Stream) -> list[Source] | str:
    """Return the failure sources of one fault, or a string that explains why it cannot be modelled."""
    if fault.when is not None:
        return "it waits for a fact or a message"
    names = list_candidates(fault.target, fault.unit, where)
    unit = _find_unit(fault, names)
    if unit is None or (unit == "rack" and any(parse_rack(unit_name) not in where.racks for unit_name in names)):
        return "it affects the network above the racks"
    is_timed = fault.trigger in ("at", "every")
    times_s = _list_injection_times_s(fault, horizon_ns) if is_timed else ()
    injections = _count_per_bin(times_s, horizon_ns) if is_timed else _compute_renewals(fault, horizon_ns)
    if injections is None:
        return "its targets fail at the same age"
    # The targets that a mode draws. One without data counts too: it may be drawn in place of one with data.
    domain_of = {"power-domain": where.power_domain_of, "zone": where.zone_of}.get(getattr(fault, "by", ""), {})
    drawn_as = [domain_of.get(unit_name, unit_name) for unit_name in names]
    targets = tuple(dict.fromkeys(drawn_as))
    chosen = select(fault.target, targets, stream)
    is_burst = is_timed or fault.correlated
    position = {target: number for number, target in enumerate(targets if is_burst else chosen)}
    member_of = {
        unit_name: position[target] for unit_name, target in zip(names, drawn_as, strict=True) if target in position
    }
    member, count = _map_disks_to_members(member_of, unit, where), len(position)
    if not (member >= 0).any():
        return []
    source = Source(
        name, "loss", unit, injections, member, np.arange(count), np.ones(count, dtype=np.int64), times_s=times_s
    )
    if is_burst and len(chosen) == 1:
        source = replace(source, injections=injections / count)
    elif is_burst:
        source = replace(source, domain=np.zeros(count, dtype=np.int64), taken=np.array([len(chosen)]))
    if fault.traits.data_effect is DataEffect.DAMAGE:
        # One injection hardly ever damages several pieces of one group: each disk is its own failure domain.
        each = injections * (fault.traits.damaged_pieces * len(chosen) / count)
        return [Source(name, "damage", unit, each, member, np.arange(count), np.ones(count, dtype=np.int64))]
    replace_s = _compute_replacement_times_s(fault)
    if fault.traits.data_effect is DataEffect.LOSS:
        return [replace(source, replace_s=replace_s)]
    down_ns = (
        np.full(QUANTILES, float(horizon_ns))
        if fault.lasting is None
        else fault.lasting.quantiles(compute_midpoints(TAILED))
    )
    outage = replace(source, effect="outage", down_s=down_ns / SECOND)
    if not isinstance(fault, RackPdu) and not getattr(fault, "machine_loss_probability", 0):
        return [outage]
    if replace_s is not None:
        # The wait for a replacement starts when the power returns.
        replace_s = replace_s + down_ns / SECOND
    if not isinstance(fault, RackPdu) and fault.machine_loss_probability == 1:
        return [replace(source, replace_s=replace_s)]
    if is_burst and 1 < len(chosen) < count:
        return "it takes machines of several racks that are redrawn each time"
    machines = _split_into_machines(outage, member_of, where)
    if isinstance(fault, RackPdu):
        return [replace(machines, taken=np.maximum(1, (machines.sizes * fault.share + 0.5).astype(np.int64)))]
    return [
        replace(machines, effect="loss", taken=None, chance=fault.machine_loss_probability, replace_s=replace_s),
        outage,
    ]


def _find_unit(fault: Fault, names: Sequence[str]) -> Unit | None:
    """Return the hardware level that a fault takes down: rack for a switch or uplink, machine for a NIC."""
    if fault.unit in ("disk", "machine", "rack"):
        return fault.unit
    if fault.unit == "role" or all(name.endswith("/nic") for name in names):
        return "machine"
    return "rack" if all(name.endswith(("/switch", "/uplink")) and name.count("/") == 1 for name in names) else None


def _map_disks_to_members(member_of: Mapping[str, int], unit: Unit, where: Places) -> Ints:
    """For each disk, return the index in ``member_of`` of its disk, machine or rack, or -1 if absent."""
    parts = {"rack": 1, "machine": 2, "disk": 3}[unit]
    position = {tuple(name.split("/")[:parts]): number for name, number in member_of.items()}
    return np.array([position.get(tuple(disk.split("/")[:parts]), -1) for disk in where.disks], dtype=np.int64)


def _split_into_machines(source: Source, member_of: Mapping[str, int], where: Places) -> Source:
    """Convert a failure source over racks to one over their machines, keeping the failure domains."""
    domain_of = {rack: int(source.domain[member]) for rack, member in member_of.items()}
    machines = [machine for machine in where.servers if parse_rack(machine) in domain_of]
    domain = np.array([domain_of[parse_rack(machine)] for machine in machines], dtype=np.int64)
    member = _map_disks_to_members({machine: number for number, machine in enumerate(machines)}, "machine", where)
    return replace(source, unit="machine", member=member, domain=domain)


def _list_injection_times_s(fault: Fault, horizon_ns: int) -> tuple[float, ...]:
    """Return the injection times of an ``at`` or ``every`` fault, up to and including the horizon."""
    if fault.every is None:
        return (fault.at / SECOND,) if fault.at is not None and fault.at <= horizon_ns else ()
    last_ns = horizon_ns if fault.until is None else min(horizon_ns, fault.until)
    times = range(fault.start + fault.every, last_ns + 1, fault.every)
    limits.HORIZON_INJECTIONS.check((last_ns - fault.start) // fault.every, f"every: {fault.every / SECOND:g}s")
    return tuple(time / SECOND for time in times)


def _count_per_bin(times_s: Sequence[float], horizon_ns: int) -> Floats:
    bins = np.minimum(np.array(times_s) * SECOND * BINS / horizon_ns, BINS - 1).astype(np.int64)
    return np.bincount(bins, minlength=BINS).astype(np.float64)


def _compute_renewals(fault: Fault, horizon_ns: int) -> Floats | None:
    """Return one target's expected failures per time bin, or None if all targets fail at the same age."""
    last_ns = horizon_ns if fault.until is None else min(horizon_ns, fault.until)
    ages_ns = np.clip(np.arange(BINS + 1) * (horizon_ns / BINS), None, float(last_ns)) - fault.start
    ages_ns = np.maximum(ages_ns, 0.0)
    in_bins_ns: Floats = np.diff(ages_ns)
    lifetime = fault.distribution
    if lifetime is None:
        assert fault.rate is not None, fault
        return in_bins_ns * float(fault.rate / SECOND)
    step_ns = horizon_ns / _STEPS
    if isinstance(lifetime, Constant):
        return None
    if isinstance(lifetime, Exponential) or lifetime.compute_mean() < 16 * step_ns:
        return in_bins_ns / float(lifetime.compute_mean())
    ends_ns: Floats = np.arange(_STEPS + 1, dtype=np.float64) * step_ns
    again, first = (
        _compute_end_probabilities(lifetime, ends_ns),
        _compute_end_probabilities(lifetime, fault.age + ends_ns),
    )
    if first.max() > _IN_STEP:
        return None
    # The renewal equation. A lifetime that starts within a step ends in one of two later steps.
    later = (again + np.r_[0.0, again[:-1]]) / 2
    injections = np.zeros(_STEPS)
    for step in range(_STEPS):
        injections[step] = (first[step] + float((injections[:step] * later[step:0:-1]).sum())) / (1 - later[0])
    in_bins: Floats = np.diff(np.interp(ages_ns, ends_ns, np.r_[0.0, np.cumsum(injections)]))
    return in_bins


def _compute_end_probabilities(lifetime: Distribution, ages_ns: Floats) -> Floats:
    """Return the probability that a lifetime ends in each age interval, given survival to the first age."""
    shares = (np.arange(_GRID) + 0.5) / _GRID
    ended = np.interp(ages_ns, np.r_[0.0, lifetime.quantiles(shares)], np.r_[0.0, shares])
    chances: Floats = np.diff(ended) / (1 - ended[0])
    return chances
