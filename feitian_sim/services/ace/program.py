"""The program of an application's instances: a web server for the pages of one version.

Each thread executes one request at a time; further requests wait under the admission policy. A health check is such a
request, but needs so little CPU time that it does not wait for a core. On a graceful shutdown an instance accepts no new
requests, and exits when it has answered those it had accepted.
"""

from collections.abc import Callable, Generator, Mapping
from functools import partial
from typing import Any

from feitian_sim.hardware import Machine
from feitian_sim.hardware.resources import open_meter
from feitian_sim.kernel import SECOND, Owner, SimulatedError
from feitian_sim.kuafu import IncomingCall
from feitian_sim.runtime.admission import Admission, Reason
from feitian_sim.runtime.leader_election import LeaderDirectory
from feitian_sim.runtime.leader_finder import LeaderFinder
from feitian_sim.runtime.retry import send_until_answered
from feitian_sim.services.ace import messages as m
from feitian_sim.services.ace.config import ApplicationConfig
from feitian_sim.services.ace.errors import NOT_FOUND, OK, PAGE_FAILED, UNAVAILABLE
from feitian_sim.services.ace.facts import InstanceClosed, PageFinished, PageStarted
from feitian_sim.services.ace.page_steps import Backends, PageSteps
from feitian_sim.services.ace.permissions import ENGINE
from feitian_sim.services.ace.ports import PAGE_PORT
from feitian_sim.services.ecs.program import RunningInstance

_CALL_NS = SECOND
_RETRY_NS = SECOND // 10
#: Size of an error page.
_ERROR_BYTES = 500


class ApplicationProgram:
    """The guest program that runs in every application VM.

    A VM's settings are its application, its version, and its name within the application. ``control(machine)`` returns
    the directory through which that machine finds the control server.
    """

    #: The type of resource as which the vCPUs of its VMs are metered.
    resource_type = "ace_vcpu"

    #: Routers have connections to its port.
    is_live = False

    def __init__(
        self,
        applications: Mapping[str, ApplicationConfig],
        backends: Backends,
        control: Callable[[Machine], LeaderDirectory],
    ) -> None:
        self._applications = applications
        self._backends = backends
        self._control = control
        # The servers that run, by VM process: two boots of an instance can overlap.
        self._servers: dict[Owner, ApplicationServer] = {}

    def start(self, instance: RunningInstance) -> None:
        """See :class:`InstanceProgram`."""
        application, version, name = instance.settings
        config = self._applications[application]
        draws = instance.sim.stream("ace.start", name, f"boot {instance.boot}")
        instance.owner.call_later(config.get_version(version).start.sample(draws), self._open, instance)

    def _open(self, instance: RunningInstance) -> None:
        application, version, name = instance.settings
        server = ApplicationServer(instance, self._applications[application], version, name, self._backends)
        self._servers[instance.owner] = server
        instance.owner.on_death(partial(self._servers.pop, instance.owner, None))
        server.register(self._control(instance.machine))

    def prepare_stop(self, instance: RunningInstance, done: Callable[[], object]) -> None:
        """See :class:`InstanceProgram`."""
        server = self._servers.get(instance.owner)
        if server is None:
            done()
        else:
            server.close(done)


