"""Service error: a tenant-facing service's rejection of a request, with the real service's error code."""

from __future__ import annotations

from feitian_sim.kernel import SimulatedError


class ServiceError(SimulatedError):
    """A rejected request. ``code`` is an error code of the real service; ``text`` describes the problem."""

    def __init__(self, code: str, text: str = "") -> None:
        # SimPy recreates the exception of a failed process from its arguments.
        super().__init__(code, text)
        self.code = code
        self.text = text

    def __str__(self) -> str:
        return f"{self.code}: {self.text}" if self.text else self.code
