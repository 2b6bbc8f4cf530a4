"""The work of a task instance on its worker (:meth:`InstanceWork.start`): five phases that do not overlap.

1. Read the input files from Pangu, including those that earlier tasks have written.
2. Pull the outputs that producers have left on their machines (:mod:`.shuffle`): all at once on a barrier edge,
   incrementally on a stream edge.
3. Sort the input if the task asks for it (:mod:`.external_sort`). This counts as shuffle time.
4. Compute. A program that runs on real data (:mod:`.data_program`) receives the content that its instance has read, and
   determines the compute time and the output.
5. Write the output to a local disk, or into a Pangu file named after instance and attempt, so that two attempts never
   write the same file. :mod:`.output_commit` makes one of them visible.

A consumer that cannot fetch an output reports it, keeps what it has read, and fetches the output once it has been
recomputed (Dean and Ghemawat, "MapReduce", OSDI 2004, section 3.3). On a barrier edge, it releases its worker instead if
the producers cannot get one.
"""

from collections.abc import Callable, Generator
from typing import Any

import numpy as np

from feitian_sim.fuxi.job.checkpoints import CheckpointWriter
from feitian_sim.fuxi.job.data_program import Content, DataRead, DataWork
from feitian_sim.fuxi.job.description import Pattern
from feitian_sim.fuxi.job.effects import Piece
from feitian_sim.fuxi.job.external_sort import ExternalSort
from feitian_sim.fuxi.job.facts import JOB_INPUT, JOB_OUTPUT, OutputStarted
from feitian_sim.fuxi.job.job_master import INPUT_LOST
from feitian_sim.fuxi.job.job_messages import ListOutputs, OutputList
from feitian_sim.fuxi.job.output_commit import format_staged_path
from feitian_sim.fuxi.job.run_merge import RunMerge
from feitian_sim.fuxi.job.shuffle import Ints, Offer, Parts, Shuffles
from feitian_sim.fuxi.job.split import Split
from feitian_sim.fuxi.worker.work import Done, WorkContext
from feitian_sim.hardware.disk.disk import Disk
from feitian_sim.kernel import SimulatedError, record
from feitian_sim.pangu.reads.locality import ReadLocality

#: The most machines that are probed to find the larger side of a partition.
_PROBES = 16


@record
class InstanceOutput:
    """The output size and the times of the consecutive phases that a successful task instance reports."""

    output_bytes: int
    read_ns: int
    shuffle_ns: int
    compute_ns: int
    write_ns: int
    #: What it has read from files.
    locality: ReadLocality | None = None


@record
class TaskInput:
    """The input and output settings that all instances of a task share; created once by the JobMaster."""

    app: str
    instances: int
    shuffles: Shuffles
    #: Timeout of a call to the master.
    call_ns: int
    #: Positions of the edges whose outputs lie on machines: first those behind a barrier, then the streams.
    edges: tuple[int, ...] = ()
    #: Output directory in Pangu; empty: a disk of the machine.
    output_path: str = ""
    #: None: instances do not sort what they read.
    sort: ExternalSort | None = None
    #: The share of the instances that can run at the same time.
    wave_ratio: float = 1.0
    #: Whether a :class:`~.data_program.JobCommitter` takes over the output.
    has_committer: bool = False

    def describe_parts(self, instance: int) -> Parts:
        """Return how an instance reads upstream outputs. A part on disk costs one seek, or more if the task sorts."""
        if self.sort is None:
            return Parts(instance, size_bytes=0, moves=1, wave_ratio=self.wave_ratio)
        return Parts(instance, size_bytes=self.sort.part_bytes, moves=self.sort.moves, wave_ratio=self.wave_ratio)


@record
class InstanceWork:
    """The work for one attempt of a task instance. Running it does not modify this object."""

    piece: Piece
    task: TaskInput
    compute_ns: int
    output_bytes: int
    splits: tuple[Split, ...] = ()
    #: The outputs behind each barrier, in the order of ``task.edges``.
    offers: tuple[Offer, ...] = ()
    #: How it will fail after computing; empty if it succeeds.
    failure: str = ""
    #: Total size of its input.
    input_bytes: int = 0
    #: None: it computes and writes by size alone.
    data: DataWork | None = None
    #: None: it takes no checkpoints.
    checkpoints: CheckpointWriter | None = None

    def start(self, context: WorkContext, done: Done) -> None:
        """Run on a worker."""
        if self.splits or self.task.edges or self.output_bytes or self.checkpoints is not None:
            _Run(self, context, done).start()
        # Most instances of traces read and write nothing, so there is no state to keep.
        elif self.failure:
            context.compute(self.compute_ns, done, False, self.failure, None)
        else:
            context.compute(self.compute_ns, _report_computed, context, context.sim.now, done)


