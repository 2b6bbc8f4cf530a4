"""ECS loads that create VMs, modify them now and then, and delete each at the end of its lifetime."""

from bisect import bisect_right
from contextlib import suppress
from itertools import accumulate
from typing import Any

from feitian_sim.fuxi.loads.jobs import emit_account
from feitian_sim.fuxi.resources import MILLICORES
from feitian_sim.kernel import MILLISECOND, SECOND, ScenarioError, Steps, Stream
from feitian_sim.services.ecs.client import InstanceClient
from feitian_sim.services.ecs.errors import NO_STOCK, QUOTA, EcsError
from feitian_sim.services.ecs.loads.config import InstancesLoad, InstanceTraceLoad
from feitian_sim.services.ecs.placement import PlacementGroup
from feitian_sim.services.ecs.records import Instance
from feitian_sim.services.ecs.wiring import EcsCell
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.readiness import watch_start
from feitian_sim.workloads.trace_span import AFTER_THE_END
from feitian_sim.workloads.traces import InstanceRequest, Selection, read_requests

_GIB = 1 << 30
#: Backoff of a client without ``think`` after a capacity or quota error. Source: own assumption.
_REJECTED_NS = SECOND
#: Longest time between two requests that race; about as long as a migration or a snapshot of a small instance.
_RACE_NS = 200 * MILLISECOND
#: Changes that stop an instance and start it again. Of two at once, one could wait for a state that has passed.
_STOPPING = ("stop", "resize")


