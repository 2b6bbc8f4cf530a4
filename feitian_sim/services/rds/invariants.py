"""Invariants of RDS: durability of commits, a single primary, and consistent reads in the bank load."""

import json
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple, cast

from feitian_sim.checking import protocols
from feitian_sim.checking.config import CheckConfig
from feitian_sim.checking.context import InvariantContext
from feitian_sim.checking.history import UNKNOWN, History, Outcome
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.checking.isolation import Step, Transaction, find_anomaly
from feitian_sim.checking.linearizability import check_all
from feitian_sim.checking.liveness import AnsweredAgain, Recoverable
from feitian_sim.checking.models import Deterministic
from feitian_sim.checking.pinned_members import PinnedMembers

if TYPE_CHECKING:
    from feitian_sim.services.rds import facts
    from feitian_sim.workloads import facts as load_facts

_REJECTED = "refused"
#: MySQL's error code ER_DUP_ENTRY.
_DUPLICATE_KEY = "1062"


class Bank(Deterministic):
    """Sequential model of a bank, whose state is the balances of all accounts.

    The operations and their results are:

    - open(balances): None.
    - transfer((from, to, amount)): None, or ``refused`` if the balance is too low.
    - read: the tuple of balances.
    """

    reads = frozenset({"read"})

    def create_initial_state(self) -> tuple[int, ...]:
        """Return the initial state, which has no accounts."""
        return ()

    def apply(self, state: tuple[int, ...], op: str, argument: Any) -> tuple[object, tuple[int, ...]]:
        """Apply an operation and return its result and the new state."""
        match op:
            case "open":
                return None, argument
            case "read":
                return state, state
            case "transfer":
                source, target, amount = argument
                if not state or state[source] < amount:
                    return _REJECTED, state
                balances = list(state)
                balances[source] -= amount
                balances[target] += amount
                return None, tuple(balances)
        raise ValueError(f"a bank has no operation {op}")

    def observes(self, op: str, result: object) -> bool:
        """Return whether the operation leaves the state unchanged, as reads and rejected transfers do."""
        return op in self.reads or result == _REJECTED


class Rows(Deterministic):
    """Sequential model of a table, whose state is its sorted (key, value) pairs. An operation is a whole transaction."""

    def create_initial_state(self) -> tuple[tuple[int, str], ...]:
        """Return the empty table."""
        return ()

    def apply(self, state: Any, op: str, argument: Any) -> tuple[object, Any]:
        """Apply the steps of a transaction, and return their results and the new state."""
        rows, results = dict(state), []
        for statement, key, value in argument:
            result = rows.get(key)
            if statement == "scan":
                result = " ".join([f"{found}:{rows[found]}" for found in sorted(rows) if found >= key][:value])
            elif statement == "delete":
                rows.pop(key, None)
            elif statement == "insert" and key in rows:
                result = _DUPLICATE_KEY
            elif statement == "insert" or (statement == "update" and key in rows):
                result = rows[key] = value
            results.append(result)
        return tuple(results), tuple(sorted(rows.items()))


class _Seen(NamedTuple):
    """A client's bank operation, which observed the state at some time between ``from_ns`` and ``to_ns``."""

    from_ns: int
    #: None: its outcome is unknown.
    to_ns: int | None
    client: str
    database: str
    op: str
    argument: Any
    result: Any


