"""The data of an instance on batched Pangu: it reads, shuffles, sorts and writes, like :mod:`..job.instance_work`.

The shuffle is sampled. A consumer fetches about one leg per 32 MiB, from producers that are dealt from a shuffled deck.
Each leg stands for several producers: it carries their bytes, pays their seeks, and finds their outputs lost. So the cost
follows the bytes rather than producers times consumers, and real disks carry the load. Cached bytes cross only the
network (:mod:`..job.output_cache`).
"""

from collections.abc import Callable, Iterator, Sequence
from functools import partial
from itertools import chain
from typing import TYPE_CHECKING, Protocol

import numpy as np

from feitian_sim.fuxi.config.jobs import ShuffleConfig
from feitian_sim.fuxi.job.facts import JOB_INPUT, JOB_OUTPUT, JOB_SHUFFLE
from feitian_sim.fuxi.job.inputs import NoSuchInput, cut_into_splits
from feitian_sim.fuxi.job.instance_work import InstanceWork, pack_bits
from feitian_sim.fuxi.job.job_master import INPUT_LOST
from feitian_sim.fuxi.job.job_messages import ListOutputs, OutputList
from feitian_sim.fuxi.job.local_outputs import LocalOutputs
from feitian_sim.fuxi.job.output_commit import format_staged_path, format_staging_directory, plan_commit, select_renames
from feitian_sim.fuxi.job.plan import TaskPlan
from feitian_sim.fuxi.job.shuffle import Ints, Offer, Shuffles, estimate_misses
from feitian_sim.fuxi.job.split import Split, take_first_bytes
from feitian_sim.fuxi.job.task_master import TaskMaster
from feitian_sim.hardware import DataCenter, Machine
from feitian_sim.hardware.disk.disk import Disk
from feitian_sim.hardware.flows.streams import Leg, Legs, Stream, pause
from feitian_sim.hardware.network.transfer_meter import TransferMeter
from feitian_sim.pangu.reads.locality import ReadLocality

if TYPE_CHECKING:
    from feitian_sim.pangu.batched.cell import BatchedCell

_LEG_BYTES = 32 << 20
#: Each concurrent fetch has at least this many legs, so that one slow disk does not decide a consumer's time.
_LEGS_PER_FETCH = 2
#: Receives why a step has failed, or "".
Done = Callable[[str], object]


class OutputSource(Protocol):
    """The JobMaster, as consumers see it."""

    def list_outputs(self, machine: int, request: ListOutputs) -> OutputList | None:
        """Take note of lost outputs, and offer those that a consumer on ``machine`` lacks; None if it gets no answer."""


