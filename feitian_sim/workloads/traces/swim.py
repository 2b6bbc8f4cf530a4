"""Reader of SWIM traces: Facebook's MapReduce jobs, described by bytes read, shuffled and written.

Published at github.com/SWIMProjectUCB/SWIM. The trace has no tasks or durations; the simulation derives them from the
bytes. Each mapper reads a split of 64 MiB, and each reducer takes a gigabyte of the shuffle (MapReduce, OSDI 2004, sec.
3.5 and 5.3: 16 to 64 MB a split; 1 TB over 4,000 reduces is 250 MB; Hadoop's users take about a gigabyte). A job that
shuffles nothing has only mappers, which write the output.
"""

from collections.abc import Iterator
from pathlib import Path

from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.job import TraceJob, TraceTask
from feitian_sim.workloads.traces.rows import parse_integer, parse_seconds, read_table_rows

_COLUMNS = ("job_id", "submit_s", "gap_s", "map_input_bytes", "shuffle_bytes", "reduce_output_bytes")
SPLIT_BYTES = 64 << 20
REDUCE_BYTES = 1 << 30


def read_swim(path: Path, account: TraceAccount) -> Iterator[TraceJob]:
    """Jobs in the order of the file."""
    for line, cells in read_table_rows(
        path, account, _COLUMNS, texts=("job_id",), optional=("input_path",), unread=("gap_s",)
    ):
        try:
            job = _parse_job(cells)
        except BadRowError as error:
            account.record_bad_row(path, line, str(error))
            continue
        account.rows += 1
        account.jobs_read += 1
        account.edges_read += job.edges
        yield job


def _parse_job(cells: list[str]) -> TraceJob:
    name, submit, _gap, read, shuffled, written = (cell.strip() for cell in cells[:6])
    input_bytes = parse_integer(read, "map_input_bytes", minimum=0)
    shuffle_bytes = parse_integer(shuffled, "shuffle_bytes", minimum=0)
    output_bytes = parse_integer(written, "reduce_output_bytes", minimum=0)
    path = cells[6].strip() if len(cells) > 6 else ""
    maps = TraceTask(
        "map",
        max(1, -(-input_bytes // SPLIT_BYTES)),
        input_bytes=input_bytes,
        output_bytes=shuffle_bytes or output_bytes,
        input_path=path,
    )
    reduces = TraceTask(
        "reduce",
        max(1, -(-shuffle_bytes // REDUCE_BYTES)),
        parents=(0,),
        shuffle_bytes=shuffle_bytes,
        output_bytes=output_bytes,
    )
    return TraceJob(parse_seconds(submit, "submit_s"), name, (maps, reduces) if shuffle_bytes else (maps,))
