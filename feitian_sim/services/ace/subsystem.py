"""The entry that registers ACE in the table of subsystems."""

from collections.abc import Iterator
from typing import Any

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import ComponentKind, LoadKind, Number, Subsystem, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive, show_time_without_success
from feitian_sim.services.ace.ports import CONTROL_ROLE, ROUTER_ROLE
lazy from feitian_sim.services.ace import facts, messages
lazy from feitian_sim.services.ace.config import AceConfig
lazy from feitian_sim.services.ace.control.autoscaler import Autoscaler
lazy from feitian_sim.services.ace.decisions import describe_decisions
lazy from feitian_sim.services.ace.errors import SERVER_ERRORS
lazy from feitian_sim.services.ace.invariants import create_invariants
lazy from feitian_sim.services.ace.lint import ERRORS, WARNINGS
lazy from feitian_sim.services.ace.load_limits import LOAD_LIMITS
lazy from feitian_sim.services.ace.loads.config import WebLoad
lazy from feitian_sim.services.ace.loads.invalid_requests import AceTenant
lazy from feitian_sim.services.ace.loads.web import WebVisitors
lazy from feitian_sim.services.ace.messages import list_error_codes
lazy from feitian_sim.services.ace.metrics import METRICS, diagnose, list_periods
lazy from feitian_sim.services.ace.page_steps import PageHandler
lazy from feitian_sim.services.ace.router.pool import LoadBalancer
lazy from feitian_sim.services.ace.wiring import build


def _list_instance_keys(scenario: Any) -> Iterator[str]:
    for application in scenario.ace.applications:
        yield "ace.applications.scale.max" if application.scale else "ace.applications.instances"


def _list_thread_keys(scenario: Any) -> Iterator[str]:
    yield "ace.applications.threads"
    yield from _list_instance_keys(scenario)


ACE = Subsystem(
    name="ace",
    config=lambda: AceConfig,
    administered=True,
    description="The application engine: web applications that follow their load.",
    lint=lambda: ERRORS,
    warnings=lambda: WARNINGS,
    needs=("nuwa", "ecs"),
    runs_in=("ecs.host",),
    roles={
        CONTROL_ROLE: one_per_rack("servers", place=6, has_first_leader=True),
        ROUTER_ROLE: one_per_rack("routers", place=7),
    },
    elected=(CONTROL_ROLE,),
    numbers=(
        Number("ace.waiting_count", "", ROUTER_ROLE, "Requests of users that a router has not answered yet."),
        Number("ace.answers_count", "", ROUTER_ROLE, "Requests that a router has answered since the last sample."),
        Number("ace.server_errors_count", "", ROUTER_ROLE, "Those of ace.answers_count that got a server error."),
        Number(
            "ace.errors_ratio",
            "",
            ROUTER_ROLE,
            "Share of the requests since the last sample that a router answered with a server error.",
        ),
    ),
    resources=(
        ResourceType("ace_vcpu", "application vCPUs", "ace.applications.instances", find_keys=_list_instance_keys),
        ResourceType(
            "application", "application threads", "ace.applications.threads", meter="slots", find_keys=_list_thread_keys
        ),
    ),
    load_limits=lambda: LOAD_LIMITS,
    components=(
        ComponentKind("autoscaler", lambda: Autoscaler),
        ComponentKind("load_balancer", lambda: LoadBalancer),
        ComponentKind("page_handler", lambda: PageHandler),
    ),
    metrics=lambda: METRICS,
    periods=lambda: list_periods,
    diagnose=lambda: diagnose,
    load_metrics="ace.page_latency_s ace.goodput_per_s ace.errors_ratio",
    loads=(LoadKind(lambda: WebLoad, lambda: WebVisitors, kind="web", needs=("ace",)),),
    invalid_requests=lambda: AceTenant,
    drainable=(ROUTER_ROLE,),
    error_codes=lambda: SERVER_ERRORS,
    error_codes_in=lambda: list_error_codes,
    health=lambda cell: cell.inspect_health(),
    decisions=lambda: describe_decisions,
    title="ACE (web hosting)",
    summary=(
        SummaryRow("ace.leaderless_s.max", "Longest time without a leader"),
        SummaryRow("ace.instances_count.max", "Peak instances"),
        show_time_without_success("ace.longest_pause_s"),
        show_if_positive("ace.rolled_back_count", "Releases rolled back"),
    ),
    build=lambda: build,
    facts=lambda: (facts,),
    messages=lambda: (messages,),
    invariants=lambda: create_invariants,
)
