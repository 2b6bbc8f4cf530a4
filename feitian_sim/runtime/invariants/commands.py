"""Safety invariants: an operator's commands take effect in order, and retried requests at most once."""

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from feitian_sim.checking.invariant import Invariant, on

if TYPE_CHECKING:
    from feitian_sim.runtime import command_facts


@dataclass(slots=True)
class _Target:
    """The commands issued for one target, the earliest position that the last applied one can have, and its epoch."""

    issued: list[str] = field(default_factory=list)
    position: int = 0
    epoch: int = 0


class CommandsKeepTheirOrder(Invariant):
    """CO1: no command takes effect after a later command for the same target, whether as a retry or as a duplicate.

    A command may be skipped, or applied several times in a row. This covers all commands to Dayu, drains and returns of
    machines in Pangu, Fuxi, ECS, RDS and ACE, and releases in ACE.
    """

    id = "CO1"
    name = "runtime.commands-in-order"
    needs = ("dayu", "operations", "maintenance", "ace")
    claim = "an operator's commands for one target take effect in the order in which they were issued"
    remedy = "add operations, commands of dayu, or a load of kind maintenance"

    def __init__(self) -> None:
        super().__init__()
        self._targets: dict[str, _Target] = {}

    @on("runtime.command_issued")
    def _on_command_issued(self, now_ns: int, fact: command_facts.CommandIssued) -> None:
        self._targets.setdefault(fact.target, _Target()).issued.append(fact.command)

    @on("runtime.command_applied")
    def _on_command_applied(self, now_ns: int, fact: command_facts.CommandApplied) -> None:
        target = self._targets.get(fact.target)
        # What a deposed leader applies never becomes durable.
        if target is None or fact.epoch < target.epoch or fact.command not in target.issued:
            return
        self.evaluated += 1
        target.epoch = fact.epoch
        if fact.command in target.issued[target.position :]:
            target.position = target.issued.index(fact.command, target.position)
        else:
            later = target.issued[target.position]
            self.violate(now_ns, f"{fact.target}: '{fact.command}' took effect after '{later}', which was issued later")


class RequestsTakeEffectOnce(Invariant):
    """CO2: the contract for retried requests, for the masters of Pangu, Dayu, ECS and ODPS."""

    id = "CO2"
    name = "runtime.requests-at-most-once"
    needs = ("pangu", "dayu")
    exercised_by = ("ecs", "odps")
    claim = "a request to a master is executed at most once, and never if it is reported as rejected"
    remedy = "add a load that changes files, instances or tables, or commands of dayu"

    def __init__(self) -> None:
        super().__init__()
        # By service and token.
        self._is_rejected: dict[tuple[str, str], bool] = {}

    @on("runtime.request_decided")
    def _on_request_decided(self, now_ns: int, fact: command_facts.RequestDecided) -> None:
        self.evaluated += 1
        key = fact.service, fact.token
        was_rejected = self._is_rejected.get(key)
        self._is_rejected[key] = fact.is_rejected
        if was_rejected is None or (was_rejected and fact.is_rejected):
            return
        first = "rejected" if was_rejected else "executed"
        second = "rejected" if fact.is_rejected else "executed"
        self.violate(now_ns, f"{fact.service}: the request {fact.token} was {first}, and then {second}")
