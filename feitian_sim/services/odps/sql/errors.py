"""Errors of SQL texts: each has the position in the text, what is wrong, and the nearest valid name."""

from difflib import get_close_matches
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from collections.abc import Iterable

    from sqlglot.expressions import Expr
    from sqlglot.tokenizer_core import Token

#: Codes of MaxCompute (reference of common SQL errors): the text does not parse; a name, type or function is wrong;
#: there is no such table; the engine has failed on the data.
PARSE, SEMANTIC, NO_TABLE, RUNTIME = "ODPS-0130161", "ODPS-0130071", "ODPS-0130131", "ODPS-0123000"
#: "System internal error": a defect of the simulator, not of the statement.
INTERNAL = "ODPS-0010000"


class SqlError(Exception):
    """A statement is rejected, or has failed.

    `line` and `column` start at 1, and are 0 where the position is not known.
    """

    def __init__(self, message: str, line: int = 0, column: int = 0, code: str = SEMANTIC) -> None:
        self.message, self.line, self.column, self.code = message, line, column, code
        super().__init__(f"line {line}, column {column}: {message}" if line else message)


def build_error_at_node(message: str, node: Expr | None = None, code: str = SEMANTIC) -> SqlError:
    """Build an SqlError positioned at a node of a parsed statement."""
    for part in node.walk() if node is not None else ():
        if line := part.meta.get("line"):
            # The parser knows where a name ends.
            return SqlError(message, line, max(1, part.meta["col"] - (part.meta["end"] - part.meta["start"])), code)
    return SqlError(message, code=code)


def build_error_at_token(message: str, token: Token, code: str = SEMANTIC) -> SqlError:
    """Build an SqlError positioned at the start of a token."""
    return SqlError(message, token.line, max(1, token.col - (token.end - token.start)), code)


def build_internal_error(error: Exception) -> SqlError:
    """Wrap an unexpected exception in an SqlError that fails one statement and reports a simulator defect."""
    message = f"internal error of the simulator, please report it with this statement: {type(error).__name__}: {error}"
    return SqlError(message.partition("\n")[0], code=INTERNAL)


def suggest_name(name: str, known: Iterable[str], cutoff: float = 0.6) -> str:
    """Return a `; did you mean …?` hint with the closest known name, or "" if none is close."""
    near = get_close_matches(name.lower(), sorted(known), n=1, cutoff=cutoff)
    return f"; did you mean {near[0]}?" if near else ""
