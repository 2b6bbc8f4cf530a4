"""The allow-list of syntax: the nodes that the compiler handles, their arguments, and where they may appear.

sqlglot parses the union of many dialects. Whatever is not listed here fails the statement, so that a clause is never
ignored, also one that a later version of sqlglot adds. Functions are listed by name in :mod:`.dialect`.
"""

import re
from math import isfinite
from typing import TYPE_CHECKING

from sqlglot import exp
from sqlglot.errors import ErrorLevel

from feitian_sim.services.odps.sql.dialect import ARITY, MaxCompute, describe_arity_error
from feitian_sim.services.odps.sql.errors import SqlError, build_error_at_node, build_error_at_token, suggest_name
from feitian_sim.services.odps.sql.types import TYPE_NAMES, is_supported

if TYPE_CHECKING:
    from collections.abc import Sequence

    from sqlglot.expressions import Expr
    from sqlglot.tokenizer_core import Token

#: Maximum depth of the syntax tree. The planner is recursive, and Python's stack has 1000 frames.
MAX_DEPTH = 200
#: Maximum of LIMIT, OFFSET and LIFECYCLE. Source: Hive, where LIMIT is a 32-bit integer.
MAX_COUNT = 2**31 - 1

#: Names of sqlglot's node classes, by the arguments that are handled.
_NODES = {
    # Statements
    "this kind exists properties expression": "Create",
    "tables kind exists": "Drop",
    "this expression overwrite with_": "Insert",
    "expressions source": "MultitableInserts",
    "this value": "Property",
    "this kind constraints": "ColumnDef",
    "kind": "ColumnConstraint",
    # Queries
    "expressions hint distinct from_ joins laterals where group having qualify windows distribute cluster sort order "
    "limit offset with_": "Select",
    "this expression distinct distribute cluster sort order limit offset with_": "Union Intersect Except",
    "this alias order limit offset": "Subquery",
    "this db alias joins partition": "Table",
    "this columns": "TableAlias",
    "this side kind method on using": "Join",
    "this view outer alias": "Lateral",
    "expressions alias": "Values",
    "expressions rollup cube grouping_sets": "Group",
    "this desc nulls_first": "Ordered",
    "expression": "Limit Offset",
    "this alias": "Alias CTE",
    "this alias over partition_by order spec": "Window",
    "kind start start_side end end_side": "WindowSpec",
    # Values and operators
    "this quoted": "Identifier JSONPathKey",
    "this table db": "Column",
    "this is_string": "Literal",
    "this expressions nested": "DataType",
    "this to safe": "Cast TryCast",
    "this unit": "Interval TimestampTrunc",
    "this ifs default": "Case",
    "this true false": "If Nvl2",
    "this low high": "Between",
    "this expressions query": "In",
    "this expression negate": "Like ILike",
    "this expression safe": "Div Mod DPipe",
    # Functions with arguments of their own
    "this big_int": "Count",
    "this nulls_excluded": "ArrayAgg",
    "this quantile": "Quantile",
    "this quantile accuracy": "ApproxQuantile",
    "this offset default": "Lag Lead",
    "this offset": "NthValue",
    "this decimals": "Round",
    "this expressions ignore_nulls": "Greatest Least",
    "this expressions is_nvl": "Coalesce",
    "expressions safe coalesce": "Concat",
    "expressions safe coalesce flatten": "ConcatWs",
    "this start length": "Substring",
    "this substr position": "StrPosition",
    "this expression position": "Trim",
    "this expression fill_pattern is_left": "Pad",
    "this times": "Repeat",
    "this length": "SHA2",
    "this from_ to": "Translate",
    "this expression replacement": "Replace RegexpReplace",
    "this expression group null_if_pos_overflow": "RegexpExtract",
    "this delimiter part_index": "SplitPart",
    "this delimiter count": "SubstringIndex",
    "this pair_delim key_value_delim": "StrToMap",
    "keys values": "VarMap",
    "this asc nulls_first": "ArraySort",
    "this format": "StrToUnix TimeToStr UnixToStr",
    "this expression unit": "TsOrDsAdd",
    # Nodes without modifiers
    "": "CumeDist CurrentDate CurrentTimestamp DenseRank JSONPathRoot Null PercentRank Pi Rank RowNumber Star",
    "this": """
        Abs Acos All Any ApproxDistinct ArrayDistinct ArrayMax ArrayMin ArraySize ArrayUniqueAgg Ascii Asin Atan Avg
        BitwiseNot Boolean Cbrt Ceil CommentColumnConstraint Cos Cosh Cot CountIf DataTypeParam Day DayOfMonth DayOfWeek
        DayOfYear Degrees Exists Exp Explode Factorial FirstValue Floor From FromBase64 Having Hex Hour IgnoreNulls IsNan
        JSONPathSubscript LastDay LastValue Length LikeProperty Ln LogicalAnd LogicalOr Lower MapKeys MapValues Max MD5
        Median Min Minute Month Neg Not Ntile Paren PartitionedByProperty Posexplode Qualify Quarter Radians Rand
        RespectNulls Reverse SchemaCommentProperty Second SHA Sign Sin Sinh Space Sqrt StddevPop StddevSamp Sum Tan Tanh
        TimeStrToTime ToBase64 TsOrDsToDate Unhex Upper Var Variance VariancePop WeekOfYear Where Year
    """,
    "this expression": """
        Add AddMonths And ArrayContains ArrayToString Atan2 BitwiseAnd BitwiseLeftShift BitwiseOr BitwiseRightShift
        BitwiseXor Corr CovarPop CovarSamp Dot EQ Escape Extract Filter FindInSet GT GTE Initcap IntDiv Is
        JSONExtractScalar Left Levenshtein Log LT LTE MonthsBetween Mul NEQ Nullif NullSafeEQ NullSafeNEQ Or Pow
        PropertyEQ RegexpLike RegexpSplit Right StartsWith Sub
    """,
    "expressions": """
        Array Chr Cluster Cube Distinct Distribute Grouping GroupingSets Hint JSONPath Order Partition Properties Rollup
        Sort Struct Tuple With
    """,
    "this expressions": "Anonymous Bracket Schema",
}
#: The arguments that each allowed node may have. Subclasses are not included.
ALLOWED: dict[type[Expr], frozenset[str]] = {
    getattr(exp, name): frozenset(arguments.split()) for arguments, names in _NODES.items() for name in names.split()
}

