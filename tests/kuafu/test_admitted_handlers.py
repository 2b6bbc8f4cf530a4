"""Admission control in front of RPC handlers, together with at-most-once execution."""

from feitian_sim.kernel import SECOND
from feitian_sim.kuafu.call import Once
from feitian_sim.runtime.admission import HandlerAdmissionConfig, make_admission
from tests.support.kuafu.harness import NEED, Echo, Harness


def test_the_retry_of_a_rejected_at_most_once_call_is_executed_once():
    harness, executed = Harness(), []
    server, caller = harness.process("r0/m0", 7000), harness.process("r1/m0", 7001)

    def serve(call) -> None:
        executed.append(call.message.number)
        harness.sim.call_later(3 * SECOND, call.reply, call.message)

    gate = make_admission(server, HandlerAdmissionConfig(threads=1, max_queue=0), lambda call: call.fail("overloaded"))
    server.serve(Echo, gate(serve), NEED, once=True)
    harness.call(caller, server.address, Echo(1))
    # At 2 s the thread is busy, at 4 s it is free, at 6 s the call is running, and at 8 s it has ended.
    for attempt in range(4):
        harness.run(2)
        once = Once("caller", 2, 2, attempt > 0, server.incarnation)
        caller.call(server.address, Echo(2), 10 * SECOND, harness.ended, harness.ended, once=once)
    harness.run(5)
    assert executed == [1, 2]
    assert harness.results == ["remote", Echo(1), Echo(2), Echo(2), Echo(2)]
