"""Selection of targets: from the conditions in the scenario to names of machines, disks, links, ... Pure.

The candidates are the names for which all conditions of a target hold, in the order of the hardware. ``mode`` then
selects one, some or all of them. When the scenario is read, :func:`check_target` rejects a target that matches nothing,
and lists the names that exist. It also rejects a target that matches several names without a ``mode``: a silent default
would surprise one reader in two.
"""

from collections.abc import Mapping, Sequence
from dataclasses import replace
from difflib import get_close_matches
from fnmatch import fnmatchcase
from typing import TYPE_CHECKING

from feitian_sim.faults.cluster_names import Places, build_places, parse_machine, parse_rack
from feitian_sim.hardware.config import FILL_IN_RACKS, ClusterConfig
from feitian_sim.kernel import Stream
from feitian_sim.kernel.number_format import pluralize

if TYPE_CHECKING:
    from feitian_sim.faults.fault import Fault, Target, Unit

#: The conditions that make sense for each unit.
_KEYS: Mapping[Unit, tuple[str, ...]] = {
    "machine": ("role", "leader", "follower", "zone", "rack", "power_domain", "machine", "machine_kind"),
    "disk": ("role", "leader", "follower", "zone", "rack", "power_domain", "machine", "machine_kind", "disk"),
    "rack": ("rack", "power_domain", "zone"),
    "zone": ("zone",),
    "switch": ("switch", "rack", "zone"),
    "link": ("link", "role", "leader", "follower", "zone", "rack", "machine", "machine_kind"),
    "role": ("role", "leader", "follower", "zone", "rack", "power_domain", "machine", "machine_kind"),
    "groups": ("role", "leader", "follower", "zone", "rack", "power_domain", "machine", "machine_kind"),
}
_ALL_KEYS = (
    "role",
    "leader",
    "follower",
    "zone",
    "rack",
    "power_domain",
    "machine",
    "machine_kind",
    "disk",
    "switch",
    "link",
)
_LISTED = 8


def check_target(fault: Fault, cluster: ClusterConfig, roles: Mapping[str, Sequence[str]]) -> list[str]:
    """Return the errors in the fault's target for this cluster, each with a suggested fix.

    ``roles`` maps each role to the names of the machines that run it.
    """
    return list_target_problems(fault, build_places(cluster, roles))


def list_target_problems(fault: Fault, where: Places) -> list[str]:
    """As :func:`check_target`, for callers that check many faults against one cluster."""
    # Operations have targets too, and no other problems.
    own = getattr(fault, "problems", None)
    problems: list[str] = own(where) if own is not None else []
    for caller in (getattr(part, "caller", None) for part in (fault, getattr(fault, "when", None))):
        if caller is not None and caller not in where.roles:
            problems.append(f"caller: {describe_unknown('role', caller, tuple(where.roles))}")
    target: Target | str | None = getattr(fault, "target", None)
    if problems or isinstance(target, str):
        return problems
    if target is None:
        if _get_target_unit(fault) == "rack" and where.unknown_racks:
            return [_describe_unknown_rack(min(where.unknown_racks), where)]
        no_disks = fault.unit == "disk" and not where.disks
        return ["the machines of this cluster have no disks: set cluster.machine.disks"] if no_disks else []
    if target.role is not None and target.role in where.guest_roles:
        return _list_key_problems(fault, target) or _list_guest_problems(fault, target, target.role, where)
    if target.database is not None:
        return ["target.database needs the role rds.primary, rds.standby or rds.replica in a fault's target.role"]
    problems = _list_key_problems(fault, target) or _name_problems(target, where)
    unit = _get_target_unit(fault)
    if problems:
        return problems
    names = list_candidates(target, unit, where)
    return _list_rack_problems(target, unit, names, where) or _count_problems(fault, target, names)


def _list_rack_problems(target: Target, unit: Unit, names: tuple[str, ...], where: Places) -> list[str]:
    """Reject a target that selects its ``names`` by a rack that is unknown, or that is a part of such a rack."""
    if unit not in ("rack", "switch") and target.rack is None and target.power_domain is None:
        names = tuple(name for name in names if unit == "link" and name.endswith("/uplink"))
    racks = [parse_rack(name) for name in names if parse_rack(name) in where.unknown_racks]
    return [_describe_unknown_rack(racks[0], where)] if racks else []


