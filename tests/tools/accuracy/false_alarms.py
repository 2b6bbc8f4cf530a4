"""Checks that the batched model's self-checks accept ordinary losses with default sample sizes.

A case loses a disk, a machine or a rack of 40 to 1,000 machines that are 60 % full and serve reads. The exit code is 1 if
one withholds a result, or if more than a tenth are simulated again.
"""

import json
import sys
from functools import partial
from random import Random

from feitian_sim.kernel.measures.shortfall import Refined
from feitian_sim.scenario import build, load_text
from tests.tools.accuracy.scenarios import Node
from tests.tools.campaign import Record, create_parser, has_crash, print_cases, run_campaign, sum_cpu_minutes

_MAX_REFINED_RATIO = 0.1
_FILL_RATIO = 0.6


def draw_loss(seed: int, number: int) -> Node:
    """Return a scenario with the default throttle. The three sizes of a loss take turns."""
    random = Random(f"{seed}/{number}")
    racks, per_rack = random.choice(((10, 4), (8, 10), (16, 10), (20, 20), (50, 20)))
    disks = random.choice((4, 12))
    disk_tb = random.choice((1, 2, 4))
    all_disks = racks * per_rack * disks
    rack = f"r{random.randrange(racks)}"
    faults: tuple[Node, ...] = (
        {"kind": "disk-fail", "target": {"disk": f"{rack}/m3/d1"}},
        {"kind": "machine-loss", "target": {"machine": f"{rack}/m3"}},
        {"kind": "machine-loss", "target": {"rack": rack, "mode": "all"}},
    )
    arrival = {"kind": "poisson", "rate": f"{all_disks * random.choice((2, 5, 10))}/s"}
    return {
        "name": "ordinary-loss",
        "seed": random.randrange(1000),
        "duration": random.choice(("4h", "12h", "24h")),
        "cluster": {
            "racks": racks,
            "machines_per_rack": per_rack,
            "machine": {"disks": disks, "disk": {"capacity": f"{disk_tb}TB"}, "nic": "10Gbit/s"},
            "network": {"kind": "tree", "oversubscription": random.choice((1, 2, 4))},
            "clients": {"per_server": 0.5},
        },
        "pangu": {
            "model": "batched",
            "placement": random.choice(("pangu", "pangu", "rack-spread", "hdfs")),
            "dataset": {"bytes": f"{round(_FILL_RATIO * all_disks * disk_tb / 3)}TB"},
        },
        "load": [{"kind": "read", "read_size": random.choice(("64KiB", "1MiB")), "arrival": arrival}],
        "faults": [faults[number % len(faults)] | {"at": "15m"}],
    }


def _run_case(seed: int, number: int) -> Record:
    text = json.dumps(draw_loss(seed, number))
    result = build(load_text(text)).run()
    cause = ""
    if result.shortfalls:
        cause = "withheld"
    elif result.tables.count(Refined.kind):
        cause = "simulated again"
    return {"cause": cause, "detail": "\n  ".join([text, *map(str, result.warnings)])}


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign; returns the exit code."""
    options = create_parser("accuracy.false_alarms", __doc__, default_count=20).parse_args(arguments)
    records = run_campaign(options, partial(_run_case, options.seed))
    print_cases(records, verbose=options.verbose)
    withheld = sum(record["cause"] == "withheld" for record in records)
    refined = sum(record["cause"] == "simulated again" for record in records)
    minutes = sum_cpu_minutes(records)
    print(f"of {len(records)} losses, {withheld} are withheld and {refined} simulated again; {minutes:.1f} CPU minutes")
    return int(withheld > 0 or refined > _MAX_REFINED_RATIO * len(records) or has_crash(records))


if __name__ == "__main__":
    sys.exit(main())
