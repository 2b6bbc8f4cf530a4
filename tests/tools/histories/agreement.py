"""The linearizability checker beside a brute-force checker that tries every order, over many small random histories.

``python -m tests.tools.histories.agreement [HISTORIES]`` (default 525,000, so that 200,000 and more have each verdict):
how many of each kind were legal and illegal. Exit code 1, with the history, where the two disagree.
"""

import random
import sys
from collections import Counter

from feitian_sim.checking.history import Operation
from feitian_sim.checking.linearizability import Verdict, check
from feitian_sim.checking.models import Deterministic, VersionedRegister
from feitian_sim.nuwa.invariants.histories import TreeNode
from tests.support.checking.brute import EFFECTS, explains, precedes, random_history
from tests.support.checking.sample_models import TokenFile

#: Histories that give each verdict at least 200,000 times.
ENOUGH = 525_000
MODELS: dict[str, Deterministic] = {"register": VersionedRegister(), "tree": TreeNode(), "file": TokenFile()}


def replays(verdict: Verdict, model: Deterministic) -> bool:
    """Whether the order gives the results and respects real time."""
    state = model.create_initial_state()
    for place, operation in enumerate(verdict.order):
        legal, state = model.step(state, operation.op, operation.argument, operation.result)
        if not legal or any(precedes(operation, earlier) for earlier in verdict.order[:place]):
            return False
    return True


def agree(seeds: range) -> Counter[tuple[str, str]]:
    """Judge one small history for each seed, twice; how many there were of each kind and verdict."""
    found: Counter[tuple[str, str]] = Counter()
    for seed in seeds:
        chance = random.Random(seed)
        kind = ("register", "tree", "file")[seed % 3]
        history = random_history(chance, kind, broken=chance.random() < 0.9)
        verdict = check(history.operations, MODELS[kind])
        expected = "legal" if explains(history.operations, EFFECTS[kind]) else "illegal"
        assert verdict.verdict == expected, (seed, kind, history.operations)
        assert replays(verdict, MODELS[kind]), (seed, kind, history.operations)
        assert not verdict.legal or has_all_known(verdict, history.operations)
        found[kind, verdict.verdict] += 1
    return found


def has_all_known(verdict: Verdict, operations: list[Operation]) -> bool:
    """Whether each operation that took effect is in the order, and each at most once."""
    order = dict.fromkeys(verdict.order)
    return len(order) == len(verdict.order) and all(
        operation in order for operation in operations if operation.outcome == "ok"
    )


def rarest_share(found: Counter[tuple[str, str]]) -> float:
    """The least share that a verdict has of the histories of a kind."""
    pairs = [(found[kind, "legal"], found[kind, "illegal"]) for kind in MODELS]
    return min(min(pair) / sum(pair) for pair in pairs)


def main() -> int:
    """Compare, and print a table."""
    count = int(sys.argv[1]) if len(sys.argv) > 1 else ENOUGH
    try:
        found = agree(range(count))
    except AssertionError as error:
        print(f"the checker and the judge of all orders disagree: {error}", file=sys.stderr)
        return 1
    assert rarest_share(found) >= 0.2, found
    for verdict in ("legal", "illegal"):
        assert count < ENOUGH or sum(found[kind, verdict] for kind in MODELS) >= 200_000, found
    print(f"{'kind':12}{'legal':>10}{'illegal':>10}")
    for kind in MODELS:
        print(f"{kind:12}{found[kind, 'legal']:>10}{found[kind, 'illegal']:>10}")
    print(f"{count} histories, no disagreement")
    return 0


if __name__ == "__main__":
    sys.exit(main())
