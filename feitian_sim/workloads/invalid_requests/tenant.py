"""Tenant interface, through which a service defines its test fixture and its invalid requests."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Generator, Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any, ClassVar

from feitian_sim.kernel import Steps
from feitian_sim.kuafu import Endpoint
from feitian_sim.runtime.service_error import ServiceError
from feitian_sim.workloads.context import LoadContext

#: In place of a code: a concurrent change has made the request valid.
OVERTAKEN = "overtaken"


@dataclass(frozen=True, slots=True)
class InvalidRequest:
    """An invalid request and its expected errors. ``send()`` raises :class:`ServiceError` on rejection."""

    name: str
    #: The correct error codes, separated by spaces.
    expected: str
    send: Callable[[], Steps]
    #: Codes after which it is retried, in addition to those of its service.
    undecided: tuple[str, ...] = ()
    #: Whether a read replica of the tenant's database serves it.
    reads_replica: bool = False


def build_invalid_request(
    name: str, expected: str, send: Callable[..., Steps], *args: Any, undecided: tuple[str, ...] = ()
) -> InvalidRequest:
    """Build a :class:`InvalidRequest` that calls ``send(*args)``."""
    return InvalidRequest(name, expected, partial(send, *args), undecided)


class Tenant(ABC):
    """Defines the test fixture and the invalid requests of one service. ``name`` is the load's name."""

    #: Inconclusive codes, which faults can cause for any request.
    undecided: ClassVar[tuple[str, ...]]

    def __init__(self, context: LoadContext, name: str) -> None:
        self.context = context
        self.sim = context.sim
        self.name = name
        #: The database of RDS that holds the fixture; empty for other services.
        self.database_name = ""
        self._names = 0

    @abstractmethod
    def call_when_ready(self, then: Callable[[], object]) -> None:
        """Call ``then`` as soon as the service is ready."""

    @abstractmethod
    def list_requests(self) -> Iterator[InvalidRequest]:
        """Yield the invalid requests that apply under the scenario's settings. Called after :meth:`make`."""

    @abstractmethod
    def make(self) -> Generator[Any, Any, str]:
        """Create the fixture and return the text that :meth:`read` must later return. Retried after an error."""

    @abstractmethod
    def read(self) -> Generator[Any, Any, str]:
        """Read the tenant's test resources and return their content as text."""

    def remove(self) -> Steps:
        """Clean up any resources that would disturb other invariants."""
        yield from ()

    def allocate_name(self) -> str:
        """Return a new unique name, for a resource or a request token."""
        self._names += 1
        return f"{self.name}-{self._names}"

    def create_endpoint(self, user: str) -> Endpoint:
        """The endpoint of a new client process of a user."""
        return self.context.endpoints(self.allocate_name(), 1, user)[0]

    def create_operator_endpoint(self) -> Endpoint:
        """Create an endpoint for the cluster operator, who has no permission on tenants' resources."""
        context, owner = self.context, self.sim.owner(f"load.{self.allocate_name()}")
        return context.kuafu.open_endpoint(
            owner, context.client_machine(0), context.ports(1), context.identities.issue_for_operator()
        )


def catch_error(steps: Steps) -> Generator[Any, Any, ServiceError | None]:
    """Run steps; returns the error that ended them, if any."""
    try:
        yield from steps
    except ServiceError as error:
        return error
    return None
