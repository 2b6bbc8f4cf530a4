"""The differential oracle: each shortcut against the full mechanism, on the same scenario.

Busy hardware exempts a comparison, except under the oracles ``saturated-repair`` and ``latency-in-repair``. A
percentile is left out where a few requests more or fewer would change it tenfold.

To test a new shortcut of a model, add a row to ``SHORTCUTS``. To accept a difference that must remain, add a
``ByDesign`` entry, which exempts only the runs that print its warning.
"""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field
from functools import partial
from typing import NamedTuple

from feitian_sim.fuxi.job.metrics import measure_busy_span_s
from feitian_sim.hardware import DataCenter
from feitian_sim.kernel import ScenarioError, Simulation
from feitian_sim.pangu.batched.loads.request_hardware import list_demands
from feitian_sim.pangu.lint.rules import estimate_chunk_count
from feitian_sim.scenario.lint.batched_limits import describe_omissions, select_simulated_loads
from feitian_sim.scenario.model import Scenario
from tests.tools.accuracy.repair_latency import WITH_CLASSES
from tests.tools.accuracy.sections import loads_of, pangu_of
from tests.tools.accuracy.trial import COMPLETIONS, LATENCY_IN_REPAIR, MAX_BUSY, TOLERANCES, Finding, Run, Settings, Trial

EXPLICIT, BATCHED = ("pangu.model=explicit",), ("pangu.model=batched",)
BATCHED_FUXI = ("fuxi.model=batched",)
BATCHED_PLATFORM = (*BATCHED, *BATCHED_FUXI)
#: Larger datasets take too long in the explicit model.
_MAX_EXPLICIT_CHUNKS = 200_000
_MAX_SINGLE_PIECES = 2_000_000
#: The sizes of weighted tables: from fewer rows than repair slots to many more.
_ROWS_PER_DISK = (16, 64, 256, 1024)
#: The lowest valid ``pangu.max_pieces``.
_MIN_PIECES = 100


class ByDesign(NamedTuple):
    """A difference by design. It exempts the ``quantities`` (a pattern) only of a run that prints the ``warning``."""

    name: str
    warning: str
    quantities: str


NO_QUORUM = ByDesign("masters without a majority", "a majority of Pangu's masters was down", "")
SHORT_REPAIRS = ByDesign("short repairs", "competes with jobs before its dispatch cost", r"^duration pangu\.")
UNCACHED_JOBS = ByDesign("jobs evict nothing", "the reads of jobs bypass pangu.page_cache", "^p50 reads")
SMALL_LOSSES = ByDesign("small losses", "only a sample of the chunks is simulated", "outcome")


@dataclass(frozen=True)
class Shortcut:
    """A cheaper representation. ``variants(scenario)``: the settings without and with it, or None if it has no effect.

    ``applies`` can rule a scenario out by its runs. With ``covers_overload``, busy hardware is no exemption.
    """

    name: str
    reference: str
    variants: Callable[[Scenario], tuple[Settings, Settings] | None]
    by_design: tuple[ByDesign, ...] = ()
    tolerances: Mapping[str, float] = field(default_factory=TOLERANCES.copy)
    applies: Callable[[Trial], bool] = lambda trial: True
    covers_overload: bool = False


def models_of(scenario: Scenario) -> tuple[Settings, ...]:
    """Return the settings of each model of Pangu that can simulate all of the scenario, the explicit one first."""
    pangu = scenario.pangu
    if (
        pangu is None
        or pangu.dataset is None
        or describe_omissions(scenario, is_alone=True)
        or estimate_chunk_count(pangu) > _MAX_EXPLICIT_CHUNKS
    ):
        return ((),)
    return EXPLICIT, BATCHED


def _batched(scenario: Scenario) -> tuple[Settings, Settings] | None:
    return (EXPLICIT, BATCHED) if BATCHED in models_of(scenario) else None


def _batched_in_repair(scenario: Scenario) -> tuple[Settings, Settings] | None:
    sharing = scenario.cluster.sharing
    is_selected = scenario.name == WITH_CLASSES or (sharing is not None and not sharing.classes)
    return _batched(scenario) if is_selected and scenario.load and scenario.faults else None


