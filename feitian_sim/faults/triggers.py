"""The trigger ``when``: waits for a fact or a message, and finds the processes and machines that took part in it.

Facts do not say which process emitted them, and tracking the running process would slow down every run. A subscriber is
called by the code that emits the fact, so the emitter is read from the call stack, and only when a trigger fires.
"""

import inspect
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from feitian_sim.faults.fault import Fault, When
from feitian_sim.hardware import Daemon
from feitian_sim.kernel import Fact, FactBus, Owner, noop
from feitian_sim.kernel.names import find_names
from feitian_sim.kuafu.facts import MessageReceived, ReplySent
from feitian_sim.kuafu.method_stats import format_method_name

#: The attributes through which the objects of a server refer to their process.
_TO_OWNER = ("owner", "_owner", "endpoint", "_endpoint", "process", "_process")
#: The facts behind the two triggers on messages.
MESSAGE_FACTS: dict[str, type[Fact]] = {"message": MessageReceived, "reply": ReplySent}


class Party(NamedTuple):
    """A machine that took part in a fact or a message; ``role`` is that of its process, empty if unknown."""

    machine: str
    role: str = ""


def prepare(facts: FactBus, faults: Sequence[Fault]) -> None:
    """Request the facts that ``faults`` need. Call it before the platform is built, which decides what it traces."""
    for fault in faults:
        if fault.intercepts_replies:
            facts.subscribe(ReplySent, noop)
        if fault.when is not None:
            facts.subscribe(fault.when.fact or MESSAGE_FACTS[fault.when.key], noop)


def watch(facts: FactBus, when: When, daemons: Sequence[Daemon], occurred: Callable[[Fact], None]) -> None:
    """Call ``occurred(fact)`` at each occurrence of what ``when`` waits for."""

    def on_message(_: int, fact: MessageReceived | ReplySent) -> None:
        if format_method_name(fact.payload_class) == when.name and has_role(get_caller(fact), when.caller, daemons):
            occurred(fact)

    if when.fact is not None:
        facts.subscribe(when.fact, lambda _, fact: occurred(fact))
    else:
        facts.subscribe(MESSAGE_FACTS[when.key], on_message)


def get_caller(fact: MessageReceived | ReplySent) -> Owner:
    """Return the process that sent the request."""
    return fact.sender if isinstance(fact, MessageReceived) else fact.receiver


def has_role(owner: Owner, role: str | None, daemons: Sequence[Daemon]) -> bool:
    """Whether ``owner`` is a process of ``role`` or runs under one; True if no role is asked for."""
    return role is None or any(daemon.role == role and daemon.hosts(owner) for daemon in daemons)


def find_parties(fact: Fact, party: str, daemons: Sequence[Daemon]) -> list[Party]:
    """Return the ``emitter`` or the ``peer`` parties of a fact. Call it only while the fact is being published."""
    if isinstance(fact, MessageReceived | ReplySent):
        return _find_first_process(iter([fact.sender if party == "emitter" else fact.receiver]), daemons)
    emitter = _find_first_process(_iterate_running_owners(), daemons)
    if emitter and party == "emitter":
        return emitter
    text = ",".join(value for value in type(fact).values(fact) if isinstance(value, str))
    named = find_names(text, frozenset(daemon.machine.name for daemon in daemons))
    others = [Party(name) for name in named if all(name != found.machine for found in emitter)]
    # What no process emitted, such as a fact of the hardware, belongs to the first machine that it names.
    return others[:1] if party == "emitter" else others


def _iterate_running_owners() -> Iterator[Owner]:
    """Yield the owners of the objects whose methods are on the call stack, innermost first."""
    frame = inspect.currentframe()
    while frame is not None:
        if frame.f_code.co_varnames[:1] == ("self",):
            yield from _list_owners(frame.f_locals.get("self"), 2)
        frame = frame.f_back


def _list_owners(part: Any, depth: int) -> Iterator[Owner]:
    if isinstance(part, Owner):
        yield part
    elif depth and part is not None:
        for name in _TO_OWNER:
            # A property may assert that its process runs.
            if not isinstance(getattr(type(part), name, None), property):
                yield from _list_owners(getattr(part, name, None), depth - 1)


def _find_first_process(owners: Iterator[Owner], daemons: Sequence[Daemon]) -> list[Party]:
    for owner in owners:
        for daemon in daemons:
            if daemon.hosts(owner):
                return [Party(daemon.machine.name, daemon.role)]
    return []