_SET_OPERATIONS = (exp.Union, exp.Intersect, exp.Except)
_QUERIES = (exp.Select, exp.Subquery, *_SET_OPERATIONS)
_RELATIONS = (exp.From, exp.Join, exp.Subquery, exp.MultitableInserts)
_GROUPINGS = (exp.Group, exp.GroupingSets, exp.Rollup, exp.Cube)
_COMPARISONS = (exp.EQ, exp.NEQ, exp.LT, exp.LTE, exp.GT, exp.GTE)
#: The possible parents of nodes that are not values. sqlglot accepts most of these wherever a value is allowed.
_PARENTS: dict[type[Expr], tuple[type[Expr], ...]] = {
    **dict.fromkeys((exp.Create, exp.Drop, exp.MultitableInserts), ()),
    exp.Insert: (exp.MultitableInserts,),
    exp.Table: (*_RELATIONS, exp.Create, exp.Drop, exp.Insert, exp.Schema, exp.LikeProperty),
    exp.Values: (exp.From, exp.Join, exp.Insert),
    exp.Schema: (exp.Create, exp.Insert, exp.PartitionedByProperty),
    exp.ColumnDef: (exp.Schema, exp.DataType),
    exp.DataType: (exp.Cast, exp.ColumnDef, exp.DataType),
    exp.Alias: (exp.Select,),
    exp.Lateral: (exp.Select,),
    exp.Explode: (exp.Lateral,),
    exp.Posexplode: (exp.Lateral,),
    exp.Star: (exp.Select, exp.Column, exp.Count),
    exp.Distinct: (exp.Select, exp.AggFunc, exp.Anonymous),
    exp.Order: (*_QUERIES, exp.Window),
    exp.Limit: _QUERIES,
    exp.Tuple: (*_GROUPINGS, *_COMPARISONS, exp.In, exp.Values),
    exp.PropertyEQ: (exp.Struct,),
    **dict.fromkeys((exp.GroupingSets, exp.Rollup, exp.Cube), (exp.Group,)),
    **dict.fromkeys((exp.Any, exp.All), _COMPARISONS),
}
#: Nodes whose list must not be empty.
_LISTS = (
    exp.Select, exp.Order, exp.Cluster, exp.With, exp.Values, exp.Schema, exp.Partition, exp.GroupingSets, exp.Bracket,
    exp.Hint,
)  # fmt: skip
#: Method, side and kind of the supported joins.
_JOIN = re.compile(r"(NATURAL )?(INNER|(LEFT|RIGHT|FULL)( OUTER)?)|NATURAL|CROSS|(LEFT )?(SEMI|ANTI)|")
_HINTS = ("mapjoin", "broadcast", "broadcastjoin")
_NOT_REPEATABLE = "is not allowed: a run must give the same answer again"


