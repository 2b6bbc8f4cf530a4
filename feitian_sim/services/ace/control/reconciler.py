"""Reconciler: drives an application's instances to the desired state, in one term of the control server.

The record holds the desired state. It is written before it is acted on, so the next control server resumes where this one
ends. The routers' reports are kept in memory only: an instance is *healthy* if all live routers report it so, and
*available* when it has been healthy for a while.
"""

from collections.abc import Callable
from dataclasses import replace
from functools import partial

from feitian_sim.kernel import Owner, Simulation, Timer
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile
from feitian_sim.services.ace import messages as m
from feitian_sim.services.ace.config import ApplicationConfig
from feitian_sim.services.ace.control.autoscaler import Autoscaler, Load, sum_utilization
from feitian_sim.services.ace.control.fleet import Fleet
from feitian_sim.services.ace.control.records import AppInstance, Application, encode_application
from feitian_sim.services.ace.control.rollback import Answers, decide_release
from feitian_sim.services.ace.control.rolling import choose_next_step, is_complete
from feitian_sim.services.ace.facts import (
    InstanceLeaving,
    InstanceRequested,
    InstanceServing,
    InstanceStillLeaving,
    ReleaseEnded,
    ReleaseStarted,
    Sampled,
    Scaled,
)

#: Reports that a router may miss until it counts as dead.
_MISSED = 3


