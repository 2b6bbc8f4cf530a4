"""Permissions of Pangu: the permission that each message needs on a path, the chunks or the servers.

Each path is a separate resource, so a capability can cover a directory. A chunk number does not identify its file, so a
client that may write the cluster's files may write all its chunks. Only platform modules may send the messages exchanged
among servers and masters.
"""

from typing import Any

from feitian_sim.kuafu import Need

#: Prefix of all resources of the cell.
CELL = "pangu://cell"
CHUNKS = f"{CELL}/.chunks"
SERVERS = f"{CELL}/.servers"


def _qualify_path(message: Any) -> str:
    return CELL + str(message.path)


def _qualify_new_path(message: Any) -> str:
    return CELL + str(message.new_path)


READ_FILE = Need("read", _qualify_path)
WRITE_FILE = Need("write", _qualify_path)
CREATE_FILE = Need("create", _qualify_path)
#: To create a file and write to it.
START_FILE = Need("create", _qualify_path, also=WRITE_FILE)
#: On the old path and on the new one.
RENAME_FILE = Need("write", _qualify_path, also=Need("write", _qualify_new_path))
#: To read a file and create another.
SNAPSHOT_FILE = Need("read", _qualify_path, also=Need("create", _qualify_new_path))
DELETE_FILE = Need("delete", _qualify_path)
LIST_DIRECTORY = Need("list", _qualify_path)
READ_CHUNK = Need("read", CHUNKS)
WRITE_CHUNK = Need("write", CHUNKS)
#: For chunk servers and masters among themselves.
BE_SERVER = Need("call", SERVERS)
#: For the operator alone.
CHANGE_MEMBERSHIP = Need("admin", SERVERS)