def check_syntax(tree: Expr, tokens: Sequence[Token] = ()) -> None:
    """Check a parsed statement against the allow-list. ``tokens`` give the positions of keywords.

    Raises:
        SqlError: for the first node or argument that is not supported.
    """
    stack = [(tree, 1)]
    while stack:
        node, depth = stack.pop()
        if depth > MAX_DEPTH:
            raise _build_error(f"the statement is nested more than {MAX_DEPTH} levels deep", node, (), "")
        if type(node) not in ALLOWED:
            raise _build_unsupported_error(node, tokens)
        for key, value in node.args.items():
            if key not in ALLOWED[type(node)] and value is not None and value is not False and value != []:
                first = value[0] if isinstance(value, list) else value
                if isinstance(first, exp.Expr):
                    raise _build_unsupported_error(first, tokens, " here" if type(first) in ALLOWED else "")
                word = (first if isinstance(first, str) else key.strip("_").replace("_", " ")).upper()
                raise _build_error(f"{word} is not supported in {node.key.upper()}", node, tokens, word)
        if node is not tree and not isinstance(node.parent, _PARENTS.get(type(node), exp.Expr)):
            raise _build_unsupported_error(node, tokens, " here")
        if message := _find_violation(node):
            raise _build_error(message, node, tokens, _abbreviate(node))
        if not isinstance(node, exp.Hint):
            stack.extend((child, depth + 1) for child in node.iter_expressions(reverse=True))


def is_count(node: object) -> bool:
    """Whether the node is an integer constant from 0 to ``MAX_COUNT``."""
    return isinstance(node, exp.Literal) and not node.is_string and parse_count(node.name) is not None


def parse_count(text: str) -> int | None:
    """Parse an integer from 0 to ``MAX_COUNT``; return None for any other text."""
    return int(text) if re.fullmatch(r"[0-9]{1,10}", text) and int(text) <= MAX_COUNT else None


