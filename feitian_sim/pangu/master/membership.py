"""Cluster membership: which chunk servers belong to the Pangu cluster. Part of the replicated state.

A server is **in service** unless the operator requested otherwise. An **absent** server has not been added yet. A
**draining** one takes no new replicas and moves its own to others. When it has none left it is **drained**, or
**retired** when it was to be decommissioned, and may be switched off.
"""

from typing import Literal

import numpy as np
import numpy.typing as npt

Mode = Literal["absent", "in-service", "draining", "decommissioning", "drained", "retired"]

#: The operator's commands for a server.
Action = Literal["add", "drain", "decommission"]

#: Modes in which a server takes no new replicas.
_CLOSED = ("draining", "decommissioning", "drained", "retired", "absent")
#: Modes in which no heartbeat is expected.
_OUT = ("absent", "retired")


class Roster:
    """Membership table: the mode of each server that is not in service, and the time the mode was set."""

    def __init__(self) -> None:
        self._modes: dict[int, tuple[Mode, int]] = {}

    def set(self, server: int, mode: Mode, at_ns: int) -> None:
        """Set a server's membership mode, such as draining or retired."""
        if mode == "in-service":
            self._modes.pop(server, None)
        else:
            self._modes[server] = (mode, at_ns)

    def get_mode(self, server: int) -> Mode:
        """Return a server's membership mode, such as in-service or draining."""
        return self._modes.get(server, ("in-service", 0))[0]

    def get_mode_since_ns(self, server: int) -> int:
        """Time at which the server's mode was set; 0 for one in service."""
        return self._modes.get(server, ("in-service", 0))[1]

    def is_out(self, server: int) -> bool:
        """Whether the server is absent on purpose: not added yet, or retired."""
        return self.get_mode(server) in _OUT

    @property
    def out_count(self) -> int:
        """The number of servers that are intentionally absent: not added yet, or retired."""
        return sum(mode in _OUT for mode, _ in self._modes.values())

    def list_leaving(self) -> list[int]:
        """Servers that are being drained or decommissioned, in order of their start."""
        return [server for server, (mode, _) in self._modes.items() if mode in ("draining", "decommissioning")]

    def list_drained(self) -> list[int]:
        """Return the servers that have been drained but remain switched on."""
        return [server for server, (mode, _) in self._modes.items() if mode == "drained"]

    def find_accepting(self, count: int) -> npt.NDArray[np.bool_]:
        """For each of ``count`` servers whether new replicas may go there."""
        return np.array([self.get_mode(server) not in _CLOSED for server in range(count)], dtype=np.bool_)
