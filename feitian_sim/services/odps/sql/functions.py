"""Rewrites MaxCompute functions and operators so that the engine computes the same results.

sqlglot translates most of the dialect. This module corrects the cases that sqlglot or the engine gets wrong or rejects.
Each entry is covered by a test that states the right value. Sources: MaxCompute's and Hive's references of built-in
functions.
"""

from typing import TYPE_CHECKING, Any

from sqlglot import exp

from feitian_sim.kernel import limits
from feitian_sim.services.odps.sql.conditions import get_type_family
from feitian_sim.services.odps.sql.errors import build_error_at_node

if TYPE_CHECKING:
    from collections.abc import Callable

    from sqlglot.expressions import Expr

_TOO_MANY_REPEATS = limits.QUERY_REPEATS.describe_excess(limits.QUERY_REPEATS.maximum + 1)
#: Functions that are missing in the engine, or computed differently there, in its own SQL.
MACROS = (
    f"check_repeats(n) AS CASE WHEN TRY_CAST(n AS DOUBLE) > {limits.QUERY_REPEATS.maximum} "
    f"THEN ERROR('{_TOO_MANY_REPEATS}') ELSE n END",
    "repeat(s, n) AS system.main.repeat(s, check_repeats(n))",
    "lpad(s, n, fill) AS system.main.lpad(s, check_repeats(n), fill)",
    "rpad(s, n, fill) AS system.main.rpad(s, check_repeats(n), fill)",
    "getdate() AS MAKE_TIMESTAMP(0)",
    "as_time(t) AS TRY_CAST(t AS TIMESTAMP)",
    "whole(x) AS TRUNC(TRY_CAST(x AS DECIMAL(38, 10)))",
    "mc_weekday(t) AS CAST(ISODOW(as_time(t)) - 1 AS BIGINT)",
    "mc_dayofweek(t) AS CAST(DAYOFWEEK(as_time(t)) + 1 AS BIGINT)",
    "mc_weekofyear(t) AS CAST(WEEK(as_time(t)) AS BIGINT)",
    "lastday(t) AS CAST(LAST_DAY(as_time(t)) AS TIMESTAMP)",
    "mc_last_day(t) AS LAST_DAY(as_time(t))",
    "pmod(a, b) AS ((a % b) + b) % b",
    "substring_index(s, sep, n) AS CASE WHEN n > 0 THEN ARRAY_TO_STRING(STRING_SPLIT(s, sep)[1:n], sep) "
    "WHEN n < 0 THEN ARRAY_TO_STRING(STRING_SPLIT(s, sep)[n:-1], sep) ELSE '' END",
    "find_in_set(x, s) AS CASE WHEN x IS NOT NULL AND s IS NOT NULL THEN "
    "COALESCE(LIST_POSITION(STRING_SPLIT(s, ','), x), 0) END",
    "str_to_map(s, pairs, parts) AS MAP_FROM_ENTRIES(LIST_TRANSFORM(STRING_SPLIT(s, pairs), "
    "LAMBDA p: {'key': SPLIT_PART(p, parts, 1), 'value': SPLIT_PART(p, parts, 2)}))",
)

#: Parts of a date, as DATEADD and similar functions name them.
PARTS = {
    "year": "year", "yyyy": "year", "month": "month", "mon": "month", "mm": "month", "day": "day", "dd": "day",
    "hour": "hour", "hh": "hour", "minute": "minute", "mi": "minute", "second": "second", "ss": "second",
    "week": "week", "ww": "week", "quarter": "quarter", "q": "quarter",
}  # fmt: skip
#: Parts of the formats of TO_CHAR and TO_DATE, the longest first; `mm` is the month, `mi` the minute.
FORMATS = (
    ("yyyy", "%Y"),
    ("ff3", "%g"),
    ("mm", "%m"),
    ("dd", "%d"),
    ("hh24", "%H"),
    ("hh", "%H"),
    ("mi", "%M"),
    ("ss", "%S"),
)

#: Non-deterministic functions.
RANDOM = (exp.Rand,)
NOW = (exp.CurrentTimestamp, exp.CurrentDate, exp.CurrentDatetime)

COMPARED = (exp.EQ, exp.NEQ, exp.GT, exp.GTE, exp.LT, exp.LTE, exp.NullSafeEQ, exp.NullSafeNEQ)
TEXTUAL = (
    exp.Substring, exp.Upper, exp.Lower, exp.Length, exp.Trim, exp.Pad, exp.StrPosition, exp.RegexpLike,
    exp.RegexpReplace, exp.RegexpExtract, exp.RegexpSplit, exp.Reverse, exp.Repeat,
)  # fmt: skip
COMPUTED = (exp.Add, exp.Sub, exp.Mul, exp.Div, exp.Mod, exp.IntDiv)