def _describe_unknown_rack(rack: str, where: Places) -> str:
    (machine,) = where.shorten([machine for machine in where.machines if parse_rack(machine) == rack])
    return f"the target includes the rack of the machine {machine}, which is unknown: {FILL_IN_RACKS}, or target machines"


def _get_target_unit(fault: Fault) -> Unit:
    """Return the unit that the target's keys and mode refer to."""
    return "zone" if getattr(fault, "by", None) == "zone" else fault.unit


def list_candidates(target: Target, unit: Unit, where: Places, leader: str | None = None) -> tuple[str, ...]:
    """Return the names that match all conditions of ``target``; ``leader`` is the leader's machine, if known."""
    if unit == "rack":
        # The rack of the clients stands for many places and is in no power domain.
        return tuple(
            rack for rack in where.power_domain_of if _rack_fits(target, rack, where) and _in_zone(target, rack, where)
        )
    if unit == "zone":
        return tuple(zone for zone in where.zones if _any(target.zone, zone))
    if unit == "switch":
        return tuple(name for name in where.switches if _switch_fits(target, name, where))
    if unit == "link":
        return _list_links(target, where, leader)
    machines = dict.fromkeys(name for name in where.machines if _machine_fits(target, name, where, leader))
    if unit == "disk":
        return tuple(
            disk for disk in where.disks if parse_machine(disk) in machines and _matches_name(target.disk, disk, where)
        )
    return tuple(machines)


def select(target: Target | None, names: tuple[str, ...], stream: Stream) -> tuple[str, ...]:
    """Return the names that ``mode`` selects, in order. Consumes either one random draw per name or none."""
    mode = target.mode if target is not None else "all"
    if mode in (None, "all") or len(names) <= 1:
        return names
    count = count_selected(target, len(names)) if target is not None else len(names)
    chosen = sorted(stream.permutation(len(names)).tolist()[:count])
    return tuple(names[position] for position in chosen)


def count_selected(target: Target, available: int) -> int:
    """Return how many of ``available`` matches a target selects if its mode is ``one``, ``fixed`` or ``percent``."""
    if target.mode == "one" or target.value is None:
        return 1
    if target.mode == "fixed":
        return min(int(target.value), available)
    return max(1, int(available * target.value / 100 + 0.5))


# --- conditions -----------------------------------------------------------------------------------


def _any(patterns: tuple[str, ...] | None, name: str) -> bool:
    return patterns is None or any(fnmatchcase(name, pattern) for pattern in patterns)


def _matches_name(patterns: tuple[str, ...] | None, name: str, where: Places) -> bool:
    return patterns is None or any(where.is_called(name, pattern) for pattern in patterns)


def _in_zone(target: Target, name: str, where: Places) -> bool:
    return target.zone is None or (name in where.zone_of and _any(target.zone, where.zone_of[name]))


def _rack_fits(target: Target, rack: str, where: Places) -> bool:
    domain = where.power_domain_of.get(rack)
    if target.power_domain is not None and (domain is None or not _any(target.power_domain, domain)):
        return False
    return _any(target.rack, rack)


def _machine_fits(target: Target, machine: str, where: Places, leader: str | None) -> bool:
    if target.role is not None and not where.runs(machine, target.role):
        return False
    if target.leader is not None and not _holds_lease(machine, target.leader, where, leader):
        return False
    # Before the run, any member may turn out to be a follower.
    if target.follower is not None and not where.runs(machine, target.follower):
        return False
    if target.machine_kind is not None and not _any(target.machine_kind, where.kind_of.get(machine, "")):
        return False
    if not _in_zone(target, machine, where):
        return False
    return _rack_fits(target, parse_rack(machine), where) and _matches_name(target.machine, machine, where)


def _holds_lease(machine: str, role: str, where: Places, leader: str | None) -> bool:
    # Before the run there is no leader: the first machine of the role stands for it.
    return machine == (where.find_first_machine(role) if leader is None else leader)


