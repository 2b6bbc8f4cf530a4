"""Loads of Fuxi jobs: a client process of the job's user submits each job and waits for its end.

Every job is accounted for: rejected, finished, failed, or still running. An accepted job must be known to the FuxiMaster
that is active at the end, whichever masters died in between.
"""

from collections import Counter, deque
from collections.abc import Callable
from dataclasses import replace
from functools import partial
from itertools import groupby

from feitian_sim.fuxi.batched.cell import BatchedFuxi
from feitian_sim.fuxi.client import Denied
from feitian_sim.fuxi.facts import AppEnded
from feitian_sim.fuxi.job.description import JobDescription
from feitian_sim.fuxi.job.facts import JobSent
from feitian_sim.fuxi.job.plan import JobPlan, TaskPlan, build_plan
from feitian_sim.fuxi.loads.config import FuxiJobsLoad, FuxiTraceLoad
from feitian_sim.fuxi.loads.custom_jobs import OwnJob
from feitian_sim.fuxi.loads.facts import (
    JobAnswered,
    JobRejected,
    JobStopRequested,
    LoadAccount,
    TraceDropped,
    TraceNoted,
    TraceRead,
)
from feitian_sim.fuxi.loads.job_client import JobAcceptor, JobClient
from feitian_sim.fuxi.loads.job_templates import JobChoice, JobFile, PaperJob, SortJob
from feitian_sim.fuxi.loads.trace_inputs import Inputs, create_input_chooser
from feitian_sim.fuxi.loads.trace_plans import MachineSize, TracePlanner
from feitian_sim.fuxi.messages import Status, Submitted
from feitian_sim.fuxi.resources import TOO_WIDE
from feitian_sim.fuxi.wiring import FuxiCell
from feitian_sim.kernel import SECOND, ScenarioError, Simulation, Unfinished, noop
from feitian_sim.kernel.portable_math import sum_sequentially
from feitian_sim.pangu.master.namespace import format_dataset_path
from feitian_sim.pangu.wiring import PanguCell
from feitian_sim.workloads.completion import Completion
from feitian_sim.workloads.context import LoadContext
from feitian_sim.workloads.facts import RequestEnded
from feitian_sim.workloads.load_driver import Ended, LoadDriver
from feitian_sim.workloads.trace_span import AFTER_THE_END, describe_trace_outside_run
from feitian_sim.workloads.trace_work import emit_work
from feitian_sim.workloads.traces import TraceAccount, TraceJob, TraceReading, read_jobs

#: Client processes of one user that submit jobs, each on its own machine as far as there are enough.
_SUBMITTERS = 16
#: Bytes of a submitted job description: its header, and each task.
_HEAD_BYTES, _TASK_BYTES = 1024, 256
#: Backoff after a rejection, which is immediate. Without it, rejections would stop the clock in a closed load.
_ERROR_BACKOFF_NS = SECOND


def _find_inputs(context: LoadContext) -> Inputs | None:
    """Return the function that picks input files from the dataset; None if there is no dataset."""
    batched = context.cells.find(BatchedFuxi)
    dataset = batched.storage.files if batched and batched.storage else context.cells.find(PanguCell)
    if dataset is None or not dataset.dataset_paths():
        return None
    return create_input_chooser(dataset.dataset_paths(), format_dataset_path, dataset.dataset_size_bytes)


