"""Random cases: a small scenario whose cross-references exist, random options on top of it, and a command.

Subsystems, policies, and the kinds of loads, faults and operations come from the project's tables and the schema. Only
what the schema cannot express is written here: names that must exist, and keys of which exactly one is needed.
"""

import copy
import csv
import json
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from hypothesis import HealthCheck, Phase, given, seed, settings
from hypothesis import strategies as st

from feitian_sim.faults.config import FAULT_CLASSES
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.problem import Problem
from feitian_sim.pangu.placement import POLICIES
from feitian_sim.runtime.lint import ScenarioProblems, format_key_path
from feitian_sim.scenario import load_text
from feitian_sim.scenario.invariants import list_invariant_ids
from feitian_sim.scenario.lint.batched_limits import list_simulated_faults
from feitian_sim.scenario.load_kinds import KINDS
from feitian_sim.scenario.subsystems import SUBSYSTEMS
from feitian_sim.shennong.metric_catalogue import METRICS
from tests.tools.fuzz.values import KeyPath, Node, Values, kinds, schema

#: Small traces and tables that scenarios refer to.
DATA = Path(__file__).with_name("data")

_SUBSYSTEMS = {subsystem.name: subsystem for subsystem in SUBSYSTEMS}
_LOAD_NEEDS = {kind.name: kind.needs for kind in KINDS}
_CODES = ("replicas-2", "replicas-3", "replicas-1", "rs-2-1", "rs-3-2", "rs-1-1", "lrc-2-1-1", "lrc-4-2-1")
#: Machines with their own names, in racks and zones of different sizes.
_MACHINE_LISTS = ("three-zones.csv", "three-zones.csv", "two-zones.csv", "uneven-racks.csv")
#: Faults beyond the assumptions of the protocols: they destroy or falsify stored data, or break the bound on clocks.
_BEYOND_ASSUMPTIONS = (
    "clock-", "machine-loss", "disk-fail", "disk-wiped", "disk-lost-write", "disk-misdirect", "disk-stale-read",
    "disk-bitrot", "disk-sector-error",
)  # fmt: skip
#: The invariants of the kernel, the hardware and RPC, which hold under any fault.
_UNCONDITIONAL = ("G", "HW", "KF")

#: Keys of ``cluster`` and ``pangu`` that describe failure domains.
_LAYOUTS = ("zones", "machine_list", "spread")

_SECTIONS: dict[str, Node] = {
    "ots": {"workers": 2, "tables": [{"name": "usertable", "records": 200}]},
    "oss": {"servers": 2},
    "ecs": {
        "flavours": {"small": {"cores": 1, "memory": "256MiB"}, "large": {"cores": 2, "memory": "512MiB"}},
        "images": {"linux": {"size": "1MiB", "boot_read": "128KiB", "boot_cpu": "50ms"}},
        "system_disk": "1GiB",
    },
    "rds": {
        "databases": [
            {
                "name": "bank",
                "cores": 1,
                "memory": "64MiB",
                "disk": "1GiB",
                "dataset": {"kind": "bank"},
                "tables": [{"name": "notes"}],
            },
        ]
    },
    "odps": {"tables": [{"name": "sales", "file": "sales.csv"}], "worker": {"cpu": 1, "memory": "1GiB"}},
    "ace": {
        "applications": [
            {
                "name": "app",
                "flavour": "small",
                "instances": 2,
                "pages": {"home": {"steps": [{"kind": "compute", "time": "10ms"}]}},
                "versions": [{"version": "1.0", "start": "100ms"}, {"version": "1.1", "start": "100ms"}],
            }
        ]
    },
}
_TASK = {"instances": 3, "time": "200ms", "resources": {"cpu": 1, "memory": "1GB"}}
_JOBS = (
    {
        "kind": "dag",
        "name": "job",
        "tasks": {"first": _TASK, "second": _TASK | {"after": {"first": {"mode": "barrier"}}}},
    },
    {"kind": "mapreduce", "name": "job", "map": _TASK | {"output": {"bytes": "1MB"}}, "reduce": _TASK},
    {"kind": "wordcount", "maps": 4, "reduces": 2, "time": "300ms"},
)
_QUERIES = ("SELECT count(*) AS n FROM sales", "SELECT item, sum(quantity) AS n FROM sales GROUP BY item ORDER BY item")
#: What a kind of load needs beyond the keys that the schema requires.
_LOADS: dict[str, Node] = {
    "mix": {"ratios": {"read": 2, "write": 1, "append": 1}, "file_size": "1MiB", "record_size": "4KiB"},
    "nuwa": {"ratios": {"get": 2, "put": 1}},
    "online": {"mix": {"append": 1, "read": 1, "write": 1}, "processes": 2, "file_size": "16MiB"},
    "flows": {"file": "flows.csv"},
    "fuxi-trace": {"format": "swf", "file": "jobs.swf"},
    "fuxi-service": {
        "service": {
            "name": "kv",
            "roles": {"server": {"instances": 2, "resources": {"cpu": 1}}},
            "partitions": {"count": 2},
        }
    },
    "ecs-trace": {"format": "azure-vm", "file": "instances.csv"},
    "instance-packing": {"format": "azure-vm", "file": "instances.csv"},
    "object-trace": {"file": "requests.csv"},
    "objects": {"objects": 10, "size": "10kB"},
    "ecs-instances": {"flavours": {"small": 2, "large": 1}, "lifetime": "5s"},
    "rds-oltp": {"database": "orders"},
    "rds-bank": {"database": "bank"},
    "rds-append": {"database": "lists", "table": "lists"},
    "rds-rows": {"database": "lists", "table": "items"},
    "odps-queries": {"queries": {f"q{number}": query for number, query in enumerate(_QUERIES)}},
    "ycsb": {"workload": "a"},
}


