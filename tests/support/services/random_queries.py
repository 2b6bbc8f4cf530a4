"""Random queries over small tables with NULLs and duplicates."""

from random import Random

import pyarrow as pa

COLUMNS = {"t": ("a", "b", "c", "x"), "u": ("a", "b", "d"), "v": ("a", "c")}
NUMBERS, TEXTS = ("a", "b", "x", "d"), ("c",)


def tables(draw: Random) -> dict[str, pa.Table]:
    """Three tables of up to 25 rows each; `a` has another type in each."""

    def some(count: int, values: list[object]) -> list[object]:
        return [None if draw.random() < 0.15 else draw.choice(values) for _ in range(count)]

    t, u, v = (draw.choice((0, 8, 25, 25)) for _ in range(3))
    return {
        "t": pa.table(
            {
                "a": pa.array(some(t, [1, 2, 3, 4]), pa.int64()),
                "b": pa.array(some(t, [0, 1, 2]), pa.int32()),
                "c": pa.array(some(t, ["x", "y", ""]), pa.string()),
                "x": pa.array(some(t, [0.5, 1.0, 2.0, 2.25]), pa.float64()),
            }
        ),
        "u": pa.table(
            {
                "a": pa.array(some(u, [1, 2, 3, 5]), pa.int32()),
                "b": pa.array(some(u, [0, 1, 2]), pa.int64()),
                "d": pa.array(some(u, [1, 2, 7]), pa.decimal128(10, 2)),
            }
        ),
        "v": pa.table(
            {"a": pa.array(some(v, [1.0, 2.0, 4.0]), pa.float64()), "c": pa.array(some(v, ["x", "z"]), pa.string())}
        ),
    }


class QueryMaker:
    """Makes one random query."""

    def __init__(self, draw: Random) -> None:
        self._draw = draw
        self._aliases = 0

    def query(self) -> str:
        """A query, with a common table expression or a set operation now and then."""
        kind = self._draw.random()
        if kind < 0.1:
            number = self._draw.choice((1, 2))
            columns = [self._select(plain=True, columns=number) for _ in range(2)]
            operation = self._draw.choice(("union", "union all", "intersect", "except"))
            return f" {operation} ".join(columns)
        if kind < 0.2:
            inner = self._select(plain=True, columns=2)
            other = self._draw.choice(("join", "left join", "full join"))
            return f"with w as ({inner}) select one.k1, two.k2 from w one {other} w two on one.k1 = two.k2"
        return self._select()

    def _alias(self) -> str:
        self._aliases += 1
        return f"r{self._aliases}"

    def _relation(self, depth: int) -> tuple[str, list[str]]:
        """A table or a subquery with its alias, and its columns."""
        alias = self._alias()
        if depth and self._draw.random() < 0.2:
            text = self._select(plain=True, columns=2)
            return f"({text}) {alias}", [f"{alias}.k1", f"{alias}.k2"]
        table = self._draw.choice(list(COLUMNS))
        return f"{table} {alias}", [f"{alias}.{name}" for name in COLUMNS[table]]

    def _number(self, columns: list[str]) -> str:
        numbers = [c for c in columns if c.rpartition(".")[2] in (*NUMBERS, "k1", "k2")]
        return self._draw.choice(numbers or ["1"])

    def _condition(self, columns: list[str], *, deep: bool = True) -> str:
        one, two = self._number(columns), self._number(columns)
        kind = self._draw.randrange(11 if deep else 6)
        if kind == 0:
            return f"{one} is {self._draw.choice(('', 'not '))}null"
        if kind == 1:
            return f"({self._condition(columns, deep=deep)} or {self._condition(columns, deep=deep)})"
        if kind == 2:
            return f"{one} in (1, 2)"
        if kind <= 5:
            return f"{one} {self._draw.choice(('=', '<', '<>', '>='))} {self._draw.choice((two, '1', '2'))}"
        relation, inner = self._relation(0)
        tied = f"{self._number(inner)} = {one}" if self._draw.random() < 0.7 else f"{self._number(inner)} > 1"
        if self._draw.random() < 0.3:
            tied += f" and {self._number(inner)} <= {two}"
        negated = self._draw.choice(("", "not "))
        if kind <= 7:
            return f"{negated}exists (select 1 from {relation} where {tied})"
        if kind == 8:
            return f"{one} {negated}in (select {self._number(inner)} from {relation} where {tied})"
        function = self._draw.choice(("count(*)", f"max({self._number(inner)})", f"sum({self._number(inner)})"))
        return f"{one} {self._draw.choice(('<=', '>'))} (select {function} from {relation} where {tied})"

    def _select(self, *, plain: bool = False, columns: int = 0) -> str:
        relation, known = self._relation(1)
        text = relation
        for _ in range(self._draw.choice((0, 0, 1, 1, 2))):
            other, more = self._relation(1)
            kind = self._draw.choice(("join", "join", "left join", "right join", "full join", "cross join"))
            condition = f"{self._number(known)} = {self._number(more)}"
            if self._draw.random() < 0.3:
                condition += f" and {self._number(known)} = {self._number(more)}"
            if self._draw.random() < 0.2:
                condition += f" and {self._condition([*known, *more], deep=False)}"
            text += f" {kind} {other}" + ("" if kind == "cross join" else f" on {condition}")
            known += more
        where = f" where {self._condition(known)}" if self._draw.random() < 0.4 else ""
        if self._draw.random() < 0.2:
            where += f"{' and' if where else ' where'} {self._condition(known)}"
        wanted = columns or self._draw.choice((1, 2, 3))
        form = self._draw.randrange(3 if plain else 5)
        if form == 0:
            keys = [self._draw.choice(known) if not plain else self._number(known) for _ in range(wanted)]
            distinct = self._draw.choice(("", "distinct "))
            return f"select {distinct}{_named(keys)} from {text}{where}"
        if form <= 2:
            keys = [self._number(known) for _ in range(1 if wanted == 1 else self._draw.choice((1, 2)))]
            values = [f"{f}({self._number(known)})" for f in self._draw.choices(AGGREGATES, k=wanted - len(keys))]
            having = f" having count(*) > {self._draw.choice((0, 1, 3))}" if self._draw.random() < 0.3 else ""
            return f"select {_named([*keys, *values])} from {text}{where} group by {', '.join(keys)}{having}"
        if form == 3:
            values = [f"{f}({self._number(known)})" for f in self._draw.choices(AGGREGATES, k=wanted)]
            return f"select {_named(values)} from {text}{where}"
        key, order = self._number(known), self._number(known)
        window = self._draw.choice((f"sum({order}) over (partition by {key})", f"rank() over (order by {order})"))
        limit = self._draw.choice(("", f" order by k1 limit {self._draw.randrange(6)}"))
        return f"select {_named([key, window])} from {text}{where}{limit}"


AGGREGATES = ("count", "sum", "min", "max", "avg", "count(distinct", "stddev")


def _named(expressions: list[str]) -> str:
    texts = [e + ")" if "(distinct" in e else e for e in expressions]
    return ", ".join(f"{text} k{n}" for n, text in enumerate(texts, 1))
