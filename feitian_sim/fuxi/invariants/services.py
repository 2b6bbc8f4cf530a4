"""Liveness invariants of Fuxi's services: all keys are served, all workers run, and requests are answered.

They are evaluated from what workers do and clients receive, not from the ServiceMaster's table.
"""

from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING, Any, ClassVar

from feitian_sim.checking.eventual_invariant import Core, EventualInvariant, Open
from feitian_sim.checking.invariant import Invariant, When, on
from feitian_sim.fuxi.invariants.resources import Name, name_of
from feitian_sim.kernel.measures import unfinished as kernel_unfinished

if TYPE_CHECKING:
    from feitian_sim.fuxi import facts
    from feitian_sim.fuxi.loads import facts as loads_facts
    from feitian_sim.fuxi.service import facts as service_facts
    from feitian_sim.hardware import facts as hardware_facts

#: A range of hexadecimal keys, without its end; an empty end is the end of all keys.
Keys = tuple[str, str]
_ALL_KEYS = "", ""


def _can_recover(core: Core) -> bool:
    """Return whether the healthy machines can run a service: it needs masters, and racks for new replicas.

    If not, the excuse ``core-too-small`` applies to the whole run by design: all services share these.
    """
    has_room = "pangu.master" not in core.roles or core.has_racks(core.replicas)
    return core.is_healthy and core.can_lead("fuxi.master", "pangu.master") and has_room


def _cannot_start(core: Core, app: str, packages: Collection[str]) -> bool:
    """Return whether damage has made a service's table, or one of these packages, unreadable."""
    # A package is named by its path, or is declared and stored as /fuxi/packages/NAME.COPY.
    declared = {f"/fuxi/packages/{package}" for package in packages}
    return any(
        path.startswith(f"/fuxi/services/{app}/") or path in packages or path.rpartition(".")[0] in declared
        for path in core.unreadable
    )


def _overlap(first: Keys, second: Keys) -> bool:
    return (not first[1] or second[0] < first[1]) and (not second[1] or first[0] < second[1])