class Submissions:
    """The submitted jobs of one load, and the state of each. ``resubmit_ns``: see ``resubmit_after``."""

    def __init__(self, context: LoadContext, name: str, resubmit_ns: int | None = None) -> None:
        self._resubmit_ns = resubmit_ns
        self._sim: Simulation = context.sim
        self._name = name
        self.cell: JobAcceptor = context.cells.find(FuxiCell) or context.cell(BatchedFuxi)
        self._machines = context.client_machines
        self._clients: dict[str, list[JobClient]] = {}
        self._count = 0
        self._sent_count = 0
        self.rejected = 0
        self.finished = 0
        self.failed = 0
        #: Jobs that the FuxiMaster has not answered, and accepted jobs whose end is not known yet; each with its
        #: submission time.
        self._requested: dict[str, int] = {}
        self._kept: dict[str, int] = {}
        self._sim.final_probes.append(self._emit)

    def register(self, app: str, template: str) -> None:
        """Start the clock of a job. :meth:`submit` follows at once, or when the jobs before it have been answered."""
        self._sim.emit(JobSent(self._name, app, template))
        self._requested[app] = self._sim.now
        self._count += 1

    def submit(
        self, plan: JobPlan, group: str, ended: Ended, limit_ns: int | None = None, answered: Callable[[], object] = noop
    ) -> None:
        """Send a registered job to a quota group (empty: the user's); ``ended(ok)`` follows its end or rejection.

        ``limit_ns``: the job is stopped if it has not ended this long after it was accepted. ``answered()`` is called
        when the FuxiMaster has accepted or rejected it.
        """
        client = self._choose_client(plan.user)
        self._sent_count += 1
        size_bytes = _HEAD_BYTES + _TASK_BYTES * len(plan.tasks)
        send = partial(client.submit, plan.name, "job", plan, group=group, size_bytes=size_bytes)
        again = partial(send, partial(self._on_resubmission_answered, client, plan.name))

        def on_answer(answer: object) -> None:
            self._on_submission_answered(client, plan.name, ended, again, limit_ns, answer)
            answered()

        send(on_answer)

    def _on_resubmission_answered(self, client: JobClient, app: str, answer: object) -> None:
        if isinstance(answer, Submitted):
            client.end_of(app, partial(self._record_outcome, app))
        else:
            self._trace_answer(app, answer, "rejected", str(answer))

    def _choose_client(self, user: str) -> JobClient:
        clients = self._clients.get(user)
        if clients is None:
            places = self._machines[: min(_SUBMITTERS, len(self._machines))]
            clients = self._clients[user] = [self.cell.client(machine, user) for machine in places]
        return clients[self._sent_count % len(clients)]

    def _on_submission_answered(
        self, client: JobClient, app: str, ended: Ended, again: Callable[[], None], limit_ns: int | None, answer: object
    ) -> None:
        since_ns = self._requested.pop(app)
        if not isinstance(answer, Submitted):
            self.rejected += 1
            self._sim.emit(JobRejected(self._name, app, str(answer)))
            self._trace_answer(app, answer, "rejected", str(answer))
            self._sim.emit(RequestEnded(self._name, since_ns, ok=False, error=str(answer)))
            self._sim.call_later(_ERROR_BACKOFF_NS, ended, False)
            return
        self._kept[app] = since_ns
        client.end_of(app, partial(self._on_job_ended, app, ended, again))
        if limit_ns is not None:
            self._sim.call_later(limit_ns, self._stop, client, app)

    def _stop(self, client: JobClient, app: str) -> None:
        if app in self._kept:
            self._sim.emit(JobStopRequested(self._name, app))
            client.stop(app, lambda answer: self._trace_answer(app, answer, "stop", ""))

    def _trace_answer(self, app: str, answer: object, what: str, reason: str) -> None:
        if not isinstance(answer, Denied):
            self._sim.trace(JobAnswered, app, what, reason)

    def _record_outcome(self, app: str, status: object) -> tuple[bool, str]:
        ok = isinstance(status, Status) and status.state == "finished"
        error = "" if ok else (status.reason or status.state) if isinstance(status, Status) else str(status)
        self._trace_answer(app, status, "finished" if ok else "failed", error)
        return ok, error

    def _on_job_ended(self, app: str, ended: Ended, again: Callable[[], None], status: object) -> None:
        ok, error = self._record_outcome(app, status)
        if self._resubmit_ns is not None:
            self._sim.call_later(self._resubmit_ns, again)
        self._sim.emit(RequestEnded(self._name, self._kept.pop(app), ok, error))
        if ok:
            self.finished += 1
        else:
            self.failed += 1
        ended(ok)

    # Totals

    @property
    def _requesting(self) -> int:
        return self._count - self.rejected - self.finished - self.failed - len(self._kept)

    def _list_lost_jobs(self) -> list[str]:
        known = self.cell.get_known_apps()
        return [app for app in self._kept if app not in known] if known is not None else []

    def _emit(self) -> None:
        self._sim.emit(
            LoadAccount(
                load=self._name,
                started=self._count,
                submitting=self._requesting,
                rejected=self.rejected,
                finished=self.finished,
                failed=self.failed,
                running=len(self._kept),
                lost=len(self._list_lost_jobs()),
            )
        )
        for app, since_ns in (*self._requested.items(), *self._kept.items()):
            self._sim.emit(Unfinished(AppEnded.kind, app, self._name, since_ns, 1))

    def check(self) -> list[str]:
        """Return an error message for each inconsistency in the job counts, including jobs the FuxiMaster lost."""
        problems = []
        if self._requesting < 0:
            problems.append(f"load {self._name}: more jobs were answered than the {self._count} submitted")
        if lost := self._list_lost_jobs():
            problems.append(f"load {self._name}: the FuxiMaster has lost {len(lost)} jobs that it kept: {lost[0]}")
        return problems


