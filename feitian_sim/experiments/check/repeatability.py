"""Checks that seeds are deterministic: repeats each twice in this process, and once with another ``PYTHONHASHSEED``.

Rerunning in the same process exposes state left behind by an earlier run. The second process exposes dependence on the
iteration order of string sets. It runs all seeds, in reverse order, so that each follows other runs than it does here.
"""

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


def check_repeatable(generator: TrialGenerator, searched: Mapping[int, str]) -> list[str]:
    """Repeat seeds, and return a message for each whose digests differ. ``searched``: their digests in the search."""
    digests: dict[int, dict[str, str]] = {}
    limits: dict[int, Mapping[str, int] | None] = {}
    for seed, digest in searched.items():
        trial = generator.draw_trial(seed)
        first, second = evaluate_trial(generator, trial), evaluate_trial(generator, trial)
        digests[seed] = {"the search": digest, "this process": first.digest, "this process again": second.digest}
        limits[seed] = first.limits
    # A class that was passed from Python exists in no other process.
    if searched and not ((classes := get_active_classes()) and classes.given):
        for seed, digest in _compute_digests_in_child(generator, dict(reversed(limits.items()))).items():
            digests[seed]["another process"] = digest
    return [_describe_difference(seed, found) for seed, found in digests.items() if len({*found.values()}) > 1]


def _describe_difference(seed: int, digests: Mapping[str, str]) -> str:
    text = ", ".join(f"{where} {digest[:16]}" for where, digest in digests.items())
    return f"seed {seed} gives different digests: {text}; `feitian diff` finds the first event that differs"


def _compute_digests_in_child(
    generator: TrialGenerator, limits: Mapping[int, Mapping[str, int] | None]
) -> dict[int, str]:
    """Return the digests of seeds from another process. ``limits``: by seed, those that stopped it here, if any."""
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
        json.dumps(limits),
        json.dumps(list(map(str, generator.loaded.data_dirs))),
        *generator.loaded.overrides,
    ]
    text = generator.loaded.in_memory.text if generator.loaded.in_memory else ""
    done = subprocess.run(command, input=text, env=variables, capture_output=True, text=True, check=False)
    if done.returncode:
        return dict.fromkeys(limits, f"failed: {done.stderr[-200:]}")
    # The lines before the last are what a user's class has printed.
    return dict(zip(limits, json.loads(done.stdout.splitlines()[-1]), strict=True))


def main() -> None:
    """Entry point of the determinism check's subprocess: print the digests of some seeds."""
    path, profile, limits, data, *overrides = sys.argv[1:]
    origin = InMemory(sys.stdin.read(), Path(path).parent) if Path(path).name == DICT_NAME else path
    generator = TrialGenerator(load(origin, overrides, data=tuple(map(Path, json.loads(data)))), profile)
    trials = (replace(generator.draw_trial(int(seed)), limits=own) for seed, own in json.loads(limits).items())
    digests = [evaluate_trial(generator, trial).digest for trial in trials]
    sys.stdout.write(f"\n{json.dumps(digests)}")


if __name__ == "__main__":
    main()