def _switch_fits(target: Target, switch: str, where: Places) -> bool:
    return (
        _any(target.switch, switch)
        and _any(target.rack, parse_rack(switch))
        and _in_zone(target, parse_rack(switch), where)
    )


def _link_fits(target: Target, link: str, where: Places, leader: str | None) -> bool:
    """Whether a link has the target's name, and its machine, rack or zone meets the other conditions."""
    if not _matches_name(target.link, link, where):
        return False
    part = link.rpartition("/")[0]
    if part in where.zones:
        return _any(target.zone, part) and _machine_fits(target.model_copy(update={"zone": None}), part, where, leader)
    return _machine_fits(target, part, where, leader)


def _list_links(target: Target, where: Places, leader: str | None) -> tuple[str, ...]:
    if target.link is not None:
        return tuple(name for name in where.links if _link_fits(target, name, where, leader))
    if all(getattr(target, key) is None for key in ("machine", "machine_kind", "role", "leader", "follower", "party")):
        if target.rack is None:
            return tuple(f"{zone}/uplink" for zone in list_candidates(target, "zone", where))
        return tuple(
            f"{rack}/uplink" for rack in where.racks if _any(target.rack, rack) and _in_zone(target, rack, where)
        )
    machines = (name for name in where.machines if _machine_fits(target, name, where, leader))
    return tuple(f"{machine}/nic" for machine in machines)


# --- problems -------------------------------------------------------------------------------------


def _list_key_problems(fault: Fault, target: Target) -> list[str]:
    allowed = _KEYS[_get_target_unit(fault)]
    given = [key for key in _ALL_KEYS if getattr(target, key) is not None]
    kind = getattr(fault, "kind", type(fault).__name__)
    wrong = [f"target.{key} does not go with {kind}: say {' or '.join(allowed)}" for key in given if key not in allowed]
    if target.application is not None:
        given.append("application")
        if fault.unit not in ("machine", "disk", "role") or not hasattr(fault, "inject"):
            wrong.append(f"target.application does not go with {kind}: say {' or '.join(allowed)}")
    if target.party is not None:
        given.append("party")
        if "machine" not in allowed or not hasattr(fault, "inject"):
            wrong.append(f"target.party does not go with {kind}: say {' or '.join(allowed)}")
    for key in ("follower", "busy"):
        if getattr(target, key) and not hasattr(fault, "inject"):
            wrong.append(f"target.{key} does not go with {kind}, whose machines are chosen before the run: say machine")
    if target.busy and target.role is None:
        wrong.append("target.busy needs target.role, the process that must have work: add role: fuxi.worker, for example")
    if target.follower is not None and target.follower == target.leader:
        wrong.append("target.follower and target.leader name the same role, and no server is both: leave one out")
    if wrong:
        return wrong
    return (
        []
        if given
        else [f"target names nothing: say {' or '.join(filter(None, (', '.join(allowed[:-1]), allowed[-1])))}"]
    )


def _list_guest_problems(fault: Fault, target: Target, role: str, where: Places) -> list[str]:
    """Check a target whose processes are in VMs, which may be placed on any server."""
    databases = where.guest_roles[role]
    members = tuple(f"{role} of {database}" for database in databases if target.database in (None, database))
    if not databases:
        return [f"no database has an {role}: add one in rds.databases, or choose another role"]
    if not members:
        return [describe_unknown(f"database with an {role}", target.database or "", tuple(dict.fromkeys(databases)))]
    if target.busy:
        return [f"target.busy does not go with {role}, which matches only hosts of members: leave it out"]
    if fault.trigger in ("rate", "distribution") and not fault.correlated:
        return [f"the members with the role {role} change during the run: add correlated: true, to choose at each fault"]
    where = replace(where, roles={**where.roles, role: dict.fromkeys(where.servers)})
    names = list_candidates(target, fault.unit, where)
    is_narrowed = fault.unit == "disk" or len(names) < len(members)
    return _name_problems(target, where) or _count_problems(fault, target, names if is_narrowed else members)