class _AllowsDataLoss(Invariant):
    """Base of the invariants that do not hold after a promotion that the configuration allows to lose commits.

    ``allow_data_loss`` promotes a member that was not in sync. With ``acknowledge: received``, a standby that restarts
    loses the records that it had acknowledged from memory. So does a superseded boot, whose disk is fenced.
    """

    def __init__(self) -> None:
        super().__init__()
        self._may_lose: dict[str, None] = {}
        # By database: the winners of the elections since it last got a primary.
        self._elected: dict[str, list[str]] = {}
        #: The databases that have had such a promotion.
        self._lossy: dict[str, None] = {}
        # By member: the last record that it has acknowledged from memory, and the last such record that a restart lost.
        self._unflushed: dict[str, int] = {}
        self._forgotten: dict[str, int] = {}
        # By member: the latest boot that has recovered.
        self._boots: dict[str, int] = {}

    @on("rds.unflushed_acknowledged")
    def _on_unflushed_acknowledged(self, now_ns: int, fact: facts.UnflushedAcknowledged) -> None:
        if fact.boot < self._boots.get(fact.member, 0):
            self._forget(fact.member, fact.lsn)
        else:
            self._unflushed[fact.member] = fact.lsn

    @on("rds.member_recovered")
    def _on_member_recovered(self, now_ns: int, fact: facts.MemberRecovered) -> None:
        self._boots[fact.member] = max(fact.boot, self._boots.get(fact.member, 0))
        if (lsn := self._unflushed.pop(fact.member, 0)) > fact.lsn:
            self._forget(fact.member, lsn)

    def _forget(self, member: str, lsn: int) -> None:
        self._forgotten[member] = max(lsn, self._forgotten.get(member, 0))

    @on("rds.data_loss_allowed")
    def _on_data_loss_allowed(self, now_ns: int, fact: facts.DataLossAllowed) -> None:
        self._may_lose[fact.database] = None

    @on("rds.primary_elected")
    def _on_primary_elected(self, now_ns: int, fact: facts.PrimaryElected) -> None:
        self._elected.setdefault(fact.database, []).append(fact.member)

    @on("rds.primary_ready")
    def _on_primary_ready(self, now_ns: int, fact: facts.PrimaryReady) -> None:
        if self._may_have_lost(fact):
            self._lossy[fact.database] = None

    def _may_have_lost(self, fact: facts.PrimaryReady) -> bool:
        """Return whether this promotion was allowed to lose commits. Call it once for each promotion."""
        # An interrupted promotion may have put the member on the in-sync list, so that the next does not report the loss.
        is_repeated = self._elected.pop(fact.database, []).count(fact.member) > 1
        has_forgotten = self._forgotten.pop(fact.member, 0) > fact.lsn
        return has_forgotten or (fact.database in self._may_lose and (fact.is_lossy or is_repeated))


