"""The master answers only from state that is durable: a failover must not bring back a table that was reported gone."""

from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest

from feitian_sim.kernel import Simulation
from feitian_sim.kuafu import IncomingCall
from feitian_sim.services.odps import messages as m
from feitian_sim.services.odps.compiler import Compiler
from feitian_sim.services.odps.config import OdpsConfig
from feitian_sim.services.odps.statements import Statements


@pytest.mark.parametrize("text", ["DROP TABLE IF EXISTS gone", "DROP TABLE gone", "SELECT n FROM gone", "SHOW TABLES"])
def test_a_reply_waits_for_the_pending_writes(text: str):
    waiting: list[Any] = []
    replies: list[object] = []
    log = SimpleNamespace(get_all=lambda _: {}, write=lambda _, then=None: waiting.append(then), batch_writes=nullcontext)
    warehouse: Any = SimpleNamespace(log=log, find=lambda *_: None, list_tables=lambda _: ())
    parts: Any = SimpleNamespace(config=OdpsConfig(), compiler=Compiler(OdpsConfig(), {}))
    server: Any = SimpleNamespace(answer=lambda _, message, error: replies.append(message))
    request: Any = SimpleNamespace(message=m.RunStatement("token", "user", "default", text))
    Statements(Simulation(seed=1), warehouse, parts, parts).serve(IncomingCall(server, request))
    assert not replies
    for then in filter(None, waiting):
        then()
    assert len(replies) == 1
