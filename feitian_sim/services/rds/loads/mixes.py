"""Imports transaction mixes, the transaction types and their weights, from BenchBase configurations.

The importer keeps the TPC-C transactions, which are implemented natively, and the transactions listed in ``SHAPES``,
whose statements access the records of a single table by primary key. It drops the analytical queries of CH-benCHmark, and
the settings that the scenario defines itself: rates, times, terminals and the number of warehouses.
"""

import re
from collections.abc import Mapping
from typing import Literal

from feitian_sim.kernel import ScenarioError
from feitian_sim.workloads.traces.account import OPERATIONS, TraceAccount

#: TPC-C's transactions by their names there.
TPCC: Mapping[str, str] = frozendict(
    {
        "NewOrder": "new_order",
        "Payment": "payment",
        "OrderStatus": "order_status",
        "Delivery": "delivery",
        "StockLevel": "stock_level",
    }
)
#: Each kind of statement accesses one row, except for ``select_range``, which reads ten.
StatementKind = Literal["select", "select_for_update", "select_range", "update", "insert", "delete"]
#: The statements of each transaction, in order. Source: BenchBase's procedures, whose joins count as one select for each
#: table.
SHAPES: Mapping[str, tuple[StatementKind, ...]] = frozendict(
    {
        # YCSB
        "ReadRecord": ("select",),
        "InsertRecord": ("insert",),
        "ScanRecord": ("select_range",),
        "UpdateRecord": ("update",),
        "DeleteRecord": ("delete",),
        "ReadModifyWriteRecord": ("select_for_update", "update"),
        # SmallBank
        "Amalgamate": ("select", "select", "select", "select", "update", "update", "update"),
        "Balance": ("select", "select", "select"),
        "DepositChecking": ("select", "update"),
        "SendPayment": ("select", "select", "select", "update", "update"),
        "TransactSavings": ("select", "select", "update"),
        "WriteCheck": ("select", "select", "select", "update"),
        # TATP
        "DeleteCallForwarding": ("select", "delete"),
        "GetAccessData": ("select",),
        "GetNewDestination": ("select", "select"),
        "GetSubscriberData": ("select",),
        "InsertCallForwarding": ("select", "select", "insert"),
        "UpdateLocation": ("select", "update"),
        "UpdateSubscriberData": ("update", "update"),
        # Twitter
        "GetTweet": ("select",),
        "GetTweetsFromFollowing": ("select_range", "select_range"),
        "GetFollowers": ("select_range", "select_range"),
        "GetUserTweets": ("select_range",),
        "InsertTweet": ("insert",),
        # SIBench
        "MinRecord": ("select_range",),
    }
)
_COMMENT = re.compile(r"<!--.*?-->", re.S)
_WORK = re.compile(r"<work>(.*?)</work>", re.S)
_WEIGHTS = re.compile(r"<weights(?:\s+bench=\"?([\w, ]+)\"?)?\s*>([\d.,\s]+)</weights>")
_TYPES = re.compile(r"<transactiontypes(?:\s+bench=\"?([\w, ]+)\"?)?\s*>(.*?)</transactiontypes>", re.S)
_NAME = re.compile(r"<name>\s*(\w+)\s*</name>")


def read_mix(name: str, text: str) -> tuple[dict[str, float], TraceAccount]:
    """Return the transaction weights by BenchBase name, and a summary of the dropped transactions.

    Only the first phase is used. Raises ScenarioError if the file is not a BenchBase configuration.
    """
    text = _COMMENT.sub("", text)
    work = _WORK.search(text)
    types = {bench: _NAME.findall(names) for bench, names in _TYPES.findall(text)}
    if work is None or not types:
        raise ScenarioError(f"{name}: no configuration of BenchBase: it has no work, or no transactiontypes")
    account, kept = TraceAccount(remedy="correct the file", measure=OPERATIONS), dict[str, float]()
    for bench, listed in _WEIGHTS.findall(work[1]):
        weights = [float(weight) for weight in listed.split(",") if weight.strip()]
        names = types.get(bench, [])
        if len(weights) != len(names):
            raise ScenarioError(f"{name}: there are {len(weights)} weights for {len(names)} transactions")
        for transaction, weight in zip(names, weights, strict=True):
            account.rows += 1
            if transaction in TPCC or transaction in SHAPES:
                account.keep(work=weight)
                kept[transaction] = weight
            else:
                reason = "analytical query" if re.fullmatch(r"Q\d+", transaction) else "unknown transaction"
                account.drop(reason, work=weight)
    if not any(kept.values()):
        raise ScenarioError(f"{name}: there are no transactions in it whose form is known")
    return kept, account
