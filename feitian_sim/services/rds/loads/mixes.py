"""Importer of the mixes of BenchBase: which transactions a configuration has, and how often each of them.

Kept are the weights of TPC-C's transactions, which have their own form here, and of those whose form is in ``SHAPES``.
Their statements then go to records of one table, by their primary keys. Dropped are the analytical queries of
CH-benCHmark, and of every configuration what the scenario says itself: rates, times, terminals and the number of
warehouses.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from types import MappingProxyType

from feitian_sim.kernel import ScenarioError
from feitian_sim.workloads.traces.account import TraceAccount

#: TPC-C's transactions by their names there.
TPCC: Mapping[str, str] = MappingProxyType(
    {
        "NewOrder": "new_order",
        "Payment": "payment",
        "OrderStatus": "order_status",
        "Delivery": "delivery",
        "StockLevel": "stock_level",
    }
)
#: Statements of each transaction in their order: s selects a row, l selects it for update, u updates one, i inserts
#: one, d deletes one, r reads a range of ten. Source: BenchBase's procedures, whose joins count as one select for each
#: table.
SHAPES: Mapping[str, str] = MappingProxyType(
    {
        # YCSB
        "ReadRecord": "s",
        "InsertRecord": "i",
        "ScanRecord": "r",
        "UpdateRecord": "u",
        "DeleteRecord": "d",
        "ReadModifyWriteRecord": "lu",
        # SmallBank
        "Amalgamate": "ssssuuu",
        "Balance": "sss",
        "DepositChecking": "su",
        "SendPayment": "sssuu",
        "TransactSavings": "ssu",
        "WriteCheck": "sssu",
        # TATP
        "DeleteCallForwarding": "sd",
        "GetAccessData": "s",
        "GetNewDestination": "ss",
        "GetSubscriberData": "s",
        "InsertCallForwarding": "ssi",
        "UpdateLocation": "su",
        "UpdateSubscriberData": "uu",
        # Twitter
        "GetTweet": "s",
        "GetTweetsFromFollowing": "rr",
        "GetFollowers": "rr",
        "GetUserTweets": "r",
        "InsertTweet": "i",
        # SIBench
        "MinRecord": "r",
    }
)
_COMMENT = re.compile(r"<!--.*?-->", re.S)
_WORK = re.compile(r"<work>(.*?)</work>", re.S)
_WEIGHTS = re.compile(r"<weights(?:\s+bench=\"?([\w, ]+)\"?)?\s*>([\d.,\s]+)</weights>")
_TYPES = re.compile(r"<transactiontypes(?:\s+bench=\"?([\w, ]+)\"?)?\s*>(.*?)</transactiontypes>", re.S)
_NAME = re.compile(r"<name>\s*(\w+)\s*</name>")


def read_mix(name: str, text: str) -> tuple[dict[str, float], TraceAccount]:
    """The weight of each transaction by its name in BenchBase, and what was dropped.

    Of several phases, the first counts. Raises ScenarioError for a file that is no such configuration.
    """
    text = _COMMENT.sub("", text)
    work = _WORK.search(text)
    types = {bench: _NAME.findall(names) for bench, names in _TYPES.findall(text)}
    if work is None or not types:
        raise ScenarioError(f"{name}: no configuration of BenchBase: it has no work, or no transactiontypes")
    account, kept = TraceAccount(remedy="correct the file"), dict[str, float]()
    for bench, listed in _WEIGHTS.findall(work[1]):
        weights = [float(weight) for weight in listed.split(",") if weight.strip()]
        names = types.get(bench, [])
        if len(weights) != len(names):
            raise ScenarioError(f"{name}: there are {len(weights)} weights for {len(names)} transactions")
        for transaction, weight in zip(names, weights, strict=True):
            account.rows += 1
            if transaction in TPCC or transaction in SHAPES:
                account.kept += 1
                kept[transaction] = weight
            else:
                account.drop("analytical query" if re.fullmatch(r"Q\d+", transaction) else "unknown transaction")
    if not any(kept.values()):
        raise ScenarioError(f"{name}: there are no transactions in it whose form is known")
    return kept, account
