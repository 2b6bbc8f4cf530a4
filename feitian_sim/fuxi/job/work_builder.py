"""Turns a JobMaster's assignment into an instance's work: input, compute time, output and any failure."""

import numpy as np

from feitian_sim.fuxi.job.checkpoints import CheckpointWriter
from feitian_sim.fuxi.job.data_program import Content, DataProgram, DataRead, DataWork
from feitian_sim.fuxi.job.effects import Order
from feitian_sim.fuxi.job.instance_sizes import find_producers
from feitian_sim.fuxi.job.instance_table import COMMITTED
from feitian_sim.fuxi.job.instance_work import InstanceWork, TaskInput
from feitian_sim.fuxi.job.job_master import JobMaster
from feitian_sim.fuxi.job.job_messages import ListOutputs, OutputList
from feitian_sim.fuxi.job.output_commit import format_staged_path
from feitian_sim.fuxi.job.plan import EdgePlan
from feitian_sim.fuxi.job.program import MayFail, ask_failure
from feitian_sim.fuxi.job.shuffle import Ints, Offer, Shuffles
from feitian_sim.fuxi.job.split import Split
from feitian_sim.fuxi.job.task_master import TaskMaster
from feitian_sim.kernel import Stream

#: A stream consumer gets an offer once 1 in this many producers has new output, or if the offer completes its input.
_ROUND = 10
#: A consumer is hot if it reads more than this multiple of the mean. Source: Spark, skewJoin.skewedPartitionFactor.
_HOT = 5


