"""Views through which the interpreted loops of :mod:`.compiled` read arrays as Python numbers.

Compiled code widens integers to 64 bits before it computes, while numpy's scalars overflow at the width of their array.
Python's integers agree with compiled code, and are also several times faster than numpy's.
"""

from collections.abc import Iterator
from functools import cache
from typing import Any

import numpy as np

#: For each class of named tuple, the latest instance and its view.
_latest: dict[type, tuple[Any, Any]] = {}
#: A larger one is not cached, because it would outlive its run.
_MAX_KEPT_BYTES = 64 << 20


def view_arguments(arguments: tuple[Any, ...], kinds: str) -> list[Any]:
    """Return writable views of ``arguments``, in which numbers of the numpy ``kinds`` (such as "iu") are Python's."""
    return [value if isinstance(value, int) else _create_view(value, kinds) for value in arguments]


def release_views() -> None:
    """Drop the cached views, which keep their arrays alive."""
    _latest.clear()


def _create_view(value: Any, kinds: str) -> Any:
    if isinstance(value, np.ndarray):
        if value.dtype.names:
            return _Records(value, kinds)
        # A memory view cannot index a field of a packed record.
        return value.data if value.dtype.kind in kinds and value.flags.aligned else value
    if type(value) is tuple:
        return tuple(view_arguments(value, kinds))
    if isinstance(value, tuple):
        kind = type(value)
        if kind in _latest and _latest[kind][0] is value:
            return _latest[kind][1]
        view = kind(*view_arguments(value, kinds))
        if sum(getattr(item, "nbytes", 0) for item in value) <= _MAX_KEPT_BYTES:
            _latest[kind] = value, view
        return view
    if isinstance(value, np.void):
        return _Records(np.asarray(value).reshape(1), kinds)[0]
    return value.item() if isinstance(value, np.generic) and value.dtype.kind in kinds else value


class _Records(dict[Any, Any]):
    """A structured array. It is a dictionary of the rows used so far, so that a repeated lookup runs no Python code."""

    def __init__(self, array: Any, kinds: str) -> None:
        self._array, self._kinds, self.shape = np.asarray(array), kinds, array.shape
        self._columns = [self._array[name] for name in array.dtype.names]
        self._views = [_create_view(column, kinds) for column in self._columns]
        self._row_class = _define_row(array.dtype)
        self._nested = [name for name in array.dtype.names if array.dtype[name].shape]

    def __missing__(self, index: Any) -> Any:
        if isinstance(part := self._array[index], np.ndarray):
            return _create_view(part, self._kinds)
        row = self._row_class()
        row._views, row._columns, row._index, row._record = self._views, self._columns, index, part
        for name in self._nested:
            setattr(row, name, _create_view(part[name], self._kinds))
        return self.setdefault(index, row)

    def __setitem__(self, index: Any, row: Any) -> None:
        self._array[index] = row._record

    def __len__(self) -> int:
        return len(self._array)

    def __iter__(self) -> Iterator[Any]:
        return (self[index] for index in range(len(self)))


@cache
def _define_row(dtype: Any) -> type:
    """Return the class of a row of :class:`_Records`, with a property for each field that is not an array."""

    def define_field(column: int) -> property:
        def store(row: Any, value: Any) -> None:
            try:
                row._views[column][row._index] = value
            except TypeError:  # numpy converts, as compiled code does.
                row._columns[column][row._index] = value

        return property(lambda row: row._views[column][row._index], store)

    fields = {name: define_field(column) for column, name in enumerate(dtype.names) if not dtype[name].shape}
    slots = ["_views", "_columns", "_index", "_record", *(name for name in dtype.names if name not in fields)]
    by_name = {"__getitem__": object.__getattribute__, "__setitem__": object.__setattr__}
    return type("Row", (), {"__slots__": slots, **fields, **by_name})
