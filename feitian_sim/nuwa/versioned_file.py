"""A file in Nuwa that is written only under the version that its writer knows (compare-and-set).

A writer that has been replaced without knowing it finds another version, and changes nothing.
"""

from __future__ import annotations

from collections.abc import Callable

from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.results import Answer

Done = Callable[[Answer], object]


class VersionedFile:
    """One file, as seen by one writer's session. ``version``: that of its content; None if there is no file."""

    def __init__(self, client: NuwaClient, path: str, version: int | None = None) -> None:
        self._client = client
        self._path = path
        self._version = version

    def read(self, done: Done) -> None:
        """Read the present content; the error is ``no-node`` when there is no file."""

        def found(answer: Answer) -> None:
            # Read the version before the content: a concurrent write then makes the next write fail, and is not lost.
            self._version = answer.value.version if answer.ok else None
            if answer.ok:
                self._client.read("get", self._path, done, fresh=True)
            else:
                done(answer)

        self._client.read("stat", self._path, found, fresh=True)

    def write(self, content: bytes, done: Done) -> None:
        """Write the content, or make the file if there was none. Fails if another writer has changed it since."""

        def written(answer: Answer) -> None:
            if answer.ok:
                self._version = 0 if self._version is None else answer.value
            done(answer)

        if self._version is None:
            self._client.create(self._path, content, written)
        else:
            self._client.put(self._path, content, written, version=self._version)