class WorkBuilder:
    """Builds the work for one job's instances, and answers their requests for streamed outputs."""

    def __init__(
        self,
        app: str,
        core: JobMaster,
        shuffles: Shuffles,
        contents: dict[str, Content],
        call_ns: int,
        draws: Stream,
    ) -> None:
        self._app = app
        self._contents = contents
        self._core = core
        self._draws = draws
        # Offers that many consumers share, valid until another instance is committed or lost.
        self._offers: dict[tuple[int, int, int], Offer] = {}
        self._fresh_at = -1
        self._inputs = [
            TaskInput(
                app,
                task.table.count,
                shuffles,
                call_ns,
                self._list_local_edges(task.number),
                task.plan.output_path,
                task.plan.sort,
                wave_ratio=shuffles.outputs.cache.estimate_wave_ratio(
                    task.plan.vector, instances=task.table.count, max_workers=task.plan.workers
                ),
                has_committer=core.plan.committer is not None,
            )
            for task in core.tasks
        ]
        # Programs by their task's number. Testing for a protocol costs more than building a work, so it is done once.
        programs = [(task.number, task.plan.program) for task in core.tasks if task.plan.program is not None]
        self._on_data = {number: program for number, program in programs if isinstance(program, DataProgram)}
        self._may_fail = {number: program for number, program in programs if isinstance(program, MayFail)}

    def _list_local_edges(self, number: int) -> tuple[int, ...]:
        """Return the indices of the task's edges that read from local disks: barrier edges first, then streams."""
        tasks = self._core.tasks
        edges = [(place, edge) for place, edge in enumerate(tasks[number].plan.edges) if edge.pattern != "none"]
        barriers = [place for place, edge in edges if not edge.stream and tasks[edge.source].leaves_local]
        return (*barriers, *(place for place, edge in edges if edge.stream))

    def build(self, order: Order, checkpoints: CheckpointWriter | None) -> InstanceWork:
        """Build the work description for the task instance attempt assigned by ``order``."""
        _, _, number, instance, attempt, _ = order
        task = self._core.tasks[number]
        sizes = task.sizes
        splits = sizes.splits[instance] if sizes.splits else ()
        offers: tuple[Offer, ...] = ()
        reads: tuple[DataRead, ...] = ()
        if task.plan.edges:
            files, offers, reads = self._list_barrier_inputs(number, instance)
            splits += files
        data = None
        if number in self._on_data:
            data = DataWork(self._on_data[number], sizes.sights[instance], reads, self._contents)
        return InstanceWork(
            (number, instance, attempt),
            self._inputs[number],
            sizes.compute_ns.item(instance),
            sizes.output_bytes.item(instance),
            splits,
            offers,
            draw_failure(task, order, self._may_fail.get(number), self._draws),
            sizes.input_bytes.item(instance),
            data,
            checkpoints,
        )

    def _list_barrier_inputs(
        self, number: int, instance: int
    ) -> tuple[tuple[Split, ...], tuple[Offer, ...], tuple[DataRead, ...]]:
        """Return a task instance's inputs from finished tasks: (Pangu splits, local outputs, parts to read)."""
        task = self._core.tasks[number]
        files: tuple[Split, ...] = ()
        offers: tuple[Offer, ...] = ()
        reads: tuple[DataRead, ...] = ()
        for place, edge in enumerate(task.plan.edges):
            if edge.stream or edge.pattern == "none":
                continue
            source = self._core.tasks[edge.source]
            if source.plan.output_path:
                files += self._list_file_splits(edge, instance, task.table.count)
            elif source.leaves_local:
                offers += (self._build_offer(number, place, instance, 0),)
                reads += (self._plan_read(edge, instance, task.table.count),)
        return files, offers, reads

    def _plan_read(self, edge: EdgePlan, instance: int, consumers: int) -> DataRead:
        """Return which part of each upstream output ``instance`` reads along ``edge``."""
        source = self._core.tasks[edge.source]
        first, _ = find_producers(edge, instance, source.table.count, consumers)
        parts, part = _locate_part(edge, instance, first, source.table.count, consumers)
        return DataRead(source.plan.name, edge.pattern, part, parts)

    def _list_file_splits(self, edge: EdgePlan, instance: int, consumers: int) -> tuple[Split, ...]:
        """Return the splits of the producers' Pangu output files that ``instance`` reads."""
        source = self._core.tasks[edge.source]
        first, last = find_producers(edge, instance, source.table.count, consumers)
        found: list[Split] = []
        for producer in range(first, last):
            size = int(source.sizes.output_bytes[producer])
            parts, part = _locate_part(edge, instance, producer, source.table.count, consumers)
            start, end = size * part // parts, size * (part + 1) // parts
            if end > start:
                attempt = source.table.attempt[producer]
                path = format_staged_path(self._app, (edge.source, producer, attempt))
                found.append(Split(path, start, end - start))
        return tuple(found)

    # Streams

    def answer(self, request: ListOutputs) -> OutputList:
        """Return the upstream outputs newly available to an instance that streams or waits for recomputed input."""
        task = self._core.tasks[request.task]
        edge = task.plan.edges[request.edge]
        source = self._core.tasks[edge.source]
        offer = self._build_offer(request.task, request.edge, request.instance, request.have)
        first, last = find_producers(edge, request.instance, source.table.count, task.table.count)
        has = request.have.bit_count()
        is_all = has + len(offer.instances) == last - first
        if not is_all and len(offer.instances) * _ROUND < last - first:
            none: Ints = np.zeros(0, dtype=np.int64)
            offer = Offer(self._app, edge.source, none, none, none)
        # Losses reported just now have had no time to get workers. Streams have their own rule (:mod:`.pipelined_edges`).
        is_blocked = not is_all and not request.gone and (source.requested > 0 or not source.ready)
        return OutputList(offer, is_all, must_release=is_blocked and not edge.stream)

    def _build_offer(self, number: int, place: int, instance: int, have: int) -> Offer:
        """Return the committed upstream outputs on edge number ``place``, except those in the bitmap ``have``."""
        task = self._core.tasks[number]
        edge = task.plan.edges[place]
        source = self._core.tasks[edge.source]
        now = self._core.commits.changes
        if now != self._fresh_at:
            self._offers.clear()
            self._fresh_at = now
        key = (number, place, have)
        shared = edge.pattern != "one-to-one" and not edge.shares
        if shared and key in self._offers:
            return self._offers[key]
        first, last = find_producers(edge, instance, source.table.count, task.table.count)
        there = np.flatnonzero(np.asarray(source.table.state)[first:last] == COMMITTED) + first
        if have:
            there = there[~_unpack_bits(have, source.table.count)[there]]
        sizes = source.sizes.output_bytes[there]
        if edge.shares:
            sizes = (sizes * edge.shares[instance]).astype(np.int64)
        elif edge.pattern == "shuffle":
            sizes = sizes // task.table.count
        elif edge.pattern == "one-to-one" and source.table.count < task.table.count:
            parts, _ = _locate_part(edge, instance, first, source.table.count, task.table.count)
            sizes = sizes // parts
        offer = Offer(self._app, edge.source, there, np.asarray(source.table.machine)[there].astype(np.int64), sizes)
        offer.is_hot = bool(edge.shares) and edge.shares[instance] * task.table.count > _HOT
        offer.is_one_to_one = edge.pattern == "one-to-one"
        if shared:
            self._offers[key] = offer
        return offer


def draw_failure(task: TaskMaster, order: Order, program: MayFail | None, draws: Stream) -> str:
    """Return the error with which an attempt will fail; empty if it will not. ``program``: the task's, if it may fail."""
    if program is not None and (reported := ask_failure(program, task.sizes.sights[order.instance], order.attempt)):
        return reported
    share = task.plan.failure_ratio
    is_failing = share and draws.child(f"{order.task}:{order.instance}:{order.attempt}").uniform() < share
    return "the instance failed" if is_failing else ""


def _unpack_bits(mask: int, count: int) -> np.ndarray[tuple[int], np.dtype[np.bool_]]:
    """Unpack the lowest ``count`` bits of ``mask`` into a boolean array, lowest bit first."""
    data = np.frombuffer(mask.to_bytes(-(-count // 8), "little"), dtype=np.uint8)
    return np.unpackbits(data, count=count, bitorder="little").astype(np.bool_)


def _locate_part(edge: EdgePlan, instance: int, producer: int, producers: int, consumers: int) -> tuple[int, int]:
    """Return the number of parts in a producer's output, and the index of the part that ``instance`` reads."""
    if edge.pattern == "broadcast":
        return 1, 0
    if edge.pattern == "shuffle":
        return consumers, instance
    if producers >= consumers:
        return 1, 0
    first = -(-producer * consumers // producers)
    last = -(-(producer + 1) * consumers // producers)
    return last - first, instance - first
