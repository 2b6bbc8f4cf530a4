"""Retries: a call is made again until it is answered."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from feitian_sim.kernel import Owner
from feitian_sim.kuafu import CallError

OnReply = Callable[[Any], object]
OnError = Callable[[CallError], object]


def send_until_answered(
    owner: Owner,
    call: Callable[[OnReply, OnError], object],
    pause_ns: int,
    on_reply: OnReply = lambda _: None,
    *,
    on_denied: OnError | None = None,
    is_needed: Callable[[], bool] = lambda: True,
    longest_pause_ns: int = 0,
) -> None:
    """Retry a call until it is answered, the caller dies, or ``is_needed()`` no longer holds.

    ``call(on_reply, on_error)`` makes one attempt. It is the ``call`` method of an endpoint, a leader finder or a service
    caller, with its first arguments bound. A failed attempt is retried after ``pause_ns``. With ``longest_pause_ns`` the
    backoff doubles each time, up to that maximum. With ``on_denied``, a permission error ends the attempts.
    """

    def attempt(pause_ns: int) -> None:
        if not owner.alive or not is_needed():
            return

        def failed(error: CallError) -> None:
            if on_denied is not None and error.kind == "denied":
                on_denied(error)
            else:
                owner.call_later(pause_ns, attempt, max(pause_ns, min(2 * pause_ns, longest_pause_ns)))

        call(on_reply, failed)

    attempt(pause_ns)
