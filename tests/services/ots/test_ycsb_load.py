"""Loads of YCSB on tables of OTS: each kind of operation, and what clients get while workers die."""

from collections import Counter
from typing import Any

import pytest

from feitian_sim.checking.history import History
from feitian_sim.checking.linearizability import check_all
from feitian_sim.checking.models import Deterministic
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.services.ots.records import build_initial_cell, record_name

HEAD = """\
name: ycsb
duration: {duration}
sample_every: 1s
cluster:
  racks: 3
  machines_per_rack: 2
  machine: {{cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb}}
  clients: {{machines: 2}}
pangu: {{dataset: {{bytes: 32MiB, file_size: 4MiB}}}}
fuxi: {{}}
"""


def platform(body: str, duration: str = "6s") -> Platform:
    """A platform with a load."""
    return build(load_text(HEAD.format(duration=duration) + body))


@pytest.mark.slow
def test_each_kind_of_operation_in_its_proportion() -> None:
    """Records that are inserted can be read at once, and a scan gets records in order."""
    running = platform(
        "ots: {tables: [{name: usertable, partitions: 3}]}\n"
        "load: [{kind: ycsb, clients: 8, operationcount: 2000, recordcount: 300, requestdistribution: latest,\n"
        "  readproportion: 1, updateproportion: 1, insertproportion: 1, scanproportion: 1,\n"
        "  readmodifywriteproportion: 1, maxscanlength: 20}]\n"
    )
    got: dict[str, list[str]] = {}
    ops: dict[tuple[str, int], str] = {}
    running.sim.facts.subscribe("history.invoked", lambda _, fact: ops.update({(fact.client, fact.number): fact.op}))
    running.sim.facts.subscribe(
        "history.returned", lambda _, fact: got.setdefault(ops[fact.client, fact.number], []).append(fact.result)
    )
    ran = running.run()
    found = Counter(ran.facts.view_columns("ots.operation")["op"].tolist())
    assert sum(found.values()) == 2000
    assert {op: count for op, count in found.items() if abs(count - 400) > 80} == {}
    assert set(ran.facts.view_columns("ots.operation")["error"]) == {""}
    assert "none" not in got["get"]
    for rows in got["scan"]:
        names = [row.split()[0] for row in rows.split(",")]
        assert names == sorted(names)
        assert 1 <= len(names) <= 20


class Record(Deterministic):
    """A record of two fields."""

    reads = frozenset({"get"})

    def __init__(self, name: str) -> None:
        tag = build_initial_cell(name, 100).tag.hex()
        self._first = (f"field0:{tag}", f"field1:{tag}")

    def create_initial_state(self) -> tuple[str, ...]:
        return self._first

    def apply(self, state: Any, op: str, argument: Any) -> tuple[object, tuple[str, ...]]:
        if op == "get":
            return " ".join(state), state
        field = argument.partition(":")[0]
        return "", tuple(argument if item.startswith(field) else item for item in state)


@pytest.mark.slow
def test_records_are_linearizable_while_workers_die() -> None:
    """By what the clients really got: a worker's process is killed, then another machine crashes."""
    running = platform(
        "kuafu: {keepalive: 500ms}\n"
        "ots: {workers: 3, tables: [{name: usertable, partitions: 3}]}\n"
        "load: [{kind: ycsb, workload: a, clients: 6, think: 30ms, recordcount: 4, fieldcount: 2}]\n"
        "faults:\n"
        "  - {kind: process-kill, at: 5s, restart_after: 1s, target: {role: fuxi.worker, machine: r0/m1}}\n"
        "  - {kind: machine-crash, at: 8s, duration: 10s, target: {machine: r1/m0}}\n",
        "27s",
    )
    history, operations = History(), {}

    def invoked(now_ns: int, fact: Any) -> None:
        operation = history.invoke(fact.client, fact.key, fact.op, fact.argument, now_ns)
        operations[fact.client, fact.number] = operation

    def returned(now_ns: int, fact: Any) -> None:
        operation = operations[fact.client, fact.number]
        if fact.outcome == "ok":
            history.record_ok(operation, fact.result, now_ns)
        elif fact.outcome == "fail":
            history.fail(operation, now_ns)

    running.sim.facts.subscribe("history.invoked", invoked)
    running.sim.facts.subscribe("history.returned", returned)
    ran = running.run()
    assert ran.facts.view_columns("fuxi.partition_unloaded")["reason"].tolist().count("died") > 1
    verdicts = check_all(history, Record)
    assert sorted(verdict.name for verdict in verdicts) == sorted(record_name(number) for number in range(4))
    assert all(verdict.legal for verdict in verdicts)
    assert len(operations) > 1000


@pytest.mark.parametrize(
    ("tables", "load", "message"),
    [
        ("{name: orders}", "", "ots.tables has no table usertable whose key is one column of type string"),
        ("{name: usertable, records: 50}", "recordcount: 60, ", "leave recordcount out"),
        (
            "{name: usertable, records: 50}",
            "fieldcount: 3, ",
            "the records of table usertable have a fieldcount of 10, not 3",
        ),
    ],
)
def test_a_load_that_does_not_fit_its_table_is_rejected(tables: str, load: str, message: str) -> None:
    """With what would be right."""
    with pytest.raises(ScenarioError, match=message):
        platform(f"ots: {{tables: [{tables}]}}\nload: [{{kind: ycsb, {load}clients: 1}}]\n")


@pytest.mark.slow
@pytest.mark.parametrize("records", [0, 200])
def test_ordered_insertions_rise_behind_all_records_and_can_be_read(records: int) -> None:
    running = platform(
        f"ots: {{tables: [{{name: usertable, partitions: 3, records: {records}}}]}}\n"
        "load: [{kind: ycsb, clients: 1, operationcount: 100, recordcount: 200, requestdistribution: latest,\n"
        "  readproportion: 1, updateproportion: 0, insertproportion: 1, insertorder: ordered}]\n"
    )
    invoked: list[Any] = []
    results: list[str] = []
    running.sim.facts.subscribe("history.invoked", lambda _, fact: invoked.append(fact))
    running.sim.facts.subscribe("history.returned", lambda _, fact: results.append(fact.result))
    running.run()
    keys = [max(map(record_name, range(200))), *(fact.key for fact in invoked if fact.op == "put")]
    assert len(keys) > 30
    assert keys == sorted(set(keys))
    assert len(results) == 100
    assert "none" not in results