def rewrite_for_engine(query: exp.Query) -> exp.Query:
    """Rewrite a query's functions so that DuckDB computes them as MaxCompute does."""
    root = exp.Paren(this=query)
    for node in reversed(list(query.walk())):
        changed = _rewrite_node(node)
        if changed is not node:
            if changed.type is None:
                changed.type = node.type
            node.replace(changed)
    found: exp.Query = root.this
    found.pop()
    return found


def _rewrite_node(node: Expr) -> Expr:
    for kinds, change in CHANGES:
        if isinstance(node, kinds):
            return change(node)
    if isinstance(node, RANDOM):
        raise build_error_at_node(
            f"{node.sql_name().lower()}() is not allowed: a run must give the same answer again", node
        )
    if isinstance(node, NOW) or (isinstance(node, exp.Anonymous) and node.name.upper() == "GETDATE"):
        return _rewrite_now(node)
    if isinstance(node, exp.Anonymous) and (named := BY_NAME.get(node.name.upper())):
        return named(node, *node.expressions)
    return node


def call(name: str, *arguments: Expr, kind: Any = None) -> Expr:
    """Build a call to the DuckDB function ``name``, with the result type ``kind`` if given."""
    made = exp.Anonymous(this=name, expressions=[a.copy() for a in arguments])
    if kind is not None:
        made.type = exp.DataType.build(kind)
    return made


#: Placeholder for the current time, which the plan replaces with a number.
INSTANT = call("GETDATE", kind=exp.DType.DATETIME)


def _as(kind: exp.DType, node: Expr) -> Expr:
    """Build an expression that casts ``node`` to the type ``kind``, yielding NULL if the cast fails."""
    made = exp.TryCast(this=node.copy(), to=exp.DataType.build(kind))
    made.type = exp.DataType.build(kind)
    return made


def _rewrite_now(node: Expr) -> Expr:
    return _as(exp.DType.DATE, INSTANT) if isinstance(node, exp.CurrentDate) else INSTANT.copy()


def _rewrite_percentile(node: exp.Quantile | exp.ApproxQuantile) -> Expr:
    """Rewrite an exact or approximate percentile as PERCENTILE_CONT, which is deterministic."""
    return exp.PercentileCont(this=node.this.copy(), expression=node.args["quantile"].copy())


def _cast(node: Any) -> Expr:
    """Rewrite a cast to follow MaxCompute's rules.

    A cast to an integer truncates, whereas the engine rounds. DECIMAL without parameters has 18 fractional digits.
    """
    if node.to.is_type(exp.DType.DECIMAL) and not node.to.expressions:
        node.set("to", exp.DataType.build("DECIMAL(38, 18)"))
    if node.this.type == node.to and isinstance(node.this, exp.Column):
        return node.this.copy()
    if not node.to.is_type(*exp.DataType.INTEGER_TYPES) or node.this.is_type(
        *exp.DataType.INTEGER_TYPES, exp.DType.BOOLEAN
    ):
        return node  # type: ignore[no-any-return]
    whole = call("TRUNC" if node.this.is_type(*exp.DataType.REAL_TYPES) else "whole", node.this, kind=exp.DType.DOUBLE)
    return exp.TryCast(this=whole, to=node.to.copy())


def _rewrite_like(node: exp.Like) -> Expr:
    """Rewrite LIKE so that a backslash in the pattern escapes the next character."""
    if isinstance(node.expression, exp.Literal) and "\\" in node.expression.name:
        return exp.Escape(this=node.copy(), expression=exp.Literal.string("\\"))
    return node


def _cast_to_text(node: Any) -> Expr:
    """Cast a string function's argument to a string if it is a number or a date."""
    if get_type_family(node.this) in ("number", "time"):
        node.set("this", _as(exp.DType.TEXT, node.this))
    return _rewrite_substring(node) if isinstance(node, exp.Substring) else node


def _rewrite_substring(node: exp.Substring) -> Expr:
    """Rewrite SUBSTRING so that start position 0 means the first character, like position 1."""
    start = node.args.get("start")
    if isinstance(start, exp.Literal) and start.name == "0":
        node.set("start", exp.Literal.number(1))
    elif start is not None and not isinstance(start, exp.Literal | exp.Neg):
        node.set("start", exp.case().when(start.copy().eq(0), exp.Literal.number(1)).else_(start.copy()))
    return node


