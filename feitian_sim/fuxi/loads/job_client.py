"""Interface between job loads and Fuxi."""

from collections.abc import Callable, Container
from typing import Any, Protocol

from feitian_sim.fuxi.config import FuxiConfig
from feitian_sim.fuxi.messages import Kind
from feitian_sim.fuxi.resources import Vector
from feitian_sim.hardware import Machine


class JobClient(Protocol):
    """A client process of a user, which submits jobs."""

    def submit(
        self,
        app: str,
        kind: Kind,
        description: Any,
        done: Callable[[Any], object],
        *,
        group: str = "",
        size_bytes: int = 4096,
    ) -> None:
        """Submit an application; ``done`` gets Submitted, or the reason why it was rejected."""
        ...

    def stop(self, app: str, done: Callable[[Any], object]) -> None:
        """Stop an application."""
        ...

    def end_of(self, app: str, done: Callable[[Any], object]) -> None:
        """Wait for an application's end; ``done`` then gets its Status."""
        ...


class JobAcceptor(Protocol):
    """A running Fuxi, which accepts jobs."""

    @property
    def config(self) -> FuxiConfig:
        """The cell's Fuxi configuration."""
        ...

    def client(self, machine: Machine, user: str) -> JobClient:
        """A client process of this user on this machine."""
        ...

    def compute_capacity(self, machine: Machine) -> Vector:
        """Return the resource vector that ``machine`` offers to applications."""
        ...

    def get_known_apps(self) -> Container[str] | None:
        """Every application known to the active FuxiMaster, including ended ones; None while no master is active."""
        ...