class SerializableBank(_AllowsDataLoss):
    """RD1: strict serializability, checked on the history of the bank load.

    A read from a replica may be stale by up to the lag that the replica reported. A read from a restored database must
    see the state at the restore time, provided that no transfers ran on the restored database.
    """

    id = "RD1"
    name = "rds.strictly-serializable"
    needs = ("rds-bank",)
    claim = "transactions are strictly serializable; replicas are no older than they say, restored databases no newer"
    when: ClassVar[When] = "end"
    _service = "rds"
    _model: ClassVar[type[Deterministic]] = Bank

    def __init__(self) -> None:
        super().__init__()
        self._open: dict[tuple[str, int], tuple[int, load_facts.Invoked]] = {}
        self._seen: list[_Seen] = []
        self._opened: dict[str, None] = {}
        # By restored database: its source, and the restore point.
        self._restored: dict[str, tuple[str, int]] = {}

    @on("rds.restored")
    def _on_restored(self, now_ns: int, fact: facts.Restored) -> None:
        self._restored[fact.database] = (fact.source, fact.at_ns)

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: load_facts.Invoked) -> None:
        if fact.service == self._service:
            self._open[fact.client, fact.number] = (now_ns, fact)

    @on("history.returned")
    def _on_returned(self, now_ns: int, fact: load_facts.Returned) -> None:
        opened = self._open.pop((fact.client, fact.number), None)
        if opened is None or fact.outcome == "fail":
            return
        from_ns, requested = opened
        if fact.outcome == "ok":
            self._observe(from_ns, now_ns, requested, fact.result)
        else:
            self._observe(from_ns, None, requested, "")

    def _observe(self, from_ns: int, to_ns: int | None, requested: Any, text: str) -> None:
        """Record what an operation observed, and in which interval."""
        database, op = requested.key, requested.op
        result: Any = UNKNOWN
        argument: Any = None
        if op in ("read", "read-replica"):
            if to_ns is None:
                return
            balances, _, lag_ns = text.partition(" lag_ns=")
            from_ns -= int(lag_ns or 0)
            op, result = "read", tuple([int(account.partition(":")[2]) for account in balances.split()])
            while database in self._restored:
                database, from_ns = self._restored[database]
                to_ns = from_ns
        elif op == "open":
            if database in self._opened:
                # Another load of the same bank.
                return
            self._opened[database] = None
            # The dataset precedes every load, and a restore point may lie before the start of the first.
            from_ns = to_ns = 0
            argument, result = tuple(map(int, requested.argument.split())), None
        else:
            ends, _, amount = requested.argument.partition(":")
            argument = (*map(int, ends.split(">")), int(amount))
            result = UNKNOWN if to_ns is None else text or None
        self._seen.append(_Seen(from_ns, to_ns, requested.client, database, op, argument, result))

    def at_end(self, now_ns: int) -> None:
        """Check the history of each bank."""
        for from_ns, requested in self._open.values():
            self._observe(from_ns, None, requested, "")
        history = History()
        for seen in sorted(self._seen, key=lambda seen: seen.from_ns):
            operation = history.invoke(seen.client, seen.database, seen.op, seen.argument, seen.from_ns)
            if seen.to_ns is not None:
                history.record_ok(operation, seen.result, seen.to_ns)
        for verdict in check_all(history, lambda _: self._model()):
            if not verdict.legal and self.excuse("data-loss-allowed", verdict.name.partition(".")[0] in self._lossy):
                continue
            self.evaluated += 1
            if not verdict.legal:
                failed = verdict.failed
                what = (
                    ""
                    if failed is None
                    else f": {failed.op} {failed.argument or ''} of {failed.client} = {failed.result}"
                )
                how = (
                    "could not be decided within the budget of steps" if verdict.verdict == "unknown" else "has no order"
                )
                self.violate(now_ns, f"the history of {verdict.name} {how}{what}")


class SerializableRows(SerializableBank):
    """RD8: the guarantees of RD1, checked on the inserts, updates, deletes and scans of the row load."""

    id = "RD8"
    name = "rds.rows-serializable"
    needs = ("rds-rows",)
    claim = "a table has exactly the rows that committed transactions have left, also on replicas and after a restore"
    _service = "rds-rows"
    _model = Rows

    def _observe(self, from_ns: int, to_ns: int | None, requested: Any, text: str) -> None:
        steps = tuple(map(tuple, json.loads(requested.argument)))
        only_reads = all(step[0] in ("select", "scan") for step in steps)
        if to_ns is None and only_reads:
            return
        database = requested.key
        results, _, lag_ns = text.partition(" lag_ns=")
        from_ns -= int(lag_ns or 0)
        result = UNKNOWN if to_ns is None else tuple(json.loads(results))
        while database in self._restored:
            database, from_ns = self._restored[database]
            to_ns = from_ns
        self._seen.append(_Seen(from_ns, to_ns, requested.client, f"{database}.{requested.op}", "steps", steps, result))