class PartitionsAreServed(EventualInvariant):
    """FX7L: every key is eventually served, that is, loaded by a live worker with an unexpired lease."""

    id = "FX7L"
    name = "fuxi.partitions-served"
    needs = ("fuxi-service", "ots")
    is_built_on = True
    claim = "with a healthy core, every partition of a service is loaded by a worker that has a lease"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        # By service: every key that has ever been a partition boundary. Any gap starts at one of them.
        # Each has the time of its last load under a lease, which may lie between two inspections that find it unserved.
        self._bounds: dict[str, dict[str, int]] = {}
        self._loaded: dict[str, dict[tuple[int, int], service_facts.PartitionLoaded]] = {}
        self._until_ns: dict[tuple[str, int], int] = {}
        # By service: the keys of every partition that it has ever had.
        self._keys: dict[str, dict[int, Keys]] = {}
        # By service: the packages of its roles, and the keys of each preloaded file.
        self._packages: dict[str, set[str]] = {}
        self._preloaded: dict[str, dict[str, Keys]] = {}
        #: By load of kind fuxi-service.
        self.places: dict[str, loads_facts.ServicePlaces] = {}

    @on("fuxi.service_places")
    def _on_service_places(self, now_ns: int, fact: loads_facts.ServicePlaces) -> None:
        self.places[fact.load] = fact

    @on("fuxi.partition_preloaded")
    def _on_preloaded(self, now_ns: int, fact: service_facts.PartitionPreloaded) -> None:
        self._preloaded.setdefault(fact.app, {}).update(dict.fromkeys(fact.paths.split(), (fact.low, fact.high)))

    @on("fuxi.table_written")
    def _on_table_written(self, now_ns: int, fact: service_facts.TableWritten) -> None:
        for row in filter(None, fact.rows.split(",")):
            number, keys, *_ = row.split(":")
            low, _, high = keys.partition("-")
            self._keys.setdefault(fact.app, {})[int(number)] = low, high

    def is_unreadable(self, app: str, keys: Keys) -> bool:
        """Return whether a file that the service needs for any of these keys is damaged beyond repair in the core.

        A partition needs the files in its own folder and its preloaded files, and may need those of the partitions that
        it was made from.
        """
        if _cannot_start(self.core, app, self._packages.get(app, ())):
            return True
        preloaded = self._preloaded.get(app, {})
        if any(_overlap(keys, preloaded[path]) for path in self.core.unreadable if path in preloaded):
            return True
        known, folder = self._keys.get(app, {}), f"/services/{app}/"
        hit = {int(path.split("/")[3]) for path in self.core.unreadable if path.startswith(folder)}
        lost: list[Keys] = []
        for number in sorted({*known, *hit}) if hit else ():
            own = known.get(number, _ALL_KEYS)
            if number in hit or any(_overlap(own, earlier) for earlier in lost):
                lost.append(own)
        return any(_overlap(keys, other) for other in lost)

    @on("fuxi.service_wanted")
    def _on_service_wanted(self, now_ns: int, fact: service_facts.ServiceWanted) -> None:
        self._packages.setdefault(fact.app, set()).add(fact.package)
        if fact.has_partitions:
            self._bounds.setdefault(fact.app, {"": 0})

    @on("fuxi.service_lease")
    def _on_service_lease(self, now_ns: int, fact: service_facts.ServiceLease) -> None:
        self._until_ns[fact.app, fact.worker] = fact.until_ns

    @on("fuxi.partition_loaded")
    def _on_partition_loaded(self, now_ns: int, fact: service_facts.PartitionLoaded) -> None:
        bounds = self._bounds.get(fact.app, {})
        for key in (fact.low, fact.high):
            bounds.setdefault(key, 0)
        bounds.update({key: now_ns for key in bounds if self._serves(fact, key, now_ns)})
        self._keys.setdefault(fact.app, {})[fact.partition] = fact.low, fact.high
        self._loaded.setdefault(fact.app, {})[fact.partition, fact.token] = fact

    def _serves(self, partition: service_facts.PartitionLoaded, key: str, now_ns: int) -> bool:
        has_key = partition.low <= key and (not partition.high or key < partition.high)
        return has_key and self._until_ns.get((partition.app, partition.worker), 0) > now_ns

    @on("fuxi.partition_unloaded")
    def _on_partition_unloaded(self, now_ns: int, fact: service_facts.PartitionUnloaded) -> None:
        self._loaded.get(fact.app, {}).pop((fact.partition, fact.token), None)

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self._bounds.pop(fact.app, None)

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield an unmet liveness obligation for each key range that no worker serves."""
        if self.excuse("core-too-small", self._bounds and not _can_recover(self.core)):
            return
        for app, bounds in self._bounds.items():
            loaded = self._loaded.get(app, {}).values()
            for key, loaded_ns in bounds.items():
                self.evaluated += 1
                if any(self._serves(partition, key, now_ns) for partition in loaded):
                    continue
                if not self.excuse("file-unreadable", self.is_unreadable(app, (key, key + "00"))):
                    yield Open((app, key, loaded_ns), f"no worker of {app} serves the keys from {key or 'the first'} on")


class ProcessInvariant(EventualInvariant):
    """Base class of the liveness invariants that need to know which processes run."""

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._running: dict[Name, None] = {}

    @on("fuxi.process_started")
    def _on_process_started(self, now_ns: int, fact: facts.ProcessStarted) -> None:
        self._running[name_of(fact)] = None

    @on("fuxi.process_ended")
    def _on_process_ended(self, now_ns: int, fact: facts.ProcessEnded) -> None:
        self._running.pop(name_of(fact), None)

    @on("hardware.machine_crashed", "hardware.machine_switched_off")
    def _on_machine_down(
        self, now_ns: int, fact: hardware_facts.MachineCrashed | hardware_facts.MachineSwitchedOff
    ) -> None:
        self._running = {name: None for name in self._running if name[0] != fact.machine}


class WorkersAreReplaced(ProcessInvariant):
    """FX7n: every role of a service regains all its workers, unless a request for them is still pending.

    Checked at the end of the run, when the FuxiMaster reports its pending requests and their reasons.
    """

    id = "FX7n"
    name = "fuxi.workers-replaced"
    needs = ("fuxi-service", "ots", "ecs")
    claim = "with a healthy core, each role of a service has all its workers again, or Fuxi says what it waits for"

    def __init__(self, core: Core) -> None:
        super().__init__(core)
        self._wanted: dict[tuple[str, int], int] = {}
        self._packages: dict[tuple[str, int], str] = {}
        self._overdue: dict[Any, str] = {}
        # By role: when it last regained all its processes, which may lie between two inspections that find some missing.
        self._complete_ns: dict[tuple[str, int], int] = {}

    def _count(self, role: tuple[str, int]) -> int:
        return sum(name[1:3] == role for name in self._running)

    @on("fuxi.process_started")
    def _on_process_started(self, now_ns: int, fact: facts.ProcessStarted) -> None:
        super()._on_process_started(now_ns, fact)
        role = fact.app, fact.unit
        if role in self._wanted and self._count(role) >= self._wanted[role]:
            self._complete_ns[role] = now_ns

    @on("fuxi.service_wanted")
    def _on_service_wanted(self, now_ns: int, fact: service_facts.ServiceWanted) -> None:
        self._wanted[fact.app, fact.unit] = fact.instances
        self._packages[fact.app, fact.unit] = fact.package

    @on("fuxi.app_submitted")
    def _on_app_submitted(self, now_ns: int, fact: facts.AppSubmitted) -> None:
        if fact.app_kind == "service":
            # Unit 0 is its master.
            self._wanted[fact.app, 0] = 1

    @on("fuxi.app_ended")
    def _on_app_ended(self, now_ns: int, fact: facts.AppEnded) -> None:
        self._wanted = {role: count for role, count in self._wanted.items() if role[0] != fact.app}

    @on("fuxi.units_wanted")
    def _on_units_wanted(self, now_ns: int, fact: facts.UnitsWanted) -> None:
        self.excuse("request-pending", self._overdue.pop((fact.app, fact.unit), None))

    def open(self, now_ns: int) -> Iterator[Open]:
        """Yield an unmet liveness obligation for each service role that is missing workers."""
        self._overdue.clear()
        if self.excuse("core-too-small", self._wanted and not _can_recover(self.core)):
            return
        for role, wanted in self._wanted.items():
            self.evaluated += 1
            count, packages = self._count(role), [self._packages.get(role, "")]
            if count < wanted and not self.excuse("file-unreadable", _cannot_start(self.core, role[0], packages)):
                text = f"unit {role[1]} of {role[0]} has {count} of {wanted} processes"
                yield Open((role, self._complete_ns.get(role)), text)

    def on_overdue(self, now_ns: int, promise: Open, text: str) -> None:
        """Defer the violation until the end of the run."""
        assert isinstance(promise.key, tuple)
        self._overdue[promise.key[0]] = text

    def at_end(self, now_ns: int) -> None:
        """Report a violation for each overdue role that has no pending request."""
        for text in self._overdue.values():
            self.violate(now_ns, f"{text}, and no request for more waits")


class RequestsAreAnswered(Invariant):
    """FX7r: new requests to a service are answered once the faults have healed (the counterpart of NW15)."""

    id = "FX7r"
    name = "fuxi.services-available"
    needs = ("fuxi-service",)
    claim = "with a healthy core, new requests to a service are answered"
    when: ClassVar[When] = "liveness"

    def __init__(self, partitions: PartitionsAreServed) -> None:
        super().__init__()
        self._partitions = partitions
        self._core = core = partitions.core
        self._from_ns = core.healed_ns + core.bound_ns
        # For each requested part of the key space: whether a request started in the healthy core was answered.
        self._is_served: dict[tuple[str, int], bool] = {}

    @on("fuxi.service_request")
    def _on_service_request(self, now_ns: int, fact: loads_facts.ServiceRequest) -> None:
        core, place = self._core, (fact.load, fact.place)
        is_served = fact.ok and fact.start_ns >= core.healed_ns
        self._is_served[place] = is_served or (fact.ok and self._is_served.get(place, False))
        self.evaluated += is_served
        if not fact.ok and fact.start_ns >= self._from_ns and not self._is_excused(fact.load, fact.place):
            self.violate(now_ns, f"a request of {fact.load}, sent in a healthy core, failed after {fact.tries} tries")

    @on("run.unfinished")
    def _on_unfinished(self, now_ns: int, fact: kernel_unfinished.Unfinished) -> None:
        core = self._core
        waited_ns = now_ns - max(fact.start_ns, core.healed_ns)
        is_late = fact.ends_as == "fuxi.service_request" and waited_ns >= core.bound_ns
        if is_late and not self._is_excused(fact.load, int(fact.target)):
            self.violate(now_ns, f"a request of {fact.load} has waited {waited_ns / 1e9:.1f} s in a healthy core")

    def _is_excused(self, load: str, place: int) -> bool:
        """Return whether a request for a key of ``place`` need not be answered."""
        places = self._partitions.places[load]
        lows = [*places.lows.split(), ""]
        keys = lows[place], lows[place + 1]
        return self.excuse("core-too-small", not _can_recover(self._core)) or self.excuse(
            "file-unreadable", self._partitions.is_unreadable(places.app, keys)
        )

    def settled(self, now_ns: int) -> bool:
        """Return whether every requested key range has answered a request sent after the faults healed."""
        return bool(self._is_served) and all(self._is_served.values())
