"""The messages of a test service."""

from dataclasses import dataclass

from feitian_sim.kuafu import Need

NEED = Need("call", "test://ping")


@dataclass(frozen=True, slots=True)
class Ping:
    number: int


@dataclass(frozen=True, slots=True)
class Pong:
    number: int
