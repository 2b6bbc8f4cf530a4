"""Remedies: what a scenario must have, so that an invariant that was never judged has something to judge."""

from __future__ import annotations

from collections.abc import Mapping
from types import MappingProxyType

from feitian_sim.checking.invariant import Invariant

_WRITES = "add a load of kind write or append"
_REPAIRS = (
    "a chunk server that holds chunks must be declared dead: make pangu.heartbeat.timeout and pangu.repair.delay "
    "shorter than a second, or add a machine-crash that lasts longer than both, with check.keep_faults: true"
)
_SURPLUS = f"{_REPAIRS}; it must come back after the repair"
_CODED = "chunks must be coded during the run: write whole stripes early"
_JOBS = "add a load of kind fuxi-jobs whose jobs end within the run"
_ROLLOUT = "add a rollout to the section dayu that ends within the run"
_WATCHES = "give the nuwa-history load more operations on fewer files, so that a watched file changes"
_PACKAGES = "declare fuxi.packages, and give the tasks of a job one of them"
_INSTANCES = "add a load of kind ecs-instances whose instances use their disks"
_QUERIES = "add a load of kind odps-queries whose statements run as jobs and write tables"

_REMEDIES: Mapping[str, str] = MappingProxyType(
    {
        **dict.fromkeys(("PG1", "PG5", "PG5D", "PG6", "PG7", "PG8T", "PG11"), _WRITES),
        **dict.fromkeys(("PG17", "PG18", "PG19", "PG20"), _CODED),
        **dict.fromkeys(("FX1", "FX2", "FX5", "FX6", "FX8s", "FX11", "FX12", "FX13", "FX14", "FX20"), _JOBS),
        **dict.fromkeys(("DY1", "DY2", "DY3", "DY3R", "DY4", "DY5"), _ROLLOUT),
        **dict.fromkeys(("NW10", "NW10a", "NW10L"), _WATCHES),
        **dict.fromkeys(("FX15", "FX16"), _PACKAGES),
        **dict.fromkeys(("EC1", "EC2", "EC3", "EC4", "EC6", "EC7", "EC8", "EC9", "EC10"), _INSTANCES),
        **dict.fromkeys(("OD1", "OD2", "OD3", "OD4"), _QUERIES),
        "PG3c": "a chunk server must stay cut off in the second phase: allow check.budget.servers_down: 1",
        "OS3": "all buckets must be deleted check.converge before the end: set delete_all in every object-history load",
        "G2": "messages must be lost or delayed: choose a profile with network faults",
        "G3": "a server must hold requests: give the rpc load more clients, or a smaller kuafu.inbox",
        "NW2R": "a member of a replicated log must restart: choose the profile swarm or crash-heavy",
        "NW6a": "give the nuwa-history load more operations, so that it reads afresh",
        "NW6b": "add a load of kind nuwa-history, which reads afresh",
        "ZG8": "capabilities must be renewed within the run: make zhongkui.renew_before nearly as long as the lifetime",
        "ZG9": "a key must change within the run: add a load of kind key-rotation",
        "RN1": "the run must last check.converge longer than its last fault or upgrade",
        "OP1": "add an operation on a machine that runs no master",
        "NW19": "give the nuwa-history load operations that write",
        "NW7": "add a load of kind nuwa-history",
        "NW9": "a session must end: add a load of kind lock with a short session",
        "NW9L": "a client must lose its session: add a load of kind lock with a session shorter than the faults",
        "NW11": "add a load of kind lock",
        "NW12": "a command must be sent twice: add a load of kind nuwa-history, with a profile that loses messages",
        "NW13": "a server must restart from a snapshot: make nuwa.log.snapshot_every smaller than the number of writes",
        **dict.fromkeys(("NW14", "NW14L"), "add nuwa.orders, or let disks be lost (check.budget.lost_instead)"),
        "NW16": "give the rpc load servers that are found by a nuwa:// name",
        "KF1": "give the rpc load calls that run at most once",
        "KF4": "flows must wait for credit: give the rpc load larger requests, or kuafu a smaller window",
        "KF5": "single messages must be delayed or doubled: choose the profile network or swarm",
        "KF7": "give the rpc load servers that are found by a nuwa:// name",
        "ZG7": "give the attack load `borderline` calls",
        "ZG2": "let the attack load make the attempt `widened`",
        "PG21": _WRITES,
        "PG22": "add a load of kind read",
        "PG23": "let the block-history load write and flush",
        "PG2": "add a load of kind read",
        "PG2F": "add a load of kind read over a load that writes or appends",
        "PG10": _SURPLUS,
        "PG12": _REPAIRS,
        "PG13": "replicas must rot and be scrubbed: choose the profile disks, and make pangu.scrub.every a few seconds",
        "PG30": "let all loads that write stop more than a third of check.converge before the end of the run",
        "PG16": "let the log-history load run longer, so that it seals logs",
        "FX2g": "give Fuxi quota groups with a minimum, and jobs of which one group borrows before another one asks",
        "FX3": "a process must be preempted: add jobs of two priorities that need more than the cluster has",
        "FX4": "add jobs with two tasks, of which one depends on the other",
        "FX8": "a master must fail over while jobs run: choose the profile crash-heavy, or let the jobs run longer",
        "FX10j": "a job must blacklist a machine: give it more instances than the cluster runs at once, so that it "
        "starts workers while they fail, and make fuxi.tubo.launch_timeout shorter than the faults",
        "FX10": "a machine must be disabled: choose a profile that draws process-launch-fail",
        "FX11a": "a request must wait: add jobs that need more than the cluster has",
        "SN2": "an alarm must fire: add a rule for silent machines with a time shorter than the faults",
        "EC5": "let the ecs-instances load make snapshots, and disks from them",
        "TN2": "the wrong-requests load must end within the run: give it fewer requests, or a shorter think",
        **dict.fromkeys(("AC3", "AC8"), "an instance must leave: add a release to the application, or let it scale in"),
    }
)


def remedy(invariant: Invariant) -> str:
    """The remedy that gives this invariant something to judge, as a part of a sentence."""
    if invariant.id in _REMEDIES:
        return _REMEDIES[invariant.id]
    of = f" of {' or '.join(invariant.needs)}" if invariant.needs else ""
    if invariant.when == "liveness":
        return f"work{of} must begin after check.faults_until + check.converge: add a load that starts then"
    return f"more work{of} must happen within the run: it judges the facts {', '.join(invariant.hears())}"
