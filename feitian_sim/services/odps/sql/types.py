"""Conversions between MaxCompute type names, engine (DuckDB) type names and in-memory Arrow types."""

from functools import cache

import pyarrow as pa
from sqlglot import exp
from sqlglot.errors import ParseError

from feitian_sim.services.odps.sql.conditions import KINDS
from feitian_sim.services.odps.sql.dialect import MaxCompute
from feitian_sim.services.odps.sql.errors import SqlError

#: Type in memory by MaxCompute's name. A DATETIME has no time zone here.
ARROW = {
    "BOOLEAN": pa.bool_(),
    "TINYINT": pa.int8(),
    "SMALLINT": pa.int16(),
    "INT": pa.int32(),
    "BIGINT": pa.int64(),
    "FLOAT": pa.float32(),
    "DOUBLE": pa.float64(),
    "STRING": pa.string(),
    "BINARY": pa.binary(),
    "DATE": pa.date32(),
    "DATETIME": pa.timestamp("us"),
    "TIMESTAMP": pa.timestamp("us"),
}
_SCALARS = {exp.DataType.build(name, dialect=MaxCompute).this for name in ARROW}
NAMES = {kind: name for name, kind in ARROW.items() if name != "TIMESTAMP"}
#: The names of all supported types, for suggestions.
TYPE_NAMES = tuple(name.lower() for name in (*ARROW, "DECIMAL", "CHAR", "VARCHAR", "ARRAY", "MAP", "STRUCT"))
#: Types of the engine that have another name in MaxCompute, or none.
ENGINE = {"TIMESTAMP": "DATETIME", "HUGEINT": "DECIMAL(38,0)", '"NULL"': "STRING", "BLOB": "BINARY"}


def is_supported(kind: exp.Expr) -> bool:
    """Whether values of this type can be stored, with these parameters."""
    if not isinstance(kind, exp.DataType):
        return False
    parts = kind.expressions
    if kind.this in (exp.DType.ARRAY, exp.DType.MAP):
        return len(parts) == (2 if kind.this == exp.DType.MAP else 1) and all(map(is_supported, parts))
    if kind.this == exp.DType.STRUCT:
        return bool(parts) and all(isinstance(part, exp.ColumnDef) and is_supported(part.kind or part) for part in parts)
    if not all(part.name.isdecimal() for part in parts):
        return False
    numbers = [int(part.name) for part in parts]
    if kind.this == exp.DType.DECIMAL:
        return not numbers or (len(numbers) <= 2 and 1 <= numbers[0] <= 38 and numbers[-1] <= numbers[0])
    if kind.this in (exp.DType.CHAR, exp.DType.VARCHAR):
        return len(numbers) <= 1
    return not numbers and kind.this in _SCALARS


@cache
def parse_arrow_type(name: str) -> pa.DataType:
    """Return the Arrow type for a MaxCompute type name, such as `DECIMAL(15,2)` or `ARRAY<BIGINT>`."""
    return _convert_to_arrow(exp.DataType.build(name, dialect=MaxCompute))


def _convert_to_arrow(kind: exp.DataType) -> pa.DataType:
    if kind.is_type(exp.DType.DECIMAL):
        numbers = [int(p.name) for p in kind.expressions] or [38, 18]
        return pa.decimal128(numbers[0], numbers[1] if len(numbers) > 1 else 0)
    if kind.is_type(exp.DType.ARRAY):
        return pa.list_(_convert_to_arrow(kind.expressions[0]))
    if kind.is_type(exp.DType.MAP):
        return pa.map_(*(_convert_to_arrow(e) for e in kind.expressions))
    if kind.is_type(exp.DType.STRUCT):
        return pa.struct([(e.name, _convert_to_arrow(e.args["kind"])) for e in kind.expressions])
    if kind.is_type(exp.DType.CHAR, exp.DType.VARCHAR):
        return pa.string()
    return ARROW[kind.sql(dialect=MaxCompute).upper()]


def format_type_name(kind: pa.DataType) -> str:
    """Return the MaxCompute name of an Arrow type."""
    if pa.types.is_decimal(kind):
        return f"DECIMAL({kind.precision},{kind.scale})"
    if pa.types.is_map(kind):
        return f"MAP<{format_type_name(kind.key_type)},{format_type_name(kind.item_type)}>"
    if pa.types.is_list(kind) or pa.types.is_large_list(kind):
        return f"ARRAY<{format_type_name(kind.value_type)}>"
    if pa.types.is_struct(kind):
        return f"STRUCT<{','.join(f'{f.name}:{format_type_name(f.type)}' for f in kind)}>"
    if pa.types.is_large_string(kind) or pa.types.is_string_view(kind) or pa.types.is_null(kind):
        return "STRING"
    if pa.types.is_timestamp(kind):
        return "DATETIME"
    return NAMES.get(kind, str(kind).upper())


@cache
def from_engine(name: str) -> str:
    """Return the MaxCompute name of a DuckDB type. Raises SqlError if there is none, as for INTERVAL."""
    if name in ENGINE:
        return ENGINE[name]
    if name.endswith("[]"):
        return f"ARRAY<{from_engine(name[:-2])}>"
    unsupported = SqlError(f"a value of type {name} cannot be a column; cast it to a supported type")
    try:
        kind = exp.DataType.build(name.replace('"NULL"', "INTEGER"), dialect="duckdb")
    except ParseError:
        raise unsupported from None
    if kind.is_type(exp.DType.MAP):
        return f"MAP<{','.join(from_engine(e.sql(dialect='duckdb')) for e in kind.expressions)}>"
    if kind.is_type(exp.DType.STRUCT) and all(isinstance(e, exp.ColumnDef) for e in kind.expressions):
        fields = (f"{e.this.sql(dialect=MaxCompute)}:{from_engine(e.kind.sql('duckdb'))}" for e in kind.expressions)
        return f"STRUCT<{','.join(fields)}>"
    found = ENGINE.get(kind.sql(dialect="duckdb")) or kind.sql(dialect=MaxCompute).replace(" ", "")
    if found not in ARROW and not kind.is_type(exp.DType.DECIMAL):
        raise unsupported
    return found


@cache
def format_engine_type(name: str) -> str:
    """Return the DuckDB name of a MaxCompute type."""
    return exp.DataType.build(name, dialect=MaxCompute).sql(dialect="duckdb")


@cache
def classify_type(name: str) -> str:
    """Return the type family of a MaxCompute type. Two values can be equal only within the same family."""
    return KINDS.get(exp.DataType.build(name, dialect=MaxCompute).this, name)
