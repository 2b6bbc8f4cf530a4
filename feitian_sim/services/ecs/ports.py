"""The ports of ECS's processes, and the roles by which faults find them."""

from functools import cache

MASTER_PORT = 7800
HOST_PORT = 7810
#: First port of clients.
FIRST_CLIENT_PORT = 45_000
#: First host port that is mapped to a port of an instance.
FIRST_GUEST_PORT = 5_000_000

MASTER_ROLE = "ecs.master"
HOST_ROLE = "ecs.host"


@cache
def format_host_address(machine: str) -> str:
    """Return the address of the ECS host agent on a machine."""
    return f"tcp://{machine}:{HOST_PORT}"
