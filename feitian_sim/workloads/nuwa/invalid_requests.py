"""Invalid requests to Nuwa. The fixture is a directory with one file."""

from collections.abc import Callable, Generator, Iterator
from typing import Any

from feitian_sim.kernel import Steps
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.commands import Create, Delete, Put
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.wiring import NuwaCell
from feitian_sim.runtime.service_error import ServiceError
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.tenant import InvalidRequest, Tenant, build_invalid_request

_RIGHT, _WRONG = b"right", b"wrong"
#: The largest value that is made to exceed a limit, in bytes.
_MAX_BYTES = 4 << 20


class NuwaTenant(Tenant):
    """Test tenant that sends invalid requests to Nuwa."""

    undecided = ("session-expired", "denied", "uncertain")

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        self._cell = context.cell(NuwaCell)
        self._directory = f"/{name}/"
        self._file = f"{self._directory}there"
        self._cell.make(self._directory)
        self._cell.make(self._file, _RIGHT)
        self._client: NuwaClient | None = None

    def call_when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        then()

    def _ensure_session(self) -> Generator[Any, Any, NuwaClient]:
        """Return a Nuwa client with a live session, creating a new one if the last session has ended."""
        if self._client is None or self._client.is_over:
            name, opened = self.allocate_name(), self.sim.event()
            self._client = self._cell.client(
                self.sim.owner(f"load.{name}"), self.context.client_machine(0), name, is_of_workload=True
            )
            self._client.open(opened.succeed)
            yield opened
        return self._client

    def _request(self, operation: str, *args: Any, **options: Any) -> Steps:
        client = yield from self._ensure_session()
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
        names = yield from self._request("read", "names", self._directory, fresh=True)
        value = yield from self._request("read", "get", self._file, fresh=True)
        stat = yield from self._request("read", "stat", self._file, fresh=True)
        return str((names, value, stat.version))

    def remove(self) -> Steps:
        """Close the session."""
        (yield from self._ensure_session()).close()

    def list_requests(self) -> Iterator[InvalidRequest]:
        """See :class:`Tenant`."""
        request, directory, file = self._request, self._directory, self._file
        missing, put_and_delete = f"{directory}missing", (Put(file, _WRONG), Delete(file, version=7))
        yield from (
            build_invalid_request("create a file named ..", "bad-path", request, "create", f"{directory}..", _WRONG),
            build_invalid_request("create a file that exists", "exists", request, "create", file, _WRONG),
            build_invalid_request(
                "create a directory with the name of a file", "exists", request, "create", f"{file}/", b""
            ),
            build_invalid_request(
                "create a file in a missing directory", "no-parent", request, "create", f"{missing}/file", _WRONG
            ),
            build_invalid_request("create a file below a file", "no-parent", request, "create", f"{file}/file", _WRONG),
            build_invalid_request(
                "create a directory with a value", "is-directory", request, "create", f"{missing}/", _WRONG
            ),
            build_invalid_request(
                "create a file below an ephemeral file", "ephemeral-parent", self._create_below_ephemeral
            ),
            build_invalid_request("write to a directory", "is-directory", request, "put", directory, _WRONG),
            build_invalid_request("write to a missing file", "no-node", request, "put", missing, _WRONG),
            build_invalid_request("delete a directory with a file", "not-empty", request, "delete", directory),
            build_invalid_request("list a file", "bad-request", request, "read", "names", file),
            build_invalid_request(
                "write a file and delete another version of it", "bad-version", request, "multi", put_and_delete
            ),
            build_invalid_request(
                "create one file twice together", "exists", request, "multi", (Create(missing), Create(missing))
            ),
        )
        limits = {"a file": self._cell.config.value_limit, "a message": self.context.kuafu.config.max_message_size}
        for what, limit in limits.items():
            if limit <= _MAX_BYTES:
                yield build_invalid_request(
                    f"write more than {what} may have", "too-large", request, "put", file, bytes(limit + 1)
                )

    def _create_below_ephemeral(self) -> Steps:
        """Try to create a file below an ephemeral file, using one session so that the parent still exists."""
        client = yield from self._ensure_session()
        path = f"/{self.allocate_name()}"
        for created in (path, f"{path}/file"):
            answer: Answer = yield client.wait(client.create, created, _WRONG, ephemeral=True)
            if not answer.ok:
                raise ServiceError(answer.error, answer.text)
