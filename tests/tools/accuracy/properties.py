"""Properties of the batched Pangu that need no explicit model, and so are also checked on large clusters.

Four times ``pangu.request_budget`` or ``pangu.max_pieces`` changes no answer beyond the tolerances. An empty subclass
of a placement policy gives the metrics of its parent. A slowdown of d seconds delays a repair without clients by at
most about d. No uplink or zone link carries more than its capacity.
"""

import json
import tempfile
from collections.abc import Iterator
from pathlib import Path
from random import Random

import numpy as np
import numpy.typing as npt

from feitian_sim.kernel import SECOND
from feitian_sim.kernel.measures.metric import AtLeast
from feitian_sim.pangu.batched.table.group_table import GroupTable
from feitian_sim.pangu.placement import POLICIES
from feitian_sim.pangu.redundancy.reed_solomon import ReedSolomon
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from tests.tools.accuracy.differential import BATCHED
from tests.tools.accuracy.meter import rack_uplink_bps
from tests.tools.accuracy.samples import has_batched_model
from tests.tools.accuracy.sections import pangu_of
from tests.tools.accuracy.trial import MAX_SEEDS, TOLERANCES, Finding, Trial, evaluate_pairs, simulate

_REPAIR_S = "pangu.restore_after_detection_s"
#: The share by which the bytes of a link may exceed its capacity, for rounding.
_SLACK = 0.01


def check_subclass(trial: Trial) -> Iterator[Finding]:
    """Yield a metric that changes if the placement policy is replaced by an empty subclass of it."""
    if not has_batched_model(trial):
        return
    written = pangu_of(trial.scenario).placement
    options = {"kind": written} if isinstance(written, str) else dict(written)
    parent = POLICIES.get(options["kind"])
    if parent is None:
        return
    with tempfile.TemporaryDirectory() as folder:
        source = f"from {parent.__module__} import {parent.__name__}\n\nclass Same({parent.__name__}):\n    pass\n"
        Path(folder, "same.py").write_text(source)
        setting = f"pangu.placement={json.dumps(options | {'kind': 'same.py:Same'})}"
        metrics = simulate(load_text(json.dumps(trial.data), Path(folder), overrides=(*BATCHED, setting))).metrics
    expected = trial.run(BATCHED).metrics
    for name in sorted(expected | metrics):
        if metrics.get(name) != expected.get(name):
            yield "an empty subclass changes the metrics", f"{name} is {metrics.get(name)}, not {expected.get(name)}"
            return


def check_slowdown(trial: Trial) -> Iterator[Finding]:
    """Yield a repair without clients that a slowdown of d seconds delays by more than about d."""
    scenario = trial.scenario
    if not has_batched_model(trial) or scenario.load or not scenario.faults:
        return
    run = trial.run(BATCHED)
    repair_s = run.metrics.get(_REPAIR_S)
    if not repair_s or isinstance(repair_s, AtLeast):
        return
    random = Random(scenario.seed)
    end_s = float(run.result.tables.read_column("pangu.repair", "time_s").max())
    slow_s = random.uniform(0.02, 0.3) * repair_s
    rack = f"r{random.randrange(scenario.cluster.racks)}"
    slowdown = {
        "kind": "disk-slow",
        "at": f"{round(SECOND * max(0.0, end_s - repair_s * random.uniform(0.3, 1)))}ns",
        "duration": f"{round(SECOND * slow_s)}ns",
        "factor": random.choice((10, 100, 1000)),
        "target": random.choice(({"machine": f"{rack}/m0"}, {"rack": rack})) | {"mode": "all"},
    }
    slowed = (*BATCHED, f"faults={json.dumps([*trial.data['faults'], slowdown])}")
    pairs: list[tuple[float, float]] = []
    for repeat in range(MAX_SEEDS):
        plain_s, slowed_s = (trial.run(settings, repeat).metrics.get(_REPAIR_S) for settings in (BATCHED, slowed))
        if plain_s is None or slowed_s is None:
            return
        pairs.append((plain_s + slow_s, slowed_s))
        comparison = evaluate_pairs("duration", "the slowed repair", pairs, TOLERANCES["duration"])
        if comparison.status == "agrees" or comparison.difference < 0:
            return
        if comparison.status == "differs":
            yield "a slowdown outlasts its fault", f"{comparison}, with the fault {json.dumps(slowdown)}"
            return


def check_single_links(trial: Trial) -> Iterator[Finding]:
    """Yield each type of link between switches on which one link cannot have carried the copies in their time.

    The bytes are a lower bound from the table before and after the run. They use no counter of the copy loop.
    """
    scenario = trial.scenario
    if not has_batched_model(trial) or scenario.load or scenario.operations or not scenario.faults:
        return
    run = trial.run(BATCHED)
    repair_s = run.metrics.get(_REPAIR_S)
    # A later move hides where a repair has written.
    if not repair_s or run.metrics.get("pangu.moved_bytes"):
        return
    before, after = _run_for_tables(trial)
    cluster = scenario.cluster
    machines = run.datacenter.machines
    domains: dict[str, tuple[list[int], list[float]]] = {}
    if cluster.network.kind == "tree":
        racks = [machine.rack for machine in machines]
        domains["uplink"] = racks, [rack_uplink_bps(cluster, rack) for rack in range(cluster.racks)]
    if cluster.zones is not None and cluster.zones.bandwidth:
        zones = [machine.zone for machine in machines]
        domains["zone link"] = zones, [cluster.zones.bandwidth] * (max(zones) + 1)
    for name, (domain_of, capacities_bps) in domains.items():
        needed_s = 8 * _count_entering_bytes(before, after, np.array(domain_of)) / capacities_bps
        if needed_s.max() > (1 + _SLACK) * repair_s:
            detail = f"number {needed_s.argmax()} needs {needed_s.max():.4g} s for a repair of {repair_s:.4g} s"
            yield f"one {name} exceeds its capacity", detail


def _run_for_tables(trial: Trial) -> tuple[GroupTable, GroupTable]:
    """Return the table before and after the batched run; those of its second attempt if it refines its sample."""
    platform = build(trial.load(BATCHED))
    tables = []
    platform.run(prepare=lambda: tables.append(platform.pangu.table.copy()))
    return tables[-1], platform.pangu.table


def _count_entering_bytes(
    before: GroupTable, after: GroupTable, domain_of: npt.NDArray[np.int64]
) -> npt.NDArray[np.float64]:
    """Return the fewest bytes that the new pieces have brought into each domain. ``domain_of``: by server."""
    scheme = after.scheme
    no_disk = len(after.arrays.server_of) - 1
    domain_of_disk = np.r_[domain_of[after.arrays.server_of[:-1]], -1]
    old, new = before.arrays.disks[: len(before)], after.arrays.disks[: len(before)]
    groups, pieces = np.nonzero((old != new) & (new != no_disk))
    targets = domain_of_disk[new[groups, pieces]]
    # Each other piece may have been a source inside the domain, where it was or where it is.
    is_inside = (domain_of_disk[old[groups]] == targets[:, None]) | (domain_of_disk[new[groups]] == targets[:, None])
    is_inside[np.arange(len(groups)), pieces] = False
    sources = scheme.data_count if isinstance(scheme, ReedSolomon) else 1
    sizes = after.arrays.lengths[groups].min(axis=1) * after.get_weights(groups)
    entering_bytes = np.maximum(0, sources - is_inside.sum(axis=1)) * sizes
    return np.bincount(targets, entering_bytes, domain_of.max() + 1).astype(np.float64)