class ApplicationServer:
    """Web server that runs one application version inside one VM."""

    def __init__(
        self, instance: RunningInstance, config: ApplicationConfig, version: str, name: str, backends: Backends
    ) -> None:
        self._sim = instance.sim
        self._instance = instance
        self._owner = instance.owner
        self._config = config
        self._name = name
        self._version = config.get_version(version)
        self._pages = config.merge_pages(version)
        self._endpoint = endpoint = instance.open_endpoint(PAGE_PORT)
        self._steps = PageSteps(instance, endpoint, name, self._version.slowdown, backends)
        self._errors = self._sim.stream("ace.pages", f"{name}.{instance.boot}", "errors")
        self._threads = open_meter(self._sim, "application", f"{name}#{instance.boot}", config.threads, self._owner)
        self._admission = Admission(self._sim, config.admission, config.threads, self._start, self._shed)
        self._is_closed = False
        self._closed_ns = 0
        # Called when all accepted requests are answered.
        self._closing: list[Callable[[], object]] = []
        endpoint.serve(m.Serve, self._serve, ENGINE)
        endpoint.serve(m.Check, self._check, ENGINE)
        endpoint.serve(m.ReadCpuTime, self._read_cpu_time, ENGINE)

    def register(self, directory: LeaderDirectory) -> None:
        """Register this instance's address with the control server."""
        finder = LeaderFinder(self._endpoint, directory)
        message = m.Started(self._config.name, self._name, self._instance.boot, self._endpoint.address)
        send_until_answered(self._owner, partial(finder.call, message, _CALL_NS), _RETRY_NS)

    def _check(self, call: IncomingCall) -> None:
        if self._is_closed:
            call.reply(m.Checked(False))
        else:
            self._admission.submit(call, call.deadline_ns)

    def _read_cpu_time(self, call: IncomingCall) -> None:
        call.reply(m.CpuTime(self._instance.busy_ns, self._sim.now))

    # Requests

    def _serve(self, call: IncomingCall) -> None:
        if self._is_closed:
            call.reply(m.Closed())
        else:
            self._admission.submit(call, call.deadline_ns, call.message.visit.page)

    def _shed(self, call: IncomingCall, reason: Reason) -> None:
        if type(call.message) is m.Check:
            call.reply(m.Checked(False))
        elif reason == "expired":
            call.expire()
        else:
            call.shed()
            call.reply(m.Page(UNAVAILABLE, self._version.version, _ERROR_BYTES))

    def _start(self, call: IncomingCall) -> None:
        if type(call.message) is m.Check:
            call.reply(m.Checked(self._version.healthy and not self._is_closed))
            self._owner.call_later(0, self._free_thread, self._sim.now, None)
        else:
            self._threads.change(1)
            self._owner.process(self._execute(call))

    def _execute(self, call: IncomingCall) -> Generator[Any, Any]:
        visit: m.Visit = call.message.visit
        page, sim = self._pages.get(visit.page), self._sim
        started_ns = sim.now
        is_reported = sim.facts.wants(PageStarted)
        if is_reported:
            sim.emit(PageStarted(self._endpoint.address, visit.request, page is not None and page.writes))
        status, size_bytes = OK, _ERROR_BYTES
        if page is None:
            status = NOT_FOUND
        else:
            try:
                yield from self._steps.execute(page, visit, call.deadline_ns)
            except SimulatedError:
                status = PAGE_FAILED
            else:
                size_bytes = page.size
        if self._version.errors and self._errors.uniform() < self._version.errors:
            status, size_bytes = PAGE_FAILED, _ERROR_BYTES
        if is_reported:
            sim.emit(PageFinished(self._endpoint.address, visit.request))
        call.reply(m.Page(status, self._version.version, size_bytes))
        self._threads.change(-1)
        self._free_thread(started_ns, visit.page)

    def _free_thread(self, started_ns: int, page: str | None) -> None:
        self._admission.finish(started_ns, page)
        if self._is_closed and not self._admission.busy:
            self._finish_closing()

    # Shutdown

    def close(self, done: Callable[[], object]) -> None:
        """Drain: accept no new requests, and call ``done()`` when all are answered or have timed out."""
        self._closing.append(done)
        if self._is_closed and self._admission.busy:
            return
        self._is_closed, self._closed_ns = True, self._sim.now
        if self._admission.busy:
            self._owner.call_later(self._config.routing.attempt_timeout, self._finish_closing)
        else:
            self._finish_closing()

    def _finish_closing(self) -> None:
        closing, self._closing = self._closing, []
        if closing:
            waited_ns, max_ns = self._sim.now - self._closed_ns, self._config.routing.attempt_timeout
            self._sim.trace(InstanceClosed, self._endpoint.address, waited_ns, max_ns)
        for done in closing:
            done()
