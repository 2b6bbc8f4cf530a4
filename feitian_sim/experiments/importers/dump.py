"""Reads the input of an importer. It is not trusted: every error names the file and the field."""

import gzip
import json
import math
import re
import zlib
from collections.abc import Iterator
from dataclasses import dataclass, field
from pathlib import Path
from typing import NoReturn

from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.settings.data_files import decode_text


def read_text(path: Path) -> str:
    """Return the text of a file or pipe, which may be compressed with gzip. Raises ScenarioError."""
    try:
        limits.DUMP_BYTES.check(path.stat().st_size, str(path))
        with path.open("rb") as file:
            stream = gzip.GzipFile(fileobj=file) if file.peek(2).startswith(b"\x1f\x8b") else file
            if stream is not file and file.seekable():
                limits.DUMP_BYTES.check_stream(stream.read, str(path))
                stream.seek(0)
            data = limits.DUMP_BYTES.read_whole(stream.read, str(path))
    except (OSError, EOFError, zlib.error) as error:
        raise ScenarioError(f"{path} cannot be read: {getattr(error, 'strerror', None) or error}") from None
    try:
        return decode_text(data)
    except ValueError as error:
        raise ScenarioError(f"{path} cannot be read: {error}") from None


def read_json(path: Path, command: str, text: str | None = None) -> Field:
    """Return the JSON object in a file, skipping text before and after it. Raises ScenarioError.

    ``command`` is the command that writes such a file; errors name it. ``text``: its content, if that has been read.
    """
    text = read_text(path) if text is None else text
    start = re.search(r'^(?:report \d+\s*)?(\{)\s*["}]', text, re.MULTILINE) or re.search(r'(\{)\s*"', text)
    if start is None:
        raise ScenarioError(f"{path} has no JSON object: expected the output of {command}")
    try:
        return Field(json.JSONDecoder().raw_decode(text, start.start(1))[0], path)
    except json.JSONDecodeError as error:
        keys = re.findall(r'"([^"\n]{1,80})"\s*:', text[max(0, error.pos - 2000) : error.pos])
        where = f" at or after the field {keys[-1]!r}" if keys else ""
        raise ScenarioError(
            f"{path}:{error.lineno}: the JSON is truncated or damaged{where} ({error.msg}): "
            f"expected the complete output of {command}"
        ) from None
    except RecursionError, ValueError:
        raise ScenarioError(f"{path}: the JSON is nested too deeply or has an overlong number") from None


#: The keys that have been asked for in an object, each with those asked for within it. A list counts as its elements.
type ReadKeys = dict[str, ReadKeys]


# Not frozen, which would triple the cost of the millions of fields in a large dump.
@dataclass(slots=True)
class Field:
    """A JSON value with its position. ``field["key"]`` descends; the accessors raise ScenarioError.

    A missing key gives a field whose value is None, so it is an error only when it is read without a default.
    """

    value: object
    file: Path
    name: str = ""
    read_keys: ReadKeys = field(default_factory=dict, compare=False, repr=False)

    def __bool__(self) -> bool:
        """Return whether the field is present."""
        return self.value is not None

    def __getitem__(self, key: str) -> Field:
        """Return a member of this object."""
        if isinstance(self.value, dict):
            value = self.value.get(key)
        else:
            value = None if self.value is None else self.raise_expected("an object")
        if (read_keys := self.read_keys.get(key)) is None:
            read_keys = self.read_keys[key] = {}
        return Field(value, self.file, f"{self.name}.{key}" if self.name else key, read_keys)

    def list_items(self, *, optional: bool = False) -> list[Field]:
        """Return the elements of this list; none if it is ``optional`` and missing."""
        if optional and not self:
            return []
        if not isinstance(self.value, list):
            self.raise_expected("a list")
        return [Field(item, self.file, f"{self.name}[{index}]", self.read_keys) for index, item in enumerate(self.value)]

    def list_members(self) -> dict[str, Field]:
        """Return the members of this object by their keys; none if it is missing."""
        if self and not isinstance(self.value, dict):
            self.raise_expected("an object")
        return {key: self[key] for key in self.value} if isinstance(self.value, dict) else {}

    def index_by(self, key: str) -> dict[int, Field]:
        """Return the objects of this list, if any, by the whole number ``key``. Those without one are left out."""
        entries = {}
        for entry in self.list_items(optional=True):
            try:
                entries[entry[key].read_integer()] = entry
            except ScenarioError:
                continue
        return entries

    def list_unread(self) -> list[str]:
        """Return the dotted paths, from this field, of the keys that have a value and were never asked for.

        Empty values, zero and false do not count. A key in a list counts as read if it was asked for in any element, and
        an object counts as read whole if none of its keys was asked for.
        """
        return list(dict.fromkeys(_find_unread(self.value, self.read_keys, "")))

    def read_string(self, default: str | None = None) -> str:
        """Return this string."""
        value = default if self.value is None else self.value
        return value if isinstance(value, str) else self.raise_expected("a string")

    def read_number(self, default: float | None = None, *, least: float = 0) -> float:
        """Return this finite number, which may be written as a string and must be at least ``least``."""
        value = default if self.value is None else self.value
        try:
            number = float(value) if isinstance(value, (int, float, str)) else math.nan
        except ValueError, OverflowError:
            number = math.nan
        if not (least <= number and abs(number) < 2**63):
            self.raise_expected("a number" if math.isinf(least) else f"a number of at least {least:g}")
        return number

    def read_integer(self, default: int | None = None, *, least: float = 0) -> int:
        """The same as :meth:`read_number`, for an integer."""
        if type(self.value) is int and least <= self.value and abs(self.value) < 2**53:
            return self.value
        number = self.read_number(default, least=least)
        return int(number) if number.is_integer() else self.raise_expected("a whole number")

    def raise_expected(self, what: str) -> NoReturn:
        """Raise the error that this field is not ``what``."""
        self.fail(f"expected {what}; " + (f"found {self.value!r:.60}" if self else "the field is missing"))

    def fail(self, message: str) -> NoReturn:
        """Raise an error about this field."""
        raise ScenarioError(f"{self.file}: {self.name or 'the document'}: {message}")


def _find_unread(value: object, read_keys: ReadKeys, prefix: str) -> Iterator[str]:
    for element in value if isinstance(value, list) else [value]:
        for key, member in element.items() if isinstance(element, dict) else ():
            if member and key not in read_keys:
                yield prefix + key
            elif read_keys.get(key):
                yield from _find_unread(member, read_keys[key], f"{prefix}{key}.")
