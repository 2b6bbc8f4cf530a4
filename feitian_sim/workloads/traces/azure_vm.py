"""Reader of virtual machines of the Azure public dataset V1, with request batches and binned lifetimes.

The trace bins lifetimes into five minutes, or an hour for long ones. The reader uses the middle of the bin.
"""

from collections.abc import Iterator
from pathlib import Path

from feitian_sim.kernel import GIB
from feitian_sim.workloads.traces.account import BadRowError, TraceAccount
from feitian_sim.workloads.traces.instance import InstanceRequest
from feitian_sim.workloads.traces.rows import parse_integer, parse_number, parse_seconds, read_table_rows

_COLUMNS = ("vm_id", "arrive_s", "request_batch", "vcpus", "memory_gb", "life_lo_s", "life_hi_s", "censored")


def read_azure_vm(path: Path, account: TraceAccount) -> Iterator[InstanceRequest]:
    """Virtual machines in the order of the file."""
    for line, (name, arrive, batch, vcpus, memory, shortest, longest, censored) in read_table_rows(
        path, account, _COLUMNS, texts=("vm_id",)
    ):
        try:
            lifetime_ns = (parse_seconds(shortest, "life_lo_s") + parse_seconds(longest, "life_hi_s")) // 2
            request = InstanceRequest(
                parse_seconds(arrive, "arrive_s"),
                None if parse_integer(censored, "censored") else lifetime_ns,
                name,
                1000 * parse_integer(vcpus, "vcpus", 1),
                round(parse_number(memory, "memory_gb") * GIB),
                batch=batch,
            )
        except BadRowError as error:
            account.record_bad_row(path, line, str(error))
            continue
        account.rows += 1
        yield request
