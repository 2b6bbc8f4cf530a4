"""Checks that ``feitian sensitivity`` finds planted bottlenecks whose narrow value the user's file does not state.

The value comes from a preset that the file extends. The same command continues where it stopped. The exit code is 1 if
under 90 % of the planted keys are among the first three settings.
"""

import argparse
import json
import sys
from copy import deepcopy
from functools import partial
from itertools import takewhile, zip_longest
from pathlib import Path
from random import Random
from unittest.mock import patch

from feitian_sim.experiments.sensitivity.findings import Findings
from feitian_sim.experiments.sensitivity.study import Sensitivity
from feitian_sim.experiments.studies.request import StudyRequest
from feitian_sim.experiments.studies.result import Execution
from feitian_sim.experiments.studies.runner import run_study
from feitian_sim.scenario.source.extends import PRESETS
from feitian_sim.scenario.source.overrides import parse_key_path
from tests.tools.bottlenecks.families import FAMILIES, draw_planted
from tests.tools.bottlenecks.planting import Planted
from tests.tools.bottlenecks.settings import Node
from tests.tools.campaign import Record, create_parser, has_crash, print_cases, run_campaign, sum_cpu_minutes

_MIN_FOUND_RATIO = 0.9
_TOP = 3
_PRESET = "planted"


def _split_off(scenario: Node, key: str) -> tuple[Node, Node]:
    """Return the scenario without ``key``, and a preset with it. Lists are not merged, so one moves as a whole."""
    *parents, last = map(str, takewhile(lambda part: isinstance(part, str), parse_key_path(key) or ()))
    stated = deepcopy(scenario)
    preset: Node = {}
    source = stated
    target = preset
    for part in parents:
        source = source[part]
        target = target.setdefault(part, {"kind": source["kind"]} if "kind" in source else {})
    target[last] = source.pop(last)
    return stated | {"extends": _PRESET}, preset


def _screen(planted: Planted, folder: Path) -> Findings:
    stated, preset = _split_off(planted.scenario, planted.knob.key)
    folder.mkdir(parents=True, exist_ok=True)
    (folder / "scenario.yaml").write_text(json.dumps(stated))
    (folder / "preset.yaml").write_text(json.dumps(preset))
    request = StudyRequest(params=Sensitivity(metric=planted.family.metric), scenario=folder / "scenario.yaml")
    with patch.dict(PRESETS, {_PRESET: folder / "preset.yaml"}):
        findings: Findings = run_study(request, Execution(output=folder)).details
    return findings


def _order_families(seed: int) -> list[str]:
    """Return the families of numeric settings in a random order in which the systems take turns."""
    by_system: dict[str, list[str]] = {}
    for name in Random(seed).sample(list(FAMILIES), len(FAMILIES)):
        if any(knob.direction == "enable" for knob in FAMILIES[name].knobs):
            continue
        by_system.setdefault(FAMILIES[name].metric.partition(".")[0], []).append(name)
    return [name for turn in zip_longest(*by_system.values()) for name in turn if name]


def _run_case(options: argparse.Namespace, number: int) -> Record:
    planted = draw_planted(options.seed, number, options.family or _order_families(options.seed))
    findings = _screen(planted, options.output / f"seed-{options.seed}-{planted.family.name}-{number}")
    top = [effect for effect in findings.variants[0].effects if effect.matters][:_TOP]
    is_found = any(effect.key == planted.knob.key and effect.origin == f"preset {_PRESET}" for effect in top)
    keys = ", ".join(effect.key for effect in top)
    return {
        "cause": "" if is_found else "the planted key is not found",
        "detail": f"{planted.family.name}: {planted.knob.key} is {planted.narrow}; {findings.runs} runs find {keys}",
    }


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    parser = create_parser("bottlenecks.sensitivity", __doc__, default_count=10)
    parser.add_argument("--family", nargs="+", choices=FAMILIES, default=[], metavar="NAME", help="only: %(choices)s")
    options = parser.parse_args(arguments)
    records = run_campaign(options, partial(_run_case, options), selection=options.family)
    print_cases(records, verbose=options.verbose)
    passed = sum(not record["cause"] for record in records)
    minutes = sum_cpu_minutes(records)
    print(f"{passed} of {len(records)} planted keys are among the first {_TOP}; {minutes:.1f} CPU minutes")
    return int(passed < _MIN_FOUND_RATIO * len(records) or has_crash(records))


if __name__ == "__main__":
    sys.exit(main())
