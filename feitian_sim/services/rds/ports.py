"""Port of the RDS agents, and the roles that faults can target."""

from functools import cache

AGENT_PORT = 7900
#: The leader of this role is on the machine with a primary.
AGENT_ROLE = "rds.agent"
PRIMARY_ROLE = "rds.primary"
STANDBY_ROLE = "rds.standby"
REPLICA_ROLE = "rds.replica"


@cache
def format_agent_address(machine: str) -> str:
    """The address of the agent on a machine."""
    return f"tcp://{machine}:{AGENT_PORT}"


def name_process(member: str) -> str:
    """Return the name of a member's process in facts, whatever its present role."""
    return f"rds.{member}"