class InstanceUsers:
    """A running ``ecs-instances`` load: one client process creates all the instances of the load's user."""

    def __init__(self, config: InstancesLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._context = context
        self._sim = context.sim
        self._cell = context.cell(EcsCell)
        if config.program not in self._cell.programs:
            known = ", ".join(self._cell.programs)
            raise ScenarioError(f"load {self.name}: there is no program {config.program!r} (allowed: {known})")
        self._flavours = self._cell.config.flavours
        self._names = tuple(config.flavours)
        self._ends = tuple(accumulate(config.flavours.values()))
        self._client: InstanceClient = self._cell.client(
            context.client_machine(0), config.user, name=f"{config.user}.{self.name}", load=self.name
        )
        rule = config.per_host, config.per_rack, config.spread
        self._group = PlacementGroup(self.name, *rule) if any(rule) else None
        self._changes = [(name, of) for name, of in config.changes.model_dump().items() if of]
        # Data disks of each instance, and those that no instance has.
        self._disks: dict[str, list[str]] = {}
        self._free: list[str] = []
        self._changing: dict[str, int] = {}
        self._wrong: list[str] = []
        self._driver = LoadDriver.of(context, self.name, self._start, config)
        self._sim.final_probes.append(self._driver.emit_account)

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        start = watch_start(self._sim, self.name, "ECS", self._driver.start)
        self._sim.call_at(self.config.start, self._cell.when_ready, start)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check() + self._wrong

    def _start(self, number: int, ended: Ended) -> None:
        """Create a VM, with its own random stream for its flavour, lifetime and operations."""
        draws = self._context.stream(self.name, f"instance-{self._driver.started}", "life")
        self._sim.process(self._run_lifecycle(draws, ended))

    def _run_lifecycle(self, draws: Stream, ended: Ended) -> Steps:
        config, client = self.config, self._client
        flavour = self._names[bisect_right(self._ends, draws.uniform() * self._ends[-1], hi=len(self._ends) - 1)]
        lifetime_ns = config.lifetime.sample(draws)
        size = self._flavours[flavour]
        settings = config.build_guest_settings(size.cores, size.memory) if config.program == "load" else None
        try:
            name = yield from client.run(
                flavour, image=config.image, program=config.program, settings=settings, group=self._group
            )
        except EcsError as error:
            if error.code in (NO_STOCK, QUOTA) and config.arrival is None and config.think is None:
                yield self._sim.timeout(_REJECTED_NS)
            ended(False)
            return
        until_ns = self._sim.now + lifetime_ns
        disks = self._disks[name] = []
        while self._changes:
            pause_ns = config.change_every.sample(draws)
            if self._sim.now + pause_ns >= until_ns:
                break
            yield self._sim.timeout(pause_ns)
            change, rival = self._draw_change(draws), None
            if config.overlap and draws.uniform() < config.overlap:
                rival = yield from self._lead(self._change(change, name, disks, draws), draws)
                other = self._draw_change(draws)
                change = "reboot" if change in _STOPPING and other in _STOPPING else other
            yield from self._attempt(self._change(change, name, disks, draws))
            if rival is not None:
                yield rival
        yield self._sim.timeout(max(0, until_ns - self._sim.now))
        del self._disks[name]
        if config.overlap and draws.uniform() < config.overlap:
            yield from self._lead(self._change(draws.choice(("migrate", "snapshot")), name, disks, draws), draws)
        try:
            yield from client.change(name, "delete")
        except EcsError:
            ended(False)
        else:
            self._free += disks
            ended(True)

    def _attempt(self, steps: Steps) -> Steps:
        with suppress(EcsError):  # It is already counted.
            yield from steps

    def _change_and_verify(self, steps: Steps, name: str, field: str, value: str | None) -> Steps:
        """Make a change and read it back, unless it races with another change of ``name``, or one has ever failed."""
        self._changing[name] = turn = self._changing.get(name, 0) + 1
        yield from steps
        if self.config.overlap and turn == 1:
            found = getattr((yield from self._client.describe(name))[0], field, None)
            if self._changing[name] == 1:
                del self._changing[name]
                # Deleting an instance detaches its disks.
                if found != value and not (field == "instance" and value and value not in self._disks):
                    self._wrong.append(f"load {self.name}: {field} of {name} is {found!r}, acknowledged was {value!r}")

    def _lead(self, steps: Steps, draws: Stream) -> Steps:
        """Start a change, and return its process shortly afterwards, when the next request races with it."""
        rival = self._sim.process(self._attempt(steps))
        yield self._sim.timeout(int(draws.uniform() * draws.uniform() * _RACE_NS))
        return rival

    def _draw_change(self, draws: Stream) -> str:
        ends = tuple(accumulate(of for _, of in self._changes))
        change: str = self._changes[bisect_right(ends, draws.uniform() * ends[-1], hi=len(ends) - 1)][0]
        return change

    def _change(self, change: str, name: str, disks: list[str], draws: Stream) -> Steps:
        client = self._client
        if change == "reboot":
            yield from client.change(name, "reboot")
        elif change == "migrate":
            yield from client.migrate(name)
        elif change in ("snapshot", "copy_disk"):
            instance, _ = yield from client.describe(name)
            if isinstance(instance, Instance):
                snapshot = yield from client.snapshot(instance.disks[0][1])
                if change == "copy_disk":
                    yield from self._attach((yield from client.create_disk(0, snapshot)), name, disks)
                yield from client.delete_snapshot(snapshot)
        elif change == "disk" and disks:
            disk = disks.pop(0)
            yield from self._change_and_verify(client.detach(disk), disk, "instance", "")
            heir = next((other for other in self._disks if other != name), name)
            yield from self._attach(disk, heir, self._disks[heir])
        elif change == "restore_disk" and disks:
            disk = disks.pop(0)
            yield from self._change_and_verify(client.detach(disk), disk, "instance", "")
            snapshot = yield from client.snapshot(disk)
            yield from self._change_and_verify(client.delete_disk(disk), disk, "id", None)
            yield from self._attach((yield from client.create_disk(0, snapshot)), name, disks)
            yield from self._change_and_verify(client.delete_snapshot(snapshot), snapshot, "id", None)
        elif change in ("disk", "restore_disk"):
            disk = self._free.pop(0) if self._free else (yield from client.create_disk(_GIB))
            yield from self._attach(disk, name, disks)
        else:
            yield from client.change(name, "stop")
            try:
                if change == "resize":
                    flavour = draws.choice(self._names)
                    yield from self._change_and_verify(client.resize(name, flavour), name, "flavour", flavour)
            except EcsError:
                # Not in a finally clause, which also runs when the generator is closed at the end of the run.
                yield from client.change(name, "start")
                raise
            yield from client.change(name, "start")

    def _attach(self, disk: str, name: str, disks: list[str]) -> Steps:
        disks.append(disk)
        yield from self._change_and_verify(self._client.attach(disk, name), disk, "instance", name)


class InstanceTrace:
    """A running load that replays one VM trace."""

    def __init__(self, config: InstanceTraceLoad, name: str) -> None:
        self.config = config
        self.name = name
        self._started = self._ended = 0

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._sim = context.sim
        self._cell = context.cell(EcsCell)
        selection = Selection(config.window_start, sample=config.sample, limit=config.limit)
        path = context.data_file(config.file)
        reading = read_requests(config.format, path, selection, keep_going=config.on_bad_row == "drop")
        self._account = account = reading.account
        end_ns = context.duration_ns
        self._arrivals: list[tuple[InstanceRequest, str]] = []
        for request in reading.requests:
            flavour = self._choose_flavour(request)
            work = request.compute_core_seconds(account.last_ns - reading.start_ns)
            if end_ns is not None and config.start + self._scale_time(request.arrive_ns) >= end_ns:
                account.unkeep(AFTER_THE_END, work=work, cause="selection")
            elif request.gpu_thousandths:
                account.unkeep("it wants a GPU, which no flavour has", work=work, cause="cluster")
            elif not flavour:
                account.unkeep("larger than any flavour", work=work, cause="cluster")
            else:
                self._arrivals.append((request, flavour))
        account.jobs = account.instances = len(self._arrivals)
        if not self._arrivals:
            reasons = ", ".join(f"{count} {reason}" for reason, count in sorted(account.dropped.items()))
            raise ScenarioError(f"load {self.name}: no instance of {config.file} comes in this run ({reasons})")
        self._client: InstanceClient = self._cell.client(
            context.client_machine(0), config.user, name=f"{config.user}.{self.name}", load=self.name
        )
        self._completion = Completion(
            context, self.name, lambda: self._started == len(self._arrivals), lambda: self._started == self._ended
        )

    def _scale_time(self, time_ns: int) -> int:
        return round(time_ns * self.config.time_scale)

    def _choose_flavour(self, request: InstanceRequest) -> str:
        """The smallest flavour that an instance fits into; empty if there is none."""
        fitting = [
            (flavour.cores, flavour.memory, name)
            for name, flavour in self._cell.config.flavours.items()
            if flavour.cores * MILLICORES >= request.millicores and flavour.memory >= request.memory_bytes
        ]
        return min(fitting)[2] if fitting else ""

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        emit_account(self._sim, self.name, self._account)
        start = watch_start(self._sim, self.name, "ECS", lambda: self._schedule_arrival(0, self._sim.now))
        self._sim.call_at(self.config.start, self._cell.when_ready, start)

    def _schedule_arrival(self, number: int, start_ns: int) -> None:
        """Schedule the next arrival; the event queue holds only one arrival at a time."""
        if number < len(self._arrivals):
            arrive_ns = start_ns + self._scale_time(self._arrivals[number][0].arrive_ns)
            self._sim.call_at(arrive_ns, self._arrive, number, start_ns)

    def _arrive(self, number: int, start_ns: int) -> None:
        self._started += 1
        self._sim.process(self._run_lifecycle(*self._arrivals[number]))
        self._schedule_arrival(number + 1, start_ns)

    def _run_lifecycle(self, request: InstanceRequest, flavour: str) -> Steps:
        config, until_ns = self.config, self._sim.now + self._scale_time(request.lifetime_ns or 0)
        if request.demand:
            settings: dict[str, Any] = {"demand": [(self._scale_time(after), cores) for after, cores in request.demand]}
        else:
            settings = {"cores": round(request.millicores / MILLICORES * config.cores_busy, 3)}
        group = PlacementGroup(request.group, request.at_most_per_host) if request.at_most_per_host else None
        try:
            name = yield from self._client.run(
                flavour, image=config.image, program="load", settings=settings, group=group
            )
            if request.lifetime_ns is None:
                # It runs until the end.
                return
            yield self._sim.timeout(max(0, until_ns - self._sim.now))
            yield from self._client.change(name, "delete")
        except EcsError:
            # The error is already counted.
            pass
        self._ended += 1
        self._completion.check()

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return [] if self._account.balanced() else [f"load {self.name}: rows of the trace are not accounted for"]
