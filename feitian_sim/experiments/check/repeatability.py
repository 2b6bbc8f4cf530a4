"""Repeatability check of a seed: twice in this process, and in another process with another ``PYTHONHASHSEED``.

Each finds nondeterminism that the other cannot: state left behind by an earlier run shows only within one process, the
iteration order of a set of texts only between two.
"""

from __future__ import annotations

import os
import subprocess
import sys

from feitian_sim.experiments.check.run_trial import judge
from feitian_sim.experiments.check.trial import Arena
from feitian_sim.experiments.runs.same_code import environment
from feitian_sim.scenario import load

_HASH_SEEDS = ("11", "12")


def repeated(arena: Arena, seed: int) -> list[str]:
    """The differences between the three runs; empty when all are equal."""
    trial = arena.trial(seed)
    digests = {
        "this process": judge(arena, trial).digest,
        "this process again": judge(arena, trial).digest,
        "another process": _elsewhere(arena, seed),
    }
    if len({*digests.values()}) == 1:
        return []
    said = ", ".join(f"{where} {digest[:16]}" for where, digest in digests.items())
    return [f"seed {seed} gives different digests: {said}; `feitian diff` finds the first event that differs"]


def _elsewhere(arena: Arena, seed: int) -> str:
    # A hash seed other than this process's.
    mine = os.environ.get("PYTHONHASHSEED", "")
    variables = environment() | {"PYTHONHASHSEED": next(hash_seed for hash_seed in _HASH_SEEDS if hash_seed != mine)}
    command = [sys.executable, "-m", __name__, str(arena.loaded.path), arena.profile, str(seed), *arena.loaded.overrides]
    done = subprocess.run(command, env=variables, capture_output=True, text=True, check=False)
    return done.stdout.strip() if not done.returncode else f"failed: {done.stderr[-200:]}"


def main() -> None:
    """Entry point of the other process: print the digest of one seed."""
    path, profile, seed, *overrides = sys.argv[1:]
    arena = Arena(load(path, overrides), profile)
    sys.stdout.write(judge(arena, arena.trial(int(seed))).digest)


if __name__ == "__main__":
    main()
