"""Sessions under requests that are served late, and after the death of their client."""

import pytest

from feitian_sim.checking.invariant import InvariantViolated
from feitian_sim.kernel import noop
from feitian_sim.nuwa.messages import Open
from feitian_sim.nuwa.session_expiry import SessionExpiry
from feitian_sim.scenario import build, load_text
from tests.support.held_calls import HeldCalls
from tests.support.nuwa.nuwa_harness import Harness

KILLED_CLIENT = """
name: killed-client
duration: 5s
cluster: {racks: 3, machines_per_rack: 1}
nuwa: {servers: 3}
zhongkui: {session: 1s}
faults: [{kind: process-kill, at: 500ms, target: {leader: zhongkui.authority}}]
check: {invariants: [NW9L], converge: 2s, liveness: {after: 1s, core: [r0/m0, r1/m0, r2/m0]}}
"""


def test_a_late_request_to_open_a_session_loses_no_notice(monkeypatch: pytest.MonkeyPatch):
    held = HeldCalls(monkeypatch)
    harness, fired = Harness(servers=1, session="60s"), []
    held.hold(Open)
    client = harness.cell.client(harness.sim.owner("c"), harness.datacenter.machine("r0/m2"), "c")
    client.open(noop)
    harness.run(10)
    for path in ("/a", "/b"):
        harness.do(client.read, "stat", path, watch=lambda notice: fired.append(notice.path))
    harness.do(client.create, "/a", b"")
    held.deliver()
    harness.run(1)
    harness.do(client.create, "/b", b"")
    assert fired == ["/a", "/b"]


def test_the_session_of_a_killed_process_must_end(monkeypatch: pytest.MonkeyPatch):
    build(load_text(KILLED_CLIENT)).run()
    monkeypatch.setattr(SessionExpiry, "find_next_due_ns", lambda _: None)
    with pytest.raises(InvariantViolated, match="is still open"):
        build(load_text(KILLED_CLIENT)).run()