@dataclass(frozen=True, slots=True)
class Case:
    """A scenario and the command that it is given to: ``feitian COMMAND FILE ARGUMENTS``."""

    scenario: Node
    command: str = "run"
    arguments: tuple[str, ...] = ()
    #: Keys to set on top of the scenario; :func:`settled` applies them.
    options: tuple[tuple[KeyPath, Any], ...] = ()

    def reached(self) -> list[str]:
        """The command, and the sections and the kinds of loads, faults and operations in the scenario."""
        found = [f"commands:{self.command}", *(f"sections:{key}" for key in self.scenario)]
        if self.scenario.get("pangu", {}).get("model") == "batched":
            found.append("sections:batched")
        found += [
            f"layouts:{key}"
            for key in _LAYOUTS
            if key in self.scenario.get("cluster", {}) | self.scenario.get("pangu", {})
        ]
        for section in ("load", "faults", "operations"):
            found += [f"{section}:{item['kind']}" for item in self.scenario.get(section, ())]
        return list(dict.fromkeys(found))


def reachable() -> list[str]:
    """Everything that :meth:`Case.reached` should report in a long campaign."""
    sections = (*_SUBSYSTEMS, "kuafu", "check", "durability", "batched")
    return [
        *(f"commands:{command}" for command in ("run", "compare", "assess", "durability")),
        *(f"sections:{section}" for section in sections),
        *(f"layouts:{key}" for key in _LAYOUTS),
        *(f"{section}:{kind}" for section in ("load", "faults", "operations") for kind in kinds(section)),
    ]


def case_of(campaign_seed: int, number: int, *, quick: bool = False) -> Case:
    """Case ``number`` of a campaign; it depends on nothing else, so campaigns can be split and resumed."""
    drawn = []

    @seed(campaign_seed << 32 | number)
    @settings(
        max_examples=2, phases=[Phase.generate], database=None, deadline=None, suppress_health_check=list(HealthCheck)
    )
    @given(cases(quick=quick))
    def collect(case: Case) -> None:
        drawn.append(case)

    collect()
    # Hypothesis always starts with the simplest case.
    return drawn[-1]


