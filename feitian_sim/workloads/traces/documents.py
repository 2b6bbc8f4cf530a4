"""Reader of traces that are JSON documents; errors name file, line and column."""

import json
from pathlib import Path
from typing import Any

from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.settings.data_files import DAMAGE, explain_mixed_encodings, open_text
from feitian_sim.workloads.traces.account import TraceAccount

_KINDS = {dict: "an object", list: "a list", str: "a text", int: "a whole number"}


class BadDocumentError(Exception):
    """A JSON trace document is invalid. The message gives the problem and its location."""


def read_document(path: Path, account: TraceAccount) -> Any:
    """Parse and return a JSON document.

    If it is invalid, return None when ``account.keep_going`` is set, and raise ScenarioError otherwise.
    """
    try:
        with open_text(path) as text:
            content = limits.DOCUMENT_CHARACTERS.read_whole(text.read, str(path))
    except UnicodeDecodeError:
        raise ScenarioError(f"{path}: {explain_mixed_encodings(text)}") from None
    except DAMAGE as error:
        return _reject_document(path, 1, f"the file is cut or damaged and cannot be read to its end ({error})", account)
    if not content.strip():
        raise ScenarioError(f"{path}:1: the trace is empty: a JSON document is needed")
    try:
        return json.loads(content)
    except json.JSONDecodeError as error:
        cut = "the file is cut here" if error.pos >= len(content.rstrip()) - 1 else "not JSON"
        return _reject_document(path, error.lineno, f"{cut}, at column {error.colno}: {error.msg}", account)


def _reject_document(path: Path, line: int, what: str, account: TraceAccount) -> None:
    account.record_bad_row(path, line, what)
    account.close()


def read_member(holder: Any, key: str, kind: type, where: str, default: Any = None) -> Any:
    """``holder[key]``. Raises BadDocumentError when it has the wrong type, or is missing and there is no default."""
    if not isinstance(holder, dict):
        raise BadDocumentError(f"{where} is {type(holder).__name__}: an object is needed")
    value = holder.get(key, default)
    if value is None:
        raise BadDocumentError(f"{where} has no {key}")
    if not isinstance(value, kind) or isinstance(value, bool):
        raise BadDocumentError(f"{where}.{key} is {value!r:.40}: {_KINDS[kind]} is needed")
    return value


def read_number(holder: Any, key: str, where: str, default: float | None = None) -> float:
    """``holder[key]`` as a number that is not negative. Raises BadDocumentError."""
    value = holder.get(key, default) if isinstance(holder, dict) else None
    if isinstance(value, bool) or not isinstance(value, (int, float)) or not 0 <= value < 2**62:
        raise BadDocumentError(f"{where}.{key} is {value!r:.40}: a number of at least 0 is needed")
    return value
