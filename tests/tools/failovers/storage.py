"""Draws long operations of Pangu's master, over placement policies, redundancy, checkpoints and both models."""

from collections import Counter
from functools import partial
from random import Random

from feitian_sim.scenario.platform.wiring import Platform, RunResult
from tests.tools.failovers.oracle import Goal, Node, Operation, read_column

_START_S = 10
_REPLACED_S = 100
#: It runs no master.
_MACHINE = "r7/m0"
_CRUSH: Node = {"kind": "crush", "groups": 32, "balancer": True}
_PLACEMENTS = ("pangu", "rack-spread", "random", "hdfs", "two-choices", "available-space", "copyset", _CRUSH, _CRUSH)
_CODES = ("rs-3-2", "rs-4-2")
_WRITES: Node = {"kind": "write", "name": "ingest", "file_size": "1MiB", "start": "2s", "clients": 1, "limit": 24}
_COPIES = ("pangu.repair", "pangu.move", "pangu.move_batch")
_METRICS = (
    "pangu.chunks_lost",
    "pangu.under_replicated_chunks_count",
    "pangu.misplaced_chunks_count",
    "pangu.drained_count",
    "pangu.drains_unfinished_count",
    "pangu.coded_ratio",
)


def _draw_cell(random: Random, **settings: object) -> Node:
    """Draw a scenario without an operation. ``settings`` replace keys of ``pangu``."""
    pangu: Node = {
        "model": random.choice(("explicit", "explicit", "explicit", "batched")),
        "chunk_size": "1MiB",
        "placement": random.choice(_PLACEMENTS),
        "redundancy": random.choice(("replicas-2", "replicas-3", "replicas-3", *_CODES)),
        "dataset": {"bytes": "60MiB", "file_size": "12MiB"},
        "heartbeat": {"timeout": "20s"},
        "repair": {"rate": "1MiB/s"},
        "drain": {"rate": "1MiB/s"},
    } | settings
    machine = {"disks": random.choice((1, 2)), "disk": "ssd-1tb"}
    # Copysets leave servers empty unless their size divides the cluster.
    racks = 8 if pangu["placement"] != "copyset" else 10 if pangu["redundancy"] == "rs-3-2" else 12
    cluster = {"racks": racks, "machines_per_rack": 1, "machine": machine}
    scenario: Node = {"duration": "20m", "sample_every": "5m", "cluster": cluster, "pangu": pangu}
    if pangu["model"] == "explicit":
        pangu["log"] = {"snapshot_every": random.choice((4, 10000))}
        if pangu["redundancy"] not in _CODES and random.random() < 0.5:
            scenario["load"] = [_WRITES]
    return scenario


def _count_pieces(platform: Platform) -> Counter[object]:
    """Count the replicas and the pieces of stripes on each disk."""
    if platform.batched is not None:
        return Counter(disk for disk in platform.pangu.table.arrays.disks.ravel().tolist() if disk >= 0)
    servers = platform.pangu.local_replicas.values()
    return Counter(
        server.get_stored(chunk).disk.name for server in servers for chunk in server.list_holdings()[0].tolist()
    )


def _read_goal(platform: Platform, result: RunResult, *, has_fixed_layout: bool) -> Goal:
    pieces = _count_pieces(platform)
    goal: Goal = {name: result.metrics.get(name, 0) for name in _METRICS}
    goal["the number of pieces"] = pieces.total()
    if has_fixed_layout:
        goal["the pieces by disk"] = sorted(pieces.items())
    states = ["balanced", *read_column(result.tables, "pangu.balance_planned", "state")]
    return goal | {"the state of balancing": states[-1]}


def _describe(scenario: Node, start_s: float = _START_S) -> Operation:
    has_fixed_layout = scenario["pangu"]["placement"] == _CRUSH and "rebalance" not in scenario["pangu"]
    if scenario["pangu"]["model"] == "batched" and start_s == _START_S:
        # The crash of the master's machine also fails copies, which repairs and drains repeat outside their groups.
        has_fixed_layout = False
    read_goal = partial(_read_goal, has_fixed_layout=has_fixed_layout)
    return Operation(scenario, role="pangu.master", progress=_COPIES, read_goal=read_goal, start_s=start_s)


def _change_machine(kind: str) -> Node:
    return {"kind": kind, "at": f"{_START_S}s", "target": {"machine": _MACHINE}}


def _fail_disk() -> Node:
    return {"kind": "disk-fail", "at": f"{_START_S}s", "target": {"disk": f"{_MACHINE}/d0"}}


def draw_repair(random: Random) -> Operation:
    """Draw the repair of a disk or a machine."""
    return _describe(_draw_cell(random) | {"faults": [random.choice((_fail_disk(), _change_machine("machine-loss")))]})


def draw_drain(random: Random) -> Operation:
    """Draw a drain or a decommission."""
    kind = random.choice(("machine-drain", "machine-decommission"))
    return _describe(_draw_cell(random) | {"operations": [_change_machine(kind)]})


def draw_rebalancing(random: Random) -> Operation:
    """Draw the moves of a rebalancer to a new machine."""
    kinds: tuple[Node, ...] = (
        {"kind": "threshold", "threshold": "1%"},
        {"kind": "greedy"},
        {"kind": "two-choices", "threshold": "0.1%"},
    )
    scenario = _draw_cell(random, rebalance=random.choice(kinds) | {"rate": "1MiB/s", "interval": "10s"})
    scenario["cluster"]["machine"]["disk"] = {"capacity": "60MB"}
    return _describe(scenario | {"operations": [_change_machine("machine-add")]})


def draw_backfill(random: Random) -> Operation:
    """Draw the moves of placement groups to a replaced disk, or to a machine that returns or is new."""
    scenario = _draw_cell(random, placement=_CRUSH)
    away = f"{_REPLACED_S - _START_S}s"
    addition = _change_machine("machine-add") | {"at": f"{_REPLACED_S}s"}
    causes: tuple[Node, ...] = (
        {"faults": [_fail_disk() | {"replace_after": away}]},
        {"faults": [_change_machine("machine-crash") | {"duration": away}]},
        {"operations": [_change_machine("machine-drain"), addition]},
        {"operations": [addition]},
    )
    return _describe(scenario | random.choice(causes), start_s=_REPLACED_S)


def draw_coding(random: Random) -> Operation:
    """Draw the background coding of written files."""
    coding = {"on_write": False, "delay": f"{_START_S}s", "rate": "1MiB/s", "per_cluster": random.choice((1, 4))}
    scenario = _draw_cell(random, model="explicit", redundancy=random.choice(_CODES), coding=coding)
    read_goal = partial(_read_goal, has_fixed_layout=False)
    return Operation(
        scenario | {"load": [_WRITES]}, role="pangu.master", progress=("pangu.stripe_coded",), read_goal=read_goal
    )