def _rewrite_extreme(node: exp.Greatest | exp.Least) -> Expr:
    """Rewrite GREATEST or LEAST to return NULL if any argument is NULL; the engine would skip NULLs."""
    arguments = [node.this, *node.expressions]
    missing = exp.or_(*(a.copy().is_(exp.null()) for a in arguments))
    return exp.case().when(missing, exp.null()).else_(node.copy())


def _rewrite_size(node: exp.ArraySize) -> Expr:
    """Rewrite SIZE of an array or map so that it returns -1 for NULL."""
    size = call("CARDINALITY" if node.this.is_type(exp.DType.MAP) else "LEN", node.this)
    return exp.Coalesce(this=exp.cast(size, exp.DType.BIGINT), expressions=[exp.Literal.number(-1)])


def _rewrite_sum(node: Expr) -> Expr:
    """Rewrite SUM so that integers sum to a BIGINT, and strings are summed as DOUBLE."""
    inner = node
    while isinstance(inner, exp.Window | exp.Filter):
        inner = inner.this
    if not isinstance(inner, exp.Sum) or (isinstance(node.parent, exp.Filter | exp.Window) and node.parent.this is node):
        return node
    if get_type_family(inner.this) == "text":
        inner.set("this", _as(exp.DType.DOUBLE, inner.this))
    value = inner.this.this if isinstance(inner.this, exp.Distinct) else inner.this
    value = inner.this.expressions[0] if isinstance(inner.this, exp.Distinct) else value
    if value.is_type(*exp.DataType.INTEGER_TYPES):
        made = exp.cast(node.copy(), exp.DType.BIGINT)
        made.type = exp.DataType.build(exp.DType.BIGINT)
        return made
    return node


def _rewrite_average(node: exp.Avg) -> Expr:
    if get_type_family(node.this) == "text":
        node.set("this", _as(exp.DType.DOUBLE, node.this))
    return node


def _cast_operands(node: Any) -> Expr:
    """Cast a string operand implicitly: to DOUBLE when used with a number, or to a date when compared with one."""
    first, two = node.this, node.expression
    for mine, other, name in ((first, two, "this"), (two, first, "expression")):
        if get_type_family(mine) != "text":
            continue
        if get_type_family(other) == "number" or (isinstance(node, COMPUTED) and get_type_family(other) == "text"):
            node.set(name, _as(exp.DType.DOUBLE, mine))
        elif get_type_family(other) == "time" and isinstance(node, COMPARED) and not isinstance(mine, exp.Literal):
            node.set(name, _as(other.type.this, mine))
    if isinstance(node, exp.Add | exp.Sub):
        return _rewrite_date_shift(node)
    return node  # type: ignore[no-any-return]


def _rewrite_date_shift(node: Expr) -> Expr:
    """Cast the result to DATE when an interval of days, months or years is applied to a DATE."""
    sides = [node.this, node.expression]
    interval = next((s for s in sides if isinstance(s, exp.Interval)), None)
    date = next((s for s in sides if s.is_type(exp.DType.DATE)), None)
    if (
        interval is None
        or date is None
        or str(interval.args.get("unit")).upper().rstrip("S") in ("HOUR", "MINUTE", "SECOND")
    ):
        return node
    return _as(exp.DType.DATE, node)


def _rewrite_in(node: exp.In) -> Expr:
    """Add the same implicit string-to-number casts to x IN (…) as to `=`."""
    kinds = {get_type_family(e) for e in node.expressions}
    if get_type_family(node.this) == "text" and "number" in kinds:
        node.set("this", _as(exp.DType.DOUBLE, node.this))
    if get_type_family(node.this) == "number" and "text" in kinds:
        node.set(
            "expressions", [_as(exp.DType.DOUBLE, e) if get_type_family(e) == "text" else e for e in node.expressions]
        )
    return node


def _rewrite_between(node: exp.Between) -> Expr:
    low, high = node.args["low"], node.args["high"]
    if get_type_family(node.this) == "text" and "number" in (get_type_family(low), get_type_family(high)):
        node.set("this", _as(exp.DType.DOUBLE, node.this))
    if get_type_family(node.this) == "text" and "time" in (get_type_family(low), get_type_family(high)):
        node.set("this", _as((low if get_type_family(low) == "time" else high).type.this, node.this))
    return node


