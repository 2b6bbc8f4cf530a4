"""The oracle of the assessment of a design: on random designs, check its rows against ordinary, finer runs.

- With the usable data, the limiting loss ends within 3 points of the fill limit, and three random ones at most 3 above.
  These runs have a row for each chunk or, with a rebalancer, twice the rows that fills need.
- The mean rebuilt bytes of each level are within 3 % of the stored bytes over its units.
- On every fourth design, the time at risk is within 25 % of that in a run with requests.
- Over three seeds, chances agree within a factor of 2.5. No outage exceeds its union bound, and its chance times its
  size is within 10 % of the exact expected loss.
- A switch to the same design moves nothing, and one more replica writes at least itself.
- A column without clients takes under 8 CPU s for replicas, and 15 s for codes.

With ``--plain-runs``, it compares the tables of small clusters under load with runs that take no shortcut. Capacities
agree within 2 %, repair times and throughput within 15 %, and p99 within a factor of 1.5. At most a tenth of the values
are withheld, and no best mark contradicts the runs.
"""

from __future__ import annotations

import json
import sys
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from feitian_sim.experiments.assessment.assess import assess
from feitian_sim.experiments.assessment.assumptions import choose_assumptions
from feitian_sim.experiments.assessment.design import Design
from feitian_sim.experiments.assessment.model import Assessment, Assumptions, Migration, RepairOutcome, Room, Section
from feitian_sim.experiments.assessment.switch import measure_switch
from feitian_sim.experiments.importers.ceph import import_ceph
from feitian_sim.experiments.importers.hdfs import import_hdfs
from feitian_sim.experiments.studies.incidents import create_loss
from feitian_sim.kernel import ScenarioError, reduce_gc
from feitian_sim.pangu.batched.shortfalls import count_fill_pieces
from feitian_sim.scenario import Loaded, load
from feitian_sim.scenario.platform.wiring import build
from feitian_sim.scenario.source.overrides import format_replacement
from tests.tools.assessment_risks import measure_risks
from tests.tools.assessment_runs import compare_with_runs
from tests.tools.campaign import Record, create_parser, print_cases, run_campaign, sum_cpu_minutes

SECTIONS = (Section.SURVIVAL, Section.INCIDENTS, Section.ROOM, Section.YEARLY, Section.OUTAGE)
_POLICIES = ("pangu", "hdfs", "copyset", "crush", "random", "available-space")
_GB = 10**9
#: A repair of hours has millions of requests, of which a run simulates about so many, in windows.
_REQUEST_BUDGET = 100_000
_MAX_WITHHELD_RATIO = 0.1


@dataclass(frozen=True)
class Case:
    """A design and its assessment."""

    design: Design
    assumptions: Assumptions
    assessment: Assessment
    cpu_s: float
    random: Random


@dataclass(frozen=True)
class Measurement:
    """A value of the check ``name``, which must be from ``low`` to ``high``."""

    name: str
    subject: str
    value: float
    low: float
    high: float

    def __str__(self) -> str:
        return f"{'' if self.low <= self.value <= self.high else 'WRONG '}{self.name}, {self.subject}: {self.value:.3g}"


def draw_design(seed: int, folder: Path) -> Loaded:
    """Write a random design of 3 to 40 machines into ``folder``, and load it. One in four is an import."""
    random = Random(seed)
    while True:
        path = folder / "design.yaml"
        if seed % 4 == 3:
            _write_import(random, path, is_ceph=seed % 8 == 3)
        else:
            path.write_text(json.dumps(_draw_scenario(random)))
        try:
            loaded = load(path, seed=seed + 1)
            Design(loaded).runs  # noqa: B018 (it raises an error if the data does not fit)
        except ScenarioError:
            continue
        return loaded


