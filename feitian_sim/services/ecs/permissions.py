"""Permissions that ECS requires for requests and for calls to the ports of instances.

A user's instances and disks are the resource ``ecs://cell/users/<user>/``. The hosts and their operator use
``ecs://cell/hosts``. A *security group* is the resource ``ecs://cell/groups/<group>/<port>``: ``read`` on it allows calls
to that port of the group's instances. Every message to the port needs this permission in addition to the permission that
the listening program requires; one capability must grant both.
"""

from typing import Any

from feitian_sim.kuafu import Need
from feitian_sim.services.ecs import messages as m

CELL = "ecs://cell/"


def _format_user_resource(message: Any) -> str:
    return f"{CELL}users/{message.user}/"


BE_HOST = Need("call", f"{CELL}hosts")
OPERATE = Need("admin", f"{CELL}hosts")

NEEDS: dict[type, Need] = {
    m.RunInstance: Need("create", _format_user_resource),
    m.ChangeInstance: Need("write", _format_user_resource),
    m.ResizeInstance: Need("write", _format_user_resource),
    m.MigrateInstance: Need("write", _format_user_resource),
    m.CreateDisk: Need("create", _format_user_resource),
    m.ChangeDisk: Need("write", _format_user_resource),
    m.CreateSnapshot: Need("create", _format_user_resource),
    m.DeleteSnapshot: Need("delete", _format_user_resource),
    m.Describe: Need("read", _format_user_resource),
}


def build_port_permission(security_group: str, port: int) -> Need:
    """The permission to call a port of the instances in a security group."""
    return Need("read", f"{CELL}groups/{security_group}/{port}")
