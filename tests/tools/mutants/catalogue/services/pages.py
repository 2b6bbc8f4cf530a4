"""Bugs in ACE: routers that repeat or misjudge, instances that are cut off, and a control server that forgets."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from feitian_sim.kuafu import CallError, ServiceCaller
from feitian_sim.services.ace.control import reconciler, server
from feitian_sim.services.ace.control.fleet import Fleet
from feitian_sim.services.ace.control.reconciler import Reconciler
from feitian_sim.services.ace.control.records import Application, decode_application
from feitian_sim.services.ace.control.rolling import choose_next_step
from feitian_sim.services.ace.ports import ROUTERS
from feitian_sim.services.ace.program import ApplicationServer
from feitian_sim.services.ace.router.health import Health
from feitian_sim.services.ace.router.pool import Pool
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_PAGES = "scenarios/check/pages.yaml"
_m = Mutant


def _every_page_is_repeated(patch: Patch, hit: Hit) -> None:
    again = Pool._retry_or_fail

    def all_of_them(self: Pool, request: Any, target: Any, status: int, may_repeat: bool) -> None:
        if not may_repeat:
            hit()
        again(self, request, target, status, may_repeat=True)

    patch.setattr(Pool, "_retry_or_fail", all_of_them)


def _failed_checks_do_not_count(patch: Patch, hit: Hit) -> None:
    checked = Health.record_check

    def only_good_ones(self: Health, ok: bool) -> bool:
        if not ok:
            hit()
            return False
        return checked(self, ok)

    patch.setattr(Health, "record_check", only_good_ones)


def _new_instances_count_as_healthy(patch: Patch, hit: Hit) -> None:
    made = Health.__init__

    def healthy(self: Health, config: Any) -> None:
        made(self, config)
        hit()
        self.is_healthy = True

    patch.setattr(Health, "__init__", healthy)


def _instances_are_cut_off(patch: Patch, hit: Hit) -> None:
    def at_once(self: ApplicationServer, done: Callable[[], object]) -> None:
        if self._admission.busy:
            hit()
        self._closing.append(done)
        self._is_closed, self._closed_ns = True, self._sim.now
        self._finish_closing()

    patch.setattr(ApplicationServer, "close", at_once)


def _records_are_forgotten(patch: Patch, hit: Hit) -> None:
    def empty(content: bytes) -> Application:
        hit()
        return replace(decode_application(content), instances=(), last=0)

    patch.setattr(server, "decode_application", empty)


def _restarted_routers_know_no_instances(patch: Patch, hit: Hit) -> None:
    listed = Pool.on_instances_listed

    def only_at_first(self: Pool, addresses: tuple[str, ...]) -> None:
        if self._owner.name.endswith("#1"):
            listed(self, addresses)
        else:
            hit()

    patch.setattr(Pool, "on_instances_listed", only_at_first)


def _requests_are_forgotten_with_their_router(patch: Patch, hit: Hit) -> None:
    failed = ServiceCaller._on_error

    def silent(self: ServiceCaller, call: Any, address: str, error: CallError) -> None:
        if error.kind == "reset" and call.target == f"nuwa://cell/{ROUTERS}":
            hit()
        else:
            failed(self, call, address, error)

    patch.setattr(ServiceCaller, "_on_error", silent)


def _failed_request_stays_counted(patch: Patch, hit: Hit) -> None:
    again = Pool._retry_or_fail

    def leaked(self: Pool, request: Any, target: Any, status: int, may_repeat: bool) -> None:
        hit()
        target.in_flight += 1
        again(self, request, target, status, may_repeat)

    patch.setattr(Pool, "_retry_or_fail", leaked)


def _old_leaves_before_new_is_ready(patch: Patch, hit: Hit) -> None:
    def hasty(application: Any, available: Any, in_flight: Any, surge: int) -> Any:
        new = [instance.name for instance in application.staying if instance.version == application.version]
        step = choose_next_step(application, dict.fromkeys([*available, *new]), in_flight, surge)
        if step != choose_next_step(application, available, in_flight, surge):
            hit()
        return step

    patch.setattr(reconciler, "choose_next_step", hasty)


MUTANTS: tuple[Mutant, ...] = (
    _m("AC-01", "a page that writes is sent again after a time-out", "nginx before 1.9.13", ("AC1",), _every_page_is_repeated, _PAGES),
    _m("AC-02", "failed health checks do not count", "generic", ("AC2",), _failed_checks_do_not_count, _PAGES),
    _m("AC-03", "a new instance gets requests before its first check", "generic", ("AC2",), _new_instances_count_as_healthy, _PAGES),
    _m("AC-04", "an instance is stopped without waiting for its pages", "kubernetes: no preStop hook", ("AC3",), _instances_are_cut_off, _PAGES),
    _m("AC-05", "the next control server begins with no instances", "generic", ("AC4",), _records_are_forgotten, _PAGES),
    _m("AC-06", "a router that starts again does not ask for the instances", "generic", ("AC5",), _restarted_routers_know_no_instances, _PAGES),
    _m("AC-07", "a browser waits for ever when its router dies", "generic", ("AC6",), _requests_are_forgotten_with_their_router, _PAGES),
    _m("AC-31", "an instance reports more CPU time than it has", "generic", ("AC11",),
       edit(ApplicationServer._read_cpu_time, "self._instance.busy_ns", "100 * self._instance.busy_ns"), _PAGES),
    _m("AC-30", "the VM of an instance that has left is not deleted", "generic", ("AC10",),
       edit(Fleet._run_instance, 'yield from self._delete(f"i-{name}")', "pass"), _PAGES),
    Mutant(
        "PB-29",
        "a request that fails stays counted at its instance",
        "SkyPilot #10444",
        ("AC7",),
        _failed_request_stays_counted,
        _PAGES,
        origin="published",
        first_result=FirstResult("missed", 27, "pages"),
    ),
    Mutant(
        "PB-30",
        "an old instance leaves before the new one is ready",
        "OpenShift origin #7562",
        ("AC8",),
        _old_leaves_before_new_is_ready,
        _PAGES,
        origin="published",
        first_result=FirstResult("found", 14, "pages"),
    ),
    Mutant(
        id="BL-20",
        what="a router drops a list of instances that arrives during a reload",
        provenance="after Slack's outage of 12 May 2020, in which HAProxy kept a stale list of backends (from memory)",
        expected=(),
        plant=edit(
            Pool.on_instances_listed, "is not None, addresses", "is not None, addresses if self._updates is None else self._updates"
        ),
        scenario="scenarios/check/pages.yaml",
        origin="blind-1",
        first_result=FirstResult("found", 2, "pages", "TN3"),
    ),
    Mutant(
        "BL-40",
        "an instance of an application that boots on another host keeps its old address in the routers' list",
        "Kubernetes issue 69668 and Helm issue 6179: endpoints are not updated with the new address of a pod",
        (),
        edit(Reconciler.on_instance_started, "or message.boot <= instance.boot:", "or instance.address:"),
        scenario="scenarios/check/pages.yaml",
        origin="blind-2",
        first_result=FirstResult("found", 5, "pages", "TN3"),
    ),
)  # fmt: skip