def _find_violation(node: Expr) -> str | None:
    """Return why a node of an allowed type is used in an unsupported way, or None if it is fine."""
    if isinstance(node, _LISTS) and not node.expressions:
        return f"the list of {node.key.upper()} is empty"
    if isinstance(node, exp.SetOperation | exp.CTE | exp.Exists) and not all(
        isinstance(node.args[key], exp.Query) for key in ("this", "expression") if node.args.get(key)
    ):
        return f"{node.key.upper()} takes only queries"
    match node:
        case exp.Anonymous():
            return _call_violation(node)
        case exp.Select() | exp.SetOperation():
            return _query_violation(node)
        case exp.Join():
            return _join_violation(node)
        case exp.Table():
            return _find_table_violation(node)
        case exp.Hint():
            for hint in node.expressions:
                name = hint if isinstance(hint, str) else hint.name
                if name.lower() not in _HINTS:
                    return f"no hint {name}{suggest_name(name, _HINTS)}"
                if not isinstance(hint, exp.Anonymous) or not hint.expressions:
                    return f"{name} needs the names of tables"
        case exp.Lateral():
            if not node.args.get("view"):
                return "LATERAL is supported only as LATERAL VIEW"
            if not isinstance(node.this, exp.Explode):
                return f"LATERAL VIEW supports explode and posexplode, not {_abbreviate(node.this)}"
            if not node.alias or not node.alias_column_names:
                return "LATERAL VIEW needs names for itself and its columns: LATERAL VIEW explode(list) v AS item"
        case exp.Limit() | exp.Offset() if not is_count(node.expression):
            return f"{node.key.upper()} needs an integer from 0 to {MAX_COUNT}"
        case exp.Offset() if node.parent and not node.parent.args.get("limit"):
            return "OFFSET needs LIMIT"
        case exp.Group() if not any(node.args.values()):
            return "the list of GROUP BY is empty"
        case exp.Values() if len({len(row.expressions) for row in node.expressions}) > 1:
            return "the rows of VALUES differ in length"
        case exp.TableAlias() if node.columns:
            return _find_column_list_violation(node)
        case exp.Column() if node.is_star and not isinstance(node.parent, exp.Select):
            return f"{_abbreviate(node)} is supported only in the list of SELECT"
        case exp.Distinct() if isinstance(node.parent, exp.AggFunc | exp.Anonymous):
            if not node.expressions or (len(node.expressions) > 1 and not isinstance(node.parent, exp.Count)):
                return "DISTINCT takes one value here"
        case exp.Literal() if not node.is_string:
            if not re.fullmatch(r"(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?", node.name) or not isfinite(float(node.name)):
                return f"{node.name} is not a valid number"
        case exp.DataType() if not is_supported(node):
            name = str(getattr(node.this, "value", node.this)) if not node.expressions else _abbreviate(node)
            return f"type {name} is not supported{suggest_name(name, TYPE_NAMES)}"
        case exp.Rand() if not node.find_ancestor(exp.Distribute, exp.Cluster, exp.Sort):
            return f"rand() {_NOT_REPEATABLE}"
    return None


def _call_violation(call: exp.Anonymous) -> str | None:
    name = call.name.upper()
    if name in ("UUID", "RANDN"):
        return f"{name.lower()}() {_NOT_REPEATABLE}"
    if name not in ARITY:
        return f"no function {name.lower()}{suggest_name(name, map(str.lower, ARITY))}"
    if name != "WM_CONCAT" and any(isinstance(argument, exp.Distinct) for argument in call.expressions):
        return f"{name.lower()} does not take DISTINCT"
    return describe_arity_error(name, len(call.expressions))


def _query_violation(select: exp.Query) -> str | None:
    given = {key for key, value in select.args.items() if value}
    for pair in (("order", "sort"), ("cluster", "order"), ("cluster", "sort"), ("cluster", "distribute")):
        if given.issuperset(pair):
            return f"{pair[0].upper()} BY and {pair[1].upper()} BY cannot be used together"
    has_source = "from_" in given or isinstance(select.parent and select.parent.parent, exp.MultitableInserts)
    if isinstance(select, exp.Select) and not has_source and (given & {"joins", "laterals"} or select.is_star):
        return "this SELECT needs FROM"
    return None


def _join_violation(join: exp.Join) -> str | None:
    text = " ".join(filter(None, (join.method, join.side, join.kind)))
    if not _JOIN.fullmatch(text):
        return f"{text} JOIN is not supported"
    if join.method and (join.args.get("using") or join.args.get("on") not in (None, exp.true())):
        return "NATURAL JOIN takes neither ON nor USING"
    # A semi join becomes a condition of WHERE, which would also filter the rows that a later outer join adds.
    later = join.parent.args["joins"][join.index :] if join.parent else ()
    if join.kind in ("SEMI", "ANTI") and any(other.side in ("RIGHT", "FULL") for other in later):
        return f"{text} JOIN before a RIGHT or FULL JOIN is not supported; put it in a subquery"
    return None


