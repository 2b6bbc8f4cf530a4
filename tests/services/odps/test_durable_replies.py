"""The master answers only from state that is durable: a failover must not bring back a table that was reported gone."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.services.odps import messages as m
from feitian_sim.services.odps.compiler import Compiler
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.statements import Statements


@pytest.mark.parametrize("text", ["DROP TABLE IF EXISTS gone", "DROP TABLE gone", "SELECT n FROM gone", "SHOW TABLES"])
def test_a_reply_waits_for_the_pending_writes(text: str):
    waiting: list[Any] = []
    replies: list[object] = []
    log = SimpleNamespace(all=lambda _: {}, write=lambda _, then: waiting.append(then))
    warehouse: Any = SimpleNamespace(log=log, find=lambda *_: None, tables=lambda _: ())
    parts: Any = SimpleNamespace(config=OdpsConfig(), compiler=Compiler({}))
    call: Any = SimpleNamespace(message=m.RunStatement("token", "user", "default", text), reply=replies.append)
    Statements(Simulation(seed=1), warehouse, parts, parts).run(call)
    assert not replies
    waiting.pop()()
    assert len(replies) == 1