def _name_problems(target: Target, where: Places) -> list[str]:
    problems = []
    for key in ("role", "leader", "follower"):
        role = getattr(target, key)
        if key != "role" and role in where.guest_roles:
            problems.append(f"target.{key} does not go with {role}: say role: {role}")
        elif role is not None and role not in where.roles:
            member = role.rpartition(".")[2]
            hint = f"; for the {member} of a role, write {member}: ROLE" if member in ("leader", "follower") else ""
            problems.append(describe_unknown("role", role, (*where.roles, *where.guest_roles)) + hint)
    if target.follower is not None and target.follower in where.roles:
        members, wanted = len(where.roles[target.follower]), int(target.value or 1) if target.mode == "fixed" else 1
        if members <= wanted:
            problems.append(
                f"target.follower needs {pluralize(wanted + 1, 'server')} of {target.follower}, the leader "
                f"included, but there "
                f"are {members}: add servers, or say leader"
            )
    if target.application is not None and "fuxi.worker" not in where.roles:
        problems.append("target.application names an application of Fuxi, and the scenario has no fuxi section")
    known = (
        ("zone", target.zone, where.zones),
        ("rack", target.rack, where.racks),
        ("power_domain", target.power_domain, where.power_domains),
        ("machine", target.machine, where.machines),
        ("machine_kind", target.machine_kind, tuple(dict.fromkeys(where.kind_of.values()))),
        ("disk", target.disk, where.disks),
        ("switch", target.switch, where.switches),
        ("link", target.link, where.links),
    )
    for key, patterns, names in known:
        for pattern in patterns or ():
            if not any(where.is_called(name, pattern) for name in names):
                is_label = key == "disk" and "/" not in pattern
                problems.append(describe_unknown(key, pattern, where.shorten(names) if is_label else names))
    return problems


def describe_unknown(what: str, found: str, names: tuple[str, ...]) -> str:
    """Return an error message for an unknown name, suggesting the closest name in the same rack or machine."""
    if not names:
        return f"there is no {what.replace('_', ' ')} in this scenario, so not {found!r}"
    parent = found.rpartition("/")[0]
    siblings = [name for name in names if parent and name.rpartition("/")[0] == parent]
    near = get_close_matches(found, siblings or names, n=1)
    hint = f"; did you mean {near[0]}?" if near else ""
    known = f"{parent} has {_format_names(siblings)}" if siblings else f"there are {_format_names(names)}"
    return f"there is no {what.replace('_', ' ')} {found!r}{hint} ({known})"


def _format_names(names: Sequence[str]) -> str:
    if len(names) <= _LISTED:
        return ", ".join(names)
    return f"{', '.join(names[: _LISTED - 1])} ... {names[-1]}, {len(names)} in all"


def _count_problems(fault: Fault, target: Target, names: tuple[str, ...]) -> list[str]:
    unit = {"role": "process", "groups": "machine"}.get(fault.unit, _get_target_unit(fault))
    if not names:
        conditions = ", ".join(target.model_dump(exclude_defaults=True, exclude={"mode", "value"}))
        return [
            f"target matches no {unit}: none meets all of its conditions ({conditions}). An override keeps the earlier "
            "conditions, unless it has _replace: true"
        ]
    if fault.unit == "groups":
        # The split draws from all that match, whatever the mode.
        return []
    if len(names) > 1 and target.mode is None:
        return [
            f"target matches more than one {unit} ({_format_names(names)}): add mode: one, all, fixed or percent to it"
        ]
    if target.mode == "fixed" and target.value is not None and target.value > len(names):
        return [f"target wants {target.value:g}, but only {len(names)} match ({_format_names(names)})"]
    return []


def list_matching_machines(name: str, where: Places) -> tuple[str, ...]:
    """Return the machines that match ``name``, which is a zone, a rack, a machine or a pattern."""
    if name in where.zones:
        return tuple(machine for machine in where.machines if where.zone_of[machine] == name)
    return tuple(
        machine for machine in where.machines if where.is_called(machine, name) or fnmatchcase(parse_rack(machine), name)
    )
