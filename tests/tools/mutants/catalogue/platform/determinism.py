"""Leaks: what is simulated reads the host's clock, or draws chance that no seed decides."""

import random
import time
from typing import Any

from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.session_expiry import SessionExpiry
from tests.tools.mutants.mutant import Hit, Mutant, Patch

_m = Mutant


def _silence_by_the_hosts_clock(patch: Patch, hit: Hit) -> None:
    overdue = SessionExpiry.pop_expired

    def measured(self: SessionExpiry, now_ns: int) -> list[int]:
        hit()
        started_s = time.monotonic()
        found = overdue(self, now_ns)
        # Written to a log that nobody reads: no digest would ever show it.
        assert time.monotonic() >= started_s
        return found

    patch.setattr(SessionExpiry, "pop_expired", measured)


def _pause_by_the_hosts_chance(patch: Patch, hit: Hit) -> None:
    again = NuwaClient._send_again

    def later(self: NuwaClient, requested: Any) -> None:
        hit()
        self._owner.call_later(int(random.random() * 1_000_000), again, self, requested)

    patch.setattr(NuwaClient, "_send_again", later)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-66", "how long something took is read from the host", "generic", ("G7",), _silence_by_the_hosts_clock),
    _m("OWN-67", "a pause is drawn from the host's chance", "generic", ("G7",), _pause_by_the_hosts_chance),
)
