"""Lint rules for the ``ots`` section: worker capacity, files for initial records, and load settings."""

from collections.abc import Iterable, Iterator
from itertools import zip_longest
from typing import Any

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.kernel.problem import Problem
from feitian_sim.kernel.units import format_rounded_size
from feitian_sim.pangu.config.cell import PanguConfig
from feitian_sim.pangu.lint.rules import has_size_limits, log_record_limit
from feitian_sim.runtime.lint import KeyPath, LintContext, LintRule
from feitian_sim.runtime.option_lint import Rule, check_ineffective_keys
from feitian_sim.runtime.size_lint import SizeLimit, list_size_errors
from feitian_sim.services.ots.config import OtsConfig
from feitian_sim.services.ots.keys import encode_table_prefix
from feitian_sim.services.ots.loads.config import TableHistoryLoad, YcsbLoad, list_table_mismatches
from feitian_sim.services.ots.partition.initial_rows import count_rows_in_file
from feitian_sim.services.ots.records import record_bytes
from feitian_sim.services.ots.schema import MAX_BYTES_WRITTEN, MAX_CELL_BYTES


def check_records_fit_files(scenario: LintContext) -> Iterator[Problem]:
    """Check that Pangu's preloaded files can hold the initial records; only default partitions share files."""
    ots, pangu = scenario.find_config(OtsConfig), scenario.find_config(PanguConfig)
    if ots is None or pangu is None or not scenario.is_valid(("ots",), ("pangu", "dataset")):
        return
    dataset, block_bytes = pangu.dataset, ots.storage.block
    file_bytes = max(block_bytes, int(dataset.file_size.compute_mean())) if dataset is not None else block_bytes
    needed = 0
    for table in ots.tables:
        row_bytes = record_bytes(encode_table_prefix(table.name), table.fields, table.field_size)
        partitions = table.partitions or 1
        rows = -(-table.records // partitions)
        if rows and dataset is not None and row_bytes > file_bytes:
            message = (
                f"a record of table {table.name} has {format_rounded_size(row_bytes)}: make the files at least that large"
            )
            yield scenario.create_problem(("pangu", "dataset", "file_size"), message)
            return
        size_bytes = max(file_bytes, row_bytes)
        needed += partitions * -(-rows // count_rows_in_file(size_bytes, block_bytes, row_bytes)) * size_bytes
    if needed and dataset is None:
        message = (
            f"the records of tables are in files of pangu.dataset: add it, with {format_rounded_size(needed)} at least "
            f"and a file_size of {format_rounded_size(block_bytes)} or more; each partition needs a file of its own"
        )
        yield scenario.create_problem(("ots", "tables"), message)
    elif dataset is not None and needed > dataset.bytes:
        message = (
            f"the records of ots.tables need {format_rounded_size(needed)}, since no two partitions share a file, and "
            f"there are {format_rounded_size(dataset.bytes)}: raise it, or lower pangu.dataset.file_size"
        )
        yield scenario.create_problem(("pangu", "dataset", "bytes"), message)


def check_workers_fit(scenario: LintContext) -> Iterator[Problem]:
    """Check that all workers and their master fit on the machines, assuming that nothing else runs there."""
    ots, fuxi, cluster = scenario.find_config(OtsConfig), scenario.find_config(FuxiConfig), scenario.cluster
    if ots is None or fuxi is None or not scenario.is_valid(("ots",), ("fuxi",), ("cluster",)):
        return
    resources = fuxi.adapt_to_cluster(cluster).resources
    try:
        wanted = resources.dimensions.build_vector(ots.resources.compute_amounts())
    except KeyError:
        # service_workers_fit_a_machine reports the resource that the cell does not have.
        return

    def count_workers(free: Iterable[int]) -> int:
        return min(have // want for have, want in zip(free, wanted, strict=True) if want)

    room, displaced = 0, []
    for kind in cluster.kinds:
        offered = resources.compute_capacity(kind.machine)
        room += kind.count * count_workers(offered)
        left = [max(0, have - taken) for have, taken in zip_longest(offered, fuxi.master_unit, fillvalue=0)]
        displaced.append(count_workers(offered) - count_workers(left))
    if room < ots.workers:
        yield scenario.create_problem(
            ("ots", "workers"),
            f"the machines have room for {pluralize(room, 'worker')} with ots.resources, not for {ots.workers}",
        )
    elif room - min(displaced) < ots.workers:
        message = f"beside the service's master the machines have room for {pluralize(room - min(displaced), 'worker')}"
        yield scenario.create_problem(("ots", "workers"), f"{message}, not for {ots.workers}: lower ots.resources")


def check_load_tables(scenario: LintContext) -> Iterator[Problem]:
    """Check that each YCSB load's table exists and contains the records that the load expects."""
    ots = scenario.find_config(OtsConfig)
    if ots is None or not scenario.is_valid(("ots",)):
        return
    for path, load in scenario.list_items("load"):
        if isinstance(load, YcsbLoad) and load.file is None:
            for key, message in list_table_mismatches(load, load.resolve_properties({}), ots.tables):
                yield scenario.create_problem((*path, key), message)


def _check_size_limits(scenario: LintContext) -> Iterator[SizeLimit]:
    if scenario.find_config(PanguConfig) is not None and has_size_limits(scenario, "ots"):
        for path, load in scenario.list_items("load"):
            yield from _check_table_load(scenario, path, load)


def _check_table_load(scenario: LintContext, path: KeyPath, load: Any) -> Iterator[SizeLimit]:
    ots = scenario.find_config(OtsConfig)
    if isinstance(load, YcsbLoad) and load.file is None and ots is not None:
        if any(table.name == load.table and table.records for table in ots.tables):
            # The records exist, and the load may only read them.
            return
        assert load.table is not None, "without a property file the preset sets it"
        assert load.fieldcount is not None, "without a property file the preset sets it"
        assert load.fieldlength is not None, "without a property file the preset sets it"
        key, cell_bytes = (*path, "fieldlength"), load.fieldlength
        row_bytes = record_bytes(encode_table_prefix(load.table), load.fieldcount, cell_bytes)
    elif isinstance(load, TableHistoryLoad):
        key, cell_bytes, row_bytes = (*path, "row_size"), load.row_size, load.row_size
    else:
        return
    row = f"a row of {format_rounded_size(row_bytes)}"
    yield SizeLimit(key, "a column", cell_bytes, MAX_CELL_BYTES, "that is the limit of a column in OTS")
    yield SizeLimit(key, row, row_bytes, MAX_BYTES_WRITTEN, "that is the limit of a write in OTS")
    yield log_record_limit(scenario, key, row, row_bytes)


# fmt: off
OPTION_RULES: tuple[Rule[LintContext], ...] = (
    Rule(YcsbLoad, "minscanlength maxscanlength",
         lambda load, _: load.file is None and not load.resolve_properties({}).scanproportion,
         "while scanproportion is 0"),
    Rule(YcsbLoad, "workload", lambda load, _: load.is_other_workload,
         "when the proportions beside it are those of another core workload: remove them"),
)
# fmt: on


ERRORS: tuple[LintRule, ...] = (
    check_records_fit_files,
    check_load_tables,
    check_workers_fit,
    lambda scenario: list_size_errors(scenario, _check_size_limits(scenario)),
)
WARNINGS: tuple[LintRule, ...] = (lambda scenario: check_ineffective_keys(scenario, OPTION_RULES, scenario),)
