"""Runs of a design with all facts, and with the requests of its loads: for the rows of clients and of growth."""

from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import replace
from typing import Any

from feitian_sim.experiments.planning.design.design import Design
from feitian_sim.experiments.planning.design.request_budget import choose_request_budget
from feitian_sim.experiments.runs.progress import ProgressReporter
from feitian_sim.experiments.runs.single_run import Done, run_once
from feitian_sim.experiments.studies.incidents import (
    MAX_DOUBLINGS,
    choose_window_s,
    count_overwritten_files,
    is_unfinished,
    list_time_settings,
)
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.diagnostic import Diagnostic, create_warning
from feitian_sim.pangu.batched.shortfalls import FILL_METRICS, count_incident_pieces
from feitian_sim.pangu.batched.table.weights import choose_weight
from feitian_sim.pangu.loads.config import WriteLoad
from feitian_sim.pangu.placement.shared_maps import share_maps
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.lint.batched_limits import select_simulated_loads
from feitian_sim.scenario.lint.expected_repairs import count_dataset_pieces
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.platform.layouts import release_layout
from feitian_sim.scenario.source.overrides import format_replacement

#: The samples of a run. Its requests are simulated in windows between them.
SAMPLES = 20
#: The keys of a load that refer to the scenario's own timeline.
_SCHEDULE_KEYS = ("start", "stop", "limit", "ramp", "stages", "crowds")


def reload(loaded: Loaded, *settings: str, lint: bool = True) -> Loaded:
    """Load a scenario again with further overrides. Raises ScenarioProblems."""
    scenario = loaded.scenario
    overrides = (*loaded.overrides, *settings)
    changed = load(
        loaded.origin, overrides, scenario.seed, scenario.runs, loaded.data_dirs, scenario.subsystems, lint=lint
    )
    return replace(
        changed,
        own=loaded.own,
        data_dirs=loaded.data_dirs,
        inputs_then=changed.inputs,
        steady_writers=loaded.steady_writers,
    )


def reload_steady(loaded: Loaded, *settings: str, lint: bool = True) -> Loaded:
    """As :func:`reload`, but with only the reads and writes, in a form that lasts for a run of any length."""
    loads = select_simulated_loads(loaded.scenario)
    writers = frozenset(name for name, config in loads.items() if isinstance(config, WriteLoad) and not config.deletes)
    changed = reload(loaded, format_replacement("load", _list_steady_loads(loaded)), *settings, lint=lint)
    return replace(changed, steady_writers=writers)


def index_written_loads(loaded: Loaded) -> dict[str, dict[str, Any]]:
    """Return the loads as plain data, by name."""
    return dict(zip(load_names(loaded.scenario.load), loaded.data.get("load") or (), strict=True))


def list_run_settings(design: Design, values: Sequence[str]) -> list[str]:
    """Return the overrides for a run without events, which supports the metric ``values``."""
    loaded = design.loaded
    is_surveyed = any("pangu.survey" in loaded.metrics.split(name)[0].needs for name in values)
    if is_surveyed:
        survey = [] if loaded.data["pangu"].get("survey") else ["pangu.survey={}"]
    else:
        survey = ["pangu.survey=null"]
    return [
        *("expect=[]", "show=[]", "faults=[]", "operations=[]", "warmup_rule=given", "baseline=false"),
        "pangu.model=batched",
        *survey,
        *_list_table_settings(design, values),
        f"pangu.request_budget={choose_request_budget(loaded, values)}",
    ]


def _list_table_settings(design: Design, values: Sequence[str]) -> list[str]:
    """Return the override for a table with only the rows that the incident needs. The default table suits any run."""
    scenario = design.loaded.scenario
    pangu = design.config
    pieces = design.coarse_pieces
    if not set(values).isdisjoint(FILL_METRICS.split()):
        policy = design.loaded.create_policy("pangu.placement")
        pieces = count_incident_pieces(pangu, scenario.cluster, policy, units=len(scenario.cluster.rack_names))
    # Rounded down, so that the table has at least these pieces.
    weight = count_dataset_pieces(scenario) // pieces
    if pangu.max_pieces or weight <= choose_weight(pangu, scenario.cluster, absent=()):
        return []
    return [f"pangu.max_pieces={-(-count_dataset_pieces(scenario) // weight)}"]


def _list_steady_loads(loaded: Loaded) -> list[dict[str, Any]]:
    """Return the reads and writes as plain data, so that they last for a run of any length."""
    scenario = loaded.scenario
    assert scenario.pangu is not None
    assert scenario.pangu.dataset is not None
    written = index_written_loads(loaded)
    loads = []
    for name, config in select_simulated_loads(scenario).items():
        steady = {key: value for key, value in written[name].items() if key not in _SCHEDULE_KEYS}
        if isinstance(config, WriteLoad) and not config.deletes:
            steady["overwrite_after"] = count_overwritten_files(scenario, config, scenario.pangu.dataset.bytes)
        loads.append(steady | {"name": name})
    return loads


def warn_of_schedules(loaded: Loaded) -> Iterator[Diagnostic]:
    """Yield a warning if :func:`reload_steady` leaves out keys of the loads."""
    written = index_written_loads(loaded)
    omitted = [
        f"{key} of the load {name}"
        for name in select_simulated_loads(loaded.scenario)
        for key in _SCHEDULE_KEYS
        if key in written[name]
    ]
    if omitted:
        message = f"the runs with requests have steady reads and writes; left out: {', '.join(omitted)}"
        yield create_warning("incident-left-out", message, subject="load")


@contextmanager
def share_layout(design: Design) -> Iterator[None]:
    """Let the runs in the block use the design's maps of placement groups, and free their layout afterwards."""
    try:
        with share_maps(design.maps):
            yield
    finally:
        release_layout()


def observe(loaded: Loaded, run: int, settings: Sequence[str], values: Sequence[str] = ()) -> Done:
    """Simulate a run with further overrides. Its sample is refined only for the metric ``values``."""
    changed = replace(reload(loaded, *settings, lint=False), reuses_layout=True, has_coarse_rows=True)
    reporter = ProgressReporter(None, 1, changed.scenario.duration / SECOND)
    return run_once(changed, run, reporter, position=0, may_refine=bool(values), needed_values=values)


def observe_to_end(loaded: Loaded, run: int, expected_s: float, duration_metric: str, values: Sequence[str]) -> Done:
    """Simulate an incident whose work should take ``expected_s``, with longer runs until ``duration_metric`` ends."""
    for doublings in range(MAX_DOUBLINGS + 1):
        window_s = choose_window_s(expected_s) * 2**doublings
        done = observe(loaded, run, list_time_settings(window_s, samples=SAMPLES), values)
        if not is_unfinished(done.record.metrics, duration_metric):
            break
    return done
