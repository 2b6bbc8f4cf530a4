"""A cut of platform/day-in-the-life: all its parts and loads, and three faults, on 40 machines in 4 minutes."""

from tests.support.paths import REPOSITORY

SCENARIO = REPOSITORY / "scenarios" / "platform" / "day-in-the-life.yaml"
CUT = {
    "duration": "4m",
    "warmup": "30s",
    "sample_every": "5s",
    "cluster.racks": 8,
    "cluster.machines_per_rack": 5,
    "cluster.clients.machines": 2,
    "cluster.sample_machines": ["*"],
    "ecs.hosts.count": 12,
    "pangu.dataset.bytes": "10GB",
    "pangu.heartbeat.timeout": "20s",
    "shennong.inspect": "5s",
    "shennong.period": "10s",
    "shennong.rules[0].above": "20s",
    "shennong.rules[1].above": "20s",
    "dayu.commands[0].at": "170s",
    "dayu.strategy": {"canary_duration": "5s", "soak": "1s", "batch": "25%"},
    "load[0].arrival.rate": "2/s",
    "load[0].crowds": [],
    "load[1].arrival.rate": "4/min",
    "load[2].arrival.rate": "10/min",
    "load[3].arrival.rate": "10/min",
    "load[4].start": "60s",
    "faults": [
        {"kind": "disk-fail", "at": "70s", "target": {"role": "pangu.chunkserver", "mode": "one"}},
        {"kind": "rack-power-loss", "at": "90s", "duration": "60s", "target": {"rack": "r7"}},
        {"kind": "switch-loss", "at": "155s", "duration": "10s", "target": {"rack": "r4"}},
    ],
}