class JobStorage:
    """The files, local outputs and streams that all jobs of a cell share."""

    def __init__(self, datacenter: DataCenter, pangu: BatchedCell, config: ShuffleConfig) -> None:
        assert pangu.jobs is not None, "a cell beside Fuxi has jobs"
        assert pangu.files is not None
        self.datacenter = datacenter
        self.files = pangu.files
        self.streams = pangu.jobs.streams
        #: In a batched run, the data centre's own meter takes no samples.
        self.meter = TransferMeter(datacenter.sim)
        self.outputs = LocalOutputs(datacenter, config)
        self.shuffles = Shuffles(datacenter, self.outputs, config)
        #: By machine: whether it has ever been silent or lost a disk. The outputs of the others need no check.
        self.is_suspect = np.zeros(len(datacenter.machines), dtype=np.bool_)
        self._draws = datacenter.sim.stream("fuxi.shuffle")
        # By job and by task: a permutation of the producers, and how many have been dealt.
        self._decks: dict[str, dict[int, tuple[Ints, int]]] = {}
        pangu.on_disk_lost.append(self.suspect)

    def suspect(self, machine: int) -> None:
        """Check the outputs on a machine from now on."""
        self.is_suspect[machine] = True

    def list_splits(self, task: TaskPlan) -> Sequence[Split]:
        """Return the splits of a task's input files. Raises NoSuchInput."""
        splits: list[Split] = []
        for pattern in task.files:
            folder, _, name = pattern.rpartition("/")
            paths = self.files.match(folder, name) if "*" in name or "?" in name else [pattern]
            own = [split for path in paths for split in cut_into_splits(path, self.files.locate(path), task.split_bytes)]
            if not own:
                raise NoSuchInput(f"task {task.name} reads {pattern}, which is neither in the dataset nor a job's output")
            splits += own
        return take_first_bytes(splits, task.input_bytes) if task.input_bytes else splits

    def deal(self, offer: Offer, count: int) -> Ints:
        """Return the positions of an offer's outputs in random order. They take turns as the first ``count``."""
        decks = self._decks.setdefault(offer.app, {})
        total = len(offer.instances)
        deck, dealt = decks.get(offer.task, (offer.instances[:0], 0))
        if len(deck) != total or dealt >= total:
            deck = np.argsort(self._draws.uniforms(total), kind="stable")
            dealt = 0
        decks[offer.task] = deck, dealt + count
        return np.concatenate([deck[dealt:], deck[:dealt]])

    def commit(self, app: str, tasks: Sequence[TaskMaster]) -> None:
        """Make the output of a job visible whose ``tasks`` are all done (:mod:`..job.output_commit`)."""
        staged = self.files.list_written(format_staging_directory(app))
        for path, final_path in select_renames(staged, plan_commit(app, tasks)).items():
            self.files.rename(path, final_path)

    def end(self, app: str) -> None:
        """Delete the local outputs and the staged files of a job that has ended."""
        self.files.delete_directory(format_staging_directory(app))
        self.outputs.end(app)
        self._decks.pop(app, None)


