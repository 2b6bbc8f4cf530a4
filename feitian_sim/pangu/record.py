"""Structured arrays that are declared as classes, so that their fields are documented and type-checked."""

import struct
from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, ClassVar, Self, cast, overload

import numpy as np
import numpy.typing as npt

_FORMATS = {int: np.int64, float: np.float64, bool: np.bool_}

if TYPE_CHECKING:

    class Rows[RecordT: "Record"]:
        """A structured array: an integer selects a record, and the name of a field a column."""

        @overload
        def __getitem__(self, key: int) -> RecordT: ...
        @overload
        def __getitem__(self, key: str) -> npt.NDArray[Any]: ...
        @overload
        def __getitem__(self, key: slice | npt.NDArray[Any]) -> Self: ...
        def __getitem__(self, key: Any) -> Any: ...
        def __setitem__(self, key: Any, value: Any) -> None: ...
        def __len__(self) -> int: ...
        def copy(self) -> Self:
            """Return an independent array."""
            ...

        def take(self, rows: npt.NDArray[Any]) -> Self:
            """Return a copy of these rows, faster than indexing does."""
            ...

        def __iter__(self) -> Iterator[RecordT]: ...

    _Scalar = object

else:
    Rows = np.ndarray
    _Scalar = np.void


def _define_field(name: str, dtype: np.dtype[Any], offset: int) -> property:
    # Several times faster than ``record[name].item()``.
    unpack = struct.Struct(dtype.char).unpack_from

    def load(record: Any) -> Any:
        return unpack(record, offset)[0]

    def store(record: Any, value: Any) -> None:
        record[name] = value

    return property(load, store)


class Record(_Scalar):
    """Base class of records. A subclass annotates its fields as ``int``, ``float`` or ``bool``.

    An element of an array of records is a view: assigning to one of its fields changes the array.
    """

    _dtype: ClassVar[np.dtype[Any]]

    def __init_subclass__(cls) -> None:
        fields = [(name, _FORMATS[kind]) for name, kind in cls.__annotations__.items()]
        cls._dtype = np.dtype((cls, np.dtype(fields, align=True)))
        for name, (dtype, offset, *_) in (cls._dtype.fields or {}).items():
            setattr(cls, name, _define_field(name, dtype, offset))

    def __copy__(self) -> Self:
        # numpy's own copy has no array behind it, so an interpreted loop could not write to it.
        rows = self.allocate(1)
        rows[0] = self
        return rows[0]

    @classmethod
    def allocate(cls, count: int, /, **columns: Any) -> Rows[Self]:
        """Return ``count`` records, with zeros in all fields but those in ``columns``."""
        rows = np.zeros(count, dtype=cls._dtype)
        for name, values in columns.items():
            rows[name] = values
        return cast("Rows[Self]", rows)

    @classmethod
    def join(cls, parts: Sequence[Rows[Self]]) -> Rows[Self]:
        """Concatenate arrays of these records."""
        raw = [np.asarray(part).view(np.uint8) for part in (cls.allocate(0), *parts)]
        return cast("Rows[Self]", np.concatenate(raw).view(cls._dtype))
