"""Sequential models of services: the reference for concurrent histories.

Written from the specifications of the services, not from their code. A state is a hashable value and is never changed in
place, so that the checker can return to it and recognise it. A rejection is a result like any other: one that the state
does not justify is as illegal as a wrong value.

| model | operations and their results; each may also be rejected as stated |
|---|---|
| :class:`VersionedRegister` | put(value) version; get value; stat version; |
|                            | cas((value, version)) version or bad-version; write(value) None, without a version |
| :class:`Together` | multi(parts) tuple of results; or, all of them undone, the first rejection among them |

:class:`Register` is for users' loads, and has the simpler form of their own models (:mod:`.user_models`).
"""

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable, Iterable
from enum import Enum
from typing import Any, Protocol

from feitian_sim.checking.history import UNKNOWN, Part

State = Hashable


class Rejection(Enum):
    """An error code with which a service rejects an operation, such as ``Rejection("no-node")``."""

    NO_NODE = "no-node"
    EXISTS = "exists"
    BAD_VERSION = "bad-version"
    NOT_EMPTY = "not-empty"
    BUSY = "busy"
    BEYOND_END = "beyond-end"

    def __repr__(self) -> str:
        return self.value


class Model(Protocol):
    """The interface of a sequential model. A model is stateless: the caller passes in the state."""

    def create_initial_state(self) -> State:
        """The state before the first operation."""
        ...

    def step(self, state: Any, op: str, argument: Any, result: Any) -> tuple[bool, State]:
        """Whether the result is right in this state, and the state afterwards. The result UNKNOWN is always right.

        Raises ValueError for an operation that the model does not have.
        """
        ...

    def observes(self, op: str, result: object) -> bool:
        """Whether the operation, with this result, leaves every state unchanged: a read or a rejected write.

        The checker may then order it as soon as it is legal. False is always safe.
        """
        ...


class Deterministic(ABC):
    """A model in which the state and the operation determine the result."""

    #: Operations that change nothing.
    reads: frozenset[str] = frozenset()

    @abstractmethod
    def create_initial_state(self) -> State:
        """The state before the first operation."""

    @abstractmethod
    def apply(self, state: Any, op: str, argument: Any) -> tuple[object, State]:
        """Apply an operation; return its result and the next state."""

    def step(self, state: Any, op: str, argument: Any, result: Any) -> tuple[bool, State]:
        """Return whether ``result`` is the expected result, and the next state."""
        right, after = self.apply(state, op, argument)
        return result is UNKNOWN or result == right, after

    def observes(self, op: str, result: object) -> bool:
        """Whether the operation leaves the state unchanged, as reads and rejected operations do."""
        return op in self.reads or isinstance(result, Rejection)


class VersionedRegister(Deterministic):
    """A value that always exists. State: (value, version); the version counts "put" and "cas", not "write"."""

    reads = frozenset({"get", "stat"})

    def __init__(self, value: Hashable = None) -> None:
        self._value = value

    def create_initial_state(self) -> tuple[Hashable, int]:
        """Return the initial value with version 0."""
        return self._value, 0

    def apply(self, state: tuple[Hashable, int], op: str, argument: Any) -> tuple[object, State]:
        """Apply an operation as listed in the module docstring; return the result and the next state."""
        value, version = state
        match op:
            case "get":
                return value, state
            case "put":
                return version + 1, (argument, version + 1)
            case "write":
                return None, (argument, version)
            case "stat":
                return version, state
            case "cas":
                new, expected = argument
                return (version + 1, (new, version + 1)) if expected == version else (Rejection.BAD_VERSION, state)
        raise ValueError(f"a register has no operation {op}")


class Register:
    """The model of a key with ``read``, ``write`` and ``cas``. Its value is at first ``initial``, by default None."""

    initial: Any = None

    def step(self, state: Any, name: str, *arguments: Any) -> tuple[Any, Any]:
        """Return the next state and the result: the value for ``read``, and for ``cas`` whether it has set the value."""
        match name, arguments:
            case "read", ():
                return state, state
            case "write", (value,):
                return value, None
            case "cas", (expected, new):
                return (new, True) if state == expected else (state, False)
        raise ValueError(f"a register has read(), write(value) and cas(expected, new), but no such {name}")


class Together(Deterministic):
    """Models atomic operations on several keys. State: a tuple of the per-key states, in key order."""

    def __init__(self, keys: Iterable[str], model_of_key: Callable[[str], Deterministic]) -> None:
        self._models = {key: model_of_key(key) for key in keys}
        self._places = {key: place for place, key in enumerate(self._models)}

    def create_initial_state(self) -> State:
        """The initial state of each key."""
        return tuple(model.create_initial_state() for model in self._models.values())

    def apply(self, state: tuple[State, ...], op: str, argument: tuple[Part, ...]) -> tuple[object, State]:
        """Apply a multi-key operation key by key; on a rejection, return its error code and the original state."""
        results: list[object] = []
        after = list(state)
        for key, part, detail in argument:
            place = self._places[key]
            result, after[place] = self._models[key].apply(after[place], part, detail)
            if isinstance(result, Rejection):
                return result, state
            results.append(result)
        return tuple(results), tuple(after)

    def step(self, state: tuple[State, ...], op: str, argument: tuple[Part, ...], result: Any) -> tuple[bool, State]:
        """Return whether ``result`` is legal, and the next state.

        Each part is checked separately, because a model may accept more results than ``apply`` returns.
        """
        if result is UNKNOWN:
            return True, self.apply(state, op, argument)[1]
        if isinstance(result, Rejection):
            return self._rejects(state, argument, result), state
        if not isinstance(result, tuple) or len(result) != len(argument):
            return False, state
        after = list(state)
        for (key, part, detail), given in zip(argument, result, strict=True):
            place = self._places[key]
            legal, after[place] = self._models[key].step(after[place], part, detail, given)
            if not legal or isinstance(given, Rejection):
                return False, state
        return True, tuple(after)

    def _rejects(self, state: tuple[State, ...], argument: tuple[Part, ...], rejection: Rejection) -> bool:
        """Whether some sub-operation may return this error code after the ones before it have succeeded."""
        after = list(state)
        for key, part, detail in argument:
            place = self._places[key]
            if self._models[key].step(after[place], part, detail, rejection)[0]:
                return True
            result, after[place] = self._models[key].apply(after[place], part, detail)
            if isinstance(result, Rejection):
                return False
        return False
