"""Coverage of a check: how often its seeds exercised each fault, message type, error code and invariant.

A passing check proves nothing about what it never tried, so every possible item is listed, even with a count of zero:

- *faults*: the kinds that the fault profile can generate on this cluster. An injection without effect does not count.
- *messages*: the request and notification types that any port serves. A message counts once it passes authorization.
- *rejections*: RPC errors, authorization denial reasons, and the error codes that the scenario's subsystems declare
  (:attr:`~feitian_sim.runtime.subsystem.Subsystem.error_codes`). An error counts when the caller gets it. Errors that
  have only a text count together, as ``kuafu.remote``.
- *invariants*: those that apply to the scenario. Each evaluation counts.

:class:`Behaviours` is a finer measure without such a list. Its growth shows whether more seeds still reach anything new.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from typing import Any, Literal, get_args

from feitian_sim.faults.facts import FaultStarted
from feitian_sim.kernel import Fact, FactBus
from feitian_sim.kuafu.call import ErrorKind
from feitian_sim.kuafu.facts import MessageDenied, MessageReceived, MessageServed, ResultReceived
from feitian_sim.kuafu.method_stats import format_method_name
from feitian_sim.runtime.subsystem import resolve_reference
from feitian_sim.scenario import Scenario
from feitian_sim.zhongkui.verify import Reason

Group = Literal["faults", "messages", "rejections", "invariants"]
GROUPS: tuple[Group, ...] = get_args(Group)
#: A thing that can be exercised: its group and its name.
Item = tuple[Group, str]
#: A client makes this error itself, before any call: no server is listed under the name.
_NO_CALL = "unavailable"
#: Fields that say where a fact happened, the most specific first.
_PLACES = ("process", "member", "server", "worker", "router", "host", "machine", "client", "job", "partition", "app")
#: Fields that may hold an error code.
_CODES = ("error", "reason", "outcome", "status", "code")
#: Facts that are no behaviour of a system: injected faults, bookkeeping, and the transport of every single message.
_NO_BEHAVIOUR = ("faults.", "run.", "kernel.", "hardware.", "kuafu.")


class Tally:
    """Counts the faults, messages and error codes of one run. ``fault_kinds``: the kinds that can be injected."""

    def __init__(self, scenario: Scenario, fault_kinds: Iterable[str]) -> None:
        configured = scenario.collect_configs()
        with_codes = [
            subsystem for subsystem in scenario.subsystems if subsystem.name in configured and subsystem.error_codes
        ]
        self._finders = [(subsystem.name, resolve_reference(subsystem.error_codes_in)) for subsystem in with_codes]
        rejections = [
            *(f"kuafu.{kind}" for kind in get_args(ErrorKind) if kind != _NO_CALL),
            *(f"zhongkui.{reason}" for reason in Reason),
            *(f"{subsystem.name}.{code}" for subsystem in with_codes for code in subsystem.error_codes),
        ]
        self._counts: Counter[Item] = Counter()
        self._counts.update({("faults", kind): 0 for kind in fault_kinds})
        self._counts.update({("rejections", name): 0 for name in rejections})

    def subscribe(self, facts: FactBus) -> None:
        """Start counting; to be called before the platform is built."""
        facts.subscribe(FaultStarted, lambda _, fact: self._add("faults", fact.fault_kind))
        facts.subscribe(MessageServed, lambda _, fact: self._add("messages", format_method_name(fact.message_class), 0))
        facts.subscribe(MessageReceived, lambda _, fact: self._add("messages", format_method_name(fact.message_class)))
        facts.subscribe(MessageDenied, lambda _, fact: self._add("rejections", f"zhongkui.{fact.reason}"))
        facts.subscribe(ResultReceived, self._on_call_ended)

    def with_invariants(self, evaluated: Mapping[str, int]) -> dict[Item, int]:
        """Return the run's coverage counts, merged with the evaluation count of each invariant."""
        return {**self._counts, **{("invariants", name): count for name, count in evaluated.items()}}

    def _add(self, group: Group, name: str, times: int = 1) -> None:
        self._counts[group, name] += times

    def _on_call_ended(self, _: int, fact: ResultReceived) -> None:
        if fact.error:
            self._add("rejections", f"kuafu.{fact.error}")
            return
        for part, error_codes_in in self._finders:
            for code in error_codes_in(fact.answer):
                self._add("rejections", f"{part}.{code}")


class Behaviours:
    """Collects the behaviours of one run: pairs of consecutive fact kinds in a process, error codes, and probes.

    Only facts that the digest or an invariant needs anyway are used. A process is identified by the fact's system and
    its first field in ``_PLACES``. Facts without such a field form one sequence per system.
    """

    def __init__(self) -> None:
        self._first_ns: dict[tuple[str, ...], int] = {}
        self._last: dict[str, dict[Any, str]] = {}

    def create_subscriber(self, what: type[Fact]) -> Callable[[int, Any], None] | None:
        """Return the subscriber for one class of facts; see :meth:`~feitian_sim.kernel.FactBus.observe`."""
        kind, first_ns = what.kind, self._first_ns
        if kind.startswith(_NO_BEHAVIOUR):
            return None
        last = self._last.setdefault(kind.partition(".")[0], {})
        place = next((name for name in _PLACES if name in what.field_names), "")
        coded = [name for name in _CODES if name in what.field_names]

        def note(now_ns: int, fact: Any) -> None:
            process = getattr(fact, place, "")
            first_ns.setdefault(("pair", kind, last.get(process, "")), now_ns)
            last[process] = kind
            for name in coded:
                # A text with names or numbers in it would make every run look new.
                if (code := getattr(fact, name)) and _is_code(code):
                    first_ns.setdefault(("error", kind, str(code)), now_ns)

        return note

    def with_probes(self, probes: Mapping[str, int]) -> dict[tuple[str, ...], int]:
        """Map each behaviour to the time in ns at which it first occurred (0 for probes).

        A behaviour is ``("pair", kind, previous kind)``, ``("error", kind, code)`` or ``("probe", name, magnitude)``.
        As in AFL, a probe that is reached about twice as often is another behaviour.
        """
        return self._first_ns | {("probe", name, str(count.bit_length())): 0 for name, count in probes.items() if count}


def _is_code(value: object) -> bool:
    return not isinstance(value, str) or not any(map(str.isdigit, value))


@dataclass
class Coverage:
    """Per fault, message, error code and invariant: how often it was exercised, and in how many seeds."""

    times: Counter[Item] = field(default_factory=Counter)
    seeds: Counter[Item] = field(default_factory=Counter)

    def take(self, counts: Mapping[Item, int]) -> None:
        """Add the counts of one more seed."""
        self.times.update(counts)
        self.seeds.update({item: int(count > 0) for item, count in counts.items()})

    def join(self, other: Coverage) -> None:
        """Add the coverage of another check."""
        self.times.update(other.times)
        self.seeds.update(other.seeds)

    def list_names(self, group: Group) -> list[str]:
        """Return the sorted item names of one coverage category, such as faults or messages."""
        return sorted(name for item_group, name in self.times if item_group == group)

    def list_unexercised(self, group: Group) -> list[str]:
        """Return the items of one coverage category that no seed exercised."""
        return [name for name in self.list_names(group) if not self.times[group, name]]
