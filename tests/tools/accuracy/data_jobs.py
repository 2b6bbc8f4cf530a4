"""The family ``data_jobs``: unlike jobs side by side, chains of jobs, locality waits, and jobs beside a repair.

A mean hides a short job behind a long one, so each job has its own load. The oracle compares the time of each between the
models, and with the time that its bytes need on idle hardware.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator
from itertools import product
from random import Random
from typing import Any

from feitian_sim.kernel import KIB, MIB
from feitian_sim.kernel.measures.metric import select_rows
from feitian_sim.kernel.units import parse_size
from tests.tools.accuracy.differential import BATCHED_PLATFORM
from tests.tools.accuracy.meter import Resource, route_between
from tests.tools.accuracy.sections import pangu_of
from tests.tools.accuracy.trial import BESIDE_JOBS, Finding, Run, Trial

Node = dict[str, Any]

NAME = "data_jobs"
_START_S = 15
#: From the start of a job to that of the job that reads its output.
_CHAIN_S = 600
_TABLE = "/table"
_WORKER = {"time": "100ms", "resources": {"cpu": 1, "memory": "1GiB"}}


def _draw_scan(random: Random, disks: int) -> Node:
    """Draw a few long sequential readers, or many short ones."""
    if random.random() < 0.5:
        instances = random.choice((1, 2, 4))
        return {"scan": {"instances": instances, "input": {"bytes": f"{instances}GiB"}}}
    return {"scan": {"input": {"bytes": f"{disks * 512 * MIB}B"}, "workers": random.choice((disks // 2, 2 * disks))}}


def _draw_shuffle(random: Random, disks: int) -> Node:
    """Draw a shuffle of small parts, whose time on a hard disk goes into seeks."""
    reducers = 8 * disks
    part_bytes = random.choice((32, 128, 512)) * KIB
    return {
        "map": {"instances": 200, "workers": 3 * disks, "output": {"bytes": f"{reducers * part_bytes}B"}},
        "reduce": {"instances": reducers, "after": "map", "workers": random.choice((disks // 2, disks))},
    }


def _draw_sort(random: Random, disks: int) -> Node:
    """Draw a job that reads, shuffles and stores the same number of bytes."""
    reducers = random.choice((disks, 2 * disks))
    size_bytes = disks * 256 * MIB
    reduce = {"instances": reducers, "after": "map", "output": {"to": "pangu", "bytes": f"{size_bytes // reducers}B"}}
    return {
        "map": {"input": {"bytes": f"{size_bytes}B"}, "workers": 2 * disks, "output": {"bytes": "64MiB"}},
        "reduce": reduce | random.choice(({}, {}, {"sort": {"memory": "5%"}})),
    }


def _draw_write(random: Random, disks: int) -> Node:
    """Draw a job that stores a table, in large or in small files."""
    files_per_disk, file_bytes = random.choice(((1, 256 * MIB), (4, 64 * MIB), (8, 8 * MIB)))
    output = {"to": "pangu", "bytes": f"{file_bytes}B", "path": _TABLE}
    return {"write": {"instances": files_per_disk * disks, "workers": disks, "output": output}}


_JOBS = {"scan": _draw_scan, "shuffle": _draw_shuffle, "sort": _draw_sort, "write": _draw_write}


def describe_load(name: str, start_s: int, tasks: Node) -> Node:
    """Return a load that submits one job, whose instances hardly compute."""
    job = {"name": "job", "tasks": {task: _WORKER | settings for task, settings in tasks.items()}}
    return {"kind": "fuxi-jobs", "name": name, "start": f"{start_s}s", "clients": 1, "limit": 1, "jobs": [job]}


def draw_data_jobs(random: Random) -> Node:
    """Draw two or three unlike jobs that overlap, a reader of the table if one is written, and sometimes a fault."""
    racks, per_rack, per_machine = random.choice(((6, 1, 1), (6, 1, 2), (8, 1, 1), (4, 2, 1), (4, 3, 1)))
    disks = racks * per_rack * per_machine
    machine = {
        "cores": 16,
        "memory": "64GiB",
        "disks": per_machine,
        "disk": random.choice(("hdd-2tb", "hdd-2tb", "hdd-12tb", "ssd-1tb")),
        "nic": random.choice(("1Gbit/s", "10Gbit/s", "10Gbit/s")),
    }
    cluster: Node = {"racks": racks, "machines_per_rack": per_rack, "machine": machine}
    if random.random() < 0.25:
        cluster["network"] = {"kind": "tree", "uplink": f"{400 * per_rack}Mbit/s"}
    pangu: Node = {
        "dataset": {"bytes": f"{2 * disks}GiB", "file_size": "1GiB"},
        "placement": random.choice(("pangu", "rack-spread", "hdfs")),
        "heartbeat": {"timeout": "10s"},
    }
    names = random.sample(list(_JOBS), random.choice((2, 3)))
    # The other jobs meet a shuffle once it has started to fetch.
    loads = [
        describe_load(name, _START_S + (name != "shuffle") * random.randint(5, 10), _JOBS[name](random, disks))
        for name in names
    ]
    if "write" in names:
        read = {"input": {"files": f"{_TABLE}/*"}, "workers": disks // 2}
        loads.append(describe_load("read", _START_S + _CHAIN_S, {"read": read}))
    faults = []
    if random.random() < 0.5:
        faults.append(_draw_fault(random, f"r{racks - 1}/m{per_rack - 1}"))
        pangu["repair"] = random.choice(({}, {"rate": "25MB/s"}, {"rate": "150MB/s"}))
    seed = random.randrange(1000)
    fuxi = _draw_fuxi(random)
    if random.random() < 0.25:
        # Workers take most of the memory, so that only a part of the outputs is cached.
        machine["memory"] = f"{4 * per_machine + 4}GiB"
        fuxi["resources"] = {"reserved_memory": "3900MiB"}
    return {
        "name": NAME,
        "seed": seed,
        "duration": f"{_CHAIN_S + 120}s",
        "sample_every": "30s",
        "cluster": cluster,
        "pangu": pangu,
        "fuxi": fuxi,
        "load": loads,
        "faults": faults,
    }


def _draw_fault(random: Random, machine: str) -> Node:
    """Draw a loss whose repair meets the jobs, or an outage that ends some of their attempts."""
    faults: tuple[Node, ...] = (
        {"kind": "machine-loss", "at": "5s", "target": {"machine": machine}},
        {"kind": "disk-fail", "at": f"{_START_S - 1}s", "target": {"disk": f"{machine}/d0"}},
        {"kind": "machine-crash", "at": f"{_START_S + 14}s", "duration": "20s", "target": {"machine": machine}},
    )
    return random.choice(faults)


def _draw_fuxi(random: Random) -> Node:
    waits: tuple[dict[str, str], ...] = (
        {},
        {"machine_wait": "3s", "rack_wait": "3s"},
        {"machine_wait": "1s", "rack_wait": "10s"},
    )
    shuffles: tuple[dict[str, object], ...] = (
        {},
        {"read_ahead": "1MiB"},
        {"page_cache": False},
        {"page_cache": False, "fetches": 2},
    )
    fuxi: Node = {"schedule": random.choice(waits), "jobs": {"shuffle": random.choice(shuffles)}}
    if not fuxi["schedule"] and random.random() < 0.5:
        fuxi["jobs"]["locality"] = False
    return fuxi


def compute_bound_s(run: Run, load: Node) -> float:
    """Return the time that the busiest resource needs for the bytes of a load's job, without seeks or other traffic.

    Bytes that a cache may hold cost no disk time. Only the machines of the instances are taken from the run.
    """
    cluster = run.loaded.scenario.cluster
    pangu = pangu_of(run.loaded.scenario)
    machines = {machine.name: machine for machine in run.datacenter.machines}
    disks = [disk.config for machine in machines.values() for disk in machine.disks]
    ended = select_rows(run.result.tables.columns("fuxi.instance_ended"), job=f"{load['name']}.job-0", ok=True)
    tasks = load["jobs"][0]["tasks"]
    places = {}
    for name in tasks:
        own = select_rows(ended, task=name)
        places[name] = Counter(dict(zip(own["instance"], own["machine"], strict=True)).values())
    bound_s = 0.0
    # The tasks run one after the other.
    for name, task in tasks.items():
        work_s: defaultdict[Resource, float] = defaultdict(float)
        if "input" in task and not pangu.page_cache:
            input_bytes = parse_size(task["input"]["bytes"]) if "bytes" in task["input"] else _count_table_bytes(run)
            work_s["disks", "read"] = 8 * input_bytes / sum(disk.read_bandwidth for disk in disks)
        if task.get("output", {}).get("to") == "pangu":
            output_bits = 8 * task["instances"] * parse_size(task["output"]["bytes"])
            work_s["disks", "write"] = pangu.replicas * output_bits / sum(disk.write_bandwidth for disk in disks)
            work_s["NICs", "in"] = (
                (pangu.replicas - 1) * output_bits / (cluster.racks * cluster.machines_per_rack * cluster.machine.nic)
            )
        if "after" in task:
            part_bytes = parse_size(tasks[task["after"]]["output"]["bytes"]) / task["instances"]
            for (source, producers), (target, consumers) in product(places[task["after"]].items(), places[name].items()):
                for link, bytes_per_s in route_between(cluster, machines[source], machines[target]):
                    work_s[link] += producers * consumers * part_bytes / bytes_per_s
        bound_s += max(work_s.values(), default=0)
    return bound_s


def _count_table_bytes(run: Run) -> int:
    (task,) = (load["jobs"][0]["tasks"]["write"] for load in run.loaded.data["load"] if load["name"] == "write")
    return int(task["instances"] * parse_size(task["output"]["bytes"]))


def check_job_times(trial: Trial) -> Iterator[Finding]:
    """Yield each job or repair whose time differs between the models, and each job that has none or beats its bound."""
    if trial.scenario.name != NAME:
        return
    comparisons = trial.compare((), BATCHED_PLATFORM, tolerances=BESIDE_JOBS)
    trial.comparisons["data jobs"] = comparisons
    for comparison in comparisons:
        if comparison.status == "differs":
            yield f"{comparison.quantity} of {comparison.name} differs", str(comparison)
    seeds = max((comparison.seeds for comparison in comparisons), default=1)
    for settings, repeat, load in product(((), BATCHED_PLATFORM), range(seeds), trial.data["load"]):
        run = trial.run(settings, repeat)
        where = f"load {load['name']}, {pangu_of(run.loaded.scenario).model} models, seed {run.loaded.scenario.seed}"
        took_s = run.quantities.get(("job time", f"{load['name']}.job-0"))
        if took_s is None:
            yield "a job fails, does not end or has its time withheld", where
        elif took_s < (bound_s := compute_bound_s(run, load)):
            yield "a job beats its bandwidth bound", f"{where}: {took_s:.4g} s against {bound_s:.4g} s"
