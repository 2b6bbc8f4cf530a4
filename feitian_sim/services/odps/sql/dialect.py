"""The MaxCompute SQL dialect: Hive's dialect with extensions, and the list of supported functions."""

from sys import maxsize
from typing import TYPE_CHECKING, Any

from sqlglot import exp
from sqlglot.dialects.hive import Hive
from sqlglot.parsers.hive import HiveParser
from sqlglot.tokenizer_core import TokenType

if TYPE_CHECKING:
    from collections.abc import Callable

_NAMES_BY_ARITY = {
    (0, 0): "CUME_DIST CURRENT_DATE CURRENT_TIMESTAMP DENSE_RANK GETDATE PERCENT_RANK PI RANK ROW_NUMBER",
    (0, 1): "RAND RANDOM",
    (0, 2): "UNIX_TIMESTAMP",
    (0, maxsize): "ARRAY",
    (1, 1): """
        ABS ACOS APPROX_COUNT_DISTINCT ARRAY_DISTINCT ARRAY_MAX ARRAY_MIN ASCII ASIN ATAN AVG BASE64 BIN BOOL_AND BOOL_OR
        CBRT CEIL CEILING CHARACTER_LENGTH CHAR_LENGTH CHR COLLECT_LIST COLLECT_SET COS COSH COT COUNT COUNT_IF DAY
        DAYOFMONTH DAYOFWEEK DAYOFYEAR DEGREES EXP EXPLODE FACTORIAL FLOOR HEX HOUR INITCAP ISNAN ISNOTNULL ISNULL LASTDAY
        LAST_DAY LCASE LENGTH LN LOG10 LOG2 LOWER MAP_KEYS MAP_VALUES MAX MD5 MEDIAN MIN MINUTE MONTH NTILE POSEXPLODE
        QUARTER RADIANS REVERSE SECOND SHA SHA1 SIGN SIN SINH SIZE SPACE SQRT STD STDDEV STDDEV_POP STDDEV_SAMP SUM TAN
        TANH UCASE UNBASE64 UNHEX UPPER VARIANCE VAR_POP VAR_SAMP WEEKDAY WEEKOFYEAR YEAR
    """,
    (1, 2): "FIRST_VALUE FROM_UNIXTIME LAST_VALUE LOG LTRIM ROUND RTRIM SORT_ARRAY TO_CHAR TO_DATE TRIM",
    (1, 3): "LAG LEAD STR_TO_MAP",
    (1, maxsize): "COALESCE CONCAT GREATEST GROUPING LEAST STRUCT",
    (2, 2): """
        ADD_MONTHS ARRAY_CONTAINS ARRAY_JOIN ATAN2 CORR COVAR_POP COVAR_SAMP DATEPART DATETRUNC DATE_ADD DATE_FORMAT
        DATE_SUB FIND_IN_SET GET_JSON_OBJECT IFNULL INSTR LEFT LEVENSHTEIN MOD MONTHS_BETWEEN NTH_VALUE NULLIF NVL
        PERCENTILE PMOD POW POWER REPEAT RIGHT SHA2 SPLIT STARTSWITH TRUNC WM_CONCAT
    """,
    (2, 3): "DATEADD DATEDIFF LOCATE LPAD PERCENTILE_APPROX REGEXP_EXTRACT RPAD SUBSTR SUBSTRING",
    (2, maxsize): "CONCAT_WS MAP NAMED_STRUCT",
    (3, 3): "IF NVL2 REGEXP_REPLACE REPLACE SPLIT_PART SUBSTRING_INDEX TRANSLATE",
}
#: The supported functions, with the minimum and maximum number of arguments. The engine's other functions are not
#: reachable. Aggregates whose value depends on the order of rows (FIRST, ANY_VALUE, MAX_BY) are left out on purpose.
ARITY = {name: arity for arity, names in _NAMES_BY_ARITY.items() for name in names.split()}

#: Functions that keep their name and arguments until their types are known.
_DEFERRED = ("DATEADD", "DATEDIFF", "DATETRUNC", "DATEPART", "TO_CHAR", "TO_DATE", "WEEKDAY", "WM_CONCAT")
_BUILDERS: dict[str, Callable[..., Any]] = {
    **HiveParser.FUNCTIONS,
    "STDDEV": exp.StddevPop.from_arg_list,
    "PERCENTILE": exp.Quantile.from_arg_list,
    "PERCENTILE_APPROX": exp.ApproxQuantile.from_arg_list,
    "STD": exp.StddevPop.from_arg_list,
    "VARIANCE": exp.VariancePop.from_arg_list,
}


def describe_arity_error(name: str, count: int) -> str | None:
    """Why a supported function cannot be called with ``count`` arguments; None if it can."""
    low, high = ARITY[name]
    if name in ("MAP", "NAMED_STRUCT") and count % 2:
        return f"{name.lower()} takes pairs of arguments, not {count}"
    if low <= count <= high:
        return None
    expected = str(low) if low == high else f"at least {low}" if high == maxsize else f"{low} to {high}"
    return f"{name.lower()} takes {expected} argument{'' if expected.endswith('1') else 's'}, not {count}"


def _wrap_builder(name: str) -> Callable[..., Any]:
    """Wrap a sqlglot function builder so that a call with the wrong argument count stays unresolved.

    The syntax check then rejects the call. sqlglot's own builders would drop surplus arguments.
    """

    def build(arguments: list[Any], **options: Any) -> Any:
        if describe_arity_error(name, len(arguments)):
            return exp.Anonymous(this=name, expressions=arguments)
        return _BUILDERS[name](arguments, **options)

    return build


class MaxCompute(Hive):
    """The Hive dialect plus MaxCompute's functions, LIFECYCLE clause and positional GROUP BY."""

    GROUP_BY_POSITIONS = True

    class Tokenizer(Hive.Tokenizer):
        """Tokenizes SHOW and similar commands as plain words."""

        COMMANDS = set()  # noqa: RUF012

    class Parser(HiveParser):
        """Parses the syntax in which MaxCompute differs from Hive."""

        FUNCTIONS = {  # noqa: RUF012
            name: _wrap_builder(name) for name in ARITY if name in _BUILDERS and name not in _DEFERRED
        }
        FUNCTION_PARSERS = {  # noqa: RUF012
            name: HiveParser.FUNCTION_PARSERS[name] for name in ("CAST", "TRY_CAST", "EXTRACT", "SUBSTRING", "TRIM")
        }
        # `list[0]` is an element of the column `list`, not a literal.
        ARRAY_CONSTRUCTORS = {"ARRAY": exp.Array}  # noqa: RUF012
        PROPERTY_PARSERS = {  # noqa: RUF012
            **HiveParser.PROPERTY_PARSERS,
            "LIFECYCLE": lambda self: self.expression(
                exp.Property(this=exp.var("LIFECYCLE"), value=self._parse_number())
            ),
        }

        def _warn_unsupported(self) -> None:
            """Fail where sqlglot would log a warning and keep the statement as uninterpreted text."""
            self.raise_error("Unsupported syntax")

        def _parse_csv(self, parse_method: Callable[[], Any], sep: Any = TokenType.COMMA) -> list[Any]:
            """Reject an empty item in a list, which sqlglot skips: ``f(a, , b)``."""
            items = [parse_method()]
            while self._match(sep):
                items.append(parse_method())
                if items[-1] is None or items[0] is None:
                    self.raise_error("Empty item in a list")
            return [item for item in items if item is not None]
