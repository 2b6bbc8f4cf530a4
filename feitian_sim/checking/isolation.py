"""Isolation anomalies in histories of list-append transactions, found as cycles in the dependency graph.

The method is that of Elle (Kingsbury and Alvaro, VLDB 2020). Every value is appended once, so a list that was read shows
the order of all earlier versions of its key. The anomalies are named as in Adya, "Weak Consistency" (MIT, 1999):

========= ====================================================================================
G0        a cycle of write dependencies (ww)
G1a, G1b  a read of an aborted write, or of a write that was not its transaction's last
G1c       a cycle of write and read dependencies (ww, wr)
G-single  a cycle with exactly one anti-dependency (rw), such as a lost update or read skew
G2-item   a cycle with several anti-dependencies, such as write skew
========= ====================================================================================

A cycle that needs the order in real time (rt) violates only strict serializability, and has the suffix ``-realtime``.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import NamedTuple

lazy import networkx as nx

from feitian_sim.checking.history import Outcome

#: An edge of the dependency graph: from, to, its kind, and the key that causes it.
_Edge = tuple[str, str, str, str]
#: For each key and value: the transaction that appended it.
_Writers = dict[tuple[str, str], "Transaction"]


class Step(NamedTuple):
    """An append of ``value`` to the list of ``key`` if it is a string; otherwise a read that returned this list."""

    key: str
    value: str | tuple[str, ...]


class Transaction(NamedTuple):
    """A transaction with a unique name. Its reads and ``end_ns`` count only if its outcome is ``ok``."""

    name: str
    outcome: Outcome
    steps: tuple[Step, ...]
    start_ns: int = 0
    end_ns: int = 0

    def list_appends(self, key: str, before: int | None = None) -> tuple[str, ...]:
        """Return the values that it appends to ``key``, in all steps or in the first ``before`` steps."""
        return tuple([step.value for step in self.steps[:before] if step.key == key and isinstance(step.value, str)])


class Anomaly(NamedTuple):
    """An anomaly's name, such as ``G1a``, and the transactions that show it."""

    name: str
    text: str


def find_anomaly(history: Sequence[Transaction]) -> Anomaly | None:
    """Return the most basic anomaly of a history, or None if its reads and appends are strictly serializable.

    Besides the names above: ``garbage`` (a value that was never appended), ``duplicate``, ``internal`` (a transaction
    misreads its own appends) and ``incompatible-order`` (of two lists of one key, neither is a prefix of the other).
    """
    writers: _Writers = {
        (key, value): transaction for transaction in history for key, value in transaction.steps if isinstance(value, str)
    }
    orders: dict[str, tuple[str, ...]] = {}
    # The reader, the key, and the list without the reader's own appends.
    reads: list[tuple[str, str, tuple[str, ...]]] = []
    for reader in history:
        for place, (key, values) in enumerate(reader.steps if reader.outcome == "ok" else ()):
            if isinstance(values, str):
                continue
            shorter, orders[key] = sorted((orders.get(key, ()), values), key=len)
            if anomaly := next(_read_anomalies(reader, place, values, writers), None):
                return Anomaly(anomaly.name, f"{reader.name} read {list(values)} from {key}: {anomaly.text}")
            if orders[key][: len(shorter)] != shorter:
                return Anomaly("incompatible-order", f"{key} was read as {list(shorter)} and as {list(orders[key])}")
            reads.append((reader.name, key, values[: len(values) - len(reader.list_appends(key, place))]))
    edges = [edge for edge in _find_dependencies(writers, orders, reads) if edge[0] != edge[1]]
    return _find_cycle(edges, "") or _find_cycle([*edges, *_find_real_time_edges(history)], "-realtime")