class FuxiJobs:
    """A load of generated jobs (``fuxi-jobs``)."""

    def __init__(self, config: FuxiJobsLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._sim = context.sim
        self._submissions = Submissions(context, self.name, config.resubmit_after)
        cell = self._submissions.cell
        self._own = context.programs
        self._inputs = _find_inputs(context)
        self._input_draws = context.stream(self.name, "jobs", "input")
        self._makers = [self._create_job_builder(choice, context) for choice in config.jobs]
        capacities = [cell.compute_capacity(machine) for machine in context.datacenter.machines]
        self._largest = list(dict.fromkeys(capacities))
        self._dimensions = cell.config.resources.dimensions
        self._choice = context.stream(self.name, "jobs", "choice")
        self._limits = context.stream(self.name, "jobs", "time-limit")
        total = sum_sequentially(choice.weight for choice in config.jobs)
        self._bounds = [
            sum_sequentially(entry.weight for entry in config.jobs[: place + 1]) / total
            for place in range(len(config.jobs))
        ]
        self._number = 0
        # Plan each job once now, so that a job that cannot run here is rejected before the simulation starts.
        for maker in self._makers:
            self._plan(maker(0, "check"))
        self._driver = LoadDriver.of(context, self.name, self._start, config)

    def _create_job_builder(self, choice: JobChoice, context: LoadContext) -> Callable[[int, str], JobDescription]:
        """Return a function ``(number, purpose)`` that builds a job; ``purpose`` selects the random stream."""
        job = choice.job
        if isinstance(job, PaperJob | SortJob):
            base = job.name or job.kind
            return lambda number, purpose: job.build_job(
                self._name_job(base, number), context.stream(self.name, f"job-{number}", purpose)
            )
        if isinstance(job, OwnJob):
            return lambda number, purpose: self._build_own_job(job, number, context, purpose)
        if isinstance(job, JobFile):
            described = job.read(context.data_file(job.file))
            base = job.name or described.name
        else:
            described = job if isinstance(job, JobDescription) else job.build_job()
            base = described.name
        return lambda number, purpose: described.model_copy(update={"name": self._name_job(base, number)})

    def _build_own_job(self, job: OwnJob, number: int, context: LoadContext, purpose: str) -> JobDescription:
        described = job.build_job(self._own.get(job.key), number, context.stream(self.name, f"job-{number}", purpose))
        return described.model_copy(update={"name": self._name_job(described.name, number)})

    def _name_job(self, base: str, number: int) -> str:
        return f"{self.name}.{base}-{number}"

    def _plan(self, job: JobDescription) -> JobPlan:
        plan = build_plan(job, self._dimensions, self._largest, programs=self._own)
        return replace(plan, tasks=tuple(map(self._choose_input, plan.tasks)))

    def _choose_input(self, task: TaskPlan) -> TaskPlan:
        """Give files of the dataset to a task whose input is stated by size."""
        if task.files or not task.input_bytes:
            return task
        if self._inputs is None:
            raise ScenarioError(f"load {self.name}, task {task.name}: input.bytes reads the dataset: add pangu.dataset")
        return replace(task, files=self._inputs(str(self._input_draws.integer(1 << 31)), task.input_bytes))

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        self._sim.call_at(self.config.start, self._driver.start)

    def _start(self, worker: int, ended: Ended) -> None:
        number = self._number
        self._number += 1
        if self.config.order == "round-robin":
            place = number % len(self._makers)
        else:
            draw = self._choice.uniform()
            place = next((at for at, bound in enumerate(self._bounds) if draw < bound), len(self._bounds) - 1)
        job = self._makers[place](number, "time")
        template = job.name.removeprefix(f"{self.name}.").removesuffix(f"-{number}")
        self._submissions.register(job.name, template)
        limit = self.config.time_limit
        self._submissions.submit(self._plan(job), job.group, ended, None if limit is None else limit.sample(self._limits))

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        return self._driver.check() + self._submissions.check()


class FuxiTrace:
    """A load that replays a job trace (``fuxi-trace``)."""

    def __init__(self, config: FuxiTraceLoad, name: str) -> None:
        self.config = config
        self.name = name

    def setup(self, context: LoadContext) -> None:
        """See :class:`RunningLoad`."""
        config = self.config
        self._sim = context.sim
        self._submissions = Submissions(context, self.name)
        # Of a replay at the trace's times.
        self._is_over, self._open_jobs = False, 0
        self._completion = Completion(context, self.name, lambda: self._is_over, lambda: not self._open_jobs)
        paths = [context.data_file(name) for name in config.file]
        own_pace = config.arrival is not None or config.clients is not None
        end_ns = None if own_pace or context.duration_ns is None else context.duration_ns - config.start
        self._planner = planner = TracePlanner(
            config, self._compute_machine_size(context), self._resolve_inputs(context), end_ns
        )
        keep_going = config.on_bad_row == "drop"
        reading = read_jobs(
            config.format, paths, config.selection, keep_going=keep_going, reject=planner.explain_rejection
        )
        self._account = reading.account
        if not self._account.jobs:
            raise ScenarioError(self._explain_empty_trace(reading, context.duration_ns))
        self._jobs = iter(reading.jobs)
        self._instants = groupby(self._jobs, planner.compute_arrival_ns)
        self._driver = self._create_pace_driver(context)

    def _explain_empty_trace(self, reading: TraceReading, duration_ns: int | None) -> str:
        files = ", ".join(self.config.file)
        if duration_ns is None or AFTER_THE_END not in self._account.dropped:
            what = "the cluster does not have" if TOO_WIDE in self._account.dropped else "no machine has"
            return f"load {self.name}: {what} what any job of {files} requests"
        cause = ", ".join(f"{count} {reason}" for reason, count in sorted(self._account.dropped.items()))
        config, times_ns = self.config, reading.span_ns
        where = describe_trace_outside_run(
            times_ns, reading.start_ns, config.start, duration_ns, "window.start", config.time_scale
        )
        return f"load {self.name}: no job of {self._account.rows} rows of {files} comes in this run ({cause}): {where}"

    def _resolve_inputs(self, context: LoadContext) -> Inputs | None:
        """Return the function that picks each job's input files from the dataset, or None if jobs read none."""
        inputs = _find_inputs(context)
        if inputs is None and self.config.reads not in (None, "nothing"):
            raise ScenarioError(f"load {self.name}: its jobs read the dataset, but there is none: add pangu.dataset")
        return None if self.config.reads == "nothing" else inputs

    def _compute_machine_size(self, context: LoadContext) -> MachineSize:
        cell = self._submissions.cell
        dimensions = cell.config.resources.dimensions
        capacities = Counter(cell.compute_capacity(machine) for machine in context.datacenter.machines)
        memory_bytes = max(kind.machine.memory for kind in context.datacenter.config.kinds)
        return MachineSize(dimensions, memory_bytes, capacities)

    def _create_pace_driver(self, context: LoadContext) -> LoadDriver | None:
        """Return a driver for the load's own ``arrival`` or ``clients`` setting, or None to use the trace's times.

        This also works for traces without arrival times.
        """
        config = self.config
        if config.arrival is None and config.clients is None:
            return None
        return LoadDriver(
            context,
            self.name,
            self._start,
            workers=config.clients,
            arrival=config.arrival,
            curve=context.curve(config),
            ramp_ns=config.ramp,
            limit=self._account.jobs,
        )

    def start(self) -> None:
        """See :class:`RunningLoad`."""
        emit_account(self._sim, self.name, self._account)
        if self._driver is not None:
            self._sim.call_at(self.config.start, self._driver.start)
        else:
            self._schedule_next()

    def _start(self, worker: int, ended: Ended) -> None:
        job = next(self._jobs)
        self._submissions.register(self._name_job(job), template="")
        self._submit(job, ended)

    def _name_job(self, job: TraceJob) -> str:
        return f"{self.name}.{job.name}"

    def _submit(self, job: TraceJob, ended: Ended, answered: Callable[[], object] = noop) -> None:
        plan = self._planner.plan(job, self._name_job(job))
        self._submissions.submit(plan, self.config.group, ended, answered=answered)

    def _schedule_next(self) -> None:
        """Schedule the next instant's arrivals only: a whole day of arrivals would fill the event queue."""
        arrival_ns, jobs = next(self._instants, (None, ()))
        if arrival_ns is not None:
            self._sim.call_at(self.config.start + arrival_ns, self._arrive, deque(jobs))
        else:
            self._is_over = True

    def _arrive(self, jobs: deque[TraceJob]) -> None:
        self._open_jobs += len(jobs)
        for job in jobs:
            self._submissions.register(self._name_job(job), template="")
        self._submit_in_order(jobs)
        self._schedule_next()

    def _end_job(self, _ok: bool) -> None:
        self._open_jobs -= 1
        self._completion.check()

    def _submit_in_order(self, jobs: deque[TraceJob]) -> None:
        """Submit each job of an instant when the one before is answered, so that the queue keeps the trace's order."""
        job = jobs.popleft()
        self._submit(job, self._end_job, partial(self._sim.call_later, 0, self._submit_in_order, jobs) if jobs else noop)

    def check(self) -> list[str]:
        """See :class:`RunningLoad`."""
        balanced = [] if self._account.balanced() else [f"load {self.name}: rows of the trace are not accounted for"]
        return balanced + (self._driver.check() if self._driver is not None else []) + self._submissions.check()


def emit_account(sim: Simulation, load: str, account: TraceAccount) -> None:
    """Publish how many rows of a trace were used, dropped and corrected, and the work in them."""
    dropped = sum(account.dropped.values())
    counts = (account.rows, account.kept, dropped, account.jobs, account.tasks, account.instances, account.edges)
    sim.emit(TraceRead(load, *counts))
    for reason, rows in sorted(account.dropped.items()):
        sim.emit(TraceDropped(load, reason, rows))
    for what, rows in sorted(account.noted.items()):
        sim.emit(TraceNoted(load, what, rows))
    emit_work(sim, load, account)
