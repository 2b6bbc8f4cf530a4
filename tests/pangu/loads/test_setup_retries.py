"""Set-up code that retries a creation copes with the file that a timed-out attempt has left."""

import pytest

from feitian_sim.fuxi.packages.pangu_source import format_package_path
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.retry import PanguError
from feitian_sim.scenario import build, load_text

CLUSTER = "name: setup\nduration: 30s\ncluster: {racks: 4, machines_per_rack: 2}\n"


def _succeeded(text: str, op: str) -> list[str]:
    """The paths of the successful operations of one kind."""
    platform = build(load_text(CLUSTER + text))
    platform.run()
    assert platform.facts is not None
    rows = platform.facts.view_columns("pangu.operation")
    return [path for path, kind, ok in zip(rows["path"], rows["op"], rows["ok"], strict=True) if ok and kind == op]


def test_a_package_is_uploaded_after_an_outage_of_the_chunkservers() -> None:
    text = """\
pangu: {client: {deadline: 2s}}
fuxi: {packages: {tool: {size: 1MiB, copies: 1}}}
faults: [{kind: process-kill, at: 1ms, restart_after: 12s, target: {role: pangu.chunkserver, mode: all}}]
"""
    assert _succeeded(text, "write") == [format_package_path("tool", 0)]


def test_an_append_load_starts_although_the_reply_to_a_creation_was_lost(monkeypatch: pytest.MonkeyPatch) -> None:
    create = PanguClient.create

    def without_reply(client: PanguClient, path: str):
        yield from create(client, path)
        raise PanguError("timeout")

    monkeypatch.setattr(PanguClient, "create", without_reply)
    text = "pangu: {}\nload: [{kind: append, name: log, files: 1, record_size: 1KiB, clients: 1, think: 5s}]"
    assert set(_succeeded(text, "append")) == {"/log/log-0"}