class Reconciler:
    """Reconciler of one application, whose record is stored in ``file``.

    ``lost()`` is called if another control server has written the file, or may have: ``has_lease()`` was false when a
    write was acknowledged.
    """

    def __init__(
        self,
        sim: Simulation,
        owner: Owner,
        config: ApplicationConfig,
        record: Application,
        file: VersionedFile,
        report_ns: int,
        has_lease: Callable[[], bool],
        lost: Callable[[], object],
    ) -> None:
        self._sim = sim
        self._owner = owner
        self.config = config
        self.record = record
        self._file = file
        self._report_ns = report_ns
        self._has_lease = has_lease
        self._lost = lost
        self.fleet: Fleet
        self._autoscaler = Autoscaler.create(config.scale, _MISSED * report_ns) if config.scale is not None else None
        # The last report of each router, and when it came.
        self._reports: dict[str, tuple[int, m.PoolReport]] = {}
        # By instance name: since when it has been healthy, or unhealthy.
        self._healthy_ns: dict[str, int] = {}
        self._unhealthy_ns: dict[str, int] = {}
        # For the release in progress: the answers by version, and when the last of its instances got healthy.
        self._answers: dict[str, Answers] = {}
        self._progress_ns = sim.now
        # Whether routers have reported any request in this term.
        self._has_traffic = False
        self._timer: Timer | None = None
        # Whether the record is being written, and whether it has changed since the write started.
        self._is_writing = self._is_stale = False
        # Called when the current record is durable.
        self._then: list[Callable[[], object]] = []

    def start(self, fleet: Fleet) -> None:
        """Resume managing the VMs listed in the application's stored record."""
        self.fleet = fleet
        for instance in self.record.instances:
            if instance.is_leaving:
                self._sim.trace(InstanceStillLeaving, self.record.name, instance.name)
            fleet.start(instance)
        # Which of them serve is known when the routers have reported.
        self._reconcile_at(self._sim.now + self._report_ns if self.record.instances else self._sim.now)

    # The record

    def _change(self, record: Application, *then: Callable[[], object]) -> None:
        """Replace the application's record and persist it; call each ``then`` callback once it is durable."""
        self.record, self._is_stale = record, True
        self._then.extend(then)
        if not self._is_writing:
            self._write()

    def _write(self) -> None:
        self._is_writing, self._is_stale = True, False
        then, self._then = self._then, []

        def on_written(answer: Answer) -> None:
            self._is_writing = False
            if not self._owner.alive:
                return
            # After a pause the answer is old: a successor may have deleted the instance that this write requests.
            if not answer.ok or not self._has_lease():
                self._lost()
                return
            for follow in then:
                follow()
            if self._is_stale and not self._is_writing:
                self._write()

        self._file.write(encode_application(self.record), on_written)

    # Incoming messages

    def has_version(self, version: str) -> bool:
        """Whether the application has this version."""
        return any(entry.version == version for entry in self.config.versions)

    def release(self, version: str, done: Callable[[], object], token: str = "") -> None:
        """Release this version, at the developer's request; at most once for each ``token``."""
        record, now_ns = self.record, self._sim.now
        if token in record.tokens:
            self._change(record, done)
            return
        if token:
            record = replace(record, tokens=(*record.tokens, token))
        if version == record.version:
            self._change(record, done)
            return
        if record.released_ns:
            self._sim.emit(ReleaseEnded(record.name, record.version, record.released_ns, "replaced", version))
        self._start_release(version, record.version)
        self._change(replace(record, version=version, released_ns=now_ns), done, self._reconcile)

    def _start_release(self, version: str, before: str) -> None:
        self._sim.emit(ReleaseStarted(self.record.name, version, before))
        self._answers.clear()
        self._progress_ns = self._sim.now

    def on_instance_started(self, message: m.Started, done: Callable[[], object]) -> None:
        """Record and publish the address of an instance that has started serving, possibly on a new host.

        The message of a superseded boot can arrive after that of its successor, and is ignored then.
        """
        instance = self.record.find(message.instance)
        if instance is None or instance.is_leaving or message.boot <= instance.boot:
            done()
            return
        if not instance.address:
            name, version = instance.name, instance.version
            self._sim.emit(InstanceServing(self.record.name, name, version, instance.ordered_ns))
        enlist = partial(self.fleet.enlist, message.instance, message.address)
        changed = self.record.with_instance(message.instance, address=message.address, boot=message.boot)
        self._change(changed, enlist, done)

    def on_report(self, router: str, report: m.PoolReport) -> None:
        """Handle a router's load and health report: update instance health, autoscale and reconcile."""
        self._reports[router] = self._sim.now, report
        versions = {instance.address: instance.version for instance in self.record.instances}
        for target in report.targets:
            answers = self._answers.setdefault(versions.get(target.address, ""), Answers())
            answers.requests += target.requests
            answers.errors += target.errors
            self._has_traffic |= target.requests > 0
        self._evaluate_health()
        self._scale()
        self._reconcile()

    def _collect_live_reports(self) -> dict[str, m.PoolReport]:
        """The last reports of the live routers."""
        since_ns = self._sim.now - _MISSED * self._report_ns
        return {router: report for router, (time_ns, report) in self._reports.items() if time_ns >= since_ns}

    def _evaluate_health(self) -> None:
        healthy: dict[str, int] = {}
        received = self._collect_live_reports()
        for report in received.values():
            for target in report.targets:
                if target.is_healthy:
                    healthy[target.address] = healthy.get(target.address, 0) + 1
        now_ns = self._sim.now
        for instance in self.record.staying:
            if received and healthy.get(instance.address, 0) == len(received):
                self._unhealthy_ns.pop(instance.name, None)
                if instance.name not in self._healthy_ns:
                    self._healthy_ns[instance.name] = now_ns
                    if instance.version == self.record.version:
                        # The rollout waits for its soak time, which is no lack of progress.
                        self._progress_ns = now_ns + self.config.rollout.soak
            else:
                self._healthy_ns.pop(instance.name, None)
                self._unhealthy_ns.setdefault(instance.name, now_ns)

    # Decisions

    def _scale(self) -> None:
        if self._autoscaler is None:
            return
        received = self._collect_live_reports()
        load = Load(
            serving=len([instance for instance in self.record.staying if instance.name in self._healthy_ns]),
            busy=sum_utilization(target for report in received.values() for target in report.targets),
            requests_per_s=sum_sequentially([report.requests_per_s for report in received.values()]),
            in_flight=sum_sequentially([report.in_flight for report in received.values()]),
        )
        record = self.record
        wanted = self._autoscaler.decide(self._sim.now, record.wanted, load)
        if wanted != record.wanted:
            self._sim.emit(Scaled(record.name, record.wanted, wanted))
            self._change(replace(record, wanted=wanted))

    def _reconcile_at(self, time_ns: int) -> None:
        if self._timer is not None:
            self._timer.cancel()
        self._timer = self._owner.start_timer(max(0, time_ns - self._sim.now), self._reconcile)

    def _reconcile(self) -> None:
        """Take the next rollout or scaling step, and set a timer for the next soak-time or health deadline."""
        rollout, now_ns = self.config.rollout, self._sim.now
        available = [name for name, since_ns in self._healthy_ns.items() if now_ns - since_ns >= rollout.soak]
        if not self._collect_live_reports():
            # Without a live router, the recorded health is out of date.
            available = []
        self._evaluate_release(available)
        self._replace_unhealthy()
        while step := choose_next_step(self.record, dict.fromkeys(available), self._count_in_flight(), rollout.surge):
            if step.leaving:
                self._retire_instances(step.leaving, "replaced" if self.record.released_ns else "scaled")
            if step.new_instances:
                self._request_instances(step.new_instances)
        soaked = [since_ns + rollout.soak for since_ns in self._healthy_ns.values() if now_ns - since_ns < rollout.soak]
        too_late = [since_ns + rollout.healthy_within for since_ns in self._unhealthy_ns.values()]
        if self.record.released_ns:
            too_late.append(self._progress_ns + rollout.healthy_within)
        times = [time_ns for time_ns in (*soaked, *too_late) if time_ns > now_ns]
        if times:
            self._reconcile_at(min(times))

    def _count_in_flight(self) -> dict[str, int]:
        """The number of requests in flight at each instance."""
        names = {instance.address: instance.name for instance in self.record.instances}
        found: dict[str, int] = {}
        for report in self._collect_live_reports().values():
            for target in report.targets:
                name = names.get(target.address, "")
                found[name] = found.get(name, 0) + target.in_flight
        return found

    def _evaluate_release(self, available: list[str]) -> None:
        record, rollout = self.record, self.config.rollout
        if not record.released_ns:
            return
        decision = decide_release(
            self._answers.get(record.version, Answers()),
            self._answers.get(record.good, Answers()),
            rollout.errors,
            is_complete=is_complete(record, available),
            is_late=self._sim.now - self._progress_ns >= rollout.healthy_within,
            has_traffic=self._has_traffic,
            can_roll_back=record.version != record.good,
        )
        if decision is not None:
            self._end_release(decision.outcome, decision.reason)
            version = record.version if decision.outcome == "done" else record.good
            self._change(replace(record, version=version, good=version, released_ns=0))

    def _end_release(self, outcome: str, reason: str) -> None:
        record = self.record
        self._sim.emit(ReleaseEnded(record.name, record.version, record.released_ns, outcome, reason))

    def _replace_unhealthy(self) -> None:
        """Remove instances that have been unhealthy for too long, so that they are replaced."""
        until_ns = self._sim.now - self.config.rollout.healthy_within
        staying = dict.fromkeys([instance.name for instance in self.record.staying])
        unhealthy = [name for name, since_ns in self._unhealthy_ns.items() if since_ns <= until_ns and name in staying]
        if unhealthy:
            self._retire_instances(tuple(unhealthy), "unhealthy")

    def _retire_instances(self, names: tuple[str, ...], reason: str) -> None:
        """Mark instances as leaving in the record. Once the record is durable, tell the fleet to remove them."""
        record = self.record
        reported = []
        for name in names:
            instance = record.find(name)
            assert instance is not None, f"{name} is in the record"
            reported.append(InstanceLeaving(record.name, name, instance.version, reason))
            record = record.with_instance(name, is_leaving=True)
            self._healthy_ns.pop(name, None)
            self._unhealthy_ns.pop(name, None)
        leave = [partial(self.fleet.leave, name) for name in names]
        self._change(record, *[partial(self._sim.emit, fact) for fact in reported], *leave)

    def _request_instances(self, count: int) -> None:
        """Add ``count`` new instances to the record. Once the record is durable, tell the fleet to start them."""
        record = self.record
        now_ns = self._sim.now
        numbers = range(record.last + 1, record.last + 1 + count)
        new = [AppInstance(f"{record.name}-{number}", record.version, now_ns) for number in numbers]
        maximum = record.wanted + self.config.rollout.surge
        self._unhealthy_ns |= dict.fromkeys([instance.name for instance in new], now_ns)
        changed = replace(record, last=record.last + count, instances=(*record.instances, *new))
        reported = [InstanceRequested(record.name, instance.name, instance.version, maximum) for instance in new]
        start = [partial(self.fleet.start, instance) for instance in new]
        self._change(changed, *[partial(self._sim.emit, fact) for fact in reported], *start)

    def on_instance_created(self, name: str, then: Callable[[], object]) -> None:
        """Record that ECS has created an instance."""
        self._change(self.record.with_instance(name, is_made=True), then)

    def on_instance_deleted(self, name: str) -> None:
        """Remove a deleted instance from the record."""
        left = tuple([instance for instance in self.record.instances if instance.name != name])
        self._change(replace(self.record, instances=left))

    # For others

    @property
    def has_capacity(self) -> bool:
        """Whether as many instances are healthy as are desired, or as the application started with if that is fewer."""
        healthy = sum(instance.name in self._healthy_ns for instance in self.record.instances)
        return healthy >= min(self.record.wanted, self.config.instances)

    def list_unfinished(self) -> list[str]:
        """For checkers: how the application differs from its desired state."""
        record = self.record
        found = [f"{it} does not serve" for it in record.instances if it.name not in self._healthy_ns]
        if record.released_ns:
            found.append(f"the release of {record.name} {record.version} has stalled since {self._progress_ns} ns")
        elif [instance.version for instance in record.staying] != [record.version] * record.wanted:
            found.append(f"{record.name} wants {record.wanted} instances of {record.version}, not {record.staying}")
        return found

    def sample(self) -> None:
        """Emit how many instances of each version are starting, healthy, unhealthy and draining."""
        reported = {target.address for report in self._collect_live_reports().values() for target in report.targets}
        for version in dict.fromkeys([instance.version for instance in self.record.instances]):
            there = [instance for instance in self.record.instances if instance.version == version]
            staying = [instance for instance in there if not instance.is_leaving]
            starting = len([instance for instance in staying if instance.address not in reported])
            healthy = len([instance for instance in staying if instance.name in self._healthy_ns])
            unhealthy, leaving = len(staying) - starting - healthy, len(there) - len(staying)
            self._sim.emit(Sampled(self.record.name, version, starting, healthy, unhealthy, leaving))
