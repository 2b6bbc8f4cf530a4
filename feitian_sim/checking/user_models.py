"""Adapts a user's model, a class with ``initial`` and ``step``, to the linearizability checker."""

from collections.abc import Hashable, Sequence
from copy import deepcopy
from dataclasses import dataclass, field, replace
from typing import Any

from feitian_sim.checking.history import UNKNOWN, Operation
from feitian_sim.checking.models import Deterministic, Register, State
from feitian_sim.checking.plain_values import format_value, freeze, is_immutable
from feitian_sim.kernel.errors import PluginError
from feitian_sim.kernel.plugin_errors import place_of

_SHAPE = (
    "a model is Register, or a class with an attribute `initial` and a method `step(self, state, name, *arguments)` "
    "that returns (next state, result)"
)
#: Stands for all values of a register that no operation reads or expects.
_UNSEEN = sentinel("_UNSEEN")


@dataclass(frozen=True, slots=True)
class Held:
    """A user's value, which is compared and hashed by its content."""

    value: Any = field(compare=False)
    content: Hashable

    @classmethod
    def of(cls, value: object) -> Held:
        """Hold a copy, which later changes of ``value`` do not affect. Raises PluginError."""
        return cls(value, value) if is_immutable(value) else cls(content=freeze(value), value=deepcopy(value))

    def copy_value(self) -> Any:
        """Return the value for code that may change it."""
        return self.value if self.value is self.content else deepcopy(self.value)


class UserModel(Deterministic):
    """A user's model. Its states, the tuple of an operation's arguments, and results are :class:`Held`."""

    def __init__(self, declared: object, owner: str) -> None:
        """``declared`` is the attribute ``model`` of the class ``owner``. Raises PluginError if it is no model."""
        try:
            self._model: Any = declared() if isinstance(declared, type) else declared
        except TypeError as error:
            raise PluginError(f"{owner}.model cannot be created without arguments ({error}): {_SHAPE}") from None
        self.name = type(self._model).__name__
        if not callable(getattr(self._model, "step", None)):
            raise PluginError(f"{owner}.model, {format_value(declared)}, has no method step: {_SHAPE}")
        if callable(initial := getattr(self._model, "initial", object)):
            raise PluginError(f"{place_of(self._model, 'step')}: {self.name} has no initial state: {_SHAPE}")
        self._initial = Held.of(initial)
        self._attributes = self._format_attributes()
        #: Whether it is ``Register``, perhaps with another initial value.
        self.is_register = getattr(type(self._model), "step", None) is Register.step
        #: Whether it has the operations of ``Register``, and perhaps more.
        self.extends_register = isinstance(self._model, Register)

    def create_initial_state(self) -> Held:
        """The state before the first operation."""
        return self._initial

    def apply(self, state: Held, op: str, argument: Held) -> tuple[Held, Held]:
        """Return the result and the next state. Raises PluginError if the user's method fails."""
        try:
            returned = self._model.step(state.copy_value(), op, *argument.copy_value())
        except Exception as error:
            advice = "It must accept each operation of the load in every state, because the checker tries many orders"
            raise self._build_error(state, op, argument, f"raised {type(error).__name__}: {error}. {advice}") from None
        if not isinstance(returned, tuple) or len(returned) != 2:
            problem = f"returned {format_value(returned)}; expected (next state, result), also for the operation {op!r}"
            raise self._build_error(state, op, argument, problem)
        return Held.of(returned[1]), Held.of(returned[0])

    def require_unchanged(self) -> None:
        """Raise PluginError if ``step`` has kept state in its object, where the search cannot undo it."""
        if self._format_attributes() != self._attributes:
            raise PluginError(
                f"{place_of(self._model, 'step')}: {self.name}.step changes an attribute of self: "
                "keep all that changes in the state that it returns"
            )

    def _format_attributes(self) -> str:
        return repr((self._model.initial, getattr(self._model, "__dict__", None)))

    def _build_error(self, state: Held, op: str, argument: Held, problem: str) -> PluginError:
        given = ", ".join(map(format_value, (state.value, op, *argument.value)))
        return PluginError(f"{place_of(self._model, 'step')}: {self.name}.step({given}) {problem}")


class BareRegister(Deterministic):
    """``Register`` for the operations of :func:`simplify_register_history`, which the checker judges much faster."""

    def __init__(self, initial: Hashable) -> None:
        self._initial = initial
        self._register = Register()

    def create_initial_state(self) -> State:
        """The state before the first operation."""
        return self._initial

    def apply(self, state: State, op: str, argument: Any) -> tuple[object, State]:
        """Return the result and the next state."""
        arguments = argument if op == "cas" else (argument,)
        after, result = self._register.step(state, "read") if op == "get" else self._register.step(state, op, *arguments)
        return result, after

    def observes(self, op: str, result: object) -> bool:
        """Whether the operation is a read, or a compare-and-set that found another value."""
        return op == "get" or (op == "cas" and result is not UNKNOWN and not result)


def simplify_register_history(operations: Sequence[Operation]) -> list[Operation]:
    """Return the operations on a user's register with the names and the bare values that the zone algorithm takes."""
    simplified = []
    for operation in operations:
        assert isinstance(operation.argument, Held)
        arguments: Any = operation.argument.content
        simplified.append(
            replace(
                operation,
                op="get" if operation.op == "read" else operation.op,
                argument=arguments[0] if operation.op == "write" else arguments,
                result=operation.result.content if isinstance(operation.result, Held) else UNKNOWN,
            )
        )
    return simplified


def merge_unseen_values(operations: Sequence[Operation]) -> None:
    """Give all writes of values that are never read or expected the same value, which changes no verdict.

    The search then need not try every subset of those whose outcome is unknown.
    """
    swaps: list[Any] = [operation for operation in operations if operation.op == "cas"]
    seen = {operation.result for operation in operations if operation.op == "get"} | {swap.argument[0] for swap in swaps}
    for operation in operations:
        if operation.op == "write" and operation.argument not in seen:
            operation.argument = _UNSEEN
    for swap in swaps:
        if swap.argument[1] not in seen:
            swap.argument = swap.argument[0], _UNSEEN
