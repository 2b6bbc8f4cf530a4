"""Configuration of database loads: TPC-C or another transaction mix, bank transfers, and list appends."""

from typing import Literal

from pydantic import Field, model_validator

from feitian_sim.kernel import DurationDistribution
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.kernel.settings.types import FileOrKeys
from feitian_sim.workloads.operation_mix import OperationMix, declare_weight
from feitian_sim.workloads.paced_config import Load, PacedLoad


class TpccWeights(OperationMix, OneValue):
    """Relative frequencies of the transactions of TPC-C. Source: clause 5.2.3, and the usual 45 % of new orders."""

    new_order: float = declare_weight("new orders", 45)
    payment: float = declare_weight("payments", 43)
    order_status: float = declare_weight("queries of a customer's last order", 4)
    delivery: float = declare_weight("deliveries of ten orders", 4)
    stock_level: float = declare_weight("queries of low stock levels", 4)
    insert_record: float = declare_weight("inserts of one row into the dataset records, which do not mix with TPC-C")

    @model_validator(mode="after")
    def _check_not_empty(self) -> TpccWeights:
        if not sum(self.model_dump().values()):
            raise ValueError("one of new_order, payment, order_status, delivery and stock_level needs a weight above 0")
        if 0 < self.insert_record < sum(self.model_dump().values()):
            raise ValueError("insert_record needs the dataset records, and the others need tpcc: give only one of them")
        return self


class RdsOltpLoad(PacedLoad, FileOrKeys):
    """Load of database transactions: TPC-C, or an approximation of another benchmark's mix."""

    file_gives = "the mix"
    file_replaces = ("weights",)

    kind: Literal["rds-oltp"]
    database: str = Field(
        description="Name of the database. Its dataset is tpcc, or records for insert_record or the mix of a file."
    )
    weights: TpccWeights = Field(
        default_factory=TpccWeights,
        description="Weights of the transactions of TPC-C; default {new_order: 45, payment: 43, order_status: 4, "
        "delivery: 4, stock_level: 4}. Source: see each key.",
    )
    file: str | None = Field(
        default=None,
        description="Configuration of BenchBase whose mix it has, instead of weights. Searched for beside the scenario, "
        "in --data DIR or $FEITIAN_DATA. Default: none.",
    )
    terminal_waits: bool = Field(
        default=True,
        description="Closed load of TPC-C: whether its clients key in and think as people at terminals, who are ten "
        "for each warehouse; default true. Source: clause 5.2.5.",
    )
    processes: int = Field(
        default=4,
        ge=1,
        description="Client processes that share the transactions, on the client machines (count); default 4. Source: "
        "chosen.",
    )


class RdsHistoryLoad(Load):
    """Base class of the database loads whose operations and results are recorded for the invariant checkers."""

    kind: str
    database: str = Field(description="Name of the database. For rds-bank, its dataset is a bank.")
    clients: int = Field(default=5, ge=1, description="Clients (count); default 5. Source: Jepsen's concurrency.")
    operations: int = Field(default=100, ge=1, description="Operations of each client (count); default 100.")
    think: DurationDistribution = Field(
        default="100ms",
        validate_default=True,
        description="Pause of a client between operations; default 100ms. Source: chosen.",
    )


class RdsAppendLoad(RdsHistoryLoad):
    """Load of transactions that read lists and append to them. Its history is checked for isolation anomalies."""

    kind: Literal["rds-append"]
    table: str = Field(description="Name of one of the database's tables. Only loads of this kind may write to it.")
    keys: int = Field(
        default=3, ge=1, description="Lists that a client uses at a time (count); default 3. Source: Elle's key-count."
    )
    pause: DurationDistribution = Field(
        default="50ms",
        validate_default=True,
        description="Pause after each step of a transaction, so that transactions overlap; default 50ms. Source: chosen.",
    )


class RdsRowsLoad(RdsHistoryLoad, OperationMix):
    """Load of transactions that insert, update, delete and scan a few rows. Its history must be strictly serializable."""

    kind: Literal["rds-rows"]
    table: str = Field(description="Name of one of the database's tables. Only loads of this kind may write to it.")
    write: float = declare_weight("transactions of up to four statements of any kind", 4)
    read: float = declare_weight("reads of all rows", 1)
    read_replica: float = declare_weight("reads of all rows from a replica")

    @model_validator(mode="after")
    def _check_not_empty(self) -> RdsRowsLoad:
        if not self.write + self.read + self.read_replica:
            raise ValueError("one of write, read and read_replica needs a weight above 0")
        return self


class RdsBankLoad(RdsHistoryLoad, OperationMix):
    """Load of transfers between bank accounts, and reads of all balances, whose sum must never change.

    Operations and their results are recorded for the invariant checkers.
    """

    kind: Literal["rds-bank"]
    read: float = declare_weight("reads of all accounts", 1)
    transfer: float = declare_weight("transfers", 1)
    read_replica: float = declare_weight("reads of all accounts from a replica")
    max_amount: int = Field(
        default=5, ge=1, description="Maximum amount of a transfer (no unit); default 5. Source: Jepsen's tests/bank.clj."
    )

    @model_validator(mode="after")
    def _check_not_empty(self) -> RdsBankLoad:
        if not self.read + self.transfer + self.read_replica:
            raise ValueError("one of read, transfer and read_replica needs a weight above 0")
        return self
