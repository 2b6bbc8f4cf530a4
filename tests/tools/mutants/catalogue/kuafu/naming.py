"""Bugs of names: servers that stay listed, servers that are not found again, calls that all go to one."""

from collections.abc import Sequence
from typing import Any

from feitian_sim.kuafu.load_balancing import Balancer
from feitian_sim.kuafu.service_client import ServiceCaller
from feitian_sim.nuwa.discovery import Registration, Resolver, format_service_directory
from feitian_sim.workloads.rpc.calls import RpcProcesses
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import FirstResult, Hit, Mutant, Patch

_m = Mutant
_MOVES = "scenarios/check/moves.yaml"


_listed_for_ever = edit(Registration._write, "ephemeral=True", "ephemeral=False")


def _found_once(patch: Patch, hit: Hit) -> None:
    registered = RpcProcesses.register

    def only_once(self: RpcProcesses, owner: Any, server: Any, again: Any) -> Registration:
        return registered(self, owner, server, hit)

    patch.setattr(RpcProcesses, "register", only_once)


def _list_read_once(patch: Patch, hit: Hit) -> None:
    def check(self: Resolver, service: str) -> None:
        client = self._client
        if client is not None and not client.is_over:
            # A watch that has fired is not set again.
            client.read(
                "values",
                format_service_directory(service),
                lambda answer: self._read(service, answer),
                watch=lambda _: hit(),
            )

    patch.setattr(Resolver, "check", check)


def _always_the_first(patch: Patch, hit: Hit) -> None:
    def choose(self: Balancer, addresses: Sequence[str], shunned: Sequence[str] = ()) -> str:
        hit()
        return next((address for address in addresses if address not in shunned), addresses[0])

    patch.setattr(Balancer, "choose", choose)


def _no_deadline_without_addresses(patch: Patch, hit: Hit) -> None:
    def waits_on(_: ServiceCaller, call: Any) -> None:
        if not call.attempts and not call.over:
            hit()

    patch.setattr(ServiceCaller, "_report_if_unresolved", waits_on)


def _empty_list_ends_no_call(patch: Patch, hit: Hit) -> None:
    attempt = ServiceCaller._try

    def dropped(self: ServiceCaller, call: Any, addresses: tuple[str, ...]) -> None:
        if call.address or addresses:
            attempt(self, call, addresses)
        else:
            hit()
            call.attempts += 1

    patch.setattr(ServiceCaller, "_try", dropped)


MUTANTS: tuple[Mutant, ...] = (
    _m("OWN-68", "a server's entry outlives it", "SmartStack: stale entries", ("NW16",), _listed_for_ever, _MOVES),
    _m(
        "OWN-69",
        "a server whose session has ended is not found again",
        "found by our own check; CURATOR-164",
        ("KF7",),
        _found_once,
        _MOVES,
    ),
    _m("OWN-70", "a list of servers is read once", "ZOOKEEPER-442", ("NW16", "KF7"), _list_read_once, _MOVES),
    _m("OWN-71", "all calls go to the first server", "generic", ("KF7",), _always_the_first, _MOVES),
    Mutant(
        "PB-05",
        "a call that waits for the servers of a name has no deadline",
        "grpc #8519",
        ("KF6",),
        _no_deadline_without_addresses,
        "scenarios/check/calls.yaml",
        origin="published",
        first_result=FirstResult("found", 3, "calls"),
    ),
    Mutant(
        "PB-06",
        "a call to a name without servers never ends",
        "grpc-java #1407",
        ("KF6",),
        _empty_list_ends_no_call,
        "scenarios/check/calls.yaml",
        origin="published",
        first_result=FirstResult("missed", 200, "calls"),
    ),
)
