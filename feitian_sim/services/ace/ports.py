"""The ports of ACE's processes, and the roles by which faults find them."""

CONTROL_PORT = 8000
ROUTER_PORT = 8010
#: Port of an instance, as its security group knows it.
PAGE_PORT = 80

CONTROL_ROLE = "ace.control"
ROUTER_ROLE = "ace.router"
#: The program of instances.
PROGRAM = "ace.application"
#: Routers are registered as ``nuwa://cell/ace``, the control server that leads as ``nuwa://cell/ace.control``.
ROUTERS, CONTROL = "ace", "ace.control"


def format_pool_service(application: str) -> str:
    """Return the Nuwa service name under which an application's routable instance addresses are listed."""
    return f"ace.pool.{application}"