@st.composite
def cases(draw: st.DrawFn, *, quick: bool = False) -> Case:
    """The strategy. ``quick`` leaves out figures, and what numba must compile first."""
    values = Values(draw, 0)
    command = values.pick(("run",) * 15 + ("compare",) * 2 + (() if quick else ("assess", "durability")))
    is_batched = command == "durability" or (not quick and values.chance(12))
    values.duration_ns = SECOND * values.pick(
        (3600, 86400, 30 * 86400, 365 * 86400) if is_batched else (15, 3, 8, 25, 40)
    )
    scenario: Node = {"name": "fuzz", "seed": values.pick(range(100)), "duration": f"{values.duration_ns // SECOND}s"}
    scenario["cluster"] = _cluster(values)
    load_kinds = [] if is_batched or command == "assess" else _several(values, "load", (1, 1, 1, 2, 2, 3, 0))
    loads = [_load(values, kind, index) for index, kind in enumerate(load_kinds)]
    wanted = [name for load in loads for name in _needs(load)]
    if is_batched or command == "assess":
        wanted = ["pangu"]
    else:
        wanted += [values.pick([*_SUBSYSTEMS, "pangu", "pangu", "dayu"]) for _ in range(values.pick((0, 1, 1, 2)))]
    _add_sections(values, scenario, wanted, load_kinds, is_batched)
    _add_references(values, scenario)
    scenario["load"] = [values.required(kinds("load")[load["kind"]], ("load", 0), load) for load in loads]
    fault_kinds = _several(values, "faults", (0, 0, 1, 1, 2, 3))
    if is_batched:
        fault_kinds = [values.pick(list_simulated_faults(["pangu"])) for _ in fault_kinds]
    if values.references["zone"] and values.chance(40):
        fault_kinds.append(values.pick(("zone-loss", "zone-partition")))
    scenario["faults"] = [_fault(values, kind) for kind in fault_kinds]
    if command == "durability":
        target = {"role": "pangu.chunkserver", "mode": "all"}
        scenario["faults"].insert(0, {"kind": "disk-fail", "rate": values.pick(("4%/year", "2/year")), "target": target})
        scenario["durability"] = {"cycles": 200}
    if "pangu" in scenario:
        scenario["operations"] = [_operation(values, kind) for kind in _several(values, "operations", (0, 0, 0, 1, 2))]
    if not is_batched and values.chance(70):
        scenario["check"] = {"profile": "none", "budget": {"replicas": 1}, "ties": values.chance(30)}
    # Through JSON, so that no two parts are the same object.
    scenario = json.loads(json.dumps({key: value for key, value in scenario.items() if value != []}))
    slots = _slots(values, scenario)
    chosen = [values.pick(values.pick(slots)) for _ in range(values.pick((3, 0, 1, 6, 10, 16)))]
    options = tuple((path, values.value(node, path)) for path, node in chosen)
    return Case(scenario, command, _arguments(values, command, slots, quick), options)


def settled(case: Case) -> Case:
    """The case with its options applied, without those that validation rejects.

    Legal values of single keys often contradict each other. A scenario that is rejected for such a reason would test
    nothing else. Each attempt goes through validation, so that is fuzzed with all of them.
    """
    options = list(case.options)
    for _ in range(5):
        scenario = _applied(case.scenario, options)
        try:
            load_text(json.dumps(scenario, indent=1), data=[DATA])
        except ScenarioProblems as error:
            blamed = {path for problem in error.problems for path in _blamed(problem, [path for path, _ in options])}
            options = [option for option in options if option[0] not in blamed]
            if blamed:
                continue
        except Exception:  # The oracles will report it.
            pass
        break
    if "check" in scenario and any(_is_beyond_assumptions(fault) for fault in scenario.get("faults", ())):
        scenario["check"]["invariants"] = [
            name for name in list_invariant_ids() if name.rstrip("0123456789") in _UNCONDITIONAL
        ]
    return replace(case, scenario=scenario, options=())


def _is_beyond_assumptions(fault: Node) -> bool:
    return fault["kind"].startswith(_BEYOND_ASSUMPTIONS) or "machine_loss_probability" in fault