def _list(node: exp.ArrayAgg) -> Expr:
    """Rewrite COLLECT_LIST to sort its elements, so that the result is independent of row distribution."""
    value = node.this
    if isinstance(value, exp.Distinct):
        return _set(node)
    made = exp.ArrayAgg(this=exp.Order(this=value.copy(), expressions=[exp.Ordered(this=value.copy())]))
    return exp.Filter(this=made, expression=exp.Where(this=value.copy().is_(exp.null()).not_()))


def _set(node: exp.ArrayUniqueAgg | exp.ArrayAgg) -> Expr:
    value = node.this.expressions[0] if isinstance(node.this, exp.Distinct) else node.this
    distinct = exp.Distinct(expressions=[value.copy()])
    made = exp.ArrayAgg(this=exp.Order(this=distinct, expressions=[exp.Ordered(this=value.copy())]))
    return exp.Filter(this=made, expression=exp.Where(this=value.copy().is_(exp.null()).not_()))


def _rewrite_wm_concat(node: Expr, by: Expr, value: Expr) -> Expr:
    """Translate WM_CONCAT(separator, text) into a concatenation of the strings in sorted order."""
    text = value if get_type_family(value) == "text" else _as(exp.DType.TEXT, value)
    inner = text.expressions[0] if isinstance(text, exp.Distinct) else text
    ordered = exp.Order(this=text.copy(), expressions=[exp.Ordered(this=inner.copy())])
    return exp.GroupConcat(this=ordered, separator=by.copy())


def _parse_date_part(node: Expr) -> str:
    part = PARTS.get(node.name.lower()) if isinstance(node, exp.Literal) else None
    if part is None:
        raise build_error_at_node(f"{node.sql()} is no part of a date; known are {', '.join(sorted(PARTS))}", node)
    return part


def _cast_to_time(node: Expr) -> Expr:
    return node if get_type_family(node) == "time" else _as(exp.DType.DATETIME, node)


def _rewrite_dateadd(node: Expr, date: Expr, number: Expr, unit: Expr | None = None) -> Expr:
    part = _parse_date_part(unit) if unit is not None else "day"
    months = {"year": 12, "quarter": 3}.get(part)
    count = exp.cast(exp.Mul(this=exp.paren(number.copy()), expression=exp.Literal.number(months or 1)), exp.DType.INT)
    moved = exp.Add(this=_cast_to_time(date).copy(), expression=call(f"TO_{'month' if months else part}S", count))
    kind = (
        exp.DType.DATE
        if date.is_type(exp.DType.DATE) and part not in ("hour", "minute", "second")
        else exp.DType.DATETIME
    )
    return _as(kind, moved)


def _rewrite_datediff(node: Expr, first: Expr, two: Expr, unit: Expr | None = None) -> Expr:
    part = _parse_date_part(unit) if unit is not None else "day"
    return call("DATE_DIFF", exp.Literal.string(part), _cast_to_time(two), _cast_to_time(first), kind=exp.DType.BIGINT)


def _rewrite_datetrunc(node: Expr, date: Expr, unit: Expr) -> Expr:
    kind = exp.DType.DATE if date.is_type(exp.DType.DATE) else exp.DType.DATETIME
    return _as(kind, call("DATE_TRUNC", exp.Literal.string(_parse_date_part(unit)), _cast_to_time(date)))


def _rewrite_datepart(node: Expr, date: Expr, unit: Expr) -> Expr:
    return call("DATE_PART", exp.Literal.string(_parse_date_part(unit)), _cast_to_time(date), kind=exp.DType.BIGINT)


def _format(node: Expr) -> Expr:
    """Translate a MaxCompute date format string into DuckDB's format."""
    if not isinstance(node, exp.Literal):
        raise build_error_at_node("the format of a date must be a constant text", node)
    text, left = "", node.name
    while left:
        for mine, other in FORMATS:
            if left.lower().startswith(mine):
                text, left = text + other, left[len(mine) :]
                break
        else:
            text, left = text + left[0], left[1:]
    return exp.Literal.string(text)


def _to_char(node: Expr, value: Expr, form: Expr | None = None) -> Expr:
    if form is None:
        return _as(exp.DType.TEXT, value)
    return call("STRFTIME", _cast_to_time(value), _format(form), kind=exp.DType.TEXT)


def _to_date(node: Expr, value: Expr, form: Expr | None = None) -> Expr:
    if form is None:
        return _as(exp.DType.DATE, value)
    return call("TRY_STRPTIME", value, _format(form), kind=exp.DType.DATETIME)


def _make_call_rewriter(name: str, kind: exp.DType = exp.DType.BIGINT) -> Callable[[Any], Expr]:
    return lambda node: call(name, node.this, kind=kind)


