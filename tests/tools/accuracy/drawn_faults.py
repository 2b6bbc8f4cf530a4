"""Draws faults of every kind, on every role and form of target, to add to a random scenario."""

import json
from random import Random
from typing import Any

from feitian_sim.faults.cluster_names import Places
from feitian_sim.faults.config import FAULT_CLASSES
from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario.roles import find_fault_places
from tests.tools.accuracy.trial import Trial

Node = dict[str, Any]

KINDS = FAULT_CLASSES
#: The faults start when the services are up, one every two seconds, and last for half a second.
FIRST_S = 24
LAST_S = 56
_LASTS = "500ms"
#: A value for each key that some kind requires.
_REQUIRED: Node = {
    "factor": 8, "share": 0.5, "offset": "50ms", "by": "50ms", "ppm": 100, "interval": "100ms", "period": "100ms",
    "loss": 0.2, "delay": "5ms", "up_to": "5ms", "leak_rate": "1GB/s", "point": "after-sync",
    "message": "pangu.Heartbeat",
    "number": 10_000, "effect": "lose", "source": "r0/m0", "duration": _LASTS, "target": "r1/m0",
}  # fmt: skip
_OVERRIDES: dict[str, Node] = {
    "network-bandwidth": {"factor": 0.5},
    "random-delay": {"point": "reply"},
    "network-partition": {"split": "one"},
}
_PLACE_KEYS = {
    "rack": ("rack", "power_domain", "zone"),
    "zone": ("zone",),
    "switch": ("switch", "rack"),
    "link": ("link", "rack", "machine"),
    "disk": ("disk", "machine", "rack"),
}


def draw_faults(trial: Trial) -> list[Node]:
    """Return the faults for a scenario. Those that it rejects are left out: an error is not silent."""
    random = Random(trial.scenario.seed)
    where = find_fault_places(trial.scenario)
    of_processes = [kind for kind, fault in KINDS.items() if fault.unit == "role"]
    faults = []
    for second in range(FIRST_S, LAST_S, 2):
        kind = random.choice(random.choice((of_processes, list(KINDS))))
        # An odd time, so that no periodic work coincides with the injection.
        fault = draw_fault(random, kind, trial, where, second + 0.123457) | {"name": f"drawn-{second}"}
        try:
            trial.load((f"faults={json.dumps([fault])}",))
        except ScenarioError:
            continue
        faults.append(fault)
    return faults


def draw_fault(random: Random, kind: str, trial: Trial, where: Places, time_s: float) -> Node:
    """Return a fault of ``kind`` that is due within a second of ``time_s``."""
    fields = KINDS[kind].model_fields
    fault = {name: _REQUIRED[name] for name, field in fields.items() if field.is_required() and name != "kind"}
    fault |= {name: _LASTS for name in ("duration", "restart_after", "replace_after") if name in fields}
    fault |= {"kind": kind} | _OVERRIDES.get(kind, {})
    if "machine_loss_probability" in fields:
        del fault["replace_after"]
    if kind == "network-message":
        return fault
    target = _draw_target(random, KINDS[kind].unit, trial, where)
    window = {"start": f"{time_s}s", "until": f"{time_s + 1}s"}
    once = {"at": f"{time_s}s"}
    trigger: Node = random.choice((once, once, once, window | {"every": "900ms"}, window | {"rate": "20/s"}))
    if "party" in target:
        trigger = window | {"when": {"fact": "replog.applied"}}
    return fault | trigger | {"target": target}


def _draw_target(random: Random, unit: str, trial: Trial, where: Places) -> Node:
    names = {
        "zone": where.zones,
        "rack": tuple(where.power_domain_of),
        "power_domain": where.power_domains,
        "machine": where.servers,
        "machine_kind": tuple(where.kind_of.values()),
        "disk": where.disks,
        "switch": where.switches,
        "link": where.links,
    }
    key = random.choice(_PLACE_KEYS.get(unit, ("machine", "rack", "power_domain", "zone", "machine_kind")))
    place = {key: random.choice(names[key])} if names[key] else {"rack": where.racks[0]}
    one: Node = {"mode": "one"}
    mode = random.choice((one, one, one, {"mode": "fixed", "value": 1}, {"mode": "percent", "value": 20}))
    if unit in ("rack", "zone", "switch") or (unit != "role" and random.random() < 0.4):
        return place | random.choice((mode, {"mode": "all"}))
    # Half of the roles are those of the scenario's highest layer.
    top = trial.scenario.used[-1]
    own = [role for role in (*top.roles, *top.runs_in) if role in where.roles]
    own += [role for role, members in where.guest_roles.items() if members]
    role = random.choice(random.choice((own or list(where.roles), list(where.roles))))
    forms: list[Node] = [{"role": role}, {"role": role} | place, {"leader": role}, {"follower": role}]
    if role in where.guest_roles:
        forms[2:] = [{"role": role, "database": random.choice(where.guest_roles[role])}]
    elif any(role in (*system.elected, *system.quorums) for system in trial.scenario.used):
        forms += [{"leader": role}, {"leader": role} | place, {"party": random.choice(("emitter", "peer"))}]
    else:
        applications = ["ots"] if trial.scenario.ots else ["ecs-hosts", "shop"]
        forms += [{"role": role, "busy": True}, {"role": role, "application": random.choice(applications)}]
    return random.choice(forms) | mode
