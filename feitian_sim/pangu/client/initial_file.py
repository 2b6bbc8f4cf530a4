"""Writes a file that a system needs before it can serve, however long Pangu is unavailable."""

from feitian_sim.kernel import SECOND, Simulation, Steps
from feitian_sim.pangu.client.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.runtime.retry import retry_setup


def write_initial_file(sim: Simulation, pangu: PanguClient, path: str, size_bytes: int, retry_ns: int = SECOND) -> Steps:
    """Write a file, retrying every ``retry_ns`` until Pangu accepts it."""

    def attempt() -> Steps:
        try:
            return (yield from pangu.write_file(path, size_bytes))
        except PanguRejected as error:
            if error.code == "exists":
                # An earlier attempt has left a part of the file.
                yield from pangu.delete(path)
            raise

    return (yield from retry_setup(sim, attempt, PanguError, interval_ns=retry_ns))
