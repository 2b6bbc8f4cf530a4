"""Runs ``feitian check`` with each preset, on a small scenario that exercises the preset's system.

The presets take turns with ten seeds each, by default once. The scenarios are written to the output folder, for
replays. The exit code is 1 if a seed violates an invariant.
"""

import json
import sys
from collections.abc import Sequence
from functools import cache, partial
from pathlib import Path
from typing import Any

from feitian_sim.experiments.check.seed_search import check_without_faults, search_seeds
from feitian_sim.experiments.check.timeouts import TIMEOUTS_PER_RECOVERY, find_waits
from feitian_sim.experiments.check.trial import TrialGenerator
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import load, load_text
from feitian_sim.scenario.source.extends import PRESETS
from tests.tools.campaign import Record, create_parser, print_cases, run_campaign, sum_cpu_minutes

Node = dict[str, Any]

_SEEDS_PER_PRESET = 10
_FAULTS_S = 40
#: A timeout beyond this means "never". No run can wait for it, so only safety is checked.
_NEVER_S = 86_400
#: Replicated logs that a preset leaves alone send few heartbeats, because some runs simulate each of them for an hour.
_LOG = {"heartbeat": "1s", "election_timeout": "3s", "election_spread": "1s"}
_NUWA = {"servers": 3, "log": _LOG}
_PANGU = {"masters": 3, "log": _LOG}


def _create_cluster(racks: int, machines_per_rack: int) -> Node:
    machine = {"cores": 8, "memory": "32GiB", "disks": 1, "disk": "ssd-1tb"}
    return {"racks": racks, "machines_per_rack": machines_per_rack, "machine": machine, "clients": {"machines": 2}}


_COORDINATION: Node = {
    "cluster": _create_cluster(3, 1),
    "load": [
        {"kind": "nuwa-history", "clients": 3, "operations": 30, "files": 1, "think": "1s"},
        {"kind": "lock", "clients": 2, "hold": "1s", "think": "2s", "stop": "40s"},
    ],
}
_STORAGE: Node = {
    "cluster": _create_cluster(4, 2),
    "nuwa": _NUWA,
    "pangu": _PANGU | {"dataset": {"bytes": "16MiB", "file_size": "2MiB"}},
    "load": [
        {"kind": "write", "file_size": "1MiB", "clients": 1, "think": "3s", "limit": 12},
        {"kind": "append", "record_size": "64KiB", "clients": 1, "think": "3s", "limit": 12},
        {"kind": "read", "read_size": "256KiB", "clients": 1, "think": "3s", "limit": 12},
        {"kind": "file-history", "clients": 2, "operations": 12, "files": 2, "think": "3s"},
        {"kind": "block-history", "clients": 1, "operations": 3, "think": "3s"},
    ],
}
_TASK = {"instances": 8, "time": "5s", "resources": {"cpu": 2, "memory": "1GB"}}
_JOB = {"kind": "dag", "name": "job", "tasks": {"work": _TASK}}
_SCHEDULING: Node = {
    "cluster": _create_cluster(3, 2),
    "nuwa": _NUWA,
    "load": [
        {"kind": "fuxi-jobs", "arrival": {"kind": "constant", "rate": "0.2/s"}, "limit": 6, "jobs": [{"job": _JOB}]}
    ],
}
_DATABASE: Node = {
    "cluster": _create_cluster(4, 2),
    "nuwa": _NUWA,
    "pangu": _PANGU | {"heartbeat": {"timeout": "30s"}},
    "ecs": {"images": {"tiny": {"size": "256KiB", "boot_read": "128KiB", "boot_cpu": "50ms"}}},
    "rds": {"databases": [{"name": "bank", "cores": 1, "memory": "1GiB", "disk": "4GiB", "dataset": {"kind": "bank"}}]},
    "load": [{"kind": "rds-bank", "database": "bank", "clients": 2, "operations": 25, "think": "1s"}],
}
_MONITORING: Node = {
    "cluster": _create_cluster(3, 2),
    "nuwa": _NUWA,
    "load": [{"kind": "dashboard-history", "clients": 1, "operations": 12, "think": "3s"}],
}
_SCENARIOS: dict[str, Node] = {
    "ceph": _STORAGE,
    "ceph-16": _STORAGE,
    "ceph-nvme": _STORAGE,
    "etcd": _COORDINATION,
    "gfs": _STORAGE,
    "hdfs": _STORAGE,
    "minio": _STORAGE | {"cluster": _create_cluster(6, 3)},
    "postgresql": _DATABASE,
    "prometheus": _MONITORING,
    "slurm": _SCHEDULING,
    "spark": _SCHEDULING,
    "zookeeper": _COORDINATION,
}


def create_scenario(preset: str) -> Node:
    """Return a scenario that outlasts the derived recovery bound, and repeats its loads after that bound."""
    scenario: Node = {"name": preset, "extends": preset, "duration": "1h", "check": {"faults_until": f"{_FAULTS_S}s"}}
    scenario |= _SCENARIOS[preset]
    waits_s = [time_ns // SECOND + 1 for time_ns in find_waits(load_text(json.dumps(scenario)).scenario).values()]
    longest_s = max(waits_s)
    if longest_s > _NEVER_S:
        return scenario | {"duration": f"{3 * _FAULTS_S}s"}
    recovered_s = _FAULTS_S + TIMEOUTS_PER_RECOVERY * longest_s
    late_loads = [
        line | {"name": f"late-{line['kind']}", "start": f"{recovered_s}s"}
        for line in scenario["load"]
        if "stop" not in line
    ]
    duration = f"{recovered_s + longest_s + 2 * _FAULTS_S}s"
    return scenario | {"duration": duration, "sample_every": duration, "load": scenario["load"] + late_loads}


@cache
def _create_generator(path: Path) -> TrialGenerator:
    generator = TrialGenerator(load(path))
    check_without_faults(generator)
    return generator


def _run_case(paths: Sequence[Path], campaign_seed: int, number: int) -> Record:
    path = paths[number // _SEEDS_PER_PRESET % len(paths)]
    seed = campaign_seed * 100_000 + number
    generator = _create_generator(path)
    failed = search_seeds(generator, first=seed, seeds=1).failed
    lines = [f"feitian check {path} --seed {seed} --seeds 1", *(finding.text for finding in failed), *generator.warnings]
    return {"cause": f"{path.stem}: {failed[0].label}" if failed else "", "detail": "\n  ".join(lines)}


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    parser = create_parser("preset_checks", __doc__, default_count=_SEEDS_PER_PRESET * len(PRESETS))
    parser.add_argument("--preset", action="append", choices=sorted(PRESETS), help="only this one; may be repeated")
    options = parser.parse_args(arguments)
    paths = [options.output / f"check-{preset}.yaml" for preset in options.preset or sorted(PRESETS)]
    options.default_count = _SEEDS_PER_PRESET * len(paths)
    options.output.mkdir(parents=True, exist_ok=True)
    for path in paths:
        path.write_text(json.dumps(create_scenario(path.stem.removeprefix("check-")), indent=2), encoding="utf-8")
    records = run_campaign(options, partial(_run_case, paths, options.seed), selection=options.preset or ())
    print_cases(records, verbose=options.verbose)
    failed = sum(bool(record["cause"]) for record in records)
    print(f"{failed} of {len(records)} seeds failed; {sum_cpu_minutes(records):.1f} CPU minutes")
    return int(failed > 0)


if __name__ == "__main__":
    sys.exit(main())
