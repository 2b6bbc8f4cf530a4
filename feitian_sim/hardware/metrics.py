"""Metrics of the hardware, computed from its facts."""

from collections import Counter
from functools import partial

import numpy as np
import numpy.typing as npt

from feitian_sim.hardware.facts import RACK_UNKNOWN
from feitian_sim.kernel.measures.columns import is_among
from feitian_sim.kernel.measures.metric import AtLeast, Durations, Kinds, Measured, Metric, Tables, count, select_rows

JOULES_PER_KWH = 3.6e6
#: The facts that end work which moves data in bulk: repairs, moves, drains, jobs and replayed flows.
_MOVES_DATA = ("pangu.repair", "pangu.move", "pangu.drained", "fuxi.app_ended", "hardware.flow")


def measure_machine_down_s(tables: Tables) -> Measured:
    """Seconds that machines spent down, added up; a machine still down at the end counts until then."""
    total_s = 0.0
    crashed, restarted = (tables.columns(f"hardware.machine_{kind}") for kind in ("crashed", "restarted"))
    # A machine can also start without having crashed: one that an operation added while it was stopped.
    events = [(time_s, is_up, name) for is_up, facts in enumerate((crashed, restarted)) if facts
              for time_s, name in zip(facts["time_s"].tolist(), facts["machine"].tolist(), strict=True)]  # fmt: skip
    balance: Counter[str] = Counter()
    for time_s, is_up, name in sorted(events):
        if not is_up or balance[name]:
            balance[name] += -1 if is_up else 1
            total_s += time_s if is_up else -time_s
    return total_s + tables.duration_s * balance.total()


def measure_flow_s(tables: Tables) -> Durations | None:
    """Seconds that each flow took, or had taken at the end."""
    flows = tables.select_after_warmup("hardware.flow")
    return tables.collect_durations(flows["finish_s"] - flows["start_s"] if flows else None, "hardware.flow")


def count_failed_flows(tables: Tables) -> Measured:
    """Flows that were aborted; None when no flow was replayed."""
    failed = tables.count("hardware.flow_failed")
    return float(failed) if failed or measure_flow_s(tables) is not None else None


def sum_carried_bytes(link_class: str, tables: Tables) -> Measured:
    """Return the bytes carried by one link class after warm-up and set-up; a lower bound if work is unfinished."""
    carried = tables.measure_growth("hardware.traffic", "bytes", link_class=link_class)
    if carried is None:
        return None
    if len(setup_bytes := tables.select_after_warmup("hardware.setup_traffic", link_class=link_class).get("bytes", ())):
        carried = float(
            select_rows(tables.columns("hardware.traffic"), link_class=link_class)["bytes"][-1] - max(setup_bytes)
        )
    unfinished = select_rows(tables.columns("run.unfinished"), ends_as=_MOVES_DATA)
    finite = ("", *tables.read_column("run.load_complete", "load").tolist())
    has_more = len(select_rows(unfinished, load=finite).get("load", ())) > 0
    return AtLeast(carried) if has_more else tables.mark_if_unfinished(carried, "hardware.traffic")


def cross_zone_bytes(tables: Tables) -> Measured:
    """Return the bytes sent from one zone to another after the warm-up; None without zones."""
    # Each byte crosses two links of the class: out of one zone and into the other.
    return _scale(sum_carried_bytes("zone", tables), 0.5) if tables.count("hardware.zone_installed") else None


def cross_zone_usd(tables: Tables) -> Measured:
    """Return the price of :func:`cross_zone_bytes`, in US dollars."""
    prices = tables.read_column("hardware.zone_installed", "transfer_gb_usd")
    return _scale(cross_zone_bytes(tables), float(prices[0]) / 1e9) if len(prices) else None


def _scale(value: Measured, factor: float) -> Measured:
    if isinstance(value, AtLeast):
        return AtLeast(value * factor, value.maximum * factor if factor else 0.0)
    return value * factor if isinstance(value, float | int) else None


def measure_energy_kwh(tables: Tables) -> float | None:
    """Energy of all machines, disks and switches after the warm-up."""
    parts = [tables.measure_growth("hardware.energy", "joules", part=part) for part in ("machines", "disks", "switches")]
    return None if None in parts else sum(part for part in parts if part is not None) / JOULES_PER_KWH


