"""The permission that each Fuxi message requires: a right on an application, or being a Fuxi module.

A user may submit, query and stop applications; the FuxiMaster also rejects a user who submits in another user's name.
Only platform modules may send the messages between FuxiMasters, Tubos, workers and application masters.
"""

from collections.abc import Callable
from typing import Any

from feitian_sim.kuafu import Need

#: All resources of the cell are below this name.
CELL = "fuxi://cell"
_MASTERS = f"{CELL}/.masters"
_TUBOS = f"{CELL}/.tubos"
_WORKERS = f"{CELL}/.workers"
_MACHINES = f"{CELL}/.machines"
_APPLICATIONS = f"{CELL}/.applications"


def _format_app_resource(message: Any) -> str:
    return f"{CELL}/apps/{message.app}"


def _format_partition_resource(message: Any) -> str:
    """Return the resource to authorise for a partition request: the one in its body, otherwise the service."""
    resource: Callable[[str], str] | None = getattr(message.body, "resource", None)
    return _format_app_resource(message) if resource is None else resource(message.app)


SUBMIT = Need("create", _format_app_resource)
STOP = Need("delete", _format_app_resource)
READ_STATUS = Need("read", _format_app_resource)
#: What the FuxiMaster, Tubos, worker runtimes and application masters serve to modules.
NOTIFY_MASTER = Need("call", _MASTERS)
NOTIFY_TUBO = Need("call", _TUBOS)
NOTIFY_WORKERS = Need("call", _WORKERS)
NOTIFY_APPLICATION = Need("call", _APPLICATIONS)
#: For the operator alone.
CHANGE_MACHINES = Need("admin", _MACHINES)
#: What a service's workers serve to users.
WRITE_PARTITION = Need("write", _format_partition_resource)
READ_PARTITION = Need("read", _format_partition_resource)
