"""Permissions of ODPS: what each message needs on its project, ``odps://cell/projects/<project>``."""

from __future__ import annotations

from typing import Any

from feitian_sim.kuafu import Need
from feitian_sim.services.odps import messages as m

CELL = "odps://cell/"


def _project(message: Any) -> str:
    return f"{CELL}projects/{message.project}"


def _commits(message: Any) -> str:
    """The resource for commits, which only the jobs of queries use."""
    return f"{CELL}projects/{message.project}/.commits"


NEEDS: dict[type, Need] = {
    m.RunStatement: Need("write", _project),
    m.AskQuery: Need("read", _project),
    m.UploadTable: Need("create", _project),
    m.CommitQuery: Need("write", _commits),
}
