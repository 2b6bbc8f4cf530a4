"""Sequential models that exercise the linearizability checker; no service uses them.

| model | operations and their results |
|---|---|
| :class:`Directory` | create(name) None or exists; delete(name) None, no-node or not-empty; names tuple, sorted |
| :class:`TokenFile` | create None or exists; append(token) position from 0; read tuple of tokens; delete None; |
|                    | these three also no-node |
"""

from bisect import bisect_left
from collections.abc import Hashable
from typing import Any

from feitian_sim.checking.history import UNKNOWN
from feitian_sim.checking.models import Deterministic, Rejection, State


class Directory(Deterministic):
    """The names in one directory. State: a sorted tuple of them."""

    reads = frozenset({"names"})

    def create_initial_state(self) -> State:
        """Return the state of an empty directory."""
        return ()

    def apply(self, state: tuple[str, ...], op: str, argument: Any) -> tuple[object, State]:
        """Apply an operation as listed in the module docstring; return the result and the next state."""
        if op == "names":
            return state, state
        at = bisect_left(state, argument)
        there = at < len(state) and state[at] == argument
        match op:
            case "create":
                return (Rejection.EXISTS, state) if there else (None, (*state[:at], argument, *state[at:]))
            case "delete":
                return (None, state[:at] + state[at + 1 :]) if there else (Rejection.NO_NODE, state)
        raise ValueError(f"a directory has no operation {op}")

    def step(self, state: tuple[str, ...], op: str, argument: Any, result: Any) -> tuple[bool, State]:
        """Return whether ``result`` is legal, and the next state.

        "not-empty" is accepted for any existing name, because the model does not track the contents of entries.
        """
        if op == "delete" and result is Rejection.NOT_EMPTY:
            return argument in state, state
        return super().step(state, op, argument, result)


class TokenFile(Deterministic):
    """Models a file of unique appended tokens. State: a tuple of tokens, or None if the file is absent."""

    reads = frozenset({"read"})

    def create_initial_state(self) -> State:
        """Return None: the file does not exist at first."""
        return None

    def apply(self, state: tuple[Hashable, ...] | None, op: str, argument: Any) -> tuple[object, State]:
        """Apply an operation as listed in the module docstring; return the result and the next state."""
        match op:
            case "append":
                return (Rejection.NO_NODE, None) if state is None else (len(state), (*state, argument))
            case "read":
                return (Rejection.NO_NODE if state is None else state), state
            case "create":
                return (None, ()) if state is None else (Rejection.EXISTS, state)
            case "delete":
                return (Rejection.NO_NODE if state is None else None), None
        raise ValueError(f"a file has no operation {op}")

    def step(self, state: tuple[Hashable, ...] | None, op: str, argument: Any, result: Any) -> tuple[bool, State]:
        """Return whether ``result`` is legal, and the next state.

        An append with a wrong position is rejected without building the new state.
        """
        if op == "append" and state is not None and result is not UNKNOWN and result != len(state):
            return False, state
        return super().step(state, op, argument, result)