def _read_anomalies(reader: Transaction, place: int, values: tuple[str, ...], writers: _Writers) -> Iterator[Anomaly]:
    """Yield the anomalies that one read shows by itself."""
    key = reader.steps[place].key
    for value in values:
        if (key, value) not in writers:
            yield Anomaly("garbage", f"no transaction appended {value}")
        elif writers[key, value].outcome == "fail":
            yield Anomaly("G1a", f"{writers[key, value].name}, which appended {value}, was aborted")
    if len(set(values)) < len(values):
        yield Anomaly("duplicate", "a value was appended twice")
    own = reader.list_appends(key, place)
    others = tuple([value for value in values if writers[key, value] is not reader])
    if values != others + own:
        yield Anomaly("internal", f"the list must end with its own appends so far, {list(own)}")
    if others and (writer := writers[key, others[-1]]).list_appends(key)[-1] != others[-1]:
        yield Anomaly("G1b", f"{others[-1]} is not the last append of {writer.name}")


def _find_dependencies(
    writers: _Writers, orders: dict[str, tuple[str, ...]], reads: Sequence[tuple[str, str, tuple[str, ...]]]
) -> Iterator[_Edge]:
    """Yield the edges of Adya's direct serialization graph."""
    # A transaction of unknown outcome has committed if one of its appends was read.
    was_read = {writers[key, value].name for key, order in orders.items() for value in order}
    # A committed append that was never read comes after all that were read.
    unread: dict[str, list[str]] = {}
    for (key, value), writer in writers.items():
        if (writer.outcome == "ok" or writer.name in was_read) and value not in orders.get(key, ()):
            unread.setdefault(key, []).append(writer.name)

    def list_next_writers(key: str, length: int) -> list[str]:
        return [writers[key, orders[key][length]].name] if length < len(orders[key]) else unread.get(key, [])

    for key, order in orders.items():
        for length, value in enumerate(order, 1):
            yield from ((writers[key, value].name, later, "ww", key) for later in list_next_writers(key, length))
    for reader, key, values in reads:
        if values:
            yield writers[key, values[-1]].name, reader, "wr", key
        yield from ((reader, later, "rw", key) for later in list_next_writers(key, len(values)))


def _find_real_time_edges(history: Sequence[Transaction]) -> Iterator[_Edge]:
    """Yield a path from each commit to all transactions that start later, through a chain of instants."""
    for transaction in history:
        yield f"{transaction.start_ns} ns", transaction.name, "rt", ""
        if transaction.outcome == "ok":
            yield transaction.name, f"{transaction.end_ns + 1} ns", "rt", ""
    instants = sorted({time_ns for transaction in history for time_ns in (transaction.start_ns, transaction.end_ns + 1)})
    yield from ((f"{before} ns", f"{after} ns", "rt", "") for before, after in pairwise(instants))


def _find_cycle(edges: Sequence[_Edge], suffix: str) -> Anomaly | None:
    """Return a cycle of the most basic class, or None."""
    whole = _build_graph(edges, "rt ww wr rw")
    if nx.is_directed_acyclic_graph(whole):
        return None
    component = {node: number for number, nodes in enumerate(nx.strongly_connected_components(whole)) for node in nodes}
    edges = [edge for edge in edges if component[edge[0]] == component[edge[1]]]
    for name, closing, kinds in (
        ("G0", "ww", "rt ww"),
        ("G1c", "wr", "rt ww wr"),
        ("G-single", "rw", "rt ww wr"),
        ("G2-item", "rw", "rt ww wr rw"),
    ):
        graph = _build_graph(edges, kinds)
        for source, target, kind, key in edges:
            if kind == closing and nx.has_path(graph, target, source):
                path = pairwise(nx.shortest_path(graph, target, source))
                steps = [(f"{kind} {key}", target), *((graph[node][other]["label"], other) for node, other in path)]
                shown = [f" -{label}-> {node}" for label, node in steps if not node.endswith(" ns")]
                return Anomaly(name + suffix, source + "".join(shown))
    raise AssertionError("real time alone has no cycle")


def _build_graph(edges: Sequence[_Edge], kinds: str) -> nx.DiGraph[str]:
    """Return the graph of the edges of these space-separated kinds, with the nodes of all edges."""
    graph: nx.DiGraph[str] = nx.DiGraph()
    for source, target, kind, key in edges:
        graph.add_nodes_from((source, target))
        if kind in kinds.split() and not graph.has_edge(source, target):
            graph.add_edge(source, target, label=f"{kind} {key}".strip())
    return graph
