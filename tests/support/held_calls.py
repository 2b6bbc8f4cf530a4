"""Holds chosen requests just before their handlers, so that a test decides how late they are served."""

from collections.abc import Callable
from functools import partial
from typing import Any

import pytest

from feitian_sim.kuafu import Endpoint, IncomingCall


class HeldCalls:
    """Create it before the servers. It holds nothing until :meth:`hold` is called."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self._is_chosen: Callable[[Any], bool] = lambda _: False
        self._count = 0
        self.messages: list[Any] = []
        self._deliveries: list[Callable[[], object]] = []
        serve = Endpoint.serve

        def serve_unless_held(endpoint: Endpoint, message_class: type, handler: Any, *args: Any, **options: Any) -> None:
            serve(endpoint, message_class, partial(self._handle, handler), *args, **options)

        monkeypatch.setattr(Endpoint, "serve", serve_unless_held)

    def hold(self, message_class: type, count: int = 1, where: Callable[[Any], bool] = lambda _: True) -> None:
        """Hold the next ``count`` requests of this class for which ``where(message)`` is true."""
        self._is_chosen = lambda message: isinstance(message, message_class) and where(message)
        self._count = count

    def deliver(self) -> None:
        """Serve the held requests, and hold no more."""
        assert self._deliveries, "no request was held"
        deliveries, self._deliveries, self._count = self._deliveries, [], 0
        for deliver in deliveries:
            deliver()

    def _handle(self, handler: Callable[[IncomingCall], object], call: IncomingCall) -> None:
        if self._count and self._is_chosen(call.message):
            self._count -= 1
            self.messages.append(call.message)
            self._deliveries.append(partial(handler, call))
        else:
            handler(call)