def _elided(scenario: Scenario) -> tuple[Settings, Settings] | None:
    # Heartbeats matter to the detection of changes, and to decisions by disk use.
    is_static = not (scenario.faults or scenario.operations) and all(load.kind == "read" for load in loads_of(scenario))
    if scenario.is_batched or (is_static and scenario.dayu is None):
        return None
    keys = ["pangu.heartbeat", "fuxi.heartbeat"]
    if scenario.duration <= 60e9 and scenario.seed % 3 == 0:
        # These send many heartbeats a second, which takes several times as long as the rest of a run.
        keys += ["nuwa", "nuwa.log", "pangu.log", "dayu.log"]
    return tuple(f"{key}.elide=false" for key in keys if key.partition(".")[0] in scenario.collect_configs()), ()


def _windows(scenario: Scenario) -> tuple[Settings, Settings] | None:
    if not scenario.load or BATCHED not in models_of(scenario):
        return None
    # Windows serve long runs: about a third of the requests of a run that is 20 times as long are simulated.
    start_ns = min(load.start for load in scenario.load)
    duration_ns = start_ns + 20 * (scenario.duration - start_ns)
    rates = list_demands(
        select_simulated_loads(scenario), pangu_of(scenario), DataCenter(Simulation(0), scenario.cluster)
    )
    requests = sum(demand.rate for demand in rates) * (duration_ns - start_ns) / 1e9
    longer = (*BATCHED, f"duration={duration_ns}ns", f"sample_every={duration_ns // 20}ns")
    return (*longer, f"pangu.request_budget={10**9}"), (*longer, f"pangu.request_budget={max(1000, int(requests / 3))}")


def _weighted(scenario: Scenario) -> tuple[Settings, Settings] | None:
    if BATCHED not in models_of(scenario) or not (scenario.faults or scenario.operations):
        return None
    # The same bytes in smaller chunks, so that there are enough for a table with rows of 16.
    pangu, disks = pangu_of(scenario), scenario.cluster.disk_count
    pieces = max(_MIN_PIECES, disks * _ROWS_PER_DISK[scenario.seed % len(_ROWS_PER_DISK)])
    assert pangu.dataset is not None
    chunk_bytes = int(pangu.dataset.bytes / pangu.scheme.data_share_ratio / (16 * pieces))
    if 16 * pieces > _MAX_SINGLE_PIECES or not 4096 <= chunk_bytes <= pangu.chunk_size:
        return None
    dispatch_ns = pangu.typical_dispatch_ns * chunk_bytes // pangu.chunk_size
    finer: Settings = (*BATCHED, f"pangu.chunk_size={chunk_bytes}B", f"pangu.repair.dispatch_cost={dispatch_ns}ns")
    finer += ("pangu.repair.object_size=null",) if pangu.repair.object_size else ()
    finer += (f"pangu.allocation_unit={max(1, pangu.allocation_unit * chunk_bytes // pangu.chunk_size)}B",)
    return (*finer, f"pangu.max_pieces={10**9}"), (*finer, f"pangu.max_pieces={pieces}")


def _bundles(scenario: Scenario) -> tuple[Settings, Settings] | None:
    if "fuxi-jobs" not in scenario.load_kinds:
        return None
    return (f"fuxi.jobs.shuffle.bundle_above={10**9}",), ("fuxi.jobs.shuffle.bundle_above=1",)


def _batched_fuxi(scenario: Scenario) -> tuple[Settings, Settings] | None:
    if scenario.fuxi is None or scenario.pangu is not None:
        return None
    return (("fuxi.model=explicit",), ()) if scenario.fuxi.is_batched else ((), BATCHED_FUXI)


def _batched_platform(scenario: Scenario) -> tuple[Settings, Settings] | None:
    if scenario.pangu is None or scenario.fuxi is None or estimate_chunk_count(scenario.pangu) > _MAX_EXPLICIT_CHUNKS:
        return None
    return ((*EXPLICIT, "fuxi.model=explicit"), ()) if scenario.fuxi.is_batched else ((), BATCHED_PLATFORM)


