"""Pauses a chunk server of a cell."""

from tests.support.pangu.cell_harness import CellHarness


def pause_server(harness: CellHarness, server: int) -> None:
    name = f"pangu.chunkserver@{harness.machine(server).name}"
    next(daemon for daemon in harness.cell.daemons if daemon.name == name).pause()
