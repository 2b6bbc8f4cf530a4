"""The messages of users' servers: their handlers, their validation, and which address serves which class."""

from collections.abc import Callable
from copy import deepcopy
from dataclasses import dataclass, field, is_dataclass
from numbers import Integral
from typing import Any

from feitian_sim.kernel.errors import PluginError
from feitian_sim.kuafu.messages import wire_bytes
from feitian_sim.kuafu.method_stats import mark_plugin_message


def handles[Method: Callable[..., Any]](message_class: type) -> Callable[[Method], Method]:
    """Mark a method of a ``Server`` as the handler of a data class. What the method returns is the reply.

    Raises ScenarioError if ``message_class`` is not a data class.
    """
    if not isinstance(message_class, type) or not is_dataclass(message_class):
        name = getattr(message_class, "__name__", message_class)
        raise PluginError(f"handles takes a class with @dataclass, as in @handles(Put), not {name}")
    mark_plugin_message(message_class)

    def mark(method: Method) -> Method:
        vars(method)["message_classes"] = (*list_handled(method), message_class)
        return method

    return mark


def list_handled(member: object) -> tuple[type, ...]:
    """Return the classes of messages that a member of a server's class is marked to handle."""
    return getattr(member, "message_classes", ())


def is_message(value: object) -> bool:
    """Return whether ``value`` is an object of a data class."""
    return is_dataclass(value) and not isinstance(value, type)


def read_size_bytes(size_bytes: object, name: str) -> int:
    """Return a user's size as an int. Raises PluginError unless it is a whole number of bytes."""
    if not isinstance(size_bytes, Integral) or int(size_bytes) < 0:
        raise PluginError(f"{name} must be a whole number of bytes, such as 4096, not {size_bytes!r}")
    return int(size_bytes)


def copy_value(value: Any) -> Any:
    """Return a deep copy of a message or log record. Raises PluginError if it holds more than plain data."""
    try:
        return deepcopy(value)
    except (TypeError, RecursionError) as error:
        raise PluginError(f"{type(value).__name__} cannot be copied ({error}): keep only plain data in it") from None


def copy_message(message: object) -> object:
    """Return the copy of a message that travels. Raises PluginError if it is no data class with a valid size."""
    if not is_message(message):
        raise PluginError(f"a message must be an object of a class with @dataclass, such as Put(key=1), not {message!r}")
    read_size_bytes(wire_bytes(message), f"{type(message).__name__}.wire_bytes")
    return copy_value(message)


@dataclass(frozen=True, slots=True)
class Service:
    """What is served at one address."""

    server_name: str
    #: The name of the method that handles each class of messages.
    handlers: dict[type, str]


@dataclass
class Directory:
    """The users' servers of one run. It serves only to report mistakes, and says nothing about which servers are up."""

    #: Each role has the same port on all machines.
    ports: dict[str, int] = field(default_factory=dict)
    services: dict[str, Service] = field(default_factory=dict)

    def require_served(self, address: object, message: object) -> None:
        """Raise PluginError unless a server at ``address`` has a handler for ``message``."""
        if not isinstance(address, str) or address not in self.services:
            raise PluginError(
                f"no server was started at {address!r}: use an address from context.start_server, or from "
                "context.server_address with the role and machine of a started server"
            )
        service = self.services[address]
        if type(message) not in service.handlers:
            name = type(message).__name__
            raise PluginError(f"{service.server_name} does not serve {name}: add a method with @handles({name})")
