"""The metamorphic oracle: changes of a scenario whose effect is known without knowing the answer.

Doubling cluster and load keeps the latency. Doubling the limit that the metrics name helps, or moves the limit.
Lengthening a run after its workloads have stopped changes no rate and no bottleneck. A mix has only the operations that
it names. Less data never costs much more CPU time.
"""

import gc
import json
import math
import re
from collections.abc import Iterator
from time import process_time
from typing import Any

import numpy as np
from pydantic import BaseModel

from feitian_sim.experiments import bottleneck
from feitian_sim.kernel.units import parse_size
from feitian_sim.pangu.config.throttle import Throttle
from feitian_sim.scenario import Loaded, RunResult
from tests.support import busiest_resource
from tests.support.utilisation import find_activity
from tests.tools.accuracy.bounds import COPIES, LATENCIES
from tests.tools.accuracy.differential import BATCHED, models_of
from tests.tools.accuracy.meter import rack_uplink_bps
from tests.tools.accuracy.sections import balancer_of, loads_of, pangu_of
from tests.tools.accuracy.trial import MIN_SEEDS, TOLERANCES, Finding, Run, Settings, Trial, simulate

#: Doubling a limit must gain this share, or another limit must be named.
_MIN_GAIN = 0.05
#: From this utilisation on, an M/M/1 queue is occupied for half of the time.
_SATURATED = 0.7
#: Below this utilisation, waiting adds less than the tolerance of a median to the time in an M/M/1 queue.
_NEGLIGIBLE_BUSY = 0.13
#: Less data may cost this factor and these CPU seconds more.
_COST_FACTOR, _COST_SLACK_S = 2, 0.5
_MIN_RACKS_FOR_WRITES = 16
#: Rates of work that continues without loads.
_BACKGROUND_RATES = re.compile(r"shennong\..*|pangu\.(repair|balance|drain)_bytes_per_s")


def check_doubling(trial: Trial) -> Iterator[Finding]:
    """Twice the racks, clients, data and requests give the same latencies. The models take turns by seed."""
    scenario, models = trial.scenario, models_of(trial.scenario)
    if BATCHED not in models or not scenario.load or scenario.faults or scenario.operations:
        return
    # A client never waits for itself, so the latency of a closed load does change with its size.
    if any(load.arrival is None for load in loads_of(scenario)):
        return
    cluster, model = scenario.cluster, models[scenario.seed % 2]
    if cluster.network.kind != "tree" or "racks" not in trial.data["cluster"] or "machines" in trial.data["cluster"]:
        return
    # A link that all share cannot be doubled without making each transfer faster, so both variants do without.
    shared = ("cluster.zones.bandwidth", "cluster.network.core", "cluster.clients.uplink")
    model += tuple(f"{key}=null" for key in shared if _value_of(scenario, key))
    # The three queues of a write are independent only if they are a small part of the cluster. With fewer racks most
    # writes wait in the same ones, and the slowest of three is faster. So writes start from a larger cluster.
    factor = math.ceil(_MIN_RACKS_FOR_WRITES / cluster.racks) if "write" in scenario.load_kinds else 1
    model += BATCHED if factor > 1 else ()
    # A policy that prefers empty servers crowds writes until the next heartbeats, and more so if it has more choice.
    model += ("pangu.placement=rack-spread",) if "write" in scenario.load_kinds else ()
    # The pairs of machines grow fourfold, so twice the share of the requests opens a connection. Between zones, that
    # round trip would show in p99.
    model += ("cluster.zones.latency=0s",) if "zones" in trial.data["cluster"] else ()
    single, doubled = ((*model, *_scale(trial, times)) for times in (factor, 2 * factor))
    runs = trial.run(single), trial.run(doubled)
    # All writes pass through the masters' log, whose disks are not doubled. They must not be the busiest.
    is_log_bound = "write" in scenario.load_kinds and _is_busier("hardware.busiest_disk_ratio", *runs)
    # Nor are the RPC threads of the master, through which all lookups pass.
    threads = "hardware.busiest_proxy_ratio"
    is_master_bound = _is_busier(threads, *runs) and runs[1].metrics[threads] > _NEGLIGIBLE_BUSY
    if not is_log_bound and not is_master_bound and not any(run.is_overloaded for run in runs):
        tolerances = {quantity: TOLERANCES[quantity] for quantity in ("p50", "p99")}
        for comparison in trial.compare(single, doubled, tolerances=tolerances):
            if comparison.status == "differs":
                yield f"{comparison.quantity} of {comparison.name} changes", f"{single}: {comparison}"


def _is_busier(metric: str, single: Run, doubled: Run) -> bool:
    return doubled.metrics.get(metric, 0) > 1.25 * single.metrics.get(metric, 0)