def _draw_scenario(random: Random) -> dict[str, Any]:
    zones = random.choice([1, 1, 1, 3, 4])
    racks = zones * random.randint(1, 4) if zones > 1 else random.choice([3, 4, 6, 9, 14])
    machines_per_rack = random.randint(1, max(1, min(5, 40 // racks)))
    disks = random.choice([1, 2, 4, 8])
    disk_count = racks * machines_per_rack * disks
    has_rebalancer = random.random() < 0.25
    # Most designs need weighted rows, and the finer run none. A rebalancer plans each move in Python.
    raw_gb = random.choice([4_000, 30_000] if has_rebalancer else [8_000, 50_000, 80_000])
    capacity_gb = max(20, raw_gb // disk_count)
    machine: dict[str, Any] = {"disks": disks, "disk": {"capacity": f"{capacity_gb}GB"}}
    cluster: dict[str, Any] = {"racks": racks, "machines_per_rack": machines_per_rack, "machine": machine}
    if zones > 1:
        cluster["zones"] = zones
    if random.random() < 0.4:
        new_racks = random.randint(1, racks // 2)
        new = {"name": "new", "racks": new_racks, "machine": {"disk": {"capacity": f"{2 * capacity_gb}GB"}}}
        cluster["machines"] = [{"name": "old", "racks": racks - new_racks}, new]
    pangu: dict[str, Any] = {
        "model": "batched",
        "placement": random.choice(_POLICIES),
        "redundancy": random.choice(["replicas-3", "replicas-3", "replicas-3", "replicas-2", "rs-4-2", "rs-6-3"]),
        "dataset": {"fill": f"{random.choice([10, 30, 45, 60, 75])}%"},
    }
    if has_rebalancer:
        pangu["rebalance"] = {"kind": "threshold", "threshold": random.choice(["2%", "10%"])}
    return {"name": "design", "duration": "1h", "cluster": cluster, "pangu": pangu}


def _write_import(random: Random, path: Path, *, is_ceph: bool) -> None:
    hosts = [random.choice([200, 200, 400]) for _ in range(random.randint(3, 12))]
    mean_fill = random.uniform(0.3, 0.6)
    dump = path.with_name("dump.txt")
    if is_ceph:
        nodes: list[dict[str, Any]] = []
        for host, capacity_gb in enumerate(hosts):
            osds = list(range(3 * host, 3 * host + 3))
            nodes.append({"id": -2 - host, "name": f"h{host}", "type": "host", "children": osds})
            for osd in osds:
                kb = capacity_gb * _GB // 1024
                used_kb = round(kb * mean_fill * random.uniform(0.85, 1.15))
                sizes = {"kb": kb, "kb_used": used_kb, "kb_avail": kb - used_kb, "crush_weight": kb / 2**30}
                state = {"device_class": "hdd", "reweight": 1, "status": "up", "pgs": capacity_gb // 3}
                nodes.append({"id": osd, "name": f"osd.{osd}", "type": "osd", **sizes, **state})
        root = {"id": -1, "name": "default", "type": "root", "children": [-2 - host for host in range(len(hosts))]}
        dump.write_text(json.dumps({"nodes": [root, *nodes], "stray": []}))
        imported = import_ceph([dump])
    else:
        lines = [f"Configured Capacity: {12 * sum(hosts) * _GB}", f"Live datanodes ({len(hosts)}):"]
        for host, capacity_gb in enumerate(hosts):
            used_bytes = round(12 * capacity_gb * _GB * mean_fill * random.uniform(0.85, 1.15))
            lines += [
                f"\nName: 192.0.2.{host + 1}:9866 (n{host})\nHostname: n{host}\nRack: /r{host % 3}",
                f"Decommission Status : Normal\nConfigured Capacity: {12 * capacity_gb * _GB}",
                f"DFS Used: {used_bytes}\nLast contact: now",
            ]
        dump.write_text("\n".join(lines) + "\n")
        imported = import_hdfs([dump], disks=4)
    for name, text in imported.render_files(path.name).items():
        path.with_name(name).write_text(text)


def _run_loss(loaded: Loaded, incident: str, *settings: str, at: str = "60s") -> dict[str, float]:
    """Return the metrics of an ordinary run with one loss. Its table is finer than that of the assessment."""
    fault = create_loss(loaded.scenario.cluster, incident) | {"at": at}
    common = ["pangu.model=batched", "pangu.survey=null", "pangu.scrub=null", "expect=[]", "show=[]", "baseline=false"]
    changed = load(
        loaded.origin,
        [*common, "operations=[]", format_replacement("faults", [fault]), *settings],
        seed=loaded.scenario.seed,
        lint=False,
    )
    with reduce_gc():
        return dict(build(replace(changed, reuses_layout=True), 0).run().metrics)


def check_room(case: Case) -> Iterator[Measurement]:
    """Yield by how many points the fullest disk exceeds the limit after losses with the usable data."""
    room = case.assessment.room
    if not isinstance(room, Room) or room.level is None:
        return
    level = room.level
    limit = room.limit_ratio
    dataset = (case.design.loaded.data["pangu"].get("dataset") or {}) | {"bytes": f"{room.usable_bytes}B"}
    dataset.pop("fill", None)
    settings = [format_replacement("pangu.dataset", dataset), "load=[]", "duration=60d", "sample_every=30d"]
    if case.design.config.has_rebalancer:
        # Each of the runs rebalances the intact cluster first, which takes a call of Python for each row that moves.
        settings.append(f"pangu.max_pieces={2 * count_fill_pieces(case.design.loaded.scenario.cluster)}")
    names = case.design.losses.units[level].names
    incidents = {f"{level}={name}": -100.0 for name in case.random.sample(names, min(3, len(names)))}
    if room.limited_by is not None:
        incidents[f"{room.limited_by.level}={room.limited_by.unit}"] = -3.0
    for incident, low in incidents.items():
        # A rebalancer has finished by then.
        metrics = _run_loss(case.design.loaded, incident, *settings, at="20d")
        excess = 100 * (metrics["pangu.used_max_disk_ratio"] - limit)
        yield Measurement("limiting fill" if low > -100 else "other fill", incident, excess, low, 3.0)


def check_bytes(case: Case) -> Iterator[Measurement]:
    """Yield the mean rebuilt bytes of each level over the stored bytes of a mean unit."""
    assert isinstance(case.assessment.incidents, dict)
    stored_bytes = int(case.design.runs.layout.used_bytes.sum())
    for level, losses in case.assessment.incidents.items():
        if all(loss.outcome in (RepairOutcome.REPAIRED, RepairOutcome.MISPLACED) for loss in losses):
            rebuilt_bytes = sum(loss.weight * loss.rebuilt_bytes for loss in losses)
            yield Measurement("rebuilt bytes", level, rebuilt_bytes / stored_bytes, 0.97, 1.03)


def check_times(case: Case) -> Iterator[Measurement]:
    """Under open reads, yield the time at risk for one unit of each level over that in a run with requests."""
    loaded = case.design.loaded
    rate_per_s = 10 * loaded.scenario.cluster.disk_count
    reads = {"kind": "read", "read_size": "1MiB", "arrival": {"kind": "poisson", "rate": f"{rate_per_s}/s"}}
    setting = format_replacement("load", [reads])
    design = Design(load(loaded.origin, [setting], seed=loaded.scenario.seed, lint=False))
    for level in design.losses.levels:
        name = case.random.choice(design.losses.units[level].names)
        loss = design.losses.lose(level, name).loss
        if loss is not None and loss.outcome is RepairOutcome.REPAIRED and loss.at_risk_s:
            # A repair that has not ended by then is out of range anyway.
            end_s = 60 + round(1.5 * loss.at_risk_s)
            times = f"duration={end_s}s", f"sample_every={end_s // 10}s", "warmup=0s"
            metrics = _run_loss(loaded, f"{level}={name}", setting, f"pangu.request_budget={_REQUEST_BUDGET}", *times)
            ratio = loss.at_risk_s / metrics["pangu.time_at_risk_s"]
            yield Measurement("time at risk", f"{level}={name}", ratio, 0.75, 1.25)


def check_switch(case: Case) -> Iterator[Measurement]:
    """Yield the share of the stored bytes that a switch writes: to the same design, and to one more replica."""
    loaded = case.design.loaded
    scheme = case.design.config.scheme
    changes = {"pangu.repair.delay=1h": (0.0, 0.0)}
    if not scheme.is_code:
        changes[f"pangu.redundancy=replicas-{scheme.width + 1}"] = 0.999 / scheme.width, 1 + 1 / scheme.width
    for change, (low, high) in changes.items():
        try:
            switch = measure_switch(case.design, Design(load(loaded.origin, [change], seed=loaded.scenario.seed)))
        except ScenarioError:
            continue
        ratio = switch.written_ratio if isinstance(switch, Migration) else -1.0
        yield Measurement("switch", change, ratio, low, high)


def check_risks(case: Case) -> Iterator[Measurement]:
    """Yield the spread of the chances over three seeds, and the outage over its bound and its expected loss."""
    return (Measurement(*values) for values in measure_risks(case.design, case.assumptions, case.assessment))


def check_speed(case: Case) -> Iterator[Measurement]:
    """Yield the CPU seconds of the column."""
    is_code = case.design.config.scheme.is_code
    yield Measurement(
        "CPU s of a code" if is_code else "CPU s of replicas", "column", case.cpu_s, 0, 15 if is_code else 8
    )


CHECKS = [check_room, check_bytes, check_switch, check_risks, check_speed]


def _run_case(seed: int, number: int) -> Record:
    with TemporaryDirectory() as folder:
        design_seed = 1000 * seed + number
        design = Design(draw_design(design_seed, Path(folder)))
        start_s = time.process_time()
        assumptions = choose_assumptions(design)
        assessment = assess(design, assumptions, SECTIONS)
        case = Case(design, assumptions, assessment, time.process_time() - start_s, Random(design_seed))
        checks = [*CHECKS, check_times] if (number + number // 4) % 4 == 0 else CHECKS
        measurements = [measurement for check in checks for measurement in check(case)]
    wrong = [each.name for each in measurements if not each.low <= each.value <= each.high]
    written = json.dumps({key: design.loaded.data[key] for key in ("cluster", "pangu")})
    return {
        "cause": ", ".join(dict.fromkeys(wrong)),
        "detail": "\n  ".join([f"{written[:600]}; reserve: {assumptions.reserved_level}", *map(str, measurements)]),
        "values": [(each.name, each.value) for each in measurements],
    }


def _run_plain_case(seed: int, number: int) -> Record:
    with TemporaryDirectory() as folder:
        agreement = compare_with_runs(seed, number, Path(folder))
    comparisons = agreement.comparisons
    wrong = [each.quantity for each in comparisons if each.is_miss] + ["best mark"] * bool(agreement.wrong_marks)
    marks = [f"WRONG best mark: {row}" for row in agreement.wrong_marks]
    return {
        "cause": ", ".join(dict.fromkeys(wrong)),
        "detail": "\n  ".join([agreement.scenario, *map(str, comparisons), *marks]),
        "values": [(each.quantity, each.ratio) for each in comparisons if each.value is not None],
        "withheld_count": sum(each.value is None for each in comparisons),
    }


def main(arguments: Sequence[str] | None = None) -> int:
    """Check the designs, and print the range of each check. Return 1 if any fails."""
    parser = create_parser("assessments", __doc__, default_count=24)
    parser.add_argument("--plain-runs", action="store_true", help="compare tables under load with runs without shortcuts")
    options = parser.parse_args(arguments)
    if options.plain_runs:
        records = run_campaign(options, partial(_run_plain_case, options.seed), selection=["plain-runs"])
    else:
        records = run_campaign(options, partial(_run_case, options.seed))
    print_cases(records, verbose=options.verbose)
    values: dict[str, list[float]] = {}
    for name, value in (pair for record in records for pair in record.get("values", ())):
        values.setdefault(name, []).append(value)
    for name, measured in values.items():
        print(f"{name}: {len(measured)} values from {min(measured):.3g} to {max(measured):.3g}")
    withheld_count = sum(record.get("withheld_count", 0) for record in records)
    value_count = withheld_count + sum(map(len, values.values()))
    if options.plain_runs:
        print(f"{withheld_count} of {value_count} values are withheld")
    failed_count = sum(bool(record["cause"]) for record in records)
    print(f"{failed_count} of {len(records)} designs fail; {sum_cpu_minutes(records):.1f} CPU minutes")
    return int(failed_count > 0 or withheld_count > _MAX_WITHHELD_RATIO * value_count)


if __name__ == "__main__":
    sys.exit(main())
