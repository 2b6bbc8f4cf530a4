"""Deletes the files that ended jobs have not committed (:mod:`..job.output_commit`).

The FuxiMaster does this, because a job that is stopped or has lost its last JobMaster cannot. A worker that is cut off
may create a file at any later time, so the staging directories are also swept periodically.
"""

from collections.abc import Callable, Sequence
from functools import cached_property

from feitian_sim.fuxi.job.output_commit import STAGING, format_staging_directory, is_output_of
from feitian_sim.kernel import SECOND, Owner, Simulation, Steps
from feitian_sim.pangu.client import PanguClient
from feitian_sim.pangu.client.directories import delete_paths, list_paths
from feitian_sim.pangu.client.retry import PanguError

#: The interval of the search for files that were created after their job had ended. Source: own assumption.
_SWEEP_NS = 60 * SECOND


class OutputCleaner:
    """The cleaner of one leadership term, which ``owner`` ends. It is idle until a job with output has ended."""

    def __init__(self, sim: Simulation, owner: Owner, create_client: Callable[[], PanguClient], retry_ns: int) -> None:
        self._sim = sim
        self._owner = owner
        self._create_client = create_client
        self._retry_ns = retry_ns
        # By ended job: the output directories from which its files are removed.
        self._rollbacks: dict[str, Sequence[str]] = {}
        self._in_progress: set[str] = set()
        self._is_listing = False
        self._is_sweep_due = False

    @cached_property
    def _client(self) -> PanguClient:
        return self._create_client()

    def add(self, app: str, rollback: Sequence[str]) -> None:
        """Delete the staged files of a job whose end is durable, and its files in the directories ``rollback``."""
        if not self._rollbacks:
            self._owner.call_later(_SWEEP_NS, self._sweep_periodically)
        self._rollbacks[app] = rollback
        self._request_sweep()

    def _sweep_periodically(self) -> None:
        self._owner.call_later(_SWEEP_NS, self._sweep_periodically)
        self._request_sweep()

    def _request_sweep(self) -> None:
        self._is_sweep_due = True
        if not self._is_listing:
            self._is_listing = True
            self._owner.process(self._sweep())

    def _sweep(self) -> Steps:
        while self._is_sweep_due:
            self._is_sweep_due = False
            try:
                for directory in (yield from list_paths(self._client, STAGING)):
                    app = directory.removeprefix(STAGING).removesuffix("/")
                    if app in self._rollbacks and app not in self._in_progress:
                        self._in_progress.add(app)
                        self._owner.process(self._clean(app))
            except PanguError:
                self._is_sweep_due = True
                yield self._sim.timeout(self._retry_ns)
        self._is_listing = False

    def _clean(self, app: str) -> Steps:
        client = self._client
        try:
            # First, so that a JobMaster that still runs has nothing left to rename.
            staged = yield from list_paths(client, format_staging_directory(app))
            yield from delete_paths(self._sim, client, staged)
            for directory in self._rollbacks[app]:
                paths = yield from list_paths(client, f"{directory}/")
                yield from delete_paths(self._sim, client, [path for path in paths if is_output_of(app, path)])
            # Last, so that the next sweep finds a cleanup that was interrupted.
            yield from delete_paths(self._sim, client, [format_staging_directory(app)])
        except PanguError:
            self._owner.call_later(self._retry_ns, self._request_sweep)
        self._in_progress.remove(app)
