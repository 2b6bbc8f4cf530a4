"""Operations on many files, which can be repeated after a failure. They raise the errors of the client."""

from collections.abc import Generator, Iterable, Sequence
from typing import Any

from feitian_sim.kernel import Simulation, Steps
from feitian_sim.pangu.client.client import PanguClient
from feitian_sim.pangu.client.parallel import run_in_parallel
from feitian_sim.pangu.client.retry import PanguRejected

#: Concurrent calls to the master. Source: Hadoop, mapreduce.manifest.committer.io.threads.
_CONCURRENT_CALLS = 32


def run_in_batches(sim: Simulation, operations: Sequence[Steps]) -> Steps:
    """Run operations on the namespace, several at a time."""
    for first in range(0, len(operations), _CONCURRENT_CALLS):
        yield from run_in_parallel(sim, operations[first : first + _CONCURRENT_CALLS])


def list_paths(client: PanguClient, directory: str) -> Generator[Any, Any, list[str]]:
    """Return the absolute paths in ``directory``, which ends in a slash; none if it does not exist."""
    try:
        names = yield from client.list(directory)
    except PanguRejected as rejected:
        if rejected.code != "no-node":
            raise
        return []
    return [directory + name for name in names]


def delete_paths(sim: Simulation, client: PanguClient, paths: Iterable[str]) -> Steps:
    """Delete those of these files and empty directories that exist."""

    def delete(path: str) -> Steps:
        try:
            yield from client.delete(path)
        except PanguRejected as rejected:
            if rejected.code != "no-node":
                raise

    yield from run_in_batches(sim, [delete(path) for path in paths])
