"""Warns of slow scenarios and suggests faster settings, from a count of their work. Nothing is simulated."""

from collections.abc import Iterator
from pathlib import Path
from typing import Any

from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.kernel.problem import Problem
from feitian_sim.pangu.loads.config import ReadLoad, WriteLoad
from feitian_sim.runtime.lint import KeyPath, format_key_path
from feitian_sim.scenario.lint.amounts import count_own_points
from feitian_sim.scenario.lint.batched_limits import describe_omissions, list_driven_loads
from feitian_sim.scenario.lint.expected_repairs import (
    PER_PLACEMENT_S,
    PER_REPAIR_S,
    count_dataset_pieces,
    estimate_repairs,
)
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.scenario.plugins.custom_load_code import LoadCode
from feitian_sim.workloads.custom import is_controller
from feitian_sim.workloads.request_count import count_requests
lazy from feitian_sim.fuxi.batched.lint import list_omitted
lazy from feitian_sim.fuxi.loads.run_time import estimate_job_s

_SLOW_S = 600
#: Orders of magnitude in the explicit model, in CPU seconds: to read from one chunk, to write one, to build a server.
_PER_READ_S, _PER_WRITE_S, _PER_SERVER_S = 0.15e-3, 1e-3, 1e-3
#: At least: a request of any other load, and the default metrics of one machine for Shennong.
_PER_REQUEST_S = 0.1e-3
_PER_INSPECTION_S = 0.1e-3


def check_run_time(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if all runs take over ten minutes, and name the largest part and a remedy.

    The count leaves out closed loads and traces.
    """
    scenario = partial_scenario.scenario
    if scenario.check is not None or scenario.validation is not None:
        return
    try:
        parts_s = dict(_estimate_parts(partial_scenario))
    except OverflowError:
        yield partial_scenario.create_problem(("duration",), "a duration or size is too large to estimate the run time")
        return
    runs = scenario.runs * count_own_points(scenario)
    total_s = runs * sum_sequentially(parts_s.values())
    if total_s <= _SLOW_S:
        return
    largest = max(parts_s, key=parts_s.__getitem__)
    remedy = f"shorten the run or lower {format_key_path(largest)}" + ", or use fewer runs and variants" * (runs > 1)
    if keys := _list_faster_models(partial_scenario):
        settings = " and ".join(f"{key}: batched" for key in keys)
        remedy = f"the scenario uses nothing that the much faster batched model lacks: set {settings}"
    minutes = float(f"{total_s / 60:.1g}")
    key = format_key_path(largest)
    message = f"its runs may take about {minutes:,.0f} CPU minutes, with the largest part for {key}; {remedy}"
    yield partial_scenario.create_problem(largest, message)


def _estimate_parts(partial_scenario: PartialScenario) -> Iterator[tuple[KeyPath, float]]:
    """Yield the CPU seconds of one run, by the key that causes them."""
    scenario = partial_scenario.scenario
    servers = scenario.cluster.server_count
    yield ("cluster",), servers * _PER_SERVER_S
    if scenario.shennong is not None:
        yield ("duration",), servers * scenario.duration / scenario.shennong.analysis.period * _PER_INSPECTION_S
    if scenario.pangu is not None and not scenario.is_batched:
        repairs = sum_sequentially(burst.replicas for burst in estimate_repairs(scenario))
        yield ("pangu", "dataset"), count_dataset_pieces(scenario) * PER_PLACEMENT_S + repairs * PER_REPAIR_S
    driven = list_driven_loads(scenario)
    for number, (name, load) in enumerate(zip(load_names(scenario.load), scenario.load, strict=True)):
        is_counted = name in driven and getattr(load, "arrival", None) is not None and not hasattr(load, "file")
        if is_counted and (requests := count_requests(load, scenario.duration, servers)):
            yield ("load", number), requests * _estimate_request_s(load, partial_scenario)


def _list_faster_models(partial_scenario: PartialScenario) -> list[str]:
    """Return the keys of the explicit models, if batched ones leave nothing of the scenario out."""
    scenario = partial_scenario.scenario
    sections = {name: config for name in ("pangu", "fuxi") if (config := getattr(scenario, name)) is not None}
    faster = {name: config.model_copy(update={"model": "batched"}) for name, config in sections.items()}
    # The commands that a controller needs are known only when it runs.
    if any(getattr(fault, "when", None) for fault in scenario.faults) or any(map(is_controller, scenario.load)):
        return []
    if "pangu" in sections and describe_omissions(scenario.model_copy(update=faster)):
        return []
    if "fuxi" in sections and any(list_omitted(partial_scenario)):
        return []
    return [f"{name}.model" for name, config in sections.items() if config.model != "batched"]


def _estimate_request_s(load: Any, partial_scenario: PartialScenario) -> float:
    scenario = partial_scenario.scenario
    pangu = scenario.pangu
    if load.kind == "fuxi-jobs" and scenario.fuxi is not None:
        programs = LoadCode([part for part in partial_scenario.policies if part.own.is_imported], Path())
        return estimate_job_s(load, scenario.fuxi, pangu, scenario.cluster.server_count, programs)
    if isinstance(load, WriteLoad) and pangu is not None:
        step_bytes = min(load.write_size or pangu.chunk_size, pangu.chunk_size)
        return max(1.0, load.file_size.compute_mean() / step_bytes) * _PER_WRITE_S
    if isinstance(load, ReadLoad) and pangu is not None:
        size = load.read_size or (pangu.dataset.file_size if pangu.dataset else None)
        return max(1.0, size.compute_mean() / pangu.chunk_size if size else 1.0) * _PER_READ_S
    return _PER_REQUEST_S
