"""Retries: of a call until it is answered, and of a step of a system's set-up until it succeeds."""

from collections.abc import Callable, Collection
from typing import Any

from feitian_sim.kernel import SECOND, Owner, SimulatedError, Simulation, Steps
from feitian_sim.kuafu import CallError
from feitian_sim.runtime.service_error import CAPABILITY_EXPIRED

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

        def on_error(error: CallError) -> None:
            if on_denied is not None and error.kind == "denied":
                on_denied(error)
            else:
                owner.call_later(pause_ns, attempt, max(pause_ns, min(2 * pause_ns, longest_pause_ns)))

        call(on_reply, on_error)

    attempt(pause_ns)


def retry_setup(
    sim: Simulation,
    attempt: Callable[[], Steps],
    error_class: type[SimulatedError],
    codes: Collection[str] | None = None,
    interval_ns: int = SECOND,
) -> Steps:
    """Run a step of a system's set-up until it succeeds, and return its result. Faults delay a set-up, and do not end it.

    An error of ``error_class`` is retried if its code is in ``codes`` or is ``CAPABILITY_EXPIRED``, and always if
    ``codes`` is None. Other errors are raised. Attempts start at least ``interval_ns`` apart.
    """
    while True:
        next_ns = sim.now + interval_ns
        try:
            return (yield from attempt())
        except error_class as error:
            if codes is not None and getattr(error, "code", "") not in (*codes, CAPABILITY_EXPIRED):
                raise
        if sim.now < next_ns:
            yield sim.timeout(next_ns - sim.now)
