"""Disruption budget: limits how many processes of a role are down for restarts at once. Does no I/O.

Rollout batches already respect these limits. The budget is needed because a machine that was offline is upgraded when it
returns, which may be in the middle of a batch.
"""

from collections.abc import Callable

from feitian_sim.dayu.plan import parse_rack


class DisruptionBudget:
    """Limits concurrent restarts by granting restart slots to machines.

    ``maximum(role)`` returns the role's slot count, or None for no limit. With a limit, all slot holders must share a
    rack.
    """

    def __init__(self, maximum: Callable[[str], int | None]) -> None:
        self._maximum = maximum
        self._having: dict[str, dict[str, None]] = {}
        self._waiting: dict[str, dict[str, Callable[[], object]]] = {}

    def take(self, role: str, machine: str, start: Callable[[], object]) -> None:
        """Call ``start()`` as soon as the machine gets a slot. The caller must release it with :meth:`end`."""
        self._waiting.setdefault(role, {})[machine] = start
        self._advance(role)

    def end(self, role: str, machine: str) -> None:
        """Release the machine's restart slot, because its process is serving again or was never stopped."""
        del self._having[role][machine]
        self._advance(role)

    def _advance(self, role: str) -> None:
        having, waiting = self._having.setdefault(role, {}), self._waiting.get(role, {})
        for machine in list(waiting):
            maximum = self._maximum(role)
            if maximum is not None and len(having) >= maximum:
                return
            is_free = maximum is None or all(parse_rack(holder) == parse_rack(machine) for holder in having)
            # A nested call may have started this machine meanwhile.
            if is_free and machine in waiting:
                having[machine] = None
                waiting.pop(machine)()