class NoIsolationAnomalies(_AllowsDataLoss):
    """RD7: the dependency graph of the list-append load has no cycle (:mod:`feitian_sim.checking.isolation`).

    RDS promises strict serializability except for phantoms, so all anomalies of single rows are violations.
    """

    id = "RD7"
    name = "rds.no-isolation-anomalies"
    needs = ("rds-append",)
    claim = "transactions show none of G0, G1, G-single and G2-item, and their order agrees with real time"
    when: ClassVar[When] = "end"

    def __init__(self) -> None:
        super().__init__()
        # By client and number: the database, the table, and the transaction as far as it is known.
        self._seen: dict[tuple[str, int], tuple[str, str, Transaction]] = {}

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: load_facts.Invoked) -> None:
        if fact.service == "rds-append":
            planned = Transaction(f"{fact.client}.{fact.number}", "unknown", _parse_steps(fact.op, fact.argument), now_ns)
            self._seen[fact.client, fact.number] = fact.key, fact.op, planned

    @on("history.returned")
    def _on_returned(self, now_ns: int, fact: load_facts.Returned) -> None:
        if (fact.client, fact.number) in self._seen:
            database, table, planned = self._seen[fact.client, fact.number]
            steps = _parse_steps(table, fact.result) if fact.outcome == "ok" else planned.steps
            ended = Transaction(planned.name, cast(Outcome, fact.outcome), steps, planned.start_ns, now_ns)
            self._seen[fact.client, fact.number] = database, table, ended

    def at_end(self, now_ns: int) -> None:
        """Check the history of each database. A failover with the loss that ``allow_data_loss`` allows excuses it."""
        histories: dict[str, list[Transaction]] = {}
        for database, _, transaction in self._seen.values():
            histories.setdefault(database, []).append(transaction)
        for database, history in histories.items():
            anomaly = find_anomaly(history)
            if anomaly and self.excuse("data-loss-allowed", database in self._lossy):
                continue
            self.evaluated += sum(transaction.outcome == "ok" for transaction in history)
            if anomaly:
                self.violate(now_ns, f"the history of {database} has the anomaly {anomaly.name}: {anomaly.text}")


def _parse_steps(table: str, text: str) -> tuple[Step, ...]:
    return tuple([Step(f"{table}[{key}]", of if isinstance(of, str) else tuple(of)) for key, of in json.loads(text)])


class MoneyIsConserved(Invariant):
    """RD2: every read of all bank accounts returns the same total, regardless of failures."""

    id = "RD2"
    name = "rds.balance-conserved"
    needs = ("rds-bank",)
    claim = "all accounts of a bank together always have the same money"

    def __init__(self) -> None:
        super().__init__()
        self._requested: dict[tuple[str, int], tuple[str, str]] = {}
        self._totals: dict[str, int] = {}

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: load_facts.Invoked) -> None:
        if fact.service == "rds" and fact.op in ("read", "read-replica"):
            self._requested[fact.client, fact.number] = (fact.load, fact.key)

    @on("history.returned")
    def _on_returned(self, now_ns: int, fact: load_facts.Returned) -> None:
        requested = self._requested.pop((fact.client, fact.number), None)
        if requested is None or fact.outcome != "ok":
            return
        self.evaluated += 1
        total = sum([int(account.partition(":")[2]) for account in fact.result.partition(" lag_ns=")[0].split()])
        expected = self._totals.setdefault(requested[1], total)
        if total != expected:
            self.violate(
                now_ns, f"{fact.client} read {total} in all accounts of {requested[1]}, and before that {expected}"
            )


class CommitsAreKept(_AllowsDataLoss):
    """RD3: an acknowledged commit is in the log of every later primary."""

    id = "RD3"
    name = "rds.no-lost-commits"
    needs = ("rds",)
    claim = "no primary is missing an acknowledged commit, unless data loss was allowed"

    def __init__(self) -> None:
        super().__init__()
        # The last record of each database whose commit was answered.
        self._last: dict[str, tuple[int, str]] = {}

    @on("rds.commit_answered")
    def _on_commit_answered(self, now_ns: int, fact: facts.CommitAnswered) -> None:
        if fact.lsn > self._last.get(fact.database, (0, ""))[0]:
            self._last[fact.database] = (fact.lsn, fact.member)

    @on("rds.primary_ready")
    def _on_primary_ready(self, now_ns: int, fact: facts.PrimaryReady) -> None:
        lsn, member = self._last.get(fact.database, (0, ""))
        is_allowed = self._may_have_lost(fact)
        if lsn > fact.lsn and self.excuse("data-loss-allowed", is_allowed):
            self._last[fact.database] = (fact.lsn, member)
            return
        self.evaluated += lsn > 0
        if lsn > fact.lsn:
            text = f"{fact.member} became primary with records up to {fact.lsn}"
            self.violate(now_ns, f"{text}, but {member} had answered the commit of {lsn}")


