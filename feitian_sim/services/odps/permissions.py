"""Permissions of ODPS: what each message needs on its project, ``odps://cell/projects/<project>``."""

from typing import Any

from feitian_sim.kuafu import Need
from feitian_sim.services.odps import messages as m

CELL = "odps://cell/"


def _project(message: Any) -> str:
    return f"{CELL}projects/{message.project}"


def _format_commits_resource(message: Any) -> str:
    """Return the access-control resource that guards a project's commits; only query jobs use it."""
    return f"{CELL}projects/{message.project}/.commits"


NEEDS: dict[type, Need] = {
    m.RunStatement: Need("write", _project),
    m.PollQuery: Need("read", _project),
    m.UploadTable: Need("create", _project),
    m.CommitQuery: Need("write", _format_commits_resource),
}
