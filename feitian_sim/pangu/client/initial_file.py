"""Writes a file that a system needs before it can serve, however long Pangu is unavailable."""

from __future__ import annotations

from contextlib import suppress

from feitian_sim.kernel import SECOND, Simulation, Steps
from feitian_sim.pangu.client.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError, PanguRejected


def write_initial_file(sim: Simulation, pangu: PanguClient, path: str, size_bytes: int, retry_ns: int = SECOND) -> Steps:
    """Write a file, retrying every ``retry_ns`` until Pangu accepts it."""
    while True:
        try:
            return (yield from pangu.write_file(path, size_bytes))
        except PanguError as error:
            if isinstance(error, PanguRejected) and error.code == "exists":
                # An earlier attempt has left a part of the file.
                with suppress(PanguError):
                    yield from pangu.delete(path)
            yield sim.timeout(retry_ns)
