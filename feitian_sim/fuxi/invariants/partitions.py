"""Invariants of service partitions: one owner at a time, full key space coverage, no lost writes.

Ownership is derived from the workers, not from their master. A worker owns a partition from loading it until it reports
that it has dropped it, or until its lease has expired by its own clock: a paused process reports nothing.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.fuxi.loads import facts as loads_facts
    from feitian_sim.fuxi.service import facts as service_facts

_SERVICES = ("fuxi-service",)
#: Keys are hexadecimal. An empty ``high`` is the end of the key space; this value sorts after all keys.
_END = "~"


@dataclass(frozen=True, slots=True)
class _Owned:
    """A partition that a worker has loaded."""

    partition: int
    low: str
    high: str
    worker: int
    machine: str
    token: int


class OneOwner(Invariant):
    """FX7: at most one worker has a partition loaded at a time, and only that worker serves it."""

    id = "FX7"
    name = "fuxi.one-partition-owner"
    needs = _SERVICES
    claim = "at most one worker has a partition loaded at any time, and only this worker answers requests to it"

    def __init__(self) -> None:
        super().__init__()
        self._owned: dict[str, dict[tuple[int, int], _Owned]] = {}
        #: By service and worker: the end of its lease by its own clock.
        self._until: dict[tuple[str, int], int] = {}

    @on("fuxi.service_lease")
    def _on_service_lease(self, now_ns: int, fact: service_facts.ServiceLease) -> None:
        self._until[fact.app, fact.worker] = fact.until_ns

    @on("fuxi.partition_loaded")
    def _on_partition_loaded(self, now_ns: int, fact: service_facts.PartitionLoaded) -> None:
        self.evaluated += 1
        owned = self._owned.setdefault(fact.app, {})
        until_ns = self._until.get((fact.app, fact.worker), 0)
        if now_ns >= until_ns:
            self.violate(
                now_ns, f"worker {fact.worker} loaded partition {fact.partition}, its lease ended at {until_ns} ns"
            )
        high = fact.high or _END
        for other in owned.values():
            apart = other.high <= fact.low or high <= other.low
            if not apart and now_ns < self._until.get((fact.app, other.worker), 0):
                text = f"worker {fact.worker} on {fact.machine} loaded partition {fact.partition}, whose keys"
                self.violate(
                    now_ns, f"{text} worker {other.worker} on {other.machine} has as partition {other.partition}"
                )
        owned[fact.partition, fact.token] = _Owned(fact.partition, fact.low, high, fact.worker, fact.machine, fact.token)

    @on("fuxi.partition_unloaded")
    def _on_partition_unloaded(self, now_ns: int, fact: service_facts.PartitionUnloaded) -> None:
        self._owned.get(fact.app, {}).pop((fact.partition, fact.token), None)

    @on("fuxi.request_served")
    def _on_request_served(self, now_ns: int, fact: service_facts.RequestServed) -> None:
        self.evaluated += 1
        owned = self._owned.get(fact.app, {}).get((fact.partition, fact.token))
        if owned is None or owned.worker != fact.worker:
            self.violate(now_ns, f"worker {fact.worker} answered for partition {fact.partition}, which it has not loaded")
        elif now_ns >= self._until.get((fact.app, fact.worker), 0):
            self.violate(
                now_ns, f"worker {fact.worker} answered for partition {fact.partition} after its lease had expired"
            )


class KeySpaceIsCovered(Invariant):
    """FX7k: the partition table covers every key exactly once, across splits and moves."""

    id = "FX7k"
    name = "fuxi.key-space-covered"
    needs = _SERVICES
    claim = "the partition table has every key exactly once, one master writes it, and each token is given once"

    def __init__(self) -> None:
        super().__init__()
        self._written: dict[str, tuple[int, int]] = {}
        self._given: dict[tuple[str, int], tuple[int, int]] = {}

    @on("fuxi.table_written")
    def _on_table_written(self, now_ns: int, fact: service_facts.TableWritten) -> None:
        self.evaluated += 1
        what = f"table {fact.number} of {fact.app} by master {fact.attempt}"
        before = self._written.get(fact.app, (0, -1))
        if (fact.attempt, fact.number) <= before or fact.number <= before[1]:
            self.violate(now_ns, f"{what} comes after number {before[1]} by master {before[0]}")
        self._written[fact.app] = (fact.attempt, fact.number)
        at = ""
        for row in fact.rows.split(","):
            number, span, worker, token = row.split(":")
            low, high = span.split("-")
            if low != at or (high or _END) <= low:
                self.violate(now_ns, f"{what}: partition {number} has keys {low} to {high}, the one before ends at {at}")
            at = high or _END
            if worker != "0":
                given = self._given.setdefault((fact.app, int(token)), (int(number), int(worker)))
                if given != (int(number), int(worker)):
                    self.violate(
                        now_ns, f"{what}: token {token} is for partition {number} and worker {worker}, was for {given}"
                    )
        if at != _END:
            self.violate(now_ns, f"{what} ends at key {at}")


class WritesAreRead(Invariant):
    """FX7w: acknowledged writes survive a change of owner, for partitions that have no custom program."""

    id = "FX7w"
    name = "fuxi.no-lost-partition-writes"
    needs = _SERVICES
    claim = (
        "a partition's new owner and every later request find each acknowledged write, and clients see only durable ones"
    )

    def __init__(self) -> None:
        super().__init__()
        #: By service and key: how many writes were acknowledged.
        self._writes: dict[str, dict[str, int]] = {}
        #: By service and key: the most writes that any owner has found in its log, and each answer with its time.
        self._recovered: dict[tuple[str, str], int] = {}
        self._answers: dict[tuple[str, str], list[tuple[int, int]]] = {}

    @on("fuxi.key_answered")
    def _on_key_answered(self, now_ns: int, fact: loads_facts.KeyAnswered) -> None:
        self.evaluated += 1
        answers = self._answers.setdefault((fact.app, fact.key), [(-1, 0)])
        known = next(count for at_ns, count in reversed(answers) if at_ns < fact.start_ns)
        durable = max(self._writes.get(fact.app, {}).get(fact.key, 0), self._recovered.get((fact.app, fact.key), 0))
        if not known + fact.write <= fact.count <= durable:
            text = f"a {'write' if fact.write else 'read'} of key {fact.key} of {fact.app} returned {fact.count} writes"
            self.violate(now_ns, f"{text}; clients knew of {known} before it started, and {durable} are durable")
        if fact.count > answers[-1][1]:
            answers.append((now_ns, fact.count))

    @on("fuxi.key_written")
    def _on_key_written(self, now_ns: int, fact: service_facts.KeyWritten) -> None:
        self.evaluated += 1
        writes = self._writes.setdefault(fact.app, {})
        before = writes.get(fact.key, 0)
        if fact.count <= before:
            text = (
                f"partition {fact.partition} acknowledged write {fact.count} to key {fact.key} under token {fact.token}"
            )
            self.violate(now_ns, f"{text}, after write {before}")
        writes[fact.key] = fact.count

    @on("fuxi.keys_read")
    def _on_keys_read(self, now_ns: int, fact: service_facts.KeysRead) -> None:
        self.evaluated += 1
        counts = dict(entry.split(":") for entry in fact.counts.split(",") if entry)
        for key, found in counts.items():
            self._recovered[fact.app, key] = max(int(found), self._recovered.get((fact.app, key), 0))
        for key, count in self._writes.get(fact.app, {}).items():
            if fact.low <= key < (fact.high or _END) and int(counts.get(key, 0)) < count:
                text = f"partition {fact.partition} was loaded under token {fact.token} with {counts.get(key, 0)} writes"
                self.violate(now_ns, f"{text} to key {key}, of which {count} were acknowledged")