class OnePrimaryCommits(Invariant):
    """RD4: fencing: a primary that was replaced acknowledges no more commits."""

    id = "RD4"
    name = "rds.one-primary"
    needs = ("rds",)
    claim = "commits are acknowledged by the newest primary only"

    def __init__(self) -> None:
        super().__init__()
        self._newest: dict[str, tuple[int, str]] = {}

    @on("rds.primary_ready")
    def _on_primary_ready(self, now_ns: int, fact: facts.PrimaryReady) -> None:
        self._newest[fact.database] = max(self._newest.get(fact.database, (0, "")), (fact.epoch, fact.member))

    @on("rds.commit_answered")
    def _on_commit_answered(self, now_ns: int, fact: facts.CommitAnswered) -> None:
        self.evaluated += 1
        epoch, member = self._newest[fact.database]
        if fact.epoch < epoch:
            self.violate(now_ns, f"{fact.member} answered a commit although {member} was primary already")


class LogsMatch(Invariant):
    """RD6: a follower's log contains only records that its primary has (log matching).

    Clients notice a violation only if the diverged member is read or promoted.
    """

    id = "RD6"
    name = "rds.log-matching"
    needs = ("rds",)
    claim = "a member that follows a primary has only records that this primary has"

    def __init__(self) -> None:
        super().__init__()
        # By database and epoch: the last record that its primary took over from earlier ones.
        self._inherited: dict[tuple[str, int], int] = {}

    @on("rds.primary_ready")
    def _on_primary_ready(self, now_ns: int, fact: facts.PrimaryReady) -> None:
        self._inherited[fact.database, fact.epoch] = fact.lsn

    @on("rds.following")
    def _on_following(self, now_ns: int, fact: facts.Following) -> None:
        self.evaluated += 1
        inherited = self._inherited.get((fact.database, fact.epoch), fact.lsn)
        if fact.lsn_epoch < fact.epoch and fact.lsn > inherited:
            text = f"{fact.member} follows the primary of epoch {fact.epoch}, which started after record {inherited}"
            self.violate(now_ns, f"{text}, and keeps records of epoch {fact.lsn_epoch} up to {fact.lsn}")


class DatabasesAreServedAgain(AnsweredAgain):
    """RD5: while the checked machines are healthy, every transaction ends with a known outcome (cf. NW15).

    A member with a local disk cannot move. An operation that needs one whose host stays faulty or has lost its disk is
    excused.
    """

    id = "RD5"
    name = "rds.available"
    needs = ("rds-bank",)
    claim = "with a healthy core, each transaction of a database ends, and its effect is known"
    service = "rds"

    def __init__(self, config: CheckConfig, recoverable: Recoverable, pinned: PinnedMembers) -> None:
        super().__init__(config, recoverable)
        self._pinned = pinned

    @on("history.invoked")
    def _on_invoked(self, now_ns: int, fact: protocols.Invoked) -> None:
        # An open only reports the initial balances: no database serves it.
        if fact.op != "open":
            super()._on_invoked(now_ns, fact)

    def _is_excused(self, requested: protocols.Invoked) -> bool:
        is_needed = self._pinned.prevent_request(requested.key, reads_replica=requested.op == "read-replica")
        return super()._is_excused(requested) or self.excuse("local-disk-lost", is_needed)


def create_invariants(context: InvariantContext) -> list[Invariant]:
    """The invariants of RDS."""
    safety: list[Invariant] = [OnePrimaryCommits(), CommitsAreKept(), LogsMatch(), MoneyIsConserved(), SerializableBank()]
    safety += [NoIsolationAnomalies(), SerializableRows()]
    if context.core is None:
        return safety
    return [*safety, DatabasesAreServedAgain(context.config, context.recoverable, context.core.pinned)]