def _blamed(problem: Problem, paths: list[KeyPath]) -> list[KeyPath]:
    """The options that a problem is about: at its key, else in its message, else nearest to its key."""
    direct = [path for path in paths if problem.key.startswith(format_key_path(path))]
    named = [path for path in paths if str(path[-1]) in problem.message]
    near = [path for path in paths if problem.key.startswith(format_key_path(path[:-1]))]
    section = [path for path in paths if problem.key.startswith(str(path[0]))]
    return (
        direct or [path for path in named if path in section] or named or near or section or paths[: len(paths) // 2 + 1]
    )


def _applied(scenario: Node, options: list[tuple[KeyPath, Any]]) -> Node:
    scenario = copy.deepcopy(scenario)
    # Deeper keys first, since an option may replace what contains another.
    for path, value in sorted(options, key=lambda option: -len(option[0])):
        parent: Any = scenario
        for part in path[:-1]:
            parent = parent.setdefault(part, {}) if isinstance(parent, dict) else parent[part]
        parent[path[-1]] = copy.deepcopy(value)
    return scenario


def _several(values: Values, section: str, counts: tuple[int, ...]) -> list[str]:
    return [values.pick(list(kinds(section))) for _ in range(values.pick(counts))]


def _cluster(values: Values) -> Node:
    racks, per_rack = values.pick((4, 4, 4, 5, 6, 7, 3)), values.pick((2, 2, 3, 1))
    if values.chance(4):
        racks = values.pick((1, 2))
    machine = {
        "cores": 8,
        "memory": "32GiB",
        "disks": values.pick((1, 2, 3)),
        "disk": values.pick(("ssd-1tb", "hdd-2tb")),
    }
    cluster: Node = {"machine": machine, "clients": {"machines": 2}}
    if values.chance(20):
        return cluster | {"machine_list": {"file": values.pick(_MACHINE_LISTS)}}
    cluster |= {"racks": racks, "machines_per_rack": per_rack}
    if values.chance(25):
        cluster["zones"] = {"count": min(racks, values.pick((3, 3, 2, 4, 1)))}
    if values.chance(25):
        share = {"per_rack": 1} if per_rack > 1 and values.chance(50) else {"racks": 1}
        other = {"cores": values.pick((4, 32)), "disks": values.pick((1, 4)), "disk": values.pick(("hdd-4tb", "ssd-1tb"))}
        cluster["machines"] = [{"name": "old", **share, "machine": other}, {"name": "new"}]
    return cluster


def _names(cluster: Node) -> tuple[list[str], list[str], list[str]]:
    """The names of a cluster's zones, racks and servers."""
    if "machine_list" in cluster:
        rows = list(csv.DictReader((DATA / cluster["machine_list"]["file"]).read_text(encoding="utf-8").splitlines()))
        zones, racks = (list(dict.fromkeys(row[key] for row in rows if key in row)) for key in ("zone", "rack"))
        return zones, racks, [f"{row['rack']}/{row['name']}" for row in rows]
    zones = [f"z{zone}" for zone in range(cluster.get("zones", {}).get("count", 0))]
    racks = [f"r{rack}" for rack in range(cluster["racks"])]
    return zones, racks, [f"{rack}/m{number}" for rack in racks for number in range(cluster["machines_per_rack"])]


def _spread(values: Values, pangu: Node, cluster: Node) -> Node:
    """A spread rule that the cluster can mostly keep: the tightest limit of each level, or a looser one."""
    code = pangu.get("redundancy", "replicas-3")
    width = sum(map(int, code.split("-")[1:]))
    levels = zip(("zone", "rack", "machine"), _names(cluster), strict=True)
    return {
        level: -(-width // len(names)) + values.pick((0, 0, 1))
        for level, names in levels
        if names and not (level == "machine" and code.startswith("replicas")) and values.chance(70)
    }


def _load(values: Values, kind: str, index: int) -> Node:
    """The keys of a load that do not depend on the rest of the scenario."""
    properties = kinds("load")[kind]["properties"]
    load: Node = {"kind": kind, "name": f"load-{index}", **_LOADS.get(kind, {})}
    is_required = "arrival" in kinds("load")[kind]["required"]
    if "clients_per_server" in properties or kind == "rpc" or is_required:
        if is_required or kind == "rpc" or values.chance(50):
            load["arrival"] = {"kind": "poisson", "rate": values.pick(("2/s", "0.5/s", "8/s"))}
        else:
            load |= {"clients": values.pick((1, 2, 4)), "think": values.pick(("500ms", "100ms", "2s"))}
    if kind == "fuxi-jobs":
        load["jobs"] = [{"job": values.pick(_JOBS)}]
    for key in ("service", "role"):
        if "enum" in properties.get(key, ()):
            load[key] = values.pick(properties[key]["enum"])
    return load


def _needs(load: Node) -> tuple[str, ...]:
    named = [load[key].partition(".")[0] for key in ("service", "role") if isinstance(load.get(key), str)]
    return (*_LOAD_NEEDS[load["kind"]], *named)


def _with_dependencies(names: list[str]) -> Iterator[str]:
    for name in names:
        yield from _with_dependencies(list(_SUBSYSTEMS[name].needs))
        yield name


def _add_sections(values: Values, scenario: Node, wanted: list[str], load_kinds: list[str], is_batched: bool) -> None:
    for name in wanted if is_batched else _with_dependencies(wanted + ["pangu"] * ("dayu" in wanted)):
        scenario[name] = copy.deepcopy(_SECTIONS.get(name, {}))
    if "pangu" in scenario:
        size = values.pick(("20GB", "1GB", "200GB") if is_batched else ("256MiB", "32MiB", "1GiB"))
        scenario["pangu"] |= {"dataset": {"bytes": size, "file_size": "1GiB" if is_batched else "32MiB"}}
        scenario["pangu"] |= {"model": "batched"} if is_batched else {"heartbeat": {"every": "1s", "timeout": "4s"}}
        has_rule = values.chance(35)
        if values.chance(50 if has_rule else 25):
            is_wide = has_rule or scenario["cluster"].get("racks") == 7
            scenario["pangu"]["redundancy"] = values.pick(_CODES[: 8 if is_wide else 4])
        if has_rule:
            scenario["pangu"]["spread"] = _spread(values, scenario["pangu"], scenario["cluster"])
    if "rds-append" in load_kinds or "rds-rows" in load_kinds:
        tables = [{"name": "lists"}, {"name": "items"}]
        scenario["rds"]["databases"].append({"name": "lists", "cores": 1, "memory": "256MiB", "tables": tables})
    if "rds-oltp" in load_kinds:
        dataset = {"kind": "tpcc", "warehouses": 1}
        scenario["rds"]["databases"].append({"name": "orders", "cores": 1, "memory": "256MiB", "dataset": dataset})
    if "ace" in scenario and values.chance(40):
        scenario["ace"]["applications"][0]["releases"] = [{"at": values.time(0.5, 0.8), "version": "1.1"}]
    if "dayu" in scenario:
        module = values.pick([name for name in _SUBSYSTEMS if name in scenario and _SUBSYSTEMS[name].roles])
        scenario["dayu"] |= {
            "releases": [{"module": module, "version": "1.1", "size": "4MiB", "start": "100ms"}],
            "strategy": {"canary_duration": "1s", "soak": "100ms"},
            "commands": [{"kind": "upgrade", "at": values.time(0.1, 0.4), "versions": {module: "1.1"}}],
        }


def _add_references(values: Values, scenario: Node) -> None:
    zones, racks, machines = _names(scenario["cluster"])
    present = [subsystem for name, subsystem in _SUBSYSTEMS.items() if name in scenario]
    is_batched = scenario.get("pangu", {}).get("model") == "batched"
    roles = [role for subsystem in present for role in subsystem.roles]
    leaders = [role for subsystem in present for role in (*subsystem.elected, *subsystem.quorums)]
    values.references = {
        **dict.fromkeys(("machine", "machines", "peer", "by", "sample_machines", "groups", "source", "target"), machines),
        **dict.fromkeys(("role", "among", "caller"), ["pangu.chunkserver"] if is_batched else [*roles, "kuafu.proxy"]),
        **dict.fromkeys(("metric", "metrics"), tuple(METRICS)),
        **dict.fromkeys(("flavour", "flavours.*"), ("small", "large")),
        **dict.fromkeys(("version", "compatible_with"), ("1.0", "1.1")),
        "leader": [] if is_batched else leaders,
        "rack": racks,
        **dict.fromkeys(("zone", "between"), zones),
        "database": ("bank",),
        "application": ("app",),
        "pages.*": ("home",),
        "project": ("default",),
        "table": ("usertable",),
        "image": ("linux",),
        "only": ("q0", "q1"),
        "partitioned_by": ("day", "item"),
        "statistics.*": ("item", "quantity"),
        "over": ("dataset", "load-0"),
        "input": ("dataset",),
        "redundancy": _CODES,
        "policy": [name for choice in _SUBSYSTEMS["ecs"].choices for name in choice.table],
    }


def _target(values: Values, unit: str) -> Node:
    references = values.references
    machine, rack, mode = values.pick(references["machine"]), values.pick(references["rack"]), values.pick(("one", "all"))
    role = {"role": values.pick(references["role"]), "mode": values.pick(("one", "one", "all"))}
    leader = {"leader": values.pick(references["leader"])} if references["leader"] else role
    zone = {"zone": values.pick(references["zone"] or ("z0",))}
    several = (zone if references["zone"] and values.chance(40) else {"rack": rack}) | {"mode": mode}
    targets: dict[str, tuple[dict[str, Any], ...]] = {
        "zone": (zone, {"zone": "*", "mode": mode}),
        "role": (role, leader),
        "rack": ({"rack": rack}, {"power_domain": "*", "mode": mode}),
        "switch": ({"switch": f"{rack}/switch"},),
        "link": ({"link": f"{machine}/nic"}, {"link": f"{rack}/uplink"}, {"link": "*", "mode": mode}),
        "disk": ({"disk": f"{machine}/d0"}, several, role),
    }
    share = {"machine": "[!c]*", "mode": "percent", "value": values.pick((30, 1, 100))}
    target: dict[str, Any] = values.pick(targets.get(unit, ({"machine": machine}, several, role, leader, share)))
    return target


def _fault(values: Values, kind: str) -> Node:
    node = kinds("faults")[kind]
    properties = node["properties"]
    trigger = values.pick(("at", "at", "at", "every", "rate", "distribution"))
    fault = {trigger: values.value(properties[trigger], ("faults", 0, trigger), typical=not values.chance(15))}
    if trigger == "at" and values.chance(70):
        fault["at"] = values.time(0.3, 0.1, 0.6)
    if kind == "zone-loss" and trigger in ("rate", "distribution"):
        fault["correlated"] = True
    if kind == "network-partition":
        fault |= {"split": values.pick(("one", "majority", "racks", "ring", "bridge"))}
    elif kind == "rpc-failure":
        message = values.pick(("nuwa.Write", "pangu.Locate", "pangu.PullChunk", "pangu.AppendLog", "fuxi.Renew"))
        fault |= {"message": message, "target": _target(values, "machine")}
    elif kind == "network-message":
        # It has no trigger.
        return values.required(node, ("faults", 0))
    elif kind == "operator-rolling-restart":
        fault["target"] = {"role": values.pick(values.references["role"]), "mode": "all"}
    else:
        fault["target"] = _target(values, "zone" if kind.startswith("zone-") else FAULT_CLASSES[kind].unit)
    for key in ("duration", "restart_after", "replace_after"):
        if key in properties and (trigger != "at" or values.chance(70)):
            fault[key] = values.time(0.1, 0.01, 0.4)
            break
    return values.required(node, ("faults", 0), fault)


def _operation(values: Values, kind: str) -> Node:
    # The first machines of the first three racks, or with zones of any rack, usually run the masters, which must stay.
    references = values.references
    racks = references["rack"][: None if references["zone"] else 3]
    masters = [next(name for name in references["machine"] if name.startswith(f"{rack}/")) for rack in racks]
    machines = [name for name in references["machine"] if name not in masters] or references["machine"]
    given_keys = {"at": values.time(0.2, 0, 0.5), "target": {"machine": values.pick(machines)}}
    return values.required(kinds("operations")[kind], ("operations", 0), given_keys)


def _slots(values: Values, scenario: Node) -> list[list[tuple[KeyPath, Node]]]:
    """The keys that options can set, grouped by section, so that large sections do not crowd out the others."""
    properties = schema()["properties"]
    groups: list[list[tuple[tuple[str | int, ...], Node]]] = [
        [((key,), properties[key]) for key in ("warmup", "warmup_rule", "sample_every", "baseline")]
    ]
    for key in dict.fromkeys((*scenario, "kuafu")):
        # The check section is the oracle, and a target is drawn as a whole.
        found = [] if key == "check" else list(values.slots(properties[key], scenario.get(key), (key,)))
        found = [(path, node) for path, node in found if key not in ("faults", "operations") or "target" not in path]
        groups += [found] * (3 if key == "load" else 1) if found else []
    return groups


def _arguments(values: Values, command: str, slots: list[list[tuple[KeyPath, Node]]], quick: bool) -> tuple[str, ...]:
    arguments = ["--json"] if values.chance(50) else []
    if command != "assess" and (quick or not values.chance(2)):
        arguments.append("--no-figures")
    if command == "compare":
        path, node = values.pick(values.pick(slots))
        pair = dict.fromkeys(json.dumps(values.value(node, path, typical=True)).strip('"') for _ in range(4))
        is_usable = len(pair) > 1 and not any(mark in "".join(pair) for mark in "{[") and "extra" not in pair
        varied = f"{format_key_path(path)}={','.join(list(pair)[:2])}" if is_usable else "cluster.machine.cores=8,16"
        arguments += ["--vary", varied, "--runs", values.pick(("1", "2"))]
    elif command != "run":
        key, choices = values.pick((("placement", list(POLICIES)), ("redundancy", _CODES[:4])))
        arguments += ["--vary", f"pangu.{key}={','.join(dict.fromkeys(values.pick(choices) for _ in range(2)))}"]
        arguments += ["--runs", values.pick(("1", "2"))] if command == "durability" else ["--quick", "--all"]
    return tuple(arguments)
