"""Known limitations of the model, with the conditions under which they affect a run's results.

Each is a row of ``docs/explanation/limitations.md``. A subsystem notes its own in ``Subsystem.diagnose``; those
here concern the hardware or several subsystems. A note is no warning: the scenario is fine, but the model is known to
differ from a real system there. All thresholds are own choices.
"""

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from fnmatch import translate
from functools import cache

from feitian_sim.kernel.measures.diagnostic import Diagnostic, Severity
from feitian_sim.runtime.measured_run import MeasuredRun

#: A resource counts as busy above the first utilisation, and as saturated above the second.
BUSY, SATURATED = 0.5, 0.8
#: An error is noted from this factor on. Smaller ones are within the model's usual distance from a measurement.
MATERIAL_FACTOR = 1.25
#: A lost packet waits for Linux's minimum retransmission timeout; an SSD pauses for about one erasure of a block.
_RETRANSMISSION_S = 0.2
_ERASURE_S = 0.005
LINKS = ("nic", "uplink", "core", "zone_link", "fabric", "client_nic", "client_uplink")
#: From this number of servers, their heartbeats take a noticeable share of a master's core.
_MANY_SERVERS = 2_000


@dataclass(frozen=True, slots=True)
class Limitation:
    """A known error of the model."""

    #: Its name in the table of the documentation.
    name: str
    #: The values that it affects, as shell patterns separated by spaces.
    patterns: str
    #: One short sentence: the result, the direction of the error, and the cause. It states no size: none is a bound.
    note: str
    applies: Callable[[MeasuredRun], bool]
    #: The rough ratio between a value and the real one, the larger over the smaller; or a function of the run and the
    #: value that gives it. It only selects and orders notes.
    factor: float | Callable[[MeasuredRun, float], float] = 2.0

    def find_affected(self, run: MeasuredRun) -> dict[str, float]:
        """Return the factor of each value of the run that the limitation can change materially, by name."""
        names = [name for name in select_names(run.values, self.patterns) if not name.endswith((".count", ".open"))]
        if not names or not self.applies(run):
            return {}
        factors = {name: self.factor(run, run.values[name]) if callable(self.factor) else self.factor for name in names}
        return {name: factor for name, factor in factors.items() if factor >= MATERIAL_FACTOR}


def diagnose_limitations(run: MeasuredRun, limitations: Iterable[Limitation]) -> Iterator[Diagnostic]:
    """Yield a note for each of the limitations that can change a value of the run materially."""
    for limitation in limitations:
        if factors := limitation.find_affected(run):
            yield Diagnostic(
                code=limitation.name,
                severity=Severity.NOTE,
                message=limitation.note,
                metrics=tuple(sorted(factors)),
                weight=float(max(factors.values())),
            )


def select_names(names: Iterable[str], patterns: str) -> list[str]:
    """Return the names that match one of the shell ``patterns``, which are separated by spaces."""
    return list(filter(_compile_patterns(patterns).match, names))


@cache
def _compile_patterns(patterns: str) -> re.Pattern[str]:
    # Without patterns, nothing matches.
    return re.compile("|".join(map(translate, patterns.split())) or "(?!)")


def weigh_delay(delay_s: float, time_s: float) -> float:
    """Return the factor by which ``delay_s`` lengthens a measured ``time_s``; 1 if nothing was measured."""
    return 1 + delay_s / time_s if time_s > 0 else 1.0


def _weigh_congestion(run: MeasuredRun, latency_s: float) -> float:
    return weigh_delay(_RETRANSMISSION_S if run.get_utilization(*LINKS) > SATURATED else _ERASURE_S, latency_s)


def _has_zones_without_clients(run: MeasuredRun) -> bool:
    cluster = run.scenario.cluster
    machines = cluster.client_config.machines
    return any(
        min(getattr(load, "clients", None) or machines, machines) < len(cluster.zone_names)
        for load in run.scenario.load
        if load.clients_on is None
    )


GENERAL = (
    Limitation(
        "rpc-threads",
        "*_latency_s.* *.latency_s.* *operations_per_s *.goodput_per_s "
        "kuafu.rpc_per_s nuwa.reads_per_s nuwa.writes_per_s",
        "real requests would be slower: the cores are busy, but simulated requests do not wait for them",
        lambda run: run.get_utilization("cpu") > BUSY and run.get_utilization("proxy", "rpc_server") > BUSY / 2,
        factor=lambda run, _: 1 + run.get_utilization("proxy", "rpc_server"),
    ),
    Limitation(
        "cpu-costs",
        "*operations_per_s *.goodput_per_s nuwa.reads_per_s nuwa.writes_per_s rds.transactions_per_s",
        "this rate rests on assumed CPU costs of requests, which vary widely: measure your own",
        lambda run: run.get_utilization("proxy", "nuwa_apply", "ots_worker", "rds_vcpu") > SATURATED,
        factor=3,
    ),
    Limitation(
        "congestion",
        "*latency_s.p99* *latency_s.max",
        "the slowest requests would really take longer: a saturated link loses packets and a saturated SSD pauses, "
        "which is not simulated",
        lambda run: (
            run.get_utilization(*LINKS) > SATURATED or (run.get_utilization("disk") > SATURATED and run.has_only_ssds)
        ),
        factor=_weigh_congestion,
    ),
    Limitation(
        "client-zone",
        "*_latency_s.* *.latency_s.*",
        "latency is measured from some zones only, because a workload has fewer clients than zones: choose "
        "their zone with clients_on",
        _has_zones_without_clients,
        factor=lambda run, latency_s: weigh_delay(run.zone_round_trip_s, latency_s),
    ),
    Limitation(
        "heartbeat-load",
        "hardware.busiest_cpu_ratio hardware.busiest_rpc_server_ratio hardware.busiest_scheduler_ratio fuxi.decision_*",
        "real masters would be busier: the heartbeats of this many servers cost them nothing here",
        lambda run: run.scenario.cluster.server_count >= _MANY_SERVERS,
    ),
    Limitation(
        "gpu-energy",
        "*energy_kwh*",
        "real energy use would be higher: GPUs are not counted",
        lambda run: any(kind.machine.gpus for kind in run.scenario.cluster.kinds),
        factor=5,
    ),
)
