"""Checks of sizes against hard limits: of a message, a chunk, a log record, a file of Nuwa.

:func:`_list_limits` lists each size of a scenario with its limit. A size that always exceeds its limit is an error; a
distribution that sometimes does is a warning. Replies are not limited by ``kuafu.max_message_size``, so pages and reads
are not listed. Pangu splits writes of files and of blocks itself.
"""

from collections.abc import Iterator
from typing import Any

import numpy as np

from feitian_sim.kernel import Distribution
from feitian_sim.kernel.measures.metric import Floats
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.kuafu.messages import SMALL_MESSAGE_BYTES
from feitian_sim.pangu.lint.rules import build_file_record_limit, has_size_limits, log_record_limit
from feitian_sim.pangu.loads.config import AppendLoad, LogHistoryLoad, MixLoad, ReadLoad, WriteLoad
from feitian_sim.pangu.loads.online_config import OnlineLoad, OnlineMix
from feitian_sim.runtime.lint import KeyPath
from feitian_sim.runtime.size_lint import SizeLimit, create_message_limit, list_size_errors, list_size_warnings
from feitian_sim.scenario.lint.loads import load_names
from feitian_sim.scenario.partial_scenario import PartialScenario
from feitian_sim.workloads.nuwa.config import NuwaLoad
from feitian_sim.workloads.rpc.config import RpcLoad

#: The header of a request, as its ``wire_bytes`` counts it.
_NUWA_HEADER_BYTES = 160
#: Requests get a warning if at least this share is longer than their file. Source: own assumption.
_SHORTENED_SHARE = 0.05


def check_size_limits(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Report sizes that always exceed a limit. If a key has several limits, the lowest is reported."""
    return list_size_errors(partial_scenario, _list_limits(partial_scenario))


def check_drawn_size_limits(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if some sizes from a random distribution or a data file may exceed their limit."""
    return list_size_warnings(partial_scenario, _list_limits(partial_scenario))


def check_requests_fit_files(partial_scenario: PartialScenario) -> Iterator[Problem]:
    """Warn if reads or writes are often longer than their file, because they are shortened to its size."""
    pangu, loads = partial_scenario.scenario.pangu, partial_scenario.list_items("load")
    if pangu is None or not partial_scenario.is_valid(("pangu",), ("load",)):
        return
    named = dict(zip(load_names([load for _, load in loads]), (load for _, load in loads), strict=True))
    for path, load in loads:
        sizes: dict[KeyPath, int | Distribution | None] = {}
        source, owner = load, "file_size"
        if isinstance(load, ReadLoad) or (isinstance(load, MixLoad) and load.ratios.read):
            sizes = {("read_size",): load.read_size}
            if load.over == "dataset":
                source, owner = pangu.dataset, "pangu.dataset.file_size"
            elif load.over != "own":
                source, owner = named.get(load.over), f"the file_size of {load.over}"
        elif isinstance(load, WriteLoad):
            sizes = {("write_size",): load.write_size}
        elif isinstance(load, OnlineLoad) and isinstance(mix := load.mix, OnlineMix):
            sizes = {("mix", f"{op}_size"): getattr(mix, f"{op}_size") for op in ("read", "write") if getattr(mix, op)}
        files = getattr(source, "file_size", None)
        for key, size in sizes.items():
            if size is None or files is None:
                continue
            share = float(np.mean(_compute_percentiles(size)[:, None] > _compute_percentiles(files)))
            # A write_size is only an upper bound, so small files among larger ones are expected.
            if share >= (1.0 if isinstance(load, WriteLoad) else _SHORTENED_SHARE):
                message = f"{share:.0%} of these requests are longer than their file and are shortened to its size"
                yield partial_scenario.create_problem((*path, *key), f"{message}: lower {key[-1]}, or raise {owner}")


def _compute_percentiles(size: int | Distribution) -> Floats:
    return size.quantiles((np.arange(100) + 0.5) / 100) if isinstance(size, Distribution) else np.array([float(size)])


def _list_limits(partial_scenario: PartialScenario) -> Iterator[SizeLimit]:
    if not has_size_limits(partial_scenario, "nuwa"):
        return
    yield create_message_limit(
        partial_scenario, ("kuafu", "max_message_size"), "even a request without data", SMALL_MESSAGE_BYTES
    )
    for where, load in partial_scenario.list_items("load"):
        yield from _list_load_limits(partial_scenario, where, load)


def _list_load_limits(partial_scenario: PartialScenario, path: KeyPath, load: Any) -> Iterator[SizeLimit]:
    scenario = partial_scenario.scenario
    if isinstance(load, RpcLoad):
        yield create_message_limit(partial_scenario, (*path, "request_size"), "a request", load.request_size)
        if load.large is not None:
            yield create_message_limit(partial_scenario, (*path, "large", "size"), "a large request", load.large.size)
    elif isinstance(load, NuwaLoad) and scenario.coordination is not None and load.ratios.put + load.ratios.create:
        key, max_bytes = (*path, "value_size"), scenario.coordination.value_limit
        yield SizeLimit(
            key, "a value", load.value_size, max_bytes, f"nuwa.value_limit is {format_rounded_size(max_bytes)}"
        )
        yield create_message_limit(partial_scenario, key, "a value", load.value_size, _NUWA_HEADER_BYTES)
    elif scenario.pangu is not None:
        yield from _list_file_load_limits(partial_scenario, path, load)


def _list_file_load_limits(partial_scenario: PartialScenario, path: KeyPath, load: Any) -> Iterator[SizeLimit]:
    if isinstance(load, WriteLoad | MixLoad) and load.file_size is not None:
        capacity_bytes = partial_scenario.scenario.cluster.capacity_bytes
        reason = f"all disks of the cluster hold {format_rounded_size(capacity_bytes)}"
        if capacity_bytes and (isinstance(load, WriteLoad) or load.ratios.write):
            yield SizeLimit((*path, "file_size"), "a file", load.file_size, capacity_bytes, reason)
    if isinstance(load, AppendLoad | MixLoad) and load.record_size is not None:
        if isinstance(load, AppendLoad) or load.ratios.append:
            yield build_file_record_limit(partial_scenario, (*path, "record_size"), "a record", load.record_size)
    elif isinstance(load, LogHistoryLoad):
        yield log_record_limit(partial_scenario, (*path, "record_size"), "a record", load.record_size)
    elif isinstance(load, OnlineLoad) and isinstance(load.mix, OnlineMix) and load.mix.append:
        record = log_record_limit if load.appends_to == "log" else build_file_record_limit
        yield record(partial_scenario, (*path, "mix", "append_size"), "an append", load.mix.append_size)
    elif load.kind == "fuxi-service":
        key = (*path, "request_size")
        yield create_message_limit(partial_scenario, key, "a request", load.request_size)
        if load.writes:
            yield log_record_limit(partial_scenario, key, "a write", load.request_size)
