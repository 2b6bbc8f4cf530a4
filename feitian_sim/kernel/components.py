"""Components: the decision classes that a scenario can replace by subclasses.

Such classes are created deep inside pure logic, and again after each failover. So :meth:`Component.create` looks the
replacement up in the active simulation, and no layer in between passes it on.
"""

from collections import Counter
from contextvars import ContextVar
from dataclasses import dataclass, field
from numbers import Integral
from typing import TYPE_CHECKING, Any, ClassVar, Self

from feitian_sim.kernel.plugin_errors import build_result_error

if TYPE_CHECKING:
    from feitian_sim.kernel.random_streams import Stream
    from feitian_sim.kernel.simulation import Simulation

#: The prefix of the roles and messages of users' servers.
PLUGIN = "plugin"
#: The simulation that is being built or run. See :meth:`.Simulation.activate`.
ACTIVE_SIMULATION: ContextVar[Simulation] = ContextVar("active_simulation")


@dataclass(slots=True)
class PluginState:
    """What the plug-ins of one run have in common."""

    #: The user's subclass of each replaced component, and the number of its objects so far.
    replacements: dict[type[Any], type[Any]] = field(default_factory=dict)
    created: Counter[type[Any]] = field(default_factory=Counter)
    shared: dict[str, Any] = field(default_factory=dict)


def get_shared() -> dict[str, Any]:
    """Return the dict that all plug-ins of the run share, policies too. Outside a run it is a new, empty one."""
    sim = ACTIVE_SIMULATION.get(None)
    return {} if sim is None else sim.plugins.shared


class Component:
    """The base class of components. The annotated attributes of a user's subclass are its options."""

    __slots__ = ()

    #: The methods that a subclass may override, and the further members that it may use.
    overridable: ClassVar[tuple[str, ...]] = ()
    readable: ClassVar[tuple[str, ...]] = ()

    @classmethod
    def create(cls, *arguments: Any, **keywords: Any) -> Self:
        """Return an object of this class, or of its replacement in the active simulation."""
        base = cls._find_replaced_base()
        if base is None:
            return cls(*arguments, **keywords)
        plugins = ACTIVE_SIMULATION.get().plugins
        replacement = plugins.replacements[base]
        if not issubclass(replacement, cls):
            # This is a built-in subclass of the component. The user's methods go before its own.
            replacement = type(replacement.__name__, (replacement, cls), {})
        plugins.created[base] += 1
        component: Self = replacement(*arguments, **keywords)
        component.setup()
        return component

    @classmethod
    def is_overridden(cls, *methods: str) -> bool:
        """Return whether the active replacement overrides one of ``methods``, by default any.

        If not, the caller need not build their arguments, and may take shortcuts that rely on the built-in decision.
        """
        base = cls._find_replaced_base()
        if base is None:
            return False
        replacement = ACTIVE_SIMULATION.get().plugins.replacements[base]
        return any(getattr(replacement, name) is not getattr(base, name) for name in methods or cls.overridable)

    @classmethod
    def _find_replaced_base(cls) -> type[Any] | None:
        sim = ACTIVE_SIMULATION.get(None)
        if sim is None or not sim.plugins.replacements:
            return None
        return next((base for base in cls.__mro__ if base in sim.plugins.replacements), None)

    def setup(self) -> None:
        """Create your own state here, not in ``__init__``. It is called for each new object, as after a failover."""

    @property
    def now_s(self) -> float:
        """The simulated time in seconds."""
        return ACTIVE_SIMULATION.get().now / 1e9

    @property
    def random(self) -> Stream:
        """The random stream of this class. Other sources of randomness make runs unrepeatable."""
        return ACTIVE_SIMULATION.get().stream("plugin", type(self).__name__)

    @property
    def shared(self) -> dict[str, Any]:
        """A dict that all plug-ins of the run share. It costs no messages, and survives failovers."""
        return get_shared()


def require_integer(component: Component, method: str, result: Any, minimum: int = 0, maximum: int | None = None) -> int:
    """Return the result of a method as an int. Raises ScenarioError, with the method's place, if it is none in range."""
    if (type(result) is int or isinstance(result, Integral)) and minimum <= int(result) <= (maximum or int(result)):
        return int(result)
    expected = f"of at least {minimum}" if maximum is None else f"from {minimum} to {maximum}"
    raise build_result_error(component, method, result, f"an integer {expected}")
