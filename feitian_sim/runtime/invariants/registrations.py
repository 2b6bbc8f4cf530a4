"""Liveness invariants for all servers: leader election, worker registration and service discovery."""

from collections.abc import Iterator
from typing import TYPE_CHECKING, Protocol

from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import on
from feitian_sim.kernel.names import split_names

if TYPE_CHECKING:
    from feitian_sim.hardware import facts as hardware_facts
    from feitian_sim.runtime import status_facts


class _NodeOffline(Protocol):
    """The fields of the ``dayu.node_offline`` fact that are read here."""

    machine: str


class _Installed(Protocol):
    """The fields of the ``dayu.installed`` fact that are read here."""

    machine: str
    error: str


class _NodeBack(Protocol):
    """The fields of the ``dayu.node_back`` fact that are read here."""

    machine: str


def _parse_machine_name(address: str) -> str:
    return address.removeprefix("tcp://").rpartition(":")[0]


class WorkersRegister(EventualInvariant):
    """RG1: running workers eventually register with their leader, and dead workers are declared dead.

    This covers chunk servers, Tubos, Shennong agents and ECS hosts.
    """

    id = "RG1"
    name = "runtime.workers-register"
    needs = ("pangu", "fuxi", "shennong")
    claim = "with a healthy core, each worker that runs is registered with its leader, and each dead one is declared dead"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._workers: dict[str, status_facts.WorkersStatus] = {}

    @on("runtime.workers_status")
    def _on_workers_status(self, now_ns: int, fact: status_facts.WorkersStatus) -> None:
        self._workers[fact.role] = fact

    def open(self, now_ns: int) -> Iterator[Open]:
        """Workers whose registration at the leader does not match whether they are running."""
        core = self.core
        for role, workers in self._workers.items():
            if not core.can_lead(workers.leader_role):
                continue
            status, registered = core.roles[role], split_names(workers.registered)
            serving, running, retired = (
                split_names(status.serving),
                split_names(status.running),
                split_names(workers.retired),
            )
            for machine in core.list_running(role):
                self.evaluated += 1
                if (machine not in registered or machine not in serving) and machine not in retired:
                    text = f"{role} on {machine} runs and is not registered with the {workers.leader_role}"
                    yield Open((role, machine), text, workers.every_ns)
            for machine in registered if workers.timeout_ns else ():
                if machine not in running and machine not in retired:
                    text = f"{role} on {machine} is dead, and the {workers.leader_role} counts it as alive"
                    yield Open((role, machine, "dead"), text, workers.timeout_ns)