def _scale(trial: Trial, factor: int) -> Settings:
    scenario, file_size = trial.scenario, trial.data["pangu"]["dataset"].get("file_size", "1GiB")
    if factor == 1:
        return ()
    dataset = pangu_of(scenario).dataset
    assert dataset is not None
    return (
        f"cluster.racks={factor * scenario.cluster.racks}",
        f"cluster.clients.machines={factor * scenario.cluster.client_config.machines}",
        f"pangu.dataset.bytes={factor * dataset.bytes}B",
        # As many files, so that clients find their locations cached as often.
        *([f"pangu.dataset.file_size={factor * parse_size(file_size)}B"] if isinstance(file_size, str) else []),
        *(f"load[{index}].arrival.rate={factor * load.arrival.rate}/s" for index, load in enumerate(loads_of(scenario))),
    )


def _value_of(scenario: BaseModel, key: str) -> Any:
    value: Any = scenario
    for name in key.split("."):
        value = getattr(value, name, None)
    return value


def check_limit(trial: Trial) -> Iterator[Finding]:
    """Copies report their utilisation. Doubling the resource that is named as the limit helps, or moves the limit."""
    models = models_of(trial.scenario)
    model = models[trial.scenario.seed % len(models)]
    base = trial.run(model)
    keys = _limit_keys(base)
    for subject in ("load", "time at risk", *COPIES):
        if subject in COPIES and _speed(base, subject) and not find_activity(base.result, subject).usages:
            yield f"no utilisation is shown for {subject}", ""
        if subject not in keys or not (relief := _relieve(base, keys[subject])) or not _speed(base, subject):
            continue
        gains = []
        for repeat in range(MIN_SEEDS):
            before, after = trial.run(model, repeat), trial.run((*model, *relief), repeat)
            gains.append(_speed(after, subject) / (_speed(before, subject) or np.nan) - 1)
            if _limit_keys(after).get(subject) != keys[subject] or np.nanmean(gains) >= _MIN_GAIN:
                break
        else:
            yield f"{keys[subject]} does not limit {subject}", f"{(*model, *relief)} gains {np.nanmean(gains):.1%}"


def _limit_keys(run: Run) -> dict[str, str]:
    """Return the scenario key of each bottleneck, by its subject."""
    load = busiest_resource.load_bottleneck(run.metrics) if run.loaded.scenario.load else None
    without_majority_s = bottleneck.measure_degraded_without_majority_s(run.result.tables)
    limits = {
        "time at risk": bottleneck.find_detection_bottleneck(run.metrics, without_majority_s=without_majority_s),
        "repair": bottleneck.repair_bottleneck(run.metrics),
        "load": load if load and load.share >= _SATURATED else None,
    }
    return {subject: limit.key for subject, limit in limits.items() if limit}


def _speed(run: Run, subject: str) -> float:
    """Return a measure of the subject that is higher when it is faster, or 0 if there is none."""
    if subject == "repair":
        # After a loss of data, the duration lasts until the end of the run.
        return run.metrics.get("pangu.repair_bytes_per_s", 0)
    if subject in COPIES:
        duration_s, size_bytes = (run.metrics.get(name, 0) for name in COPIES[subject])
        return size_bytes / duration_s if duration_s else 0
    names = [f"{name}.mean" for load in loads_of(run.loaded.scenario) for name in LATENCIES.get(load.kind, ())]
    total_s = sum(run.metrics.get(name, 0) for name in (names if subject == "load" else ["pangu.time_at_risk_s"]))
    return 1 / total_s if total_s else 0


def _relieve(run: Run, key: str) -> Settings:
    """Return the settings that double the resource of ``key``; none if it has no single capacity."""
    scenario, machines = run.loaded.scenario, run.datacenter.machines
    cluster = scenario.cluster
    value: str | int
    match key:
        case _ if key.startswith("cluster.machine.disk") and key.endswith(("disk", "_bandwidth", ".seek")):
            key = "cluster.machine.disk"
            disk = machines[0].disks[0].config
            faster = {name: f"{2 * getattr(disk, name)}bit/s" for name in ("read_bandwidth", "write_bandwidth")}
            faster |= {name: f"{getattr(disk, name) // 2}ns" for name in ("seek", "sync_latency")}
            value = json.dumps(disk.model_dump(mode="json") | faster)
        case "cluster.network.uplink":
            value = f"{int(2 * rack_uplink_bps(cluster, 0))}bit/s"
        case "cluster.clients.nic":
            value = f"{2 * cluster.client_nic_bps}bit/s"
        case "ots.threads":
            assert scenario.ots is not None
            value = 2 * scenario.ots.thread_count
        case _ if re.fullmatch(r"pangu\.(repair|drain|rebalance)\.(per_server|per_cluster|rate|bandwidth)", key):
            _, section, name = key.split(".")
            limits = pangu_of(scenario).limits_by_section[section]
            throttle = Throttle.for_cluster(
                limits, cluster, pangu_of(scenario).scheme.repair_read_count if section == "repair" else 1
            )
            doubled: dict[str, str | int] = {
                "per_server": 2 * throttle.mean_slots,
                "per_cluster": 2 * throttle.cluster_slots,
                "rate": f"{2 * throttle.mean_rate_bps}bit/s",
                "bandwidth": f"{2 * (limits.bandwidth or 0)}bit/s",
            }
            value = doubled[name]
            if name == "rate" and limits.bandwidth:
                # The limit has two keys, and the lower applies.
                return f"{key}={value}", f"pangu.{section}.bandwidth={doubled['bandwidth']}"
        case _ if key.startswith("pangu.rebalance."):
            balancer, name = balancer_of(scenario), key.rpartition(".")[2]
            relieved = getattr(balancer, name) // 2 if name == "interval" else 2 * getattr(balancer, name)
            key, value = "pangu.rebalance", balancer.model_copy(update={name: relieved}).model_dump_json()
        case "pangu.repair.dispatch_cost" | "pangu.repair.delay" | "pangu.heartbeat.timeout" | "kuafu.cpu_per_message":
            value = f"{_value_of(scenario, key) // 2}ns"
        case _ if key.endswith((".nic", ".rate", ".bandwidth", ".core", ".link")) and _value_of(scenario, key):
            value = f"{2 * _value_of(scenario, key)}bit/s"
        case _ if key.endswith((".cores", ".threads", ".per_cluster")) and _value_of(scenario, key):
            value = 2 * _value_of(scenario, key)
        case _:
            return ()
    return (f"{key}={value}",)


