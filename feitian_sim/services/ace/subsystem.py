"""The entry that registers ACE in the table of subsystems."""

from collections.abc import Iterator
from typing import Any

from feitian_sim.hardware.resources import ResourceType
from feitian_sim.runtime.subsystem import ComponentKind, LoadKind, Number, Subsystem, one_per_rack
from feitian_sim.runtime.summary import SummaryRow, show_if_positive, show_time_without_success
from feitian_sim.services.ace.ports import CONTROL_ROLE, ROUTER_ROLE


def _list_instance_keys(scenario: Any) -> Iterator[str]:
    for application in scenario.ace.applications:
        yield "ace.applications.scale.max" if application.scale else "ace.applications.instances"


def _list_thread_keys(scenario: Any) -> Iterator[str]:
    yield "ace.applications.threads"
    yield from _list_instance_keys(scenario)


ACE = Subsystem(
    name="ace",
    config="feitian_sim.services.ace.config:AceConfig",
    administered=True,
    description="The application engine: web applications that follow their load.",
    lint="feitian_sim.services.ace.lint:ERRORS",
    warnings="feitian_sim.services.ace.lint:WARNINGS",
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
    load_limits="feitian_sim.services.ace.load_limits:LOAD_LIMITS",
    components=(
        ComponentKind("autoscaler", "feitian_sim.services.ace.control.autoscaler:Autoscaler"),
        ComponentKind("load_balancer", "feitian_sim.services.ace.router.pool:LoadBalancer"),
        ComponentKind("page_handler", "feitian_sim.services.ace.page_steps:PageHandler"),
    ),
    metrics="feitian_sim.services.ace.metrics:METRICS",
    periods="feitian_sim.services.ace.metrics:list_periods",
    diagnose="feitian_sim.services.ace.metrics:diagnose",
    load_metrics="ace.page_latency_s ace.goodput_per_s ace.errors_ratio",
    loads=(
        LoadKind(
            "feitian_sim.services.ace.loads.config:WebLoad",
            "feitian_sim.services.ace.loads.web:WebVisitors",
            kind="web",
            needs=("ace",),
        ),
    ),
    invalid_requests="feitian_sim.services.ace.loads.invalid_requests:AceTenant",
    drainable=(ROUTER_ROLE,),
    error_codes="feitian_sim.services.ace.errors:SERVER_ERRORS",
    error_codes_in="feitian_sim.services.ace.messages:list_error_codes",
    health=lambda cell: cell.inspect_health(),
    decisions="feitian_sim.services.ace.decisions:describe_decisions",
    title="ACE (web hosting)",
    summary=(
        SummaryRow("ace.leaderless_s.max", "Longest time without a leader"),
        SummaryRow("ace.instances_count.max", "Peak instances"),
        show_time_without_success("ace.longest_pause_s"),
        show_if_positive("ace.rolled_back_count", "Releases rolled back"),
    ),
    build="feitian_sim.services.ace.wiring:build",
    invariants="feitian_sim.services.ace.invariants:create_invariants",
)
