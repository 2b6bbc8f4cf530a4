"""Invariants: small named classes that watch facts and know nothing of the code that emits them.

An invariant marks its handlers with the kinds of facts that they take (:func:`on`). It counts its evaluations, since an
invariant that was never evaluated proves nothing. It reports a violation with :meth:`Invariant.violate`, and counts the
violations that it waives with :meth:`Invariant.excuse`.
"""

from collections import Counter
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from typing import Any, ClassVar, Literal

from feitian_sim.kernel import InvariantError

#: When an invariant is evaluated: during the run, at its end, or after the core was healed.
When = Literal["always", "end", "liveness"]
#: Handles a fact: its time in nanoseconds, and the fact.
Handler = Callable[[int, Any], None]
#: The id of the invariant that a failed ``assert`` in a user's code violates. Its name is the file and the line.
ASSERTION = "assertion"
#: The ids for a history that the ``model`` of a user's load rejects, and for one that is too hard to decide. Their name
#: is that of the load.
LINEARIZABILITY = "linearizability"
UNDECIDED = "decidability"
#: What a user's code states. It is checked in every run, whatever ``check.invariants`` selects.
USER_INVARIANTS = (ASSERTION, LINEARIZABILITY, UNDECIDED)


def on[Method: Callable[[Any, int, Any], None]](*kinds: str) -> Callable[[Method], Method]:
    """Marks a method of an invariant as the handler of these kinds of facts."""

    def mark(method: Method) -> Method:
        vars(method)["kinds"] = kinds
        return method

    return mark


@dataclass(frozen=True, slots=True)
class Violation:
    """An invariant violation: which invariant failed, when, and a description of the failure."""

    invariant: str
    name: str
    claim: str
    time_ns: int
    text: str


class InvariantViolated(InvariantError):
    """Ends the run at the first violation."""

    def __init__(self, violation: Violation) -> None:
        # SimPy re-creates a process's exception from its arguments.
        super().__init__(violation)
        self.violation = violation
        self.add_note(f"{violation.invariant}: {violation.claim}")

    def __str__(self) -> str:
        found = self.violation
        return f"{found.invariant} ({found.name}) at {found.time_ns / 1e9:.6f} s: {found.text}"


class Invariant:
    """A property that must hold in every run."""

    #: As in the catalogue: NW1.
    id: ClassVar[str]
    #: A unique readable name, accepted wherever the id is: replog.agreement.
    name: ClassVar[str]
    #: The property, in a sentence.
    claim: ClassVar[str]
    when: ClassVar[When] = "always"
    #: Parts and loads of a scenario, one of which is needed for the invariant to apply; empty: it always applies.
    needs: ClassVar[tuple[str, ...]] = ()
    #: With any of these it is certain to be evaluated; empty: as ``needs``.
    exercised_by: ClassVar[tuple[str, ...]] = ()
    #: Whether no part of a scenario makes its evaluation certain. Then a check passes without evaluating it.
    is_incidental: ClassVar[bool] = False
    #: Fault kinds, one of which a check must draw for it to be evaluated; empty: none is needed.
    after_faults: ClassVar[tuple[str, ...]] = ()
    #: What to change in a scenario in which it is never evaluated; empty: :meth:`suggest_remedy` derives it from
    #: ``needs``.
    remedy: ClassVar[str] = ""
    #: Whether other invariants use its state: then it handles facts even if it is not enabled.
    is_built_on: ClassVar[bool] = False
    #: The name of the method that handles each kind of fact; built once per class.
    _handlers: ClassVar[Mapping[str, str]] = {}

    def __init_subclass__(cls) -> None:
        own: dict[str, str] = {}
        for name, method in vars(cls).items():
            for kind in getattr(method, "kinds", ()):
                assert kind not in own, f"{cls.__name__} has two handlers of {kind}"
                own[kind] = name
        cls._handlers = {**cls._handlers, **own}

    def __init__(self) -> None:
        #: Number of evaluations.
        self.evaluated = 0
        #: How often each named excuse was used.
        self.excused: Counter[str] = Counter()
        #: Whether it may stop a run.
        self.is_evaluating = True

    def build_subscriptions(self) -> Mapping[str, Handler]:
        """Return the handler for each kind of fact that this invariant subscribes to."""
        return {kind: getattr(self, name) for kind, name in self._handlers.items()}

    def is_among(self, keys: Collection[str]) -> bool:
        """Whether ``keys`` contains this invariant's id or name."""
        return self.id in keys or self.name in keys

    def suggest_remedy(self) -> str:
        """Return a hint on how to change a scenario so that this invariant is evaluated."""
        if self.remedy:
            return self.remedy
        needs_text = f" of {' or '.join(self.needs)}" if self.needs else ""
        if self.when == "liveness":
            return f"work{needs_text} must start after check.faults_until + check.converge: add a load that starts then"
        return (
            f"more work{needs_text} must happen within the run: it checks the facts "
            f"{', '.join(self.build_subscriptions())}"
        )

    def at_end(self, now_ns: int) -> None:
        """Do the checks that are possible only at the end of the run."""

    def settled(self, now_ns: int) -> bool:
        """Whether this invariant allows the run to end early once the faults have been healed.

        Safety invariants always do. Liveness invariants wait for their time bound, unless all their conditions are
        already met.
        """
        return self.when != "liveness"

    def excuse(self, name: str, applies: object) -> bool:
        """Return whether the excuse ``name`` applies, and count its use if so.

        Ask last, when the alternative is a violation. An excuse should cover only the chunk, file or request that a fault
        has affected, and rest on what the hardware did, not on a report of the system under check. One that
        must cover the whole run says so where it is used.
        """
        if applies:
            self.excused[name] += 1
        return bool(applies)

    def violate(self, now_ns: int, text: str) -> None:
        """Report a violation. Raises InvariantViolated."""
        if not self.is_evaluating:
            return
        raise InvariantViolated(Violation(self.id, self.name, self.claim, now_ns, text))