class InstanceData:
    """The transfers of one attempt on ``machine``."""

    def __init__(self, storage: JobStorage, source: OutputSource, work: InstanceWork, machine: Machine) -> None:
        self._storage = storage
        self._source = source
        self._work = work
        self._machine = machine
        #: What it has read from files.
        self.locality = ReadLocality()
        self._streams: list[Stream] = []
        self._open_streams = 0
        self._is_cancelled = False
        #: How long it took to read its files.
        self.read_ns = 0
        # Of the present edge: a bit for each producer whose output has been read, and the timeouts by machine.
        self._have = 0
        self._timeouts: dict[int, int] = {}

    def cancel(self) -> None:
        """Stop all transfers for good."""
        self._is_cancelled = True
        for stream in self._streams:
            self._storage.streams.cancel(stream)

    def _run(self, streams: Sequence[Legs], done: Done, then: Callable[[], object], purpose: str = "") -> None:
        """Run streams together and call ``then``, or pass the first failure to ``done``. Meter them for a ``purpose``."""
        self._open_streams = len(streams)
        self._streams = [self._storage.streams.start(legs, partial(self._end_stream, done, then)) for legs in streams]
        for stream in self._streams if purpose else ():
            self._storage.meter.track(stream, purpose)
        if not streams:
            then()

    def _end_stream(self, done: Done, then: Callable[[], object], failure: str) -> None:
        self._open_streams -= 1
        if failure:
            self.cancel()
            done(failure)
        elif not self._open_streams:
            self._streams = []
            then()

    # Reading

    def read(self, done: Done) -> None:
        """Read the files, fetch the outputs of earlier tasks edge by edge, and sort."""
        streams = [self._read_files()] if self._work.splits else []
        self._run(streams, done, partial(self._end_files, self._machine.sim.now, done), JOB_INPUT)

    def _end_files(self, started_ns: int, done: Done) -> None:
        self.read_ns = self._machine.sim.now - started_ns
        self._start_edge(0, done)

    def _read_files(self) -> Legs:
        files = self._storage.files
        for split in self._work.splits:
            if failure := (
                yield from files.read(
                    self._machine.index, split.path, split.offset_bytes, split.length_bytes, self.locality
                )
            ):
                return f"input cannot be read: {failure}"
            self._machine.free_memory.pass_through(split.length_bytes)
        return ""

    def _start_edge(self, edge: int, done: Done) -> None:
        work = self._work
        self._have = 0
        self._timeouts.clear()
        if edge == len(work.task.edges):
            self._sort(done)
        elif edge < len(work.offers):
            self._pull(edge, OutputList(work.offers[edge], True), done)
        else:
            self._machine.sim.call_later(0, self._request_outputs, edge, (), done)

    def _request_outputs(self, edge: int, gone: tuple[int, ...], done: Done) -> None:
        if self._is_cancelled:
            return
        task = self._work.task
        number, instance, _ = self._work.piece
        request = ListOutputs(task.app, number, instance, task.edges[edge], self._have, gone)
        reply = self._source.list_outputs(self._machine.index, request)
        if reply is None:
            self._machine.sim.call_later(task.shuffles.config.retry, self._request_outputs, edge, gone, done)
        elif reply.must_release:
            done(INPUT_LOST)
        else:
            self._pull(edge, reply, done)

    def _pull(self, edge: int, reply: OutputList, done: Done) -> None:
        offer = reply.offer
        fetches = min(self._work.task.shuffles.config.fetches, len(offer.sum_by_machine()))
        count = min(len(offer.instances), max(_LEGS_PER_FETCH * fetches, offer.total_bytes // _LEG_BYTES))
        visits = self._plan_visits(offer, self._storage.deal(offer, count), count)
        # By machine whose outputs could not be fetched: whether it was silent.
        lost: dict[int, bool] = {}
        streams = [self._fetch(offer, chain.from_iterable(visits), lost) for _ in range(fetches)]
        self._run(streams, done, partial(self._end_round, edge, reply, lost, done), JOB_SHUFFLE)

    def _plan_visits(self, offer: Offer, order: Ints, count: int) -> Iterator[list[Ints]]:
        """Divide the positions in ``order`` into about ``count`` legs. Yield those that one fetch takes in a row.

        With a leg for every machine, machines need no sampling: the consumer visits each once, starting with its own.
        """
        if count < len(offer.sum_by_machine()):
            yield from ([order[first::count]] for first in range(count))
            return
        distances = (offer.machines[order] - self._machine.index) % len(self._storage.datacenter.machines)
        ranks = np.argsort(distances, kind="stable")
        for positions in np.split(order[ranks], np.flatnonzero(np.diff(distances[ranks])) + 1):
            legs = max(1, count * len(positions) // len(order))
            yield [positions[first::legs] for first in range(legs)]

    def _fetch(self, offer: Offer, shares: Iterator[Ints], lost: dict[int, bool]) -> Legs:
        """Fetch the next of ``shares`` until none is left. Each is a leg, as positions in the offer."""
        storage = self._storage
        network = storage.datacenter.network
        for share in shares:
            machines = offer.machines[share]
            for source in machines[storage.is_suspect[machines]].tolist():
                if source in lost:
                    continue
                if not network.can_transfer(storage.datacenter.machines[source], self._machine):
                    lost[source] = True
                    yield pause(storage.datacenter.config.network.stall_timeout)
                elif storage.shuffles.is_missing(offer, source):
                    lost[source] = False
            kept = share[~np.isin(machines, list(lost))] if lost else share
            sizes = offer.sizes[kept].tolist()
            if not (size_bytes := sum(sizes)):
                continue
            # An empty output is on no disk.
            position = next(kept.item(place) for place, size in enumerate(sizes) if size)
            source = offer.machines.item(position)
            disk = storage.outputs.find_disk(offer.app, source, offer.task, offer.instances.item(position))
            route = network.topology.route(source, self._machine.index, position)
            if disk is None:
                lost[source] = False
                continue
            for leg in self._plan_legs(offer, disk, route, size_bytes):
                if not (yield leg):
                    lost[source] = True
                    break
        return ""

    def _plan_legs(self, offer: Offer, disk: Disk, route: tuple[int, ...], size_bytes: int) -> Iterator[Leg]:
        """Yield the legs that fetch ``size_bytes`` over ``route``: from the page cache, then from ``disk``."""
        parts = self._work.task.describe_parts(self._work.piece[1])
        misses = estimate_misses(self._storage.outputs, offer, disk.machine.index, parts)
        disk_bytes = round(size_bytes * misses.bytes_ratio)
        if not route:
            self._storage.meter.add(size_bytes - disk_bytes, JOB_SHUFFLE)
        elif disk_bytes < size_bytes:
            yield Leg(route, size_bytes - disk_bytes, size_bytes)
        if disk_bytes:
            moves = parts.moves + misses.count_wasted_moves(disk.config)
            part_bytes = min(size_bytes, parts.count_contiguous_bytes(offer) // moves) if moves else size_bytes
            yield Leg(disk.read_links + route, disk_bytes, max(1, round(part_bytes / misses.reads_ratio)))

    def _end_round(self, edge: int, reply: OutputList, lost: dict[int, bool], done: Done) -> None:
        if reply.is_all and not lost:
            self._start_edge(edge + 1, done)
            return
        config = self._work.task.shuffles.config
        self._have |= pack_bits(reply.offer.instances[~np.isin(reply.offer.machines, list(lost))])
        gone = []
        for machine, is_silent in lost.items():
            timeouts = self._timeouts.pop(machine, 0) + 1
            if is_silent and timeouts < config.attempts:
                self._timeouts[machine] = timeouts
            else:
                gone.append(machine)
        self._machine.sim.call_later(0 if lost else config.retry, self._request_outputs, edge, tuple(gone), done)

    def _sort(self, done: Done) -> None:
        sort = self._work.task.sort
        if sort is None or not (spilled_bytes := sort.count_spilled_bytes(self._work.input_bytes)):
            done("")
            return
        self._machine.free_memory.pass_through(spilled_bytes)
        count = max(1, min(len(self._machine.disks), sort.count_runs(self._work.input_bytes)))
        spills = [self._spill(-(-spilled_bytes // count), sort.read_bytes) for _ in range(count)]
        self._run(spills, done, partial(done, ""))

    def _spill(self, size_bytes: int, read_bytes: int) -> Legs:
        disk = self._storage.outputs.choose_disk(self._machine, size_bytes)
        if disk is None:
            return "no disk of the machine has room for the sorted runs"
        for leg in (Leg(disk.write_links, size_bytes, size_bytes), Leg(disk.read_links, size_bytes, read_bytes)):
            if not (yield leg):
                return "a disk does not keep the sorted runs"
        return ""

    # Writing

    def write(self, done: Done) -> None:
        """Write the output, if there is any and the attempt has not failed."""
        if self._work.failure:
            done(self._work.failure)
            return
        write = self._write_file if self._work.task.output_path else self._write_local
        purpose = JOB_OUTPUT if self._work.task.output_path else ""
        self._run([write()] if self._work.output_bytes else [], done, partial(done, ""), purpose)

    def _write_file(self) -> Legs:
        work = self._work
        path = format_staged_path(work.task.app, work.piece)
        failure = yield from self._storage.files.write(self._machine.index, path, work.output_bytes)
        if failure:
            return f"output cannot be written: {failure}"
        self._machine.free_memory.pass_through(self._storage.files.count_written_bytes(work.output_bytes))
        return ""

    def _write_local(self) -> Legs:
        work = self._work
        outputs = self._storage.outputs
        task, instance, _ = work.piece
        disk = outputs.choose_disk(self._machine, work.output_bytes)
        if disk is None:
            return "no disk of the machine has room for the output"
        is_written = yield Leg(disk.write_links, work.output_bytes, work.output_bytes)
        if is_written and outputs.put(work.task.app, task, instance, disk, work.output_bytes):
            return ""
        return "the disk does not take the output"
