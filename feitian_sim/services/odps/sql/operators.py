"""The work of a stage: its operators, and the rows that each one handles.

The planner records both an estimate of these rows and a query that counts them. A table that is given by size uses the
estimate, and real rows are counted, so both pay for the same operators.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Literal

from sqlglot import exp

if TYPE_CHECKING:
    from sqlglot.expressions import Expr

    from feitian_sim.services.odps.sql.skew import KeyClasses

#: Each kind is priced by the key of ``odps.costs`` with its name. "compare" is a sort.
OperatorKind = Literal["expression", "pattern", "hash_insert", "hash_probe", "pair", "compare", "window", "shuffle"]

#: Prefixes of the names of sqlglot's nodes that parse their argument.
_PATTERNS = ("regexp", "json")


@dataclass(frozen=True, slots=True, eq=False)
class RowCount:
    """The number of rows at one point in a stage.

    With neither ``relation`` nor ``build_query``, that point is the stage's output.
    """

    #: The total of all instances, unless ``is_replicated``.
    estimate: float
    skew: KeyClasses = ()
    #: Whether each instance handles all of the rows.
    is_replicated: bool = False
    #: The input of the stage that has exactly these rows.
    relation: str = ""
    #: Builds the query that counts an instance's rows. It is deferred because only real rows need it.
    build_query: Callable[[], exp.Select] | None = field(default=None, repr=False)


@dataclass(frozen=True, slots=True)
class Operator:
    """One kind of work that is done ``repeats`` times for each of ``rows``."""

    kind: OperatorKind
    rows: RowCount
    repeats: int = 1
    #: For a sort: the number of top rows that it keeps, if not all.
    limit: int | None = None
    #: The choice of the planner that led to this operator, with its reason, as a phrase for users.
    decision: str = ""


def build_expression_operators(expressions: Iterable[Expr], rows: RowCount) -> list[Operator]:
    """Return the operators that evaluate the expressions for each row. Constants and subqueries are left out."""
    repeats: dict[OperatorKind, int] = {}
    for expression in expressions:
        for node in expression.walk(prune=lambda node: isinstance(node, exp.Query)):
            if isinstance(node, exp.Func | exp.Binary | exp.Predicate) and node.find(exp.Column, exp.AggFunc):
                kind: OperatorKind = "pattern" if node.key.startswith(_PATTERNS) else "expression"
                repeats[kind] = repeats.get(kind, 0) + 1
    return [Operator(kind, rows, count) for kind, count in repeats.items()]
