"""A client of a service that nobody answers: how long it waits, and when it asks again."""

from collections.abc import Callable
from itertools import pairwise
from typing import Any

import pytest

from feitian_sim.fuxi.config.services import ServiceClientConfig
from feitian_sim.fuxi.service.client import ServiceClient
from feitian_sim.fuxi.service.table import Partition, Table
from feitian_sim.kernel import MILLISECOND, SECOND, Simulation
from feitian_sim.kuafu import CallError
from feitian_sim.kuafu.method_stats import ServiceCounters
from feitian_sim.nuwa.results import Answer

TABLE = Table(1, 1, 1, 1, (Partition(1, b"", b"", worker=1, machine="r0/m0", token=1),))


class Harness:
    """A client, and when it called and read; it is its own endpoint, where calls end at their deadlines, and its Nuwa."""

    identity = "asker"

    def __init__(self, config: dict[str, Any], table: Table | None = TABLE) -> None:
        self.sim = Simulation(seed=1)
        self.owner = self.sim.owner("asker")
        self.table = table
        self.calls: list[int] = []
        self.reads: list[int] = []
        self.ended: list[tuple[int, bool, int]] = []
        of: Any = self
        self.client = ServiceClient(of, lambda _: of, "kv", ServiceClientConfig.model_validate(config))

    @property
    def now_ns(self) -> int:
        return self.sim.now

    def call(self, address: str, _: object, deadline_ns: int, __: object, failed: Callable[..., object]) -> None:
        self.calls.append(self.sim.now // MILLISECOND)
        self.owner.call_later(deadline_ns, failed, CallError("deadline", address))

    def get_counters(self, _: str) -> ServiceCounters:
        return ServiceCounters()

    def open(self, then: Callable[[], object]) -> None:
        then()

    def read(self, _: str, __: str, got: Callable[[Answer], object]) -> None:
        self.reads.append(self.sim.now // MILLISECOND)
        got(Answer(1, self.table.encode()) if self.table is not None else Answer(1, error="no-node"))

    def query(self, within_s: int) -> None:
        done = lambda answered, tries: self.ended.append(  # noqa: E731
            (self.sim.now // MILLISECOND, answered is not None, tries)
        )
        self.client.query(b"5", done, until_ns=self.sim.now + within_s * SECOND)
        self.sim.run_until(60 * SECOND)


@pytest.mark.parametrize(
    ("config", "gaps"),
    [
        ({}, [2040, 2080, 2160, 2320, 2640, 3000, 3000, 3000]),
        ({"attempt_timeout": "500ms", "backoff": "300ms", "backoff_max": "700ms"}, [800, 1100, *[1200] * 15]),
    ],
)
def test_pauses_between_tries_double_up_to_the_longest(config: dict[str, str], gaps: list[int]) -> None:
    """What is waited between two tries is the deadline of one and the pause after it."""
    harness = Harness(config)
    harness.query(21)
    assert [after - before for before, after in pairwise(harness.calls)] == gaps
    ((ended_ms, ok, tries),) = harness.ended
    assert not ok
    assert tries == len(gaps) + 1
    assert ended_ms <= 21_000


def test_a_table_that_is_not_there_is_read_again_after_the_longest_pause() -> None:
    """The request fails at its deadline, not at the next read."""
    harness = Harness({"backoff_max": "1500ms"}, None)
    harness.query(4)
    assert harness.reads[:4] == [0, 1500, 3000, 4500]
    assert harness.ended == [(4000, False, 0)]
    assert not harness.calls


def test_a_client_that_may_not_retry_still_reloads_the_table() -> None:
    harness = Harness({"attempts": 1})
    harness.query(21)
    assert (harness.calls, harness.reads, harness.ended) == ([0], [0, 2000], [(2000, False, 1)])


def test_an_open_circuit_stops_the_attempts() -> None:
    """Two attempts of 2 s fail, with pauses of 40 and 80 ms; the third is not sent, and the outcome is unknown."""
    harness = Harness({"circuit_breaker": {"window": 2}})
    harness.query(21)
    assert (harness.calls, harness.ended) == ([0, 2040], [(4121, False, 2)])


@pytest.mark.parametrize(
    ("first", "write", "is_definite"), [("reset", True, False), ("refused", True, True), ("reset", False, True)]
)
def test_a_denial_is_reported_only_if_no_write_may_have_run(
    first: str, write: bool, is_definite: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    harness = Harness({})
    kinds: list[Any] = [first, "denied"]
    ended: list[tuple[bool, int]] = []

    def fail(address: str, _: object, __: int, ___: object, failed: Callable[..., object]) -> None:
        harness.owner.call_later(0, failed, CallError(kinds.pop(0), address))

    monkeypatch.setattr(harness, "call", fail)
    harness.client.query(
        b"5", lambda answer, tries: ended.append((answer is not None, tries)), write=write, until_ns=SECOND
    )
    harness.sim.run_until(SECOND)
    assert ended == [(is_definite, 2)]


@pytest.mark.parametrize(("first", "is_retry"), [("deadline", True), ("refused", False)])
def test_a_write_says_whether_an_earlier_try_may_still_arrive(
    first: Any, is_retry: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    harness = Harness({"attempts": 2})
    sent: list[Any] = []

    def fail(address: str, message: object, _: int, __: object, failed: Callable[..., object]) -> None:
        sent.append(message)
        harness.owner.call_later(0, failed, CallError(first, address))

    monkeypatch.setattr(harness, "call", fail)
    harness.client.query(b"5", lambda *_: None, write=True, until_ns=SECOND)
    harness.sim.run_until(SECOND)
    assert [message.is_retry for message in sent] == [False, is_retry]
