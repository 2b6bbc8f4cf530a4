"""Checks of the section ``ots``: machines have room for its workers, records of tables have files, loads fit tables."""

from __future__ import annotations

from collections.abc import Iterator

from feitian_sim.kernel.units import rounded_size
from feitian_sim.runtime.lint import Problem
from feitian_sim.scenario.partial_scenario import Draft
from feitian_sim.services.ots.keys import table_prefix
from feitian_sim.services.ots.loads.config import YcsbLoad, misfits
from feitian_sim.services.ots.partition.initial_rows import rows_in_file
from feitian_sim.services.ots.records import record_bytes


def records_have_files(draft: Draft) -> Iterator[Problem]:
    """The dataset has files for the records that tables have at the beginning. No two partitions share a file."""
    ots, pangu = draft.scenario.ots, draft.scenario.pangu
    if ots is None or pangu is None or not draft.sound(("ots",), ("pangu", "dataset")):
        return
    dataset, block_bytes = pangu.dataset, ots.storage.block
    file_bytes = max(block_bytes, int(dataset.file_size.expected())) if dataset is not None else block_bytes
    needed = 0
    for table in ots.tables:
        row_bytes = record_bytes(table_prefix(table.name), table.fields, table.field_size)
        rows = -(-table.records // table.partitions)
        if rows and dataset is not None and row_bytes > file_bytes:
            message = f"a record of table {table.name} has {rounded_size(row_bytes)}: make the files at least that large"
            yield draft.problem(("pangu", "dataset", "file_size"), message)
            return
        size_bytes = max(file_bytes, row_bytes)
        needed += table.partitions * -(-rows // rows_in_file(size_bytes, block_bytes, row_bytes)) * size_bytes
    if needed and dataset is None:
        message = (
            f"the records of tables are in files of pangu.dataset: add it, with {rounded_size(needed)} at least "
            f"and a file_size of {rounded_size(block_bytes)} or more; each partition needs a file of its own"
        )
        yield draft.problem(("ots", "tables"), message)
    elif dataset is not None and needed > dataset.bytes:
        message = (
            f"the records of ots.tables need {rounded_size(needed)}, since no two partitions share a file, and there are "
            f"{rounded_size(dataset.bytes)}: raise it, or lower pangu.dataset.file_size"
        )
        yield draft.problem(("pangu", "dataset", "bytes"), message)


def workers_have_room(draft: Draft) -> Iterator[Problem]:
    """All workers fit on the machines, if nothing else runs there."""
    ots, fuxi, cluster = draft.scenario.ots, draft.scenario.fuxi, draft.scenario.cluster
    if ots is None or fuxi is None or not draft.sound(("ots",), ("fuxi",), ("cluster",)):
        return
    resources = fuxi.in_cluster(cluster).resources
    try:
        wanted = resources.dimensions.vector(ots.resources.amounts())
    except KeyError:
        # service_workers_fit_a_machine reports the resource that the cell does not have.
        return
    room = 0
    for kind in cluster.kinds:
        offered = resources.capacity(kind.machine)
        room += kind.count * min(have // want for have, want in zip(offered, wanted, strict=True) if want)
    if room < ots.workers:
        yield draft.problem(
            ("ots", "workers"), f"the machines have room for {room} workers with ots.resources, not for {ots.workers}"
        )


def loads_fit_tables(draft: Draft) -> Iterator[Problem]:
    """The tables that loads of YCSB use are there, and have records as the loads expect them."""
    ots = draft.scenario.ots
    if ots is None or not draft.sound(("ots",)):
        return
    for path, load in draft.items("load"):
        if isinstance(load, YcsbLoad) and load.file is None:
            for key, message in misfits(load, load.properties({}), ots.tables):
                yield draft.problem((*path, key), message)
