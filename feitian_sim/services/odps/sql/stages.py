"""The plan of a query: stages that run as the tasks of a job, and how rows move between them."""

from dataclasses import dataclass
from typing import Literal

from feitian_sim.services.odps.sql.catalogue import Column, ColumnStatistics, PartitionSpec
from feitian_sim.services.odps.sql.operators import Operator
from feitian_sim.services.odps.sql.skew import GroupSize, KeyClasses

#: How the rows of a stage reach the instances of its consumer. "shuffle": instance i gets part i of every producer's
#: output, cut by `Stage.shuffle_by`. "broadcast": every instance gets all rows. "one-to-one": instance i gets what
#: instance i of the producer gave; both stages have equally many instances. It is then the only input that divides rows.
#: A consumer with `single` has one instance, which gets all rows in any case.
Exchange = Literal["shuffle", "broadcast", "one-to-one"]


@dataclass(frozen=True, slots=True)
class TableInput:
    """A table that a stage reads. Each row goes to exactly one task instance, which may be any.

    `name` is the relation's name in the stage's SQL. `partitions` are the partitions that the query may need; None for an
    unpartitioned table.
    """

    name: str
    table: str
    columns: tuple[str, ...]
    partitions: tuple[PartitionSpec, ...] | None = None


@dataclass(frozen=True, slots=True)
class StageInput:
    """An input that is the output of another stage. `name`: the relation's name in the reading stage's SQL."""

    name: str
    stage: str
    exchange: Exchange


@dataclass(frozen=True, slots=True)
class Stage:
    """One stage of a query: a SQL text that each task instance runs over its part of the inputs.

    `shuffle_by`: the output columns by which rows are shuffled. `single`: the stage must have one instance, as when it
    has only broadcast inputs or none. `rows_estimate` and `bytes_estimate`: the total output of all instances.
    `shuffle_skew`: the output's estimated distribution over the `shuffle_by` keys; `output_skew`: the same over the keys
    of the stage's input shuffle. `statistics`: estimates for the output columns, in order.
    """

    name: str
    inputs: tuple[TableInput | StageInput, ...]
    sql: str
    columns: tuple[Column, ...]
    shuffle_by: tuple[str, ...] = ()
    single: bool = False
    rows_estimate: float = 0.0
    bytes_estimate: float = 0.0
    shuffle_skew: KeyClasses = ()
    output_skew: KeyClasses = ()
    statistics: tuple[ColumnStatistics, ...] = ()
    operators: tuple[Operator, ...] = ()
    #: If each instance aggregates or limits its own rows: the groups and their input rows, for each class of keys.
    partial_groups: tuple[GroupSize, ...] = ()
    #: Chosen after planning, from the sizes of the inputs.
    instances: int = 1

    @property
    def scans(self) -> list[TableInput]:
        """The inputs that are tables."""
        return [source for source in self.inputs if isinstance(source, TableInput)]

    def select_inputs(self, exchange: Exchange) -> list[StageInput]:
        """Return the inputs that come from earlier stages by this kind of exchange."""
        return [source for source in self.inputs if isinstance(source, StageInput) and source.exchange == exchange]


@dataclass(frozen=True, slots=True)
class QueryPlan:
    """A query's stages in dependency order. The last stage produces the result, sorted if `ordered`."""

    stages: tuple[Stage, ...]
    columns: tuple[Column, ...]
    ordered: bool
