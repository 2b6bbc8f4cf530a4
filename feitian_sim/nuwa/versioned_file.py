"""A file in Nuwa that is updated by compare-and-set on its version.

A writer that was replaced without noticing gets a version mismatch and changes nothing.
"""

from collections.abc import Callable

from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.results import Answer

Done = Callable[[Answer], object]


class VersionedFile:
    """One writer's handle to a file. ``version``: the last known version, or None if the file does not exist."""

    def __init__(self, client: NuwaClient, path: str, version: int | None = None) -> None:
        self._client = client
        self._path = path
        self._version = version

    def read(self, done: Done) -> None:
        """Read the present content; the error is ``no-node`` when there is no file."""

        def on_stat(answer: Answer) -> None:
            # Read the version before the content: a concurrent write then makes the next write fail, and is not lost.
            self._version = answer.value.version if answer.ok else None
            if answer.ok:
                self._client.read("get", self._path, done, fresh=True)
            else:
                done(answer)

        self._client.read("stat", self._path, on_stat, fresh=True)

    def write(self, content: bytes, done: Done) -> None:
        """Write the content, creating the file if needed. Fails if another writer has changed the file meanwhile."""

        def on_written(answer: Answer) -> None:
            if answer.ok:
                self._version = 0 if self._version is None else answer.value
            done(answer)

        if self._version is None:
            self._client.create(self._path, content, on_written)
        else:
            self._client.put(self._path, content, on_written, version=self._version)
