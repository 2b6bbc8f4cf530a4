"""Permissions of ACE: an application is the resource ``ace://cell/<application>``.

Users need ``read`` to see its pages, developers ``write`` to release a version. Calls between routers, instances and
control servers are under ``ace://cell/.engine``.
"""

from typing import Any

from feitian_sim.kuafu import Need

CELL = "ace://cell/"


def _format_application_resource(message: Any) -> str:
    return f"{CELL}{message.application}"


VISIT = Need("read", _format_application_resource)
RELEASE = Need("write", _format_application_resource)
ENGINE = Need("write", f"{CELL}.engine")
OPERATE = Need("admin", f"{CELL}.routers")
