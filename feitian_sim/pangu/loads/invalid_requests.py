"""Invalid requests to Pangu. The fixture is a directory with a file, a sealed log and a random access file."""

from collections.abc import Callable, Generator, Iterator
from typing import Any

from feitian_sim.kernel import Steps
from feitian_sim.pangu.client.retry import PanguError, PanguRejected
from feitian_sim.pangu.loads.context import create_pangu_clients
from feitian_sim.runtime.service_error import ServiceError
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.invalid_requests.tenant import InvalidRequest, Tenant, build_invalid_request

_BLOCK_BYTES = 4096
#: More than any cluster holds.
_TOO_MANY_BYTES = 1 << 60
#: Placeholder codes: no master has decided; a master rejected the request without an error code.
_NO_ANSWER, _NO_CODE = "no-answer", "refused"


def _with_codes(steps: Steps) -> Steps:
    """Run a client operation, converting its errors to :class:`ServiceError`."""
    try:
        return (yield from steps)
    except PanguRejected as rejected:
        raise ServiceError(rejected.code or _NO_CODE, rejected.reason) from None
    except PanguError as error:
        raise ServiceError(_NO_ANSWER, str(error)) from None


class PanguTenant(Tenant):
    """The client that creates the Pangu test fixture and sends invalid requests against it."""

    undecided = (_NO_ANSWER,)

    def __init__(self, context: LoadContext, name: str) -> None:
        super().__init__(context, name)
        (self._client,) = create_pangu_clients(context, name, 1)

    def call_when_ready(self, then: Callable[[], object]) -> None:
        """See :class:`Tenant`."""
        then()

    def make(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`. Each attempt uses a new directory, since a failed request may take effect later."""
        self._directory = f"/{self.allocate_name()}/"
        yield from _with_codes(self._make())
        return str((("blocks", "file", "log"), [_BLOCK_BYTES, _BLOCK_BYTES, 0]))

    def _make(self) -> Steps:
        yield from self._client.write_file(f"{self._directory}file", _BLOCK_BYTES)
        log = yield from self._client.create_log(f"{self._directory}log")
        yield from log.close()
        blocks = yield from self._client.create_blocks(f"{self._directory}blocks", _BLOCK_BYTES)
        yield from blocks.close()

    def read(self) -> Generator[Any, Any, str]:
        """See :class:`Tenant`."""
        names = yield from _with_codes(self._client.list(self._directory))
        sizes_bytes = []
        for name in names:
            size_bytes = yield from _with_codes(self._client.stat(self._directory + name))
            sizes_bytes.append(size_bytes)
        return str((names, sizes_bytes))

    def list_requests(self) -> Iterator[InvalidRequest]:
        """See :class:`Tenant`."""
        client, directory = self._client, self._directory
        file, log, blocks, missing = (directory + name for name in ("file", "log", "blocks", "missing"))
        table: tuple[tuple[Any, ...], ...] = (
            ("create a file that exists", "exists", client.create, file),
            ("create a file with the path of a directory", _NO_CODE, client.create, f"{missing}/"),
            ("make a directory with the name of a file", "exists", client.make_directory, f"{file}/"),
            ("rename a file to one that exists", "exists", client.rename, file, log),
            ("rename a missing file", "no-node", client.rename, missing, f"{missing}-2"),
            ("bring back a file that was never deleted", "no-node", client.undelete, missing),
            ("delete a directory with files", "not-empty", client.delete, directory),
            ("cut a file behind its end", "beyond-end", client.truncate, file, _BLOCK_BYTES + 1),
            ("cut a sealed log", "sealed", client.truncate, log, 0),
            ("take a sealed log over", "sealed", client.recover_log, log),
            ("take a file over as a log", "kind", client.recover_log, file),
            ("open a file for random access", "kind", client.open_blocks, file),
            ("cut a random access file", "kind", client.truncate, blocks, 0),
            ("make a snapshot of a random access file", "kind", client.snapshot, blocks, missing),
            ("create a file of half a block", "unaligned", client.create_blocks, missing, _BLOCK_BYTES // 2),
            ("create a file larger than all disks", "full", client.create_blocks, missing, _TOO_MANY_BYTES),
        )
        return (build_invalid_request(name, expected, self._send, *request) for name, expected, *request in table)

    @staticmethod
    def _send(operation: Callable[..., Steps], *args: Any) -> Steps:
        return _with_codes(operation(*args))