def _report_computed(context: WorkContext, started_ns: int, done: Done) -> None:
    compute_ns = context.sim.now - started_ns
    done(True, "", InstanceOutput(output_bytes=0, read_ns=0, shuffle_ns=0, compute_ns=compute_ns, write_ns=0))


class _Run:
    """A running task instance, which reads, sorts, computes and writes in turn."""

    __slots__ = (
        "_computed_ns",
        "_content",
        "_context",
        "_done",
        "_files",
        "_gone",
        "_have",
        "_locality",
        "_output_bytes",
        "_read_ns",
        "_shuffled_ns",
        "_started_ns",
        "_taken",
        "_timeouts",
        "_to_retry",
        "_work",
    )  # fmt: skip

    def __init__(self, work: InstanceWork, context: WorkContext, done: Done) -> None:
        self._work = work
        self._context = context
        self._done = done
        self._locality = ReadLocality()
        self._started_ns = context.sim.now
        # The ends of its phases.
        self._read_ns = self._shuffled_ns = self._computed_ns = self._started_ns
        # One bit for each producer of the present edge: whether its output has been read.
        self._have = 0
        # Machines on which an expected output was missing; reported with the next request.
        self._gone: tuple[int, ...] = ()
        # By machine, the fetches that it has not answered; and the silent machines of this round that get another try.
        self._timeouts: dict[int, int] = {}
        self._to_retry: tuple[int, ...] = ()
        self._output_bytes = work.output_bytes
        # For a program that runs on data: its input from earlier tasks, by producer, and its output.
        self._taken: dict[tuple[str, Pattern], dict[int, Content]] = {}
        self._content: Content | None = None
        self._files: tuple[tuple[str, Content], ...] = ()

    def start(self) -> None:
        """Start reading input: Pangu files first, then the local outputs of upstream tasks."""
        if self._work.splits:
            self._context.owner.process(self._read_files())
        else:
            self._pull(0)

    # Steps 1 to 3: reading and sorting

    def _read_files(self) -> Generator[Any, Any]:
        try:
            client = self._context.pangu()
            for split in self._work.splits:
                yield from client.read_file(
                    split.path, split.offset_bytes, split.length_bytes, locality=self._locality, purpose=JOB_INPUT
                )
                self._context.machine.free_memory.pass_through(split.length_bytes)
        except SimulatedError as error:
            self._done(False, f"input cannot be read: {error}", None)
            return
        self._read_ns = self._context.sim.now
        self._pull(0)

    def _pull(self, edge: int) -> None:
        """Fetch the upstream outputs on the edge at this position in ``task.edges``, then go to the next."""
        work = self._work
        self._have = 0
        self._timeouts.clear()
        if edge == len(work.task.edges):
            self._sort()
        elif edge < len(work.offers):
            # Behind a barrier, all outputs were committed before this instance started.
            self._on_outputs_offered(edge, OutputList(work.offers[edge], is_all=True))
        else:
            self._request_outputs(edge)

    def _request_outputs(self, edge: int) -> None:
        """Query the JobMaster for the upstream outputs that this task instance has not fetched yet."""
        task, (task_number, instance, _) = self._work.task, self._work.piece
        self._context.endpoint.call(
            self._context.master,
            ListOutputs(task.app, task_number, instance, task.edges[edge], self._have, self._gone),
            task.call_ns,
            lambda reply: self._context.owner.run(self._on_outputs_offered, edge, reply),
            # Workers keep running while there is no master.
            lambda _: self._context.owner.run(self._request_later, edge),
        )

    def _request_later(self, edge: int) -> None:
        self._context.owner.call_later(self._work.task.shuffles.config.retry, self._request_outputs, edge)

    def _on_outputs_offered(self, edge: int, reply: OutputList) -> None:
        self._gone = ()
        self._to_retry = ()
        work, offer = self._work, reply.offer

        def on_pulled(lost: tuple[int, ...]) -> None:
            if reply.is_all and not lost:
                self._pull(edge + 1)
                return
            # The JobMaster offers the outputs of a silent machine again, unless it has learnt that they are lost.
            self._gone = tuple([machine for machine in lost if machine not in self._to_retry])
            self._have |= pack_bits(offer.instances[~np.isin(offer.machines, lost)])
            if lost:
                source = self._context.datacenter.machines[lost[0]]
                if not source.up:
                    self._context.sim.blame(f"{source.name} is down")
                self._request_outputs(edge)
            else:
                self._request_later(edge)

        if reply.must_release:
            self._done(False, INPUT_LOST, None)
        elif not len(offer.instances):
            on_pulled(())
        elif work.data is not None and edge < len(work.offers):
            self._pull_content(offer, work.data.reads[edge], on_pulled)
        else:
            self._pull_offer(offer, on_pulled)

    def _pull_content(self, offer: Offer, read: DataRead, done: Callable[[tuple[int, ...]], object]) -> None:
        """Fetch this task instance's part of each upstream output in ``offer``, with its real content and size."""
        before = self._find_parts(offer, read)
        sizes = [1 if part is None else max(1, part.size_bytes) for part in before]
        real = Offer(offer.app, offer.task, offer.instances, offer.machines, np.array(sizes, dtype=np.int64))
        real.is_one_to_one = offer.is_one_to_one

        def on_pulled(lost: tuple[int, ...]) -> None:
            # A part that arrived before its machine went down is kept. One that was recomputed meanwhile counts, too.
            now = zip(before, self._find_parts(offer, read), strict=True)
            parts = [part if part is not None else later for part, later in now]
            missing = [machine for part, machine in zip(parts, offer.machines.tolist(), strict=True) if part is None]
            taken = self._taken.setdefault((read.task, read.pattern), {})
            for instance, part in zip(offer.instances.tolist(), parts, strict=True):
                if part is not None:
                    taken[instance] = part
            done(tuple(dict.fromkeys((*lost, *missing))))

        self._pull_offer(real, on_pulled)

    def _find_parts(self, offer: Offer, read: DataRead) -> list[Content | None]:
        """Return this task instance's part of each upstream output in ``offer``; None where the output is gone."""
        outputs = self._work.task.shuffles.outputs
        places = zip(offer.machines.tolist(), offer.instances.tolist(), strict=True)
        found = [outputs.find_content(offer.app, machine, offer.task, instance) for machine, instance in places]
        return [
            None if content is None else content.select_part(read.pattern, read.number, read.parts) for content in found
        ]

    def _pull_offer(self, offer: Offer, on_pulled: Callable[[tuple[int, ...]], object]) -> None:
        """Fetch this instance's part of each upstream output."""
        task, instance = self._work.task, self._work.piece[1]
        task.shuffles.pull(
            self._context.machine,
            self._context.owner,
            offer,
            consumers=task.instances,
            done=on_pulled,
            parts=task.describe_parts(instance),
            on_silent=self._count_timeout,
        )

    def _count_timeout(self, machine: int) -> None:
        """Record that a machine has not answered a fetch. After the last attempt, its outputs are reported as lost."""
        timeouts = self._timeouts.pop(machine, 0) + 1
        if timeouts < self._work.task.shuffles.config.attempts:
            self._timeouts[machine] = timeouts
            self._to_retry += (machine,)

    def _sort(self) -> None:
        """Sort the input, spilling to disk whatever exceeds the memory."""
        task = self._work.task
        if task.sort is None:
            self._compute()
            return
        input_bytes = self._work.input_bytes
        if self._taken:
            input_bytes = sum(part.size_bytes for parts in self._taken.values() for part in parts.values())
        self._context.machine.free_memory.pass_through(task.sort.count_spilled_bytes(input_bytes))
        RunMerge(self._context, task.shuffles.outputs, task.sort, self._on_sorted).start(input_bytes)

    def _on_sorted(self, reason: str) -> None:
        if reason:
            self._done(False, reason, None)
        else:
            self._compute()

    # Steps 4 and 5: computing and writing

    def _compute(self) -> None:
        self._shuffled_ns = self._context.sim.now
        compute_ns = self._work.compute_ns
        data = self._work.data
        if data is not None:
            try:
                taken = {edge: [parts[producer] for producer in sorted(parts)] for edge, parts in self._taken.items()}
                output = data.program.run(data.sight, data.list_files(), taken)
            except SimulatedError as error:
                self._done(False, str(error), None)
                return
            compute_ns, self._content = output.compute_ns, output.content
            self._files = output.files or (("", output.content),)
            self._output_bytes = max(1, output.content.size_bytes)
        if self._work.checkpoints is None:
            self._context.compute(compute_ns, self._write)
        else:
            self._compute_interval(self._work.checkpoints, compute_ns, 0)

    def _compute_interval(self, writer: CheckpointWriter, compute_ns: int, written: int) -> None:
        """Continue after ``written`` checkpoints, until the next one is complete or the computation ends."""
        if written and _reaches_storage(self._context):
            writer.save(written)
        ends_ns = writer.list_ends_ns(compute_ns)
        elapsed_ns = ends_ns[written - 1] if written else 0
        if written < len(ends_ns):
            self._context.compute(ends_ns[written] - elapsed_ns, self._compute_interval, writer, compute_ns, written + 1)
        else:
            self._context.compute(writer.compute_duration_ns(compute_ns) - elapsed_ns, self._write)

    def _write(self) -> None:
        work = self._work
        self._computed_ns = self._context.sim.now
        if work.failure:
            self._done(False, work.failure, None)
        elif not self._output_bytes:
            self._end()
        elif work.task.output_path:
            self._context.owner.process(self._write_file())
        else:
            self._write_local()

    def _write_file(self) -> Generator[Any, Any]:
        work = self._work
        task = work.task
        path = format_staged_path(task.app, work.piece)
        sizes = [(name, max(1, content.size_bytes)) for name, content in self._files] or [("", self._output_bytes)]
        try:
            for name, size_bytes in sizes:
                self._context.sim.trace(
                    OutputStarted, task.app, *work.piece, path + name, task.output_path, task.has_committer
                )
                client = self._context.pangu()
                yield from client.write_file(path + name, size_bytes, purpose=JOB_OUTPUT)
                self._context.machine.free_memory.pass_through(client.count_written_bytes(size_bytes))
        except SimulatedError as error:
            self._done(False, f"output cannot be written: {error}", None)
            return
        if work.data is not None:
            work.data.contents.update({path + name: content for name, content in self._files})
        self._end()

    def _write_local(self) -> None:
        machine, size_bytes = self._context.machine, self._output_bytes
        disk = self._work.task.shuffles.outputs.choose_disk(machine, size_bytes)
        if disk is None:
            self._done(False, "no disk of the machine has room for the output", None)
            return
        self._context.datacenter.network.transfer(
            machine,
            machine,
            size_bytes,
            disks_write=disk.write_links,
            owner=self._context.owner,
            on_done=lambda _: self._on_written(disk),
            on_fail=lambda _flow, reason: self._done(False, f"the disk does not take the output: {reason}", None),
        )

    def _on_written(self, disk: Disk) -> None:
        work = self._work
        task, instance, _ = work.piece
        outputs = work.task.shuffles.outputs
        if outputs.put(work.task.app, task, instance, disk, self._output_bytes, self._content):
            self._end()
        else:
            self._done(False, "the disk does not take the output", None)

    def _end(self) -> None:
        output = InstanceOutput(
            output_bytes=self._output_bytes,
            read_ns=self._read_ns - self._started_ns,
            shuffle_ns=self._shuffled_ns - self._read_ns,
            compute_ns=self._computed_ns - self._shuffled_ns,
            write_ns=self._context.sim.now - self._computed_ns,
            locality=self._locality,
        )
        self._done(True, "", output)


def _reaches_storage(context: WorkContext) -> bool:
    """Return whether a worker can store a checkpoint. The storage is on the larger side of a partition."""
    datacenter = context.datacenter
    probes = datacenter.machines[:: len(datacenter.machines) // _PROBES + 1]
    return 2 * sum(datacenter.network.connected(context.machine, probe) for probe in probes) >= len(probes)


def pack_bits(positions: Ints) -> int:
    """Return an integer with exactly the bits at ``positions`` set."""
    bits = np.bincount(positions).astype(np.bool_)
    return int.from_bytes(np.packbits(bits, bitorder="little").tobytes(), "little")
