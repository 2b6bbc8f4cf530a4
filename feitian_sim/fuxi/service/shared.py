"""The state that all services in a cluster share: request dispatchers and role programs."""

from collections.abc import Mapping
from typing import Protocol

from feitian_sim.fuxi.config.services import ServiceConfig
from feitian_sim.fuxi.permissions import NOTIFY_WORKERS, READ_PARTITION, WRITE_PARTITION
from feitian_sim.fuxi.service.hotspot import HOTSPOT, HotspotPolicy
from feitian_sim.fuxi.service.messages import NOT_HERE, GetSplitKey, Hold, Middle, ReadRequest, Request
from feitian_sim.fuxi.service.program import PartitionProgram, WorkerProgram
from feitian_sim.kernel import Owner, ScenarioError
from feitian_sim.kuafu import Endpoint, IncomingCall


class ServingProcess(Protocol):
    """The dispatcher's interface to a worker that serves partitions."""

    @property
    def owner(self) -> Owner:
        """The worker's process."""
        ...

    def hold(self, call: IncomingCall) -> None:
        """Answer a :class:`~feitian_sim.fuxi.service.messages.Hold`."""
        ...

    def request(self, call: IncomingCall) -> None:
        """Answer a :class:`~feitian_sim.fuxi.service.messages.Request`."""
        ...

    def serve_split_key(self, call: IncomingCall) -> None:
        """Answer an :class:`~feitian_sim.fuxi.service.messages.GetSplitKey`."""
        ...


class RequestDispatcher:
    """Dispatches requests to the workers of one machine, which share the worker runtime's endpoint.

    It lasts for one incarnation of that process.
    """

    def __init__(self, endpoint: Endpoint) -> None:
        self.endpoint = endpoint
        self._serving: dict[tuple[str, int], ServingProcess] = {}
        endpoint.serve(Hold, self._hold, NOTIFY_WORKERS)
        endpoint.serve(GetSplitKey, self._serve_split_key, NOTIFY_WORKERS)
        endpoint.serve(Request, self._request, WRITE_PARTITION)
        endpoint.serve(ReadRequest, self._request, READ_PARTITION)

    def open(self, app: str, worker: int, serving: ServingProcess) -> None:
        """Add a worker that serves from now on."""
        self._serving[app, worker] = serving

    def close(self, app: str, worker: int) -> None:
        """Remove a worker that has ended."""
        self._serving.pop((app, worker), None)

    def _hold(self, call: IncomingCall) -> None:
        message: Hold = call.message
        serving = self._serving.get((message.app, message.worker))
        if serving is None:
            call.fail(f"worker {message.worker} of {message.app} is not here")
        else:
            serving.owner.run(serving.hold, call)

    def _serve_split_key(self, call: IncomingCall) -> None:
        message: GetSplitKey = call.message
        serving = self._serving.get((message.app, message.worker))
        if serving is None:
            call.reply(Middle(b""))
        else:
            serving.owner.run(serving.serve_split_key, call)

    def _request(self, call: IncomingCall) -> None:
        message: Request | ReadRequest = call.message
        serving = self._serving.get((message.app, message.worker))
        if serving is None:
            call.reply(NOT_HERE)
        else:
            serving.owner.run(serving.request, call)


class ServiceCell:
    """State shared by all services. ``own``: user-defined objects, keyed by ``file.py:Class`` reference."""

    def __init__(self, config: ServiceConfig, own: Mapping[str, object] | None = None, *, has_files: bool = True) -> None:
        self.config = config
        #: Whether the cell has Pangu, which partitions need.
        self.has_files = has_files
        #: The programs that other subsystems bring, by the names under which roles have them: ``ots.partition``.
        self.programs: dict[str, PartitionProgram | WorkerProgram] = {}
        self._own = own if own is not None else {}
        self._dispatchers: dict[str, RequestDispatcher] = {}

    def ensure_dispatcher(self, endpoint: Endpoint) -> RequestDispatcher:
        """The dispatcher of a machine; a new one for each incarnation of its worker runtime."""
        dispatcher = self._dispatchers.get(endpoint.address)
        if dispatcher is None or dispatcher.endpoint is not endpoint:
            dispatcher = self._dispatchers[endpoint.address] = RequestDispatcher(endpoint)
        return dispatcher

    def resolve_hotspot_policy(self, kind: str) -> HotspotPolicy:
        """A hot-spot policy by its name, or the user's own. Raises ScenarioError if there is none."""
        if kind in HOTSPOT:
            return HOTSPOT[kind]()
        own = self._own.get(kind)
        if not isinstance(own, HotspotPolicy):
            raise ScenarioError(f"{kind} is not loaded, or has no relieve(partitions, workers, limits)")
        return own

    def get_worker_program(self, reference: str) -> WorkerProgram:
        """Return the program of a role without partitions. Raises ScenarioError if it is not loaded."""
        program = self.programs.get(reference) or self._own.get(reference)
        if not isinstance(program, WorkerProgram):
            raise ScenarioError(f"{reference} is not loaded, or has no run(context)")
        return program

    def get_partition_program(self, reference: str) -> PartitionProgram:
        """Return the program of the role that serves partitions. Raises ScenarioError if it is not loaded."""
        program = self.programs.get(reference) or self._own.get(reference)
        if not isinstance(program, PartitionProgram):
            raise ScenarioError(f"{reference} is not loaded, or has no load(context)")
        return program