def runs_batched(trial: Trial) -> bool:
    """Whether the scenario has Pangu and Fuxi, and their batched models accept all of it."""
    if (variants := _batched_platform(trial.scenario)) is None:
        return False
    try:
        return not describe_omissions(trial.run(variants[1]).loaded.scenario)
    except ScenarioError:
        return False


def is_only_scheduling(trial: Trial) -> bool:
    """Whether Fuxi's batched model accepts the scenario, and its jobs move no data."""
    if (variants := _batched_fuxi(trial.scenario)) is None:
        return False
    try:
        warnings = trial.run(variants[1]).result.warnings
    except ScenarioError:
        return False
    return not any("leaves out data transfer" in warning for warning in warnings)


def _has_regime(is_stressed: bool, trial: Trial) -> bool:
    """Jobs are under stress if there are faults, or if they request over :data:`MAX_BUSY` of a resource on average."""
    if (variants := _batched_fuxi(trial.scenario)) is None or not is_only_scheduling(trial):
        return False
    run = trial.run(variants[0])
    requested = max(run.metrics.get(f"fuxi.{resource}_requested_ratio", 0) for resource in ("cpu", "memory"))
    tables = run.result.tables
    is_busy = requested * (tables.duration_s - tables.warmup_s) > MAX_BUSY * (measure_busy_span_s(tables) or 0)
    return is_stressed == (is_busy or bool(trial.scenario.faults))


SHORTCUTS = (
    Shortcut(
        "batched model",
        "explicit model",
        _batched,
        (ByDesign("replicated first", "set pangu.coding.on_write", "load|used_"), NO_QUORUM),
    ),
    Shortcut("latency in repair", "explicit model", _batched_in_repair, (), LATENCY_IN_REPAIR, covers_overload=True),
    Shortcut("elided heartbeats", "real heartbeats", _elided),
    Shortcut("request windows", "all requests", _windows),
    Shortcut("weighted rows", "single chunks", _weighted, (SMALL_LOSSES,)),
    Shortcut(
        "shuffle bundles",
        "single transfers",
        _bundles,
        (ByDesign("few fetches per disk", "a bundled shuffle has only", "duration"),),
        applies=lambda trial: not is_only_scheduling(trial),
    ),
    Shortcut(
        "batched platform",
        "explicit models",
        _batched_platform,
        (
            NO_QUORUM,
            SHORT_REPAIRS,
            UNCACHED_JOBS,
            ByDesign("master failover", "the failover of the FuxiMaster", "completion"),
        ),
        {quantity: TOLERANCES[quantity] for quantity in ("duration", "p50", "p99")},
        applies=runs_batched,
        covers_overload=True,
    ),
    *(
        Shortcut(
            name,
            "explicit Fuxi",
            _batched_fuxi,
            (ByDesign("master failover", "the failover of the FuxiMaster", "completion"),),
            dict.fromkeys(COMPLETIONS, tolerance),
            partial(_has_regime, is_stressed),
            covers_overload=True,
        )
        for name, is_stressed, tolerance in (("batched Fuxi", False, 0.02), ("batched Fuxi under stress", True, 0.10))
    ),
)


def check_shortcut(shortcut: Shortcut, trial: Trial) -> Iterator[Finding]:
    """Yield the quantities that the shortcut changes by more than their tolerance; record all in the trial."""
    variants = shortcut.variants(trial.scenario)
    if variants is None or not shortcut.applies(trial):
        return
    exemption = partial(_exemption, shortcut, trial.run(variants[0]), trial.run(variants[1]))
    trial.comparisons[shortcut.name] = trial.compare(*variants, exemption, shortcut.tolerances)
    for comparison in trial.comparisons[shortcut.name]:
        if comparison.status == "differs":
            yield f"{comparison.quantity} of {comparison.name} differs", str(comparison)


def _exemption(shortcut: Shortcut, reference: Run, run: Run, quantity: str, name: str) -> str:
    if reference.is_overloaded and not shortcut.covers_overload:
        return "overloaded"
    warnings = " ".join(map(str, (*run.loaded.warnings, *run.result.warnings)))
    for difference in shortcut.by_design:
        if difference.warning in warnings and re.search(difference.quantities, f"{quantity} {name}"):
            return f"by design: {difference.name}"
    return ""
