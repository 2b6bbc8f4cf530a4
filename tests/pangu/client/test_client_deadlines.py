"""The client policy in Pangu's client: deadlines, attempts and the circuit breaker."""

import pytest

from feitian_sim.kernel import MILLISECOND
from feitian_sim.kuafu.client_policy import FAIL_FAST_NS
from feitian_sim.pangu.client.retry import PanguError
from tests.support.pangu.cell_harness import MIB, CellHarness
from tests.support.pangu.paused_servers import pause_server


def failing(harness, steps):
    """Return how many milliseconds an operation took to fail, and its error."""
    started_ns = harness.sim.now
    with pytest.raises(PanguError) as error:
        yield from steps
    return (harness.sim.now - started_ns) / MILLISECOND, str(error.value)


def with_file(**client):
    harness = CellHarness(client=client)
    user = harness.client("r4/m1")
    harness.do(user.write_file("/f", 64 * MIB))
    harness.do(user.read_file("/f", 0, 1))
    return harness, user


def test_the_callers_deadline_ends_a_transfer_that_is_still_streaming():
    harness, user = with_file()
    for operation in (lambda **k: user.read_file("/f", **k), lambda **k: user.write_file("/g", 64 * MIB, **k)):
        ((took_ms, _),) = harness.do(failing(harness, operation(until_ns=harness.sim.now + 200 * MILLISECOND)))
        assert took_ms == 200


@pytest.mark.parametrize(
    ("keys", "expected_ms"), [({"attempts": 2}, 4000), ({"retry_budget": 0, "retry_reserve": 1}, 4000)]
)
def test_going_to_another_replica_is_an_attempt(keys, expected_ms):
    harness, user = with_file(attempt_timeout="2s", **keys)
    for server in harness.holders(harness.chunks("/f")[0]):
        pause_server(harness, server)
    assert harness.do(failing(harness, user.read_file("/f", 0, 1)))[0][0] == expected_ms


def test_an_open_circuit_fails_operations_at_once_until_a_probe_succeeds():
    harness, user = with_file(circuit_breaker={"window": 1, "open_for": "1m"})
    harness.do(failing(harness, user.read_file("/f", until_ns=harness.sim.now + 200 * MILLISECOND)))
    assert harness.do(failing(harness, user.read_file("/f", 0, 1))) == [
        (FAIL_FAST_NS / MILLISECOND, "the circuit breaker is open")
    ]
    harness.settle(2)
    assert harness.do(user.read_file("/f", 0, 1)) == harness.do(user.read_file("/f", 0, 1)) == [1]


@pytest.mark.parametrize("attempts", [1, 2, 3])
@pytest.mark.parametrize("has_blocks", [False, True])
def test_going_to_another_replica_after_a_rejection_is_an_attempt(attempts, has_blocks):
    """Four reads at once meet three servers with one thread each, in the same order: each attempt serves one more."""
    harness = CellHarness(client={"attempts": attempts}, admission={"threads": 1, "max_queue": 0})
    user = harness.client("r4/m1")
    if has_blocks:
        (file,) = harness.do(user.create_blocks("/f", MIB))
        harness.do(file.write(0, 4096, [b"value"]))
        harness.do(file.flush())
    else:
        harness.do(user.write_file("/f", MIB))

    def read():
        try:
            yield from file.read(0, 4096) if has_blocks else user.read_file("/f", 0, MIB)
        except PanguError:
            return False
        return True

    user._reading._path.rank = sorted
    harness.do(read())
    counters = user._counters
    before = counters.retries
    assert sum(harness.do(*(read() for _ in range(4)))) == attempts
    assert (counters.retries - before, counters.shed) == {1: (0, 3), 2: (3, 5), 3: (5, 6)}[attempts]