def _cast_time_argument(node: Any) -> Expr:
    """Cast a string argument to DATETIME, as in HOUR('2024-01-01 10:00:00')."""
    if get_type_family(node.this) == "text":
        node.set("this", _as(exp.DType.DATETIME, node.this))
    return node  # type: ignore[no-any-return]


def _rewrite_unix_time(node: exp.StrToUnix) -> Expr:
    """Rewrite UNIX_TIMESTAMP of a string or a time to return whole seconds since 1970."""
    return _as(exp.DType.BIGINT, call("EPOCH", node.this) if get_type_family(node.this) == "time" else node)


def _rewrite_lateral(node: exp.Lateral) -> Expr:
    """Rewrite LATERAL VIEW EXPLODE(list) t AS x as a lateral subquery with one row per element."""
    function, names = node.this, [c.name for c in node.args["alias"].columns]
    source = function.this
    values: list[Expr]
    if isinstance(function, exp.Posexplode):
        literal_one = exp.Literal.number(1)
        values = [
            exp.Sub(this=call("GENERATE_SUBSCRIPTS", source, literal_one), expression=literal_one.copy()),
            call("UNNEST", source),
        ]
    elif source.is_type(exp.DType.MAP):
        values = [call("UNNEST", call("MAP_KEYS", source)), call("UNNEST", call("MAP_VALUES", source))]
    else:
        values = [call("UNNEST", source)]
    if len(values) != len(names):
        raise build_error_at_node(f"the view has {len(values)} columns, {len(names)} are named", node)
    select = exp.select(*(exp.alias_(v, n, quoted=True) for v, n in zip(values, names, strict=True)))
    alias = exp.TableAlias(this=exp.to_identifier(node.alias, quoted=True), columns=node.args["alias"].columns)
    return exp.Lateral(this=exp.Subquery(this=select), outer=node.args.get("outer"), alias=alias)


def _rewrite_views(node: exp.Select) -> Expr:
    for view in node.args.get("laterals") or []:
        side = {"side": "LEFT"} if view.args.get("outer") else {"kind": "INNER"}
        view.set("outer", None)
        node.append("joins", exp.Join(this=view, on=exp.true(), **side))
    node.set("laterals", None)
    return node


#: The rewrites, by kind of node.
CHANGES: tuple[tuple[Any, Callable[[Any], Expr]], ...] = (
    ((exp.Cast, exp.TryCast), _cast),
    (TEXTUAL, _cast_to_text),
    (exp.Like, _rewrite_like),
    ((exp.Greatest, exp.Least), _rewrite_extreme),
    (exp.ArraySize, _rewrite_size),
    ((exp.Sum, exp.Filter, exp.Window), _rewrite_sum),
    (exp.Avg, _rewrite_average),
    ((exp.Quantile, exp.ApproxQuantile), _rewrite_percentile),
    ((*COMPARED, *COMPUTED), _cast_operands),
    (exp.In, _rewrite_in),
    (exp.Between, _rewrite_between),
    (exp.ArrayAgg, _list),
    (exp.ArrayUniqueAgg, _set),
    (exp.TsOrDsAdd, lambda node: _as(exp.DType.DATE, node)),
    (exp.DayOfWeek, _make_call_rewriter("mc_dayofweek")),
    (exp.WeekOfYear, _make_call_rewriter("mc_weekofyear")),
    (exp.LastDay, _make_call_rewriter("mc_last_day", exp.DType.DATE)),
    ((exp.Quarter, exp.Hour, exp.Minute, exp.Second), _cast_time_argument),
    (exp.Lateral, _rewrite_lateral),
    (exp.Select, _rewrite_views),
    (exp.StrToUnix, _rewrite_unix_time),
)

#: MaxCompute's own functions, by name.
BY_NAME: dict[str, Callable[..., Expr]] = {
    "DATEADD": _rewrite_dateadd,
    "DATEDIFF": _rewrite_datediff,
    "DATETRUNC": _rewrite_datetrunc,
    "DATEPART": _rewrite_datepart,
    "TO_CHAR": _to_char,
    "TO_DATE": _to_date,
    "WM_CONCAT": _rewrite_wm_concat,
    "ISNULL": lambda node, value: exp.paren(value.copy().is_(exp.null())),
    "ISNOTNULL": lambda node, value: exp.paren(value.copy().is_(exp.null()).not_()),
    "WEEKDAY": lambda node, date: call("mc_weekday", date, kind=exp.DType.BIGINT),
}
