"""Endpoints for processes that run a faulty software release, which mishandles messages.

See :mod:`feitian_sim.hardware.release`. Other processes use normal endpoints and have no overhead. Each server and
message class has its own random stream for failures, so leaving heartbeats unsimulated does not affect other calls.
"""

from dataclasses import dataclass
from typing import Any

from feitian_sim.kuafu.call import CallError, IncomingCall, Request
from feitian_sim.kuafu.endpoint import Endpoint


@dataclass(slots=True)
class ReleaseErrors:
    """Call and error counters for the processes that run one software release."""

    calls: int = 0
    failed: int = 0
    damaged: int = 0
    #: Calls and notes that they could not read.
    unread: int = 0


class FaultyEndpoint(Endpoint):
    """An endpoint that fails, delays, corrupts or rejects messages, as its faulty release specifies."""

    __slots__ = ()

    def _admit(self, request: Request) -> None:
        errors = self._kuafu.get_release_errors(self.release)
        is_call = bool(request.number)
        errors.calls += is_call
        if not self.release.reads(request.caller.release):
            errors.unread += 1
            text = f"messages of version {request.caller.release.version} are not understood"
        elif is_call and self._draw("fails", request) < self.release.fails:
            errors.failed += 1
            text = "internal error"
        else:
            super()._admit(request)
            return
        if is_call:
            self._respond(request, None, CallError("remote", self.address, text))

    def answer(self, call: IncomingCall, message: Any, error: CallError | None, late_ns: int = 0) -> None:
        """See :class:`Endpoint`."""
        if not self.owner.alive:
            return
        damage = getattr(message, "with_flipped_bits", None)
        if damage is not None and self.release.damages:
            uniform = self._draw("damages", call.request) / self.release.damages
            if uniform < 1:
                self._kuafu.get_release_errors(self.release).damaged += 1
                message = damage(uniform)
        super().answer(call, message, error, late_ns + self.release.answer_ns)

    def _draw(self, what: str, request: Request) -> float:
        return self.sim.stream(f"release.{what}", self.address, type(request.message).__name__).uniform()
