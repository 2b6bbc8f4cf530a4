"""The permission that each Nuwa message needs. Any user may read and modify other users' files (N4)."""

from typing import Any

from feitian_sim.kuafu import Need
from feitian_sim.nuwa.messages import (
    Attach,
    Close,
    Detach,
    Fired,
    Forward,
    FreshRead,
    Open,
    Ping,
    Read,
    ReplaceServer,
    Touch,
    Write,
)

CELL = "nuwa://cell"
_SESSIONS = f"{CELL}/.sessions"


def _format_resource_path(message: Any) -> str:
    return CELL + str(message.path)


_SESSION = Need("read", _SESSIONS)
_SERVERS = Need("call", f"{CELL}/.servers")
#: For the operator alone.
_CHANGE_SERVERS = Need("admin", f"{CELL}/.servers")

#: Messages that servers receive.
SERVER_NEEDS: dict[type, Need] = {
    Open: _SESSION,
    Attach: _SESSION,
    Ping: _SESSION,
    Close: _SESSION,
    Detach: _SESSION,
    Read: Need("read", _format_resource_path),
    Write: Need("write", _format_resource_path),
    Forward: _SERVERS,
    FreshRead: _SERVERS,
    Touch: _SERVERS,
    ReplaceServer: _CHANGE_SERVERS,
}
#: Messages that clients receive: only servers may send them.
CLIENT_NEEDS: dict[type, Need] = {Fired: _SERVERS}
