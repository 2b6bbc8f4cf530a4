"""Invalid requests to Nuwa. The fixture is a directory with one file."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterator
from typing import Any

from feitian_sim.kernel import Steps
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.commands import Create, Delete, Put
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.service_error import ServiceError
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.wrong_requests.tenant import Tenant, WrongRequest, wrong

_RIGHT, _WRONG = b"right", b"wrong"
#: The largest value that is made to exceed a limit, in bytes.
_MOST_BYTES = 4 << 20


class NuwaTenant(Tenant):
    """Tenant of Nuwa."""

    undecided = ("session-expired", "denied")

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        self._cell = context.cell(NuwaCell)
        self._directory = f"/{name}/"
        self._file = f"{self._directory}there"
        self._cell.make(self._directory)
        self._cell.make(self._file, _RIGHT)
        self._client: NuwaClient | None = None

    def when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        then()

    def _session(self) -> Generator[Any, Any, NuwaClient]:
        """A client with a session; a new one if the last has lost its session."""
        if self._client is None or self._client.is_over:
            name, opened = self.new_name(), self.sim.event()
            self._client = self._cell.client(self.sim.owner(f"load.{name}"), self.context.client_machine(0), name)
            self._client.open(opened.succeed)
            yield opened
        return self._client

    def _ask(self, operation: str, *args: Any, **options: Any) -> Steps:
        client = yield from self._session()
        answer: Answer = yield client.wait(getattr(client, operation), *args, **options)
        if not answer.ok:
            raise ServiceError(answer.error, answer.text)
        return answer.value

    def make(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`. The fixture exists since before time 0."""
        yield from ()
        return str((("there",), _RIGHT, 0))

    def read(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        names = yield from self._ask("read", "names", self._directory, fresh=True)
        value = yield from self._ask("read", "get", self._file, fresh=True)
        stat = yield from self._ask("read", "stat", self._file, fresh=True)
        return str((names, value, stat.version))

    def remove(self) -> Steps:
        """Close the session."""
        (yield from self._session()).close()

    def requests(self) -> Iterator[WrongRequest]:
        """See :class:`Tenant`."""
        ask, directory, file = self._ask, self._directory, self._file
        missing, put_and_delete = f"{directory}missing", (Put(file, _WRONG), Delete(file, version=7))
        yield from (
            wrong("create a file named ..", "bad-path", ask, "create", f"{directory}..", _WRONG),
            wrong("create a file that exists", "exists", ask, "create", file, _WRONG),
            wrong("create a directory with the name of a file", "exists", ask, "create", f"{file}/", b""),
            wrong("create a file in a missing directory", "no-parent", ask, "create", f"{missing}/file", _WRONG),
            wrong("create a file below a file", "no-parent", ask, "create", f"{file}/file", _WRONG),
            wrong("create a directory with a value", "is-directory", ask, "create", f"{missing}/", _WRONG),
            wrong("create a file below an ephemeral file", "ephemeral-parent", self._below_ephemeral),
            wrong("write to a directory", "is-directory", ask, "put", directory, _WRONG),
            wrong("write to a missing file", "no-node", ask, "put", missing, _WRONG),
            wrong("delete a directory with a file", "not-empty", ask, "delete", directory),
            wrong("list a file", "bad-request", ask, "read", "names", file),
            wrong("write a file and delete another version of it", "bad-version", ask, "multi", put_and_delete),
            wrong("create one file twice together", "exists", ask, "multi", (Create(missing), Create(missing))),
        )
        limits = {"a file": self._cell.config.value_limit, "a message": self.context.kuafu.config.max_message_size}
        for what, limit in limits.items():
            if limit <= _MOST_BYTES:
                yield wrong(f"write more than {what} may have", "too-large", ask, "put", file, bytes(limit + 1))

    def _below_ephemeral(self) -> Steps:
        """Both changes use one session, so the ephemeral file exists when the second one is validated."""
        client = yield from self._session()
        path = f"/{self.new_name()}"
        for created in (path, f"{path}/file"):
            answer: Answer = yield client.wait(client.create, created, _WRONG, ephemeral=True)
            if not answer.ok:
                raise ServiceError(answer.error, answer.text)
