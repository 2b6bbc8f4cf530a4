"""Facts: typed records of what happened, in the past tense; the only output of a model (design rule 7).

Tables, metrics, figures, invariants and the digest subscribe to them. *Canonical* facts are always built and make up
the digest. The others are observations (samples, messages), built only if there is a subscriber. Fields are plain
``int``, ``float``, ``str`` and ``bool``; the name ends with the unit.
"""

from collections.abc import Callable, Sequence
from dataclasses import fields
from hashlib import blake2b
from typing import Any, ClassVar, dataclass_transform

from feitian_sim.kernel.record import build_values_reader, record

_SEPARATOR = "\x1f"


class Fact:
    """Base class of facts. Declare one with :func:`fact`."""

    __slots__ = ()

    kind: ClassVar[str]
    canonical: ClassVar[bool]
    detail: ClassVar[bool]
    due_to: ClassVar[str]
    is_root: ClassVar[bool]
    setup_ops: ClassVar[tuple[str, ...]]
    field_names: ClassVar[tuple[str, ...]]
    values: ClassVar[Callable[[Fact], tuple[Any, ...]]]
    line: ClassVar[Callable[[Fact], str]]

    def find_served_load(self) -> str:
        """Return the name of the load of which a request has just succeeded; "" if the fact says nothing of the kind."""
        return ""

    def find_waiting_load(self) -> str:
        """Return the name of the load that still waited for its service or an answer at the end of the run, or ""."""
        return ""


Subscriber = Callable[[int, Any], None]


@dataclass_transform(frozen_default=True)
def fact[F: Fact](
    kind: str,
    *,
    canonical: bool = True,
    detail: bool = False,
    due_to: str = "",
    is_root: bool = False,
    setup_ops: tuple[str, ...] = (),
) -> Callable[[type[F]], type[F]]:
    """Turn a class of annotated fields into a fact of ``kind`` (``"part.past_participle"``): frozen and slotted.

    A ``detail`` fact is too frequent to store: it is built only for subscribers of exactly this kind.

    For ``feitian why`` (:mod:`.tracing.causes`): ``due_to`` is a format string that names the state that caused the fact,
    such as ``"silence of {item.server}"``. ``is_root`` marks a root cause, at which a causal chain ends.

    ``setup_ops`` are the values of the field ``op`` by which a load only prepares its requests, as by creating files.
    """
    assert not (canonical and detail), f"{kind}: what the digest is made of is kept"

    def declare(cls: type[F]) -> type[F]:
        built: type[F] = record(cls)
        names = tuple(field.name for field in fields(built))  # type: ignore[arg-type]
        built.kind = kind
        built.canonical = canonical
        built.detail = detail
        built.due_to = due_to
        built.is_root = is_root
        built.setup_ops = setup_ops
        built.field_names = names
        built.values = staticmethod(build_values_reader(names))
        built.line = staticmethod(_build_formatter(kind, names))
        return built

    return declare


def _build_formatter(kind: str, names: tuple[str, ...]) -> Callable[[Any], str]:
    """Build the function that formats a fact as one line: its kind, then the values of its fields."""
    # repr keeps every bit of a float and distinguishes "1" from 1.
    shown = _SEPARATOR.join(f"{{item.{name}!r}}" for name in names)
    found: Callable[[Any], str] = eval(f"lambda item: f'{kind}{_SEPARATOR}{shown}'")
    return found


class _Plan:
    """The cached formatter and subscribers for one class of facts."""

    __slots__ = ("is_canonical", "line", "of_its_kind", "to_all")

    def __init__(self, what: type[Fact], of_its_kind: Sequence[Subscriber], to_all: Sequence[Subscriber]) -> None:
        self.is_canonical = what.canonical
        self.line = what.line
        self.of_its_kind = of_its_kind
        self.to_all = () if what.detail else to_all


class FactBus:
    """Publishes each fact to its subscribers, and computes the run's digest from the canonical facts.

    Facts with the same timestamp are sorted before they are hashed, so the digest does not depend on the order of
    simultaneous events.
    """

    def __init__(self, now: Callable[[], int]) -> None:
        self._now = now
        self._by_kind: dict[str, list[Subscriber]] = {}
        self._to_all: list[Subscriber] = []
        self._observers: list[Callable[[type[Fact]], Subscriber | None]] = []
        # By class, for the classes that were published or queried; cleared by the next subscription.
        self._plans: dict[type[Fact], _Plan] = {}
        self._wanted: dict[type[Fact], bool] = {}
        self._hash = blake2b(digest_size=16)
        self._instant = -1
        self._lines: list[str] = []
        #: Canonical facts so far.
        self.canonical_count = 0

    def subscribe(self, what: str | type[Fact], subscriber: Subscriber) -> None:
        """Call ``subscriber(time_ns, fact)`` for each fact of a kind or class; ``"*"``: all but detail facts."""
        self._plans.clear()
        self._wanted.clear()
        if what == "*":
            self._to_all.append(subscriber)
        else:
            kind = what if isinstance(what, str) else what.kind
            self._by_kind.setdefault(kind, []).append(subscriber)

    def observe(self, observer: Callable[[type[Fact]], Subscriber | None]) -> None:
        """Listen to the facts that are published anyway, without causing any more to be built.

        ``observer(fact_class)`` returns the subscriber for that class, or None. It may be called repeatedly.
        """
        self._plans.clear()
        self._observers.append(observer)

    def wants(self, what: type[Fact]) -> bool:
        """Whether there is a subscriber: a high-volume fact without one need not be built."""
        try:
            return self._wanted[what]
        except KeyError:
            is_kept = not what.detail and (what.canonical or bool(self._to_all))
            wanted = self._wanted[what] = is_kept or what.kind in self._by_kind
            return wanted

    def emit(self, item: Fact) -> None:
        """Publish ``item`` at the current simulated time."""
        self.emit_at(self._now(), item)

    def emit_at(self, now_ns: int, item: Fact) -> None:
        """Publish ``item``; ``now_ns`` must be the current simulated time."""
        plan = self._plans.get(item.__class__) or self._plan(item.__class__)
        if plan.is_canonical:
            if now_ns != self._instant:
                self._close_instant()
                self._instant = now_ns
            self._lines.append(plan.line(item))
            self.canonical_count += 1
        for subscriber in plan.of_its_kind:
            subscriber(now_ns, item)
        for subscriber in plan.to_all:
            subscriber(now_ns, item)

    def _plan(self, what: type[Fact]) -> _Plan:
        observing = filter(None, (observer(what) for observer in self._observers))
        plan = self._plans[what] = _Plan(what, (*self._by_kind.get(what.kind, ()), *observing), self._to_all)
        return plan

    def digest(self) -> str:
        """Hex digest of all canonical facts so far (BLAKE2b, 128 bits)."""
        rest = self._hash.copy()
        rest.update(self._encode_instant())
        return rest.hexdigest()

    def _close_instant(self) -> None:
        if self._lines:
            self._hash.update(self._encode_instant())
            self._lines.clear()

    def _encode_instant(self) -> bytes:
        if not self._lines:
            return b""
        return f"@{self._instant}\n{chr(10).join(sorted(self._lines))}\n".encode()


def format_fact_line(item: Fact) -> str:
    """Format a fact as the text line that is hashed into the digest."""
    return type(item).line(item)
