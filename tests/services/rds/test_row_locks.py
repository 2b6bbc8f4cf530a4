"""The search for deadlocks: its result, and its cost."""

from dataclasses import dataclass
from random import Random
from unittest.mock import patch

import networkx as nx

from feitian_sim.kernel import noop
from feitian_sim.services.rds.engine.locks import Request, RowLocks


@dataclass(frozen=True)
class Transaction:
    number: int
    weight: int = 0


def test_the_queue_for_one_row_is_not_searched_for_each_arrival() -> None:
    locks = RowLocks()
    locks.take(Transaction(0), "hot", exclusive=True)
    with patch.object(locks, "list_blockers", wraps=locks.list_blockers) as blockers:
        for transaction in map(Transaction, range(1, 50)):
            locks.take(transaction, f"own-{transaction.number}", exclusive=True)
            locks.wait(Request(transaction, "hot", exclusive=True, granted=noop))
            assert locks.choose_victim(transaction) is None
    assert blockers.call_count < 50


def test_there_is_a_victim_exactly_if_the_waits_form_a_cycle() -> None:
    random = Random(1)
    locks = RowLocks()
    deadlocks = 0
    for _ in range(2000):
        transaction = Transaction(random.randrange(6))
        row = random.randrange(3)
        exclusive = random.random() < 0.5
        if random.random() < 0.1:
            locks.release(transaction)
        elif transaction.number not in locks._waiting and not locks.take(transaction, row, exclusive):
            locks.wait(Request(transaction, row, exclusive, noop))
            waits = nx.DiGraph(
                {request.holder: list(locks.list_blockers(request)) for request in locks._waiting.values()}
            )
            has_victim = locks.choose_victim(transaction) is not None
            assert has_victim != nx.is_directed_acyclic_graph(waits)
            if has_victim:
                deadlocks += 1
                locks.release(transaction)
    assert deadlocks > 20
