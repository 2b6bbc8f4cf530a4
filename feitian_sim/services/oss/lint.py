"""Lint checks of object loads: valid bucket names, and disk space for the preloaded data."""

from collections.abc import Iterator
from typing import Any

from feitian_sim.kernel import Distribution, limits
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.lint.rules import build_file_record_limit, has_size_limits, log_record_limit
from feitian_sim.runtime.lint import KeyPath, LintContext, LintRule
from feitian_sim.runtime.size_lint import SizeLimit, create_message_limit, list_size_errors, list_size_warnings
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.errors import OssError
from feitian_sim.services.oss.loads.config import ObjectHistoryLoad, ObjectsLoad, ObjectTraceLoad
from feitian_sim.services.oss.messages import MAX_PARTS, PutObject
from feitian_sim.services.oss.names import check_bucket_name
from feitian_sim.services.ots.config import OtsConfig

#: The header of a request, as its ``wire_bytes`` counts it.
_OSS_HEADER_BYTES = PutObject("", "", (), None).wire_bytes


def check_object_loads(scenario: LintContext) -> Iterator[Problem]:
    """Check that loads have valid bucket names, and that their preloaded objects fit on disk and in memory."""
    pangu, cluster = scenario.find_config(PanguConfig), scenario.cluster
    if pangu is None or not scenario.is_valid(("pangu", "replicas"), ("cluster",)):
        return
    for path, load in scenario.list_items("load"):
        if not isinstance(load, ObjectsLoad | ObjectTraceLoad):
            continue
        if load.name:
            try:
                check_bucket_name(f"{load.name}-0")
            except OssError as error:
                yield scenario.create_problem(
                    (*path, "name"), f"the buckets of the load are named after it; {error.text}"
                )
        if isinstance(load, ObjectsLoad) and load.file is None:
            whole_bytes = int(load.buckets * load.objects * load.size.compute_mean())
            needed, there = whole_bytes * pangu.replicas, cluster.capacity_bytes
            if needed > there:
                yield scenario.create_problem(
                    (*path, "size"),
                    f"the load's objects are larger than the cluster: {format_rounded_size(whole_bytes)} in "
                    f"{pangu.replicas} replicas need {format_rounded_size(needed)}, the disks hold "
                    f"{format_rounded_size(there)}",
                )
            elif (oss := scenario.find_config(OssConfig)) is not None and scenario.is_valid(("oss",)):
                parts = max(load.buckets * load.objects, whole_bytes // oss.client.part)
                if parts > limits.OBJECT_PARTS.maximum:
                    yield scenario.create_problem((*path, "objects"), limits.OBJECT_PARTS.describe_excess(parts))


def check_dedup_window(scenario: LintContext) -> Iterator[Problem]:
    """Warning: clients retry a request for longer than the index remembers its outcome."""
    oss = scenario.find_config(OssConfig)
    ots = scenario.find_config(OtsConfig)
    if oss is not None and ots is not None and oss.client.request_ns(0, None) > ots.storage.dedup_window:
        yield scenario.create_problem(
            ("oss", "client", "deadline" if oss.client.deadline else "request_deadline"),
            "a late retry may end with an unknown outcome: raise ots.storage.dedup_window above this deadline",
        )


def _check_size_limits(scenario: LintContext) -> Iterator[SizeLimit]:
    oss = scenario.find_config(OssConfig)
    if oss is None or scenario.find_config(PanguConfig) is None or not has_size_limits(scenario, "oss"):
        return
    yield log_record_limit(scenario, ("oss", "small"), "a small object", oss.small)
    yield build_file_record_limit(scenario, ("oss", "block"), "a block", oss.block)
    for path, load in scenario.list_items("load"):
        yield from _check_object_load(scenario, path, load)


def _check_object_load(scenario: LintContext, path: KeyPath, load: Any) -> Iterator[SizeLimit]:
    if isinstance(load, ObjectsLoad | ObjectTraceLoad) and load.file is not None:
        yield from upload_limits(scenario, path, f"an object of {load.file}", None)
    elif isinstance(load, ObjectsLoad) and load.ratios.put:
        yield from upload_limits(scenario, (*path, "size"), "an object", load.size)
    elif isinstance(load, ObjectHistoryLoad):
        yield from upload_limits(scenario, (*path, "object_size"), "an object", load.object_size)
        if load.ratios.upload:
            yield create_message_limit(scenario, (*path, "part_size"), "a part", load.part_size, _OSS_HEADER_BYTES)


def upload_limits(
    scenario: LintContext, path: KeyPath, what: str, size: int | Distribution | None
) -> Iterator[SizeLimit]:
    """Yield the size limits for objects that a client uploads in parts of ``oss.client.part``."""
    oss = scenario.find_config(OssConfig)
    assert oss is not None
    part_bytes = oss.client.part
    message = create_message_limit(scenario, ("oss", "client", "part"), f"a part of {what}", size, _OSS_HEADER_BYTES)
    if part_bytes > message.max_bytes:
        yield message
    elif size is not None:
        reason = f"an upload has up to {MAX_PARTS:,} parts, and oss.client.part is {format_rounded_size(part_bytes)}"
        yield SizeLimit(path, what, size, MAX_PARTS * part_bytes, reason)


ERRORS: tuple[LintRule, ...] = (
    check_object_loads,
    lambda scenario: list_size_errors(scenario, _check_size_limits(scenario)),
)
WARNINGS: tuple[LintRule, ...] = (
    check_dedup_window,
    lambda scenario: list_size_warnings(scenario, _check_size_limits(scenario)),
)
