"""Carries what users' classes have computed from one load of their files to another, so that a run need not repeat it.

The state is frozen as bytes, in which classes and functions are only numbers. Each run thaws its own copy into its own
classes, so nothing that it changes can reach another run. The bytes never leave the process that wrote them.
"""

import pickle
import sys
from collections.abc import Iterable
from dataclasses import dataclass
from hashlib import sha256
from io import BytesIO
from types import FunctionType, ModuleType
from typing import Any

from feitian_sim.scenario.plugins.snapshot import PluginSnapshot
from feitian_sim.scenario.plugins.user_code import is_user_module


@dataclass(frozen=True, slots=True)
class FrozenState:
    """Some objects, and the variables of the users' code. ``constants``: what they refer to and no run changes."""

    data: bytes
    constants: tuple[object, ...]


class PluginTransfer:
    """Freezes and thaws the variables that the classes and modules ``roots`` can reach.

    Objects of the built-in ``constant_types`` are shared, not copied.
    """

    def __init__(self, roots: Iterable[object], constant_types: tuple[type[Any], ...] = ()) -> None:
        self._snapshot = PluginSnapshot(roots)
        self._code = self._snapshot.list_code()
        self._constant_types = constant_types
        self._cached_calls = self._snapshot.count_cached_calls()
        self._modules = set(sys.modules)
        start = self._dump([getattr(code, "__name__", "") for code in self._code])
        #: A hash of the state at the start; empty if that cannot be frozen. A state is thawed only under the same hash.
        self.start_hash = "" if start is None else sha256(start.data).hexdigest()

    @property
    def is_complete(self) -> bool:
        """Whether the variables hold all state so far: no cached function was called, and no module was imported."""
        has_imported = any(map(is_user_module, sys.modules.keys() - self._modules))
        return bool(self.start_hash) and not has_imported and self._snapshot.count_cached_calls() == self._cached_calls

    def freeze(self, objects: object) -> FrozenState | None:
        """Return ``objects`` with the present variables; None if some state cannot be copied, such as a generator."""
        if not self.is_complete:
            return None
        state = self._dump(objects)
        try:
            if state is not None:
                self._load(state)
        except Exception:  # A user's class can raise anything here.
            return None
        return state

    def thaw(self, state: FrozenState) -> Any:
        """Set the variables to a new copy of those in ``state``, and return a new copy of its objects."""
        objects, values = self._load(state)
        self._snapshot.assign_values(values)
        return objects

    def _dump(self, objects: object) -> FrozenState | None:
        file = BytesIO()
        pickler = _Pickler(file, self._code, self._constant_types)
        try:
            pickler.dump((objects, self._snapshot.read_values()))
        except Exception:  # A user's class can raise anything here.
            return None
        return FrozenState(file.getvalue(), tuple(pickler.constants))

    def _load(self, state: FrozenState) -> Any:
        return _Unpickler(BytesIO(state.data), [*self._code, *state.constants]).load()


class _Pickler(pickle.Pickler):
    """Writes each of ``code``, and then each constant that it meets, as its number."""

    def __init__(self, file: BytesIO, code: list[object], constant_types: tuple[type[Any], ...]) -> None:
        super().__init__(file)
        self._numbers = {id(value): number for number, value in enumerate(code)}
        self._constant_types = constant_types
        self.constants: list[object] = []

    def persistent_id(self, value: Any) -> int | None:
        """Return the number of ``value``; None if it is to be copied. Raises PicklingError for unknown user code."""
        if id(value) in self._numbers:
            return self._numbers[id(value)]
        if isinstance(value, type | FunctionType | ModuleType):
            module = value.__name__ if isinstance(value, ModuleType) else value.__module__
            if is_user_module(module or ""):
                raise pickle.PicklingError(f"another load has nothing that corresponds to {value!r}")
        is_constant = isinstance(value, self._constant_types) and not is_user_module(type(value).__module__)
        # A bare object has no state, and is compared by identity.
        if not (is_constant or type(value) is object or isinstance(value, ModuleType)):
            return None
        self.constants.append(value)
        return self._numbers.setdefault(id(value), len(self._numbers))


class _Unpickler(pickle.Unpickler):
    def __init__(self, file: BytesIO, numbered: list[object]) -> None:
        super().__init__(file)
        self._numbered = numbered

    def persistent_load(self, number: Any) -> object:
        """Return the object with this number."""
        return self._numbered[number]