def check_lengthening(trial: Trial) -> Iterator[Finding]:
    """Lengthening a run after its loads have stopped changes no rate and no bottleneck. The models take turns by seed."""
    scenario, models = trial.scenario, models_of(trial.scenario)
    loads = loads_of(scenario)
    # Instances keep running after their load has stopped.
    if not loads or "ecs-instances" in scenario.load_kinds or not all(hasattr(load, "stop") for load in loads):
        return
    from_ns = max(scenario.warmup, *(load.start + getattr(load, "warm", 0) for load in loads))
    stop_ns = (2 * from_ns + scenario.duration) // 3
    stopped = (
        *models[scenario.seed % len(models)],
        f"sample_every={scenario.sampling_ns}ns",
        *(f"load[{index}].stop={min(load.stop or stop_ns, stop_ns)}ns" for index, load in enumerate(loads)),
    )
    result = trial.run(stopped).result
    if not any(result.tables.read_column("run.unfinished", "load")):
        longer = trial.run((*stopped, f"duration={2 * scenario.duration}ns")).result
        yield from ((cause, f"{stopped}: {detail}") for cause, detail in find_diluted(result, longer))


def find_diluted(result: RunResult, longer: RunResult) -> Iterator[Finding]:
    """Yield the rates and utilisations that differ between two runs whose loads have done the same."""
    before, after = result.metrics, longer.metrics
    for metric in result.library:
        is_rate = metric.category == "rate" or re.search(r"_per_(s|minute|hour)$", metric.id)
        if (is_rate or ".busiest_" in metric.id) and not _BACKGROUND_RATES.fullmatch(metric.id):
            values = before.get(metric.id, 0.0), after.get(metric.id, 0.0)
            if not math.isclose(*values, rel_tol=0.01):
                yield f"idle time changes {metric.id}", "from {:.4g} to {:.4g}".format(*values)


def check_mixes(trial: Trial) -> Iterator[Finding]:
    """Leaving an operation out of a mix means the same as giving it the weight 0."""
    for load, written in zip(loads_of(trial.scenario), trial.data.get("load", ()), strict=True):
        for key in sorted(written.keys() & {"ratios", "weights", "changes", "pages"}):
            if others := [
                name for name, weight in dict(getattr(load, key)).items() if weight and name not in written[key]
            ]:
                yield f"{key} of {load.kind} has operations that it does not name", ", ".join(others)


def _measure_cpu_s(loaded: Loaded) -> float:
    """Return the CPU time of a run without garbage collections, which scan all runs that this process keeps."""
    times_s = {"start": 0.0, "stop": 0.0}

    def record(phase: str, _: object) -> None:
        times_s[phase] += process_time()

    gc.callbacks.append(record)
    try:
        cpu_s = simulate(loaded).cpu_s
    finally:
        gc.callbacks.remove(record)
    return cpu_s - (times_s["stop"] - times_s["start"])


def check_cost(trial: Trial) -> Iterator[Finding]:
    """A smaller dataset does not cost much more CPU time. This reads the clock, so tests leave it out."""
    if not trial.scenario.is_batched or (dataset := pangu_of(trial.scenario).dataset) is None:
        return
    cheapest_s = trial.run().cpu_s
    for divisor in (2, 6, 30):
        loaded = trial.load((f"pangu.dataset.bytes={dataset.bytes // divisor}B",))
        # A first run may include compilation.
        for _ in range(2):
            if (cpu_s := _measure_cpu_s(loaded)) <= _COST_FACTOR * cheapest_s + _COST_SLACK_S:
                break
        else:
            yield "less data costs more", f"1/{divisor} of the data takes {cpu_s:.1f} CPU s, more of it {cheapest_s:.1f}"
            return
        cheapest_s = min(cheapest_s, cpu_s)
