"""Port of the RDS agents, and the role name that fault injection uses to target them."""

from __future__ import annotations

from functools import cache

AGENT_PORT = 7900
#: The leader of this role is on the machine with a primary.
AGENT_ROLE = "rds.agent"


@cache
def agent_at(machine: str) -> str:
    """The address of the agent on a machine."""
    return f"tcp://{machine}:{AGENT_PORT}"