def measure_disk_use(tables: Tables) -> npt.NDArray[np.float64] | None:
    """Return each machine's disk space utilisation in the last sample; None if no machine has a working disk."""
    samples = tables.columns("hardware.disk_use")
    if not samples or not len(samples["time_s"]):
        return None
    # If all machines of a kind have left, the last sample of that kind is an earlier one than the cluster's.
    off, on = (Counter(tables.read_column(f"hardware.machine_switched_{state}", "machine")) for state in ("off", "on"))
    last = (samples["time_s"] == samples["time_s"][-1]) & (samples["capacity_bytes"] > 0)
    last &= ~is_among(samples["machine"], off - on)
    ratios: npt.NDArray[np.float64] = samples["used_bytes"][last] / samples["capacity_bytes"][last]
    return ratios if len(ratios) else None


def _measure_min_disk_use(tables: Tables) -> Measured:
    ratios = measure_disk_use(tables)
    return None if ratios is None else float(np.min(ratios))


def split_by_machine_kind(tables: Tables) -> dict[str, Tables]:
    """Split the fact tables by machine kind; the result is empty if the scenario names no kinds."""
    installed = tables.columns("hardware.machine_installed")
    if not installed:
        return {}
    kinds, machines = installed["machine_kind"].astype(str), installed["machine"].astype(str)
    return {
        kind: tables.select_machines(machines[kinds == kind].tolist()) for kind in dict.fromkeys(kinds.tolist()) if kind
    }


#: For metrics all of whose facts have a ``machine``.
MACHINE_KINDS = Kinds("machine", split_by_machine_kind)


def _measure_mean_use(column: str, of: str, tables: Tables) -> npt.NDArray[np.float64] | None:
    """Return the time-averaged utilisation of a resource after the warm-up, for each machine that has it."""
    capacities, samples = (
        tables.lookup("hardware.machine_installed", "machine", of),
        tables.columns("hardware.machine_use"),
    )
    if not capacities or not samples or not len(samples["time_s"]):
        return None
    # Each sample has one row for each machine, in the same order.
    machines = list(dict.fromkeys(samples["machine"].tolist()))
    times, totals = samples["time_s"][:: len(machines)], samples[column].reshape(-1, len(machines))
    shares = [
        min(1.0, tables.compute_per_s(total[-1] - np.interp(tables.warmup_s, times, total)) / capacities[machine])
        for machine, total in zip(machines, totals.T, strict=True)
        if capacities.get(machine)
    ]
    return np.array(shares, dtype=np.float64) if shares else None


def _use(what: str, column: str, of: str, noun: str) -> Metric:
    return Metric(
        f"hardware.{what}_use_ratio",
        "ratio",
        f"Share in use of the {noun} of each machine that cluster.sample_machines names: the time average after the "
        f"warm-up (hardware.machine_use: {column}).",
        partial(_measure_mean_use, column, of),
        label=f"{noun} in use, by machine",
        category="share",
        statistics=True,
        kinds=MACHINE_KINDS,
    )


