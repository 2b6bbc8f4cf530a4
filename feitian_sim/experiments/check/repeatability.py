"""Checks that a seed is deterministic: runs it twice in this process, and once with another ``PYTHONHASHSEED``.

Rerunning in the same process exposes state left behind by an earlier run. The second process exposes dependence on the
iteration order of string sets.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path

from feitian_sim.experiments.check.run_trial import evaluate_trial
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.experiments.runs.same_code import build_child_environment
from feitian_sim.kernel.problem import DICT_NAME
from feitian_sim.scenario import load
from feitian_sim.scenario.plugins.session_classes import get_active_classes
from feitian_sim.scenario.source.in_memory import InMemory

_HASH_SEEDS = ("11", "12")


def check_repeatable(generator: TrialGenerator, seed: int) -> list[str]:
    """Run a seed three times, and return a message if the digests differ; otherwise an empty list."""
    trial = generator.draw_trial(seed)
    first = evaluate_trial(generator, trial)
    digests = {"this process": first.digest, "this process again": evaluate_trial(generator, trial).digest}
    # A class that was passed from Python exists in no other process.
    if not ((classes := get_active_classes()) and classes.given):
        digests["another process"] = _compute_digest_in_child(generator, seed, first.limits)
    if len({*digests.values()}) == 1:
        return []
    text = ", ".join(f"{where} {digest[:16]}" for where, digest in digests.items())
    return [f"seed {seed} gives different digests: {text}; `feitian diff` finds the first event that differs"]


def _compute_digest_in_child(generator: TrialGenerator, seed: int, limits: Mapping[str, int] | None) -> str:
    """Return the seed's digest from another process. ``limits``: those that stopped it here, if any."""
    # A hash seed other than this process's.
    own_hash_seed = os.environ.get("PYTHONHASHSEED", "")
    variables = build_child_environment() | {
        "PYTHONHASHSEED": next(hash_seed for hash_seed in _HASH_SEEDS if hash_seed != own_hash_seed)
    }
    command = [
        sys.executable,
        "-m",
        __name__,
        str(generator.loaded.origin),
        generator.profile,
        str(seed),
        json.dumps(limits),
        *generator.loaded.overrides,
    ]
    text = generator.loaded.in_memory.text if generator.loaded.in_memory else ""
    done = subprocess.run(command, input=text, env=variables, capture_output=True, text=True, check=False)
    return done.stdout.strip() if not done.returncode else f"failed: {done.stderr[-200:]}"


def main() -> None:
    """Entry point of the determinism check's subprocess: print the digest of one seed."""
    path, profile, seed, limits, *overrides = sys.argv[1:]
    origin = InMemory(sys.stdin.read(), Path(path).parent) if Path(path).name == DICT_NAME else path
    generator = TrialGenerator(load(origin, overrides), profile)
    trial = replace(generator.draw_trial(int(seed)), limits=json.loads(limits))
    sys.stdout.write(evaluate_trial(generator, trial).digest)


if __name__ == "__main__":
    main()
