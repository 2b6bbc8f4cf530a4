"""Disruption budget: how many processes of a role may be down at one time, for whatever restart. Pure.

The batches of a rollout keep these limits by themselves. But a machine that was offline gets its versions when it
returns, which may be in the middle of a batch.
"""

from __future__ import annotations

from collections.abc import Callable

from feitian_sim.dayu.plan import rack_of


class Turns:
    """One controller's disruption budget. ``most(role)``: maximum slots at once, in one rack; None: no limit."""

    def __init__(self, most: Callable[[str], int | None]) -> None:
        self._most = most
        self._having: dict[str, dict[str, None]] = {}
        self._waiting: dict[str, dict[str, Callable[[], object]]] = {}

    def take(self, role: str, machine: str, begin: Callable[[], object]) -> None:
        """Call ``begin()`` as soon as the machine gets a slot. :meth:`end` must follow."""
        self._waiting.setdefault(role, {})[machine] = begin
        self._go_on(role)

    def end(self, role: str, machine: str) -> None:
        """Release the machine's slot: its process serves again, or was not stopped."""
        del self._having[role][machine]
        self._go_on(role)

    def _go_on(self, role: str) -> None:
        having, waiting = self._having.setdefault(role, {}), self._waiting.get(role, {})
        for machine in list(waiting):
            most = self._most(role)
            if most is not None and len(having) >= most:
                return
            is_free = most is None or all(rack_of(holder) == rack_of(machine) for holder in having)
            # A nested call may have started this machine meanwhile.
            if is_free and machine in waiting:
                having[machine] = None
                waiting.pop(machine)()