def _find_table_violation(table: exp.Table) -> str | None:
    if not isinstance(table.this, exp.Identifier):
        return f"a function gives no table: {_abbreviate(table)}"
    owner = table.parent.parent if isinstance(table.parent, exp.Schema) else table.parent
    if table.args.get("partition") and not isinstance(owner, exp.Insert):
        return "PARTITION is supported only for the target of INSERT; select partitions with WHERE"
    if not isinstance(owner, _RELATIONS) and (table.args.get("alias") or table.args.get("joins")):
        return f"only the name of a table is supported here, not {_abbreviate(table)}"
    return None


def _find_column_list_violation(alias: exp.TableAlias) -> str | None:
    relation, names = alias.parent, [column.name.lower() for column in alias.columns]
    if isinstance(relation, exp.Table):
        return "the columns of a table cannot be renamed in its alias; use a subquery"
    if len(set(names)) < len(names):
        return f"{alias.name} names a column twice"
    count = len(names)
    if isinstance(relation, exp.Values):
        count = len(relation.expressions[0].expressions)
    elif isinstance(relation, exp.CTE | exp.Subquery) and isinstance(relation.this, exp.Query):
        if relation.this.is_star:
            return f"the columns of {alias.name} can be renamed only if its query lists them, without *"
        count = len(relation.this.selects)
    return f"{alias.name} has {count} columns, {len(names)} are named" if count != len(names) else None


def _abbreviate(node: Expr) -> str:
    """The start of the node's SQL, for messages."""
    if max(part.depth for part in node.walk()) > MAX_DEPTH:
        return node.key.upper()
    text = node.sql(dialect=MaxCompute, unsupported_level=ErrorLevel.IGNORE, comments=False).strip()
    return (text if len(text) <= 60 else f"{text[:57]}...") or node.key.upper()


def _build_unsupported_error(node: Expr, tokens: Sequence[Token], place: str = "") -> SqlError:
    if isinstance(node, exp.TableSample):
        return _build_error(f"TABLESAMPLE {_NOT_REPEATABLE}", node, tokens, "TABLESAMPLE")
    # Not the node's SQL: sqlglot cannot write every node in this dialect.
    words = re.sub(r"(?<=[a-z])(?=[A-Z])", " ", re.sub(r"(Property|ColumnConstraint)$", "", type(node).__name__)).upper()
    words = _KEYWORDS.get(type(node), words) or "PROPERTY"
    return _build_error(f"{words} is not supported{place}", node, tokens, words)


#: How nodes are written in SQL, where the name of their class does not say so.
_KEYWORDS: dict[type[Expr], str] = {
    exp.Lock: "FOR UPDATE",
    exp.FileFormatProperty: "STORED AS",
    exp.RowFormatDelimitedProperty: "ROW FORMAT",
    exp.RowFormatSerdeProperty: "ROW FORMAT",
    exp.QueryTransform: "TRANSFORM",
    exp.Version: "FOR VERSION or TIMESTAMP AS OF",
    exp.Alias: "AS",
    exp.Aliases: "AS with a list of names",
    exp.Order: "ORDER BY",
    exp.Star: "*",
    exp.Tuple: "a list in parentheses",
    exp.Parameter: "a variable",
    exp.Placeholder: "a placeholder",
}


def _build_error(message: str, node: Expr, tokens: Sequence[Token], text: str) -> SqlError:
    """Build an SqlError positioned at the first keyword of ``text``, or else at the nearest name or constant."""
    around: Expr | None = node
    error = build_error_at_node(message, node)
    while not error.line and around is not None:
        error, around = build_error_at_node(message, around), around.parent
    word = re.split(r"[\s(]", text, maxsplit=1)[0].upper()
    candidates = [build_error_at_token(message, token) for token in tokens if token.text.upper().split(" ")[0] == word]
    return min(candidates, key=lambda at: (abs(at.line - error.line), abs(at.column - error.column)), default=error)