class LeadersServe(EventualInvariant):
    """RG2: every service eventually completes leader election and recovery.

    A process of a pinned role cannot take over without the data, so the loss of its local disks is an excuse.
    """

    id = "RG2"
    name = "runtime.leaders-elected"
    needs = ("nuwa",)
    claim = "with a healthy core, each elected role has a leader that serves, and each member of a log follows it"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._session_ns: dict[str, int] = {}

    @on("runtime.name_status")
    def _on_name_status(self, now_ns: int, fact: status_facts.NameStatus) -> None:
        self._session_ns[fact.service] = fact.session_ns

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the roles that have no leader, and the quorum members that follow no leader."""
        for role, status in self.core.roles.items():
            running = self.core.list_running(role) if status.is_elected else []
            self.evaluated += bool(running)
            if running and not status.leader:
                # A dead leader stays elected until its session ends.
                grace_ns = self._session_ns.get(role.partition(".")[0], 0)
                yield Open(role, f"no {role} leads, and it runs on {' '.join(running)}", grace_ns)
            for machine in running if status.is_quorum else ():
                if machine not in split_names(status.serving):
                    yield Open((role, machine), f"{role} on {machine} runs and follows no leader")

    def on_overdue(self, now_ns: int, promise: Open, text: str) -> None:
        """Report the condition, unless the role cannot have a leader without a lost local disk."""
        is_pinned = any(status.is_pinned and role == promise.key for role, status in self.core.roles.items())
        if not self.excuse("local-disk-lost", is_pinned and self.core.pinned.prevent_all_elections()):
            self.violate(now_ns, text)


class NamesLeadToServers(EventualInvariant):
    """RG3: each platform service's name eventually resolves to exactly its servers (as in NW16 and KF7)."""

    id = "RG3"
    name = "runtime.discovery-accurate"
    needs = ("nuwa",)
    claim = "with a healthy core, the name of a service leads to its servers and no others, in Nuwa and on each machine"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._names: dict[str, status_facts.NameStatus] = {}
        self._known: dict[str, list[tuple[str, str]]] = {}
        # By machine: the last inspection at which its agent had no session.
        self._missing_ns: dict[str, int] = {}

    @on("runtime.name_status")
    def _on_name_status(self, now_ns: int, fact: status_facts.NameStatus) -> None:
        self._names[fact.service] = fact
        self._known[fact.service] = [("Nuwa", fact.listed)]

    @on("runtime.name_known")
    def _on_name_known(self, now_ns: int, fact: status_facts.NameKnown) -> None:
        if fact.machine in self.core.machines:
            self._known[fact.service].append((fact.machine, fact.addresses))

    @on("runtime.session_missing")
    def _on_session_missing(self, now_ns: int, fact: status_facts.SessionMissing) -> None:
        self._missing_ns[fact.machine] = now_ns

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield discovery problems: agents without a session, unlisted candidates or servers, stale addresses."""
        core = self.core
        for machine, time_ns in self._missing_ns.items():
            if time_ns == now_ns and machine in core.machines:
                yield Open(machine, f"the Nuwa agent of {machine} has no session")
        for service, name in self._names.items():
            for machine in core.select_healed(name.absent):
                yield Open((service, machine), f"{machine} runs {service} and is no candidate in its election")
            servers = split_names(name.servers)
            if not servers and core.select_healed(name.candidates):
                yield Open(service, f"no server of {service} is elected, of {name.candidates}", name.session_ns)
            wanted = [server for server in servers if _parse_machine_name(server) in core.machines]
            for knower, addresses in self._known[service]:
                self.evaluated += 1
                listed = split_names(addresses)
                for address in wanted:
                    if address not in listed:
                        text = f"{knower} does not list {address} under {service}"
                        yield Open((service, knower, address), text, name.session_ns)
                for address in listed:
                    if address not in servers:
                        text = f"{knower} lists {address} under {service}, which is not its server"
                        yield Open((service, knower, address, "stale"), text, name.session_ns)


class NodesComeBack(EventualInvariant):
    """DY6: offline nodes are eventually repaired and counted as back. DY1 checks their versions."""

    id = "DY6"
    name = "dayu.offline-nodes-catch-up"
    needs = ("dayu",)
    claim = "with a healthy core, a machine that was offline is brought up to date, and Dayu counts it as back"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        # By offline machine: the number of its installations since it went offline.
        self._away: dict[str, int] = {}

    @on("dayu.node_offline")
    def _on_node_offline(self, now_ns: int, fact: _NodeOffline) -> None:
        self._away[fact.machine] = 0

    @on("dayu.installed")
    def _on_installed(self, now_ns: int, fact: _Installed) -> None:
        if fact.machine in self._away and not fact.error:
            self._away[fact.machine] += 1

    @on("dayu.node_back", "hardware.machine_switched_off")
    def _on_node_back_or_switched_off(self, now_ns: int, fact: _NodeBack | hardware_facts.MachineSwitchedOff) -> None:
        self._away.pop(fact.machine, None)

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield the healthy machines that Dayu still counts as offline, except those needed for a quorum."""
        core = self.core
        self.evaluated += 1
        nodes = core.list_running("dayu.node")
        for machine, steps in self._away.items():
            if machine in nodes and core.can_lead("dayu.source") and not self._is_needed(machine):
                yield Open((machine, steps), f"{machine} answers, and Dayu counts it as offline")

    def _is_needed(self, machine: str) -> bool:
        """Whether an elected role would lose its quorum of healthy machines without ``machine``."""
        groups = [
            (self.core.list_running(status.role), status) for status in self.core.roles.values() if status.is_elected
        ]
        return any(
            machine in up and not self.core.has_quorums(status, [other for other in up if other != machine])
            for up, status in groups
        )
