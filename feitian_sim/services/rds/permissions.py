"""Permissions that database messages require.

Client messages are checked against ``rds://cell/<database>``, and messages between members against
``rds://cell/<database>/.redo``.
"""

from typing import Any

from feitian_sim.kuafu import Need
from feitian_sim.services.rds import messages as m

CELL = "rds://cell/"


def _format_database_resource(message: Any) -> str:
    return f"{CELL}{message.database}"


def _redo(message: Any) -> str:
    """Return the resource name against which replication messages are authorized."""
    return f"{CELL}{message.database}/.redo"


OPERATE = Need("admin", f"{CELL}.agents")

NEEDS: dict[type, Need] = {
    m.Execute: Need("write", _format_database_resource),
    m.RollBack: Need("write", _format_database_resource),
    m.GetCommitStatus: Need("write", _format_database_resource),
    m.ReadRows: Need("read", _format_database_resource),
    m.Follow: Need("write", _redo),
    m.AppendRedo: Need("write", _redo),
    m.CopyPages: Need("write", _redo),
}