METRICS: tuple[Metric, ...] = (
    Metric(
        "hardware.machine_crashes_count",
        "",
        "Number of hardware.machine_crashed facts: machines that went down, alone or with their rack's power.",
        count("hardware.machine_crashed"),
        label="machine crashes",
        category="failure",
        better="lower",
        kinds=MACHINE_KINDS,
    ),
    Metric(
        "hardware.machine_down_s",
        "s",
        "Time that machines were down, summed over all machines: from hardware.machine_crashed to "
        "hardware.machine_restarted or the end of the run.",
        measure_machine_down_s,
        label="total machine downtime",
        category="failure",
        better="lower",
        kinds=MACHINE_KINDS,
    ),
    Metric(
        "hardware.rack_power_losses_count",
        "",
        "Number of hardware.rack_power_lost facts.",
        count("hardware.rack_power_lost"),
        label="rack power losses",
        unknown_with=(RACK_UNKNOWN,),
        category="failure",
        better="lower",
    ),
    Metric(
        "hardware.disks_failed_count",
        "",
        "Number of hardware.disk_failed facts: disks lost for good.",
        count("hardware.disk_failed"),
        label="failed disks",
        category="failure",
        better="lower",
        kinds=MACHINE_KINDS,
    ),
    Metric(
        "hardware.disks_damaged_count",
        "",
        "Number of hardware.disk_damaged facts: bit rot and sector errors that hit stored data.",
        count("hardware.disk_damaged"),
        label="data corruptions on disks",
        category="failure",
        better="lower",
    ),
    Metric(
        "hardware.flow_s",
        "s",
        "Time from start to finish of each flow of a replayed trace (hardware.flow: finish_s - start_s) published "
        "after the warm-up. A flow that had not finished counts with the time until the end of the run.",
        measure_flow_s,
        label="flow completion time",
        category="duration",
        better="lower",
        headline=("mean", "p99"),
        statistics=True,
    ),
    Metric(
        "hardware.flows_failed_count",
        "",
        "Flows of a replayed trace that were aborted, for example because a machine crashed (hardware.flow_failed).",
        count_failed_flows,
        label="aborted flows",
        category="failure",
        better="lower",
        headline=True,
    ),
    Metric(
        "hardware.uplink_bytes",
        "B",
        "Bytes of transfers and messages on links between racks and core, up and down (class rack in hardware.traffic), "
        "after the warm-up and the loading of ODPS's initial tables: a byte from rack to rack counts twice. A lower "
        "bound while a repair, a move or a finite load is unfinished.",
        partial(sum_carried_bytes, "rack"),
        label="uplink traffic, up plus down",
        unknown_with=(RACK_UNKNOWN,),
        category="total",
        better="lower",
    ),
    Metric(
        "hardware.cross_zone_bytes",
        "B",
        "Bytes of transfers and messages from one zone to another after the warm-up, each counted once (half of class "
        "zone in hardware.traffic); heartbeats too, except in the batched models. A lower bound while a repair, a move "
        "or a finite load is unfinished.",
        cross_zone_bytes,
        label="traffic between zones",
        category="total",
        better="lower",
        headline=True,
    ),
    Metric(
        "hardware.cross_zone_usd",
        "USD",
        "hardware.cross_zone_bytes at the price cluster.zones.transfer_gb_usd.",
        cross_zone_usd,
        label="cost of traffic between zones",
        category="total",
        better="lower",
        headline=True,
    ),
    Metric(
        "hardware.disk_read_bytes",
        "B",
        "Bytes read from disks, by requests of any size (class disk-read in hardware.traffic) after the warm-up.",
        partial(sum_carried_bytes, "disk-read"),
        label="data read from disks",
        category="total",
    ),
    Metric(
        "hardware.disk_write_bytes",
        "B",
        "Bytes written to disks, by requests of any size (class disk-write in hardware.traffic) after the warm-up.",
        partial(sum_carried_bytes, "disk-write"),
        label="data written to disks",
        category="total",
    ),
    Metric(
        "hardware.energy_kwh",
        "kWh",
        "Energy that machines, disks and switches used after the warm-up (hardware.energy), without GPUs, client "
        "machines and cooling. cluster.machine.power, the disks' watts and cluster.network.switch_watts say what each "
        "draws.",
        measure_energy_kwh,
        label="cluster energy",
        category="total",
        measured_with=("hardware.energy",),
        better="lower",
    ),
    Metric(
        "hardware.disk_use_ratio",
        "ratio",
        "Used bytes over capacity of the working disks of each machine, in the last sample of hardware.disk_use.",
        measure_disk_use,
        label="disk space in use, by machine",
        category="share",
        statistics=True,
        kinds=MACHINE_KINDS,
    ),
    Metric(
        "hardware.disk_use_min_ratio",
        "ratio",
        "The lowest hardware.disk_use_ratio of all machines.",
        _measure_min_disk_use,
        label="disk use of the emptiest machine",
        category="share",
        kinds=MACHINE_KINDS,
    ),
    _use("core", "core_seconds", "cores", "cores"),
    _use("memory", "memory_byte_seconds", "memory_bytes", "memory"),
    _use("gpu", "gpu_seconds", "gpus", "GPUs"),
)
