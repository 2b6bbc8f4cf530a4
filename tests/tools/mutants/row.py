"""What became of one planted bug: hunted from several beginnings, shrunk, replayed."""

import time
from collections import Counter
from dataclasses import dataclass, field
from functools import partial
from hashlib import sha256
from pathlib import Path

from tests.support.paths import REPOSITORY
from tests.support.stored_results import stored
from tests.tools.mutants.known_seeds import hunt_from_known_seed
from tests.tools.mutants.mutant import Hunted, Mutant, hunted, shrunk
from tests.tools.mutants.replay import replays
from tests.tools.mutants.table import MUTANTS

#: Independent hunts of one bug, and the distance between their first seeds.
BEGINNINGS = 5
_APART = 10_000
MAXIMUM = 3000
MAX_QUICK = 200
#: With its finders switched off, a bug is looked for this many times as long as they took, and within these bounds.
_TIMEOUT = 10
_MIN_ALONE, _MAX_ALONE = 20, 200
_OUTPUT = REPOSITORY / "results" / "mutants"


@dataclass(frozen=True, slots=True)
class Plan:
    """Plan of a hunt: its beginnings, the most seeds from each, and what is done with a bug that is found."""

    beginnings: int = BEGINNINGS
    maximum: int = MAXIMUM
    shrink: bool = True
    replay: bool = True
    ablate: bool = False
    known_seeds: bool = False


@dataclass(frozen=True, slots=True)
class Alone:
    """A hunt without the invariant that found a bug: by whom it is found then (nobody: empty), in how many seeds."""

    by: str
    seeds: int


@dataclass(frozen=True, slots=True)
class Row:
    """What became of one bug."""

    id: str
    what: str
    caught: int
    restarts: int
    #: The first finders and from how many beginnings each was.
    by: dict[str, int]
    expected: tuple[str, ...]
    seeds: tuple[int, ...]
    hits: int
    cpu_s: float
    faults: int = -1
    operations: int = -1
    runs: int = 0
    shrink_s: float = 0.0
    replays: str = "-"
    #: Seeds that failed without the bug too: a bug of ours.
    innocent: int = 0
    #: Without its finder, for each that found it.
    alone: dict[str, Alone] = field(default_factory=dict)
    #: The seed that found it, for each beginning from which it was caught.
    found_at: tuple[int, ...] = ()

    @property
    def ok(self) -> bool:
        """Whether every hunt caught it, no seed failed without it, and its shrunk scenario fails in every replay."""
        done, _, requested = self.replays.partition("/")
        is_caught = self.caught == self.restarts and self.hits > 0
        return is_caught and not self.innocent and (self.replays == "-" or done == requested)

    @property
    def unexpected(self) -> tuple[str, ...]:
        """Finders that nobody had named."""
        return tuple(invariant for invariant in self.by if invariant not in self.expected)


def row_of(number: int, plan: Plan) -> Row:
    """Hunt one bug."""
    mutant: Mutant = MUTANTS[number]
    if plan.known_seeds:
        hunts = [hunt_from_known_seed(mutant, plan.maximum)]
    else:
        hunts = [hunted(mutant, start * _APART, plan.maximum) for start in range(plan.beginnings)]
    found = [hunt for hunt in hunts if hunt.caught]
    by = dict(Counter(hunt.finding.invariant for hunt in found))
    faults, operations, runs, started_s, again = -1, -1, 0, time.process_time(), "-"
    if found and plan.shrink:
        small = shrunk(mutant, found[0])
        faults, operations, runs = small.faults, small.operations, small.runs
    shrink_s = time.process_time() - started_s
    if found and plan.shrink and plan.replay:
        again = str(replays(mutant, small))
    return Row(
        mutant.id,
        mutant.what,
        len(found),
        len(hunts),
        by,
        mutant.expected,
        tuple(hunt.seeds for hunt in hunts),
        sum(hunt.hits for hunt in hunts),
        sum(hunt.cpu_s for hunt in hunts),
        faults,
        operations,
        runs,
        shrink_s,
        again,
        sum(hunt.innocent for hunt in hunts),
        _alone(mutant, by, hunts) if plan.ablate else {},
        tuple(hunt.finding.seed for hunt in found),
    )


def stored_row_of(number: int, plan: Plan) -> Row:
    """Like :func:`row_of`, but reuse a row that has passed with the same code, bug, check and plan."""
    mutant = MUTANTS[number]
    modules = sorted(Path(__file__).with_name("catalogue").rglob("*.py"))
    # Only the modules that name the bug, so that editing one bug does not repeat all hunts; all if its id is computed.
    sources = [file.read_bytes() for file in modules]
    sources = [source for source in sources if f'"{mutant.id}"'.encode() in source] or sources
    inputs = (plan, sha256(b"".join([Path(mutant.scenario).read_bytes(), *sources])).hexdigest())
    return stored(_OUTPUT / f"{mutant.id}.pickle", inputs, partial(row_of, number, plan), lambda row: row.ok)


def _alone(mutant: Mutant, by: dict[str, int], hunts: list[Hunted]) -> dict[str, Alone]:
    """Without the one that found it every time: who else does?"""
    if len(by) != 1:
        # Whoever it was, another one has found it too.
        return {}
    (finder,) = by
    maximum = min(max(_MIN_ALONE, _TIMEOUT * max(hunt.seeds for hunt in hunts)), _MAX_ALONE)
    hunt = hunted(mutant, 0, maximum, without=(finder,))
    return {finder: Alone(hunt.finding.invariant if hunt.caught else "", hunt.seeds)}
