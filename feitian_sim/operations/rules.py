"""Validates operations, and computes the machines they select and the machines absent at the start.

These pure functions depend only on the scenario, so an impossible operation is rejected, with a suggested fix, when the
scenario is read.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, cast

from feitian_sim.faults.cluster_names import CLIENT_RACK, Places, build_places, parse_rack
from feitian_sim.faults.targets import check_target, count_selected, list_candidates, select
from feitian_sim.hardware.config import ClusterConfig
from feitian_sim.kernel import Stream
from feitian_sim.operations.config import MachineAdd, MachineDecommission, Operation

_ACTIONS: Mapping[str, str] = {
    "machine-add": "add",
    "machine-drain": "drain",
    "machine-decommission": "decommission",
}
_MAX_LISTED = 9


@dataclass(frozen=True, slots=True)
class PlannedOperation:
    """One planned operation, with its time and the machines that it selected."""

    id: str
    at_ns: int
    action: str
    machines: tuple[str, ...]


def plan_operations(
    operations: Sequence[Operation], where: Places, stream_of: Mapping[int, Stream]
) -> list[PlannedOperation]:
    """Select each operation's machines, using its stream in ``stream_of``; return commands sorted by time."""
    found = []
    for position, operation in enumerate(operations):
        kind = str(getattr(operation, "kind", ""))
        names = select(operation.target, list_candidates(operation.target, operation.unit, where), stream_of[position])
        name = operation.name or f"o{position}-{kind}"
        found.append(PlannedOperation(name, operation.at, _ACTIONS[kind], names))
    return sorted(found, key=lambda order: order.at_ns)


def list_absent_at_start(found: Sequence[PlannedOperation]) -> tuple[str, ...]:
    """Return the machines that are absent at the start because their first operation is ``machine-add``."""
    first_actions: dict[str, str] = {}
    for order in found:
        for machine in order.machines:
            first_actions.setdefault(machine, order.action)
    return tuple(machine for machine, action in first_actions.items() if action == "add")


def list_added_machines(operations: Sequence[Operation], where: Places) -> tuple[str, ...]:
    """Machines that are or may be absent at the start: the candidates of a ``machine-add``."""
    found = [
        PlannedOperation(
            "",
            operation.at,
            _ACTIONS[str(getattr(operation, "kind", ""))],
            list_candidates(operation.target, operation.unit, where),
        )
        for operation in operations
    ]
    return list_absent_at_start(sorted(found, key=lambda order: order.at_ns))


def check_operation(
    operation: Operation, cluster: ClusterConfig, roles: Mapping[str, Sequence[str]], master: str
) -> list[str]:
    """Return the validation errors of one operation. Machines that run the role ``master`` may not be removed."""
    problems = check_target(cast(Any, operation), cluster, roles)
    if problems:
        return problems
    where = build_places(cluster, roles)
    names = list_candidates(operation.target, operation.unit, where)
    clients = [name for name in names if parse_rack(name) == CLIENT_RACK]
    if clients:
        return [
            f"target matches {clients[0]}, a machine of clients, which holds no chunks: add rack or role to the target"
        ]
    everyone = operation.target.mode == "all"
    led = [name for name in names if where.runs(name, master)]
    if led and everyone and getattr(operation, "kind", "") != "machine-drain":
        return [
            f"target matches {led[0]}, which runs {master}, which the cell needs: name other machines, "
            "use machine-drain, which moves the same data and leaves the machine on, or set pangu.model: batched, "
            "which has no masters"
        ]
    if len(names) == len(where.servers) and everyone:
        return ["target matches every machine: leave at least one to hold the data"]
    return []


def find_excess_removal(
    operations: Sequence[Operation], where: Places, role: str, needed: int
) -> Iterator[tuple[int, str]]:
    """Yield the position and the error of the first decommission that leaves fewer than ``needed`` machines of a role.

    Operations accumulate in order of time. A target that draws its machines is checked by its worst draw, so that the
    result does not depend on the seed.
    """
    hosts = [name for name in where.servers if where.runs(name, role)]
    # Machines that are certainly or possibly gone, and an upper bound on how many of the latter are.
    gone: set[str] = set()
    drawn: set[str] = set()
    draws = 0
    for position, operation in sorted(enumerate(operations), key=lambda entry: entry[1].at):
        names = list_candidates(operation.target, operation.unit, where)
        count = len(names) if operation.target.mode == "all" else count_selected(operation.target, len(names))
        hit, is_certain = sorted(set(names).intersection(hosts) - gone), count >= len(names)
        if isinstance(operation, MachineAdd) and is_certain:
            gone.difference_update(names)
            drawn.difference_update(names)
        if not isinstance(operation, MachineDecommission) or not hit:
            continue
        (gone if is_certain else drawn).update(hit)
        draws += 0 if is_certain else min(count, len(hit))
        left = len(hosts) - len(gone) - min(draws, len(drawn - gone))
        if left < needed:
            listed = ", ".join(hosts) if len(hosts) <= _MAX_LISTED else f"{len(hosts)} in all"
            message = (
                f"target {'matches' if is_certain else 'may select'} {hit[0]}, which runs {role}. No operation moves "
                f"that role, and it needs {needed} of its machines ({listed}), but {f'only {left}' if left else 'none'} "
                "would be left: name other machines, or use machine-drain, which leaves the machine on"
            )
            yield position, message
            return


def count_left_after_drains(
    operations: Sequence[Operation], cluster: ClusterConfig, roles: Mapping[str, Sequence[str]]
) -> tuple[int, int]:
    """Count the machines and racks that still accept replicas once all drains have started."""
    return _count_without(
        [operation for operation in operations if getattr(operation, "kind", "") != "machine-add"], cluster, roles
    )


def count_before_additions(
    operations: Sequence[Operation], cluster: ClusterConfig, roles: Mapping[str, Sequence[str]]
) -> tuple[int, int]:
    """Numbers of machines and racks that exist before any machine is added."""
    return _count_without(
        [operation for operation in operations if getattr(operation, "kind", "") == "machine-add"], cluster, roles
    )


def _count_without(
    operations: Sequence[Operation], cluster: ClusterConfig, roles: Mapping[str, Sequence[str]]
) -> tuple[int, int]:
    """Numbers of machines and racks that none of these operations selects."""
    where = build_places(cluster, roles)
    gone: dict[str, None] = {}
    for operation in operations:
        if operation.target.mode == "all":
            gone.update(dict.fromkeys(list_candidates(operation.target, operation.unit, where)))
    left = [name for name in where.servers if name not in gone]
    return len(left), len(dict.fromkeys(parse_rack(name) for name in left))
