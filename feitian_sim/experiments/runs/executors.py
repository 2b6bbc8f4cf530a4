"""Executors of a study's tasks: this process, local processes, or Dask workers. All give the same result files.

Locally, each parallel job has its own ``concurrent.futures`` process, so a killed process identifies the one run to
restart. A run whose process is killed twice is given up. Dask workers are used through the same Executor interface; they
can be on any machine that can access the results folder.
"""

import gc
import multiprocessing
import os
import signal
import threading
from collections import deque
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import FIRST_COMPLETED, Executor, Future, ProcessPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from contextlib import ExitStack, closing
from dataclasses import dataclass
from functools import cache, partial
from itertools import chain, count
from multiprocessing import forkserver
from multiprocessing.connection import Connection
from multiprocessing.connection import wait as wait_for
from multiprocessing.context import ForkServerContext, ForkServerProcess
from multiprocessing.process import BaseProcess
from typing import Any, Protocol

lazy from distributed import LocalCluster, Nanny, Status

from feitian_sim.experiments.results.signals import raise_if_requested
from feitian_sim.experiments.runs.main_module import hide_main_module
from feitian_sim.experiments.runs.progress import ACTIVITY, print_note
from feitian_sim.experiments.runs.same_code import compute_source_hash, pass_modules_to_children
from feitian_sim.experiments.runs.task import (
    Job,
    describe_code_mismatch,
    describe_task_failure,
    execute_task,
    run_task_on_worker,
)
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.kernel.jit.compiled import report_compilation, set_compilation_listener
from feitian_sim.process_lock import release_temporarily
from feitian_sim.scenario.platform.layouts import release_layout

#: A run is abandoned after this many of its processes were killed.
_DEATHS = 2
_CHECK_EVERY_S = 0.5
_DASK_TIMEOUT_S = 10
_MAX_STEP_CHARACTERS = 120
#: What every worker needs.
_WORKER_MODULES = ("feitian_sim.experiments.runs.task", "feitian_sim.scenario.platform.wiring")
#: The numbers of the local workers that are compiling a loop.
_compiling_workers: set[int] = set()
_worker_numbers = count()


class Engine(Protocol):
    """Executes tasks of any type that implements :class:`~.task.Job`, in any order."""

    #: The number of tasks that share this machine's memory.
    jobs: int

    def run_tasks[R](self, tasks: Mapping[int, Job[R]]) -> Iterator[tuple[int, R | str]]:
        """Yields the number of each task as it finishes, with its result or the reason why it failed."""

    def close(self) -> None:
        """End the workers, which stay between the batches of a study since a new one must load the compiled code."""


class InProcessEngine:
    """Executes tasks in this process, one after the other."""

    jobs = 1

    def run_tasks[R](self, tasks: Mapping[int, Job[R]]) -> Iterator[tuple[int, R | str]]:
        """See :class:`Engine`."""
        waiting = deque(tasks)
        last_key = ""
        while waiting:
            raise_if_requested()
            number = choose_next_task(tasks, waiting, [last_key], slot=0)
            waiting.remove(number)
            last_key = tasks[number].layout_key
            yield number, execute_task(tasks[number], len(waiting))

    def close(self) -> None:
        """Free the layouts, which stay between the batches of a study."""
        release_layout()


class LocalEngine:
    """Executes tasks in ``jobs`` processes on this machine."""

    def __init__(self, jobs: int) -> None:
        self.jobs = jobs
        #: See :class:`SingleProcessPool`.
        self.worker_modules: Sequence[str] = ()
        self._pools: list[SingleProcessPool] = []

    def close(self) -> None:
        """See :class:`Engine`."""
        _kill_pools(self._pools)

    def run_tasks[R](self, tasks: Mapping[int, Job[R]]) -> Iterator[tuple[int, R | str]]:
        """See :class:`Engine`; a task whose process dies is started again in another."""
        waiting = deque(tasks)
        last_keys = [""] * self.jobs

        def choose_call(slot: int) -> _Call[R | str] | None:
            if not waiting:
                return None
            number = choose_next_task(tasks, waiting, last_keys, slot)
            waiting.remove(number)
            last_keys[slot] = tasks[number].layout_key
            return _Call(number, partial(execute_task, tasks[number], len(waiting)), retries=_DEATHS - 1)

        try:
            with closing(_feed_pools(self._pools, self.jobs, choose_call, self.worker_modules)) as finished:
                for number, future in finished:
                    yield number, _read_local_outcome(future)
        finally:
            ACTIVITY.part = ""


def wait_for_any[R](futures: Iterable[Future[R]]) -> set[Future[R]]:
    """Wait briefly, and return the futures that are done. Raises KeyboardInterrupt after Ctrl-C or SIGTERM."""
    with release_temporarily():
        done, _ = wait(futures, timeout=_CHECK_EVERY_S, return_when=FIRST_COMPLETED)
    raise_if_requested()
    _receive_reports()
    return done


@cache
def _open_report_pipe() -> tuple[Connection, Connection]:
    """Return both ends of the pipe into which local workers write their steps and their compilations."""
    return multiprocessing.Pipe(duplex=False)


def _receive_reports() -> None:
    """Show in this process the latest step of its local workers, and whether any of them is compiling."""
    receiver, _ = _open_report_pipe()
    while receiver.poll():
        report = receiver.recv()
        if isinstance(report, str):
            ACTIVITY.part = report
            continue
        worker, is_active = report
        if is_active:
            _compiling_workers.add(worker)
        else:
            _compiling_workers.discard(worker)
        report_compilation(bool(_compiling_workers))


def choose_next_task(tasks: Mapping[int, Job[Any]], waiting: Sequence[int], last_keys: Sequence[str], slot: int) -> int:
    """Choose the next of the ``waiting`` tasks for process ``slot``, given each process's last layout key.

    A process keeps to the layout that it has, and takes one that another process has only if no other task is left.
    """
    own = (number for number in waiting if tasks[number].layout_key == last_keys[slot]) if last_keys[slot] else ()
    taken = set(last_keys) - {""}
    untouched = (number for number in waiting if tasks[number].layout_key not in taken)
    return next(chain(own, untouched, waiting))


class DaskEngine:
    """Executes tasks on Dask workers: those at ``address``, or ``jobs`` new ones on this machine."""

    def __init__(self, address: str | None, jobs: int) -> None:
        self.address = address
        self.jobs = jobs
        self._stack = ExitStack()
        self._executor: Executor | None = None

    def close(self) -> None:
        """See :class:`Engine`."""
        self._executor = None
        self._stack.close()

    def run_tasks[R](self, tasks: Mapping[int, Job[R]]) -> Iterator[tuple[int, R | str]]:
        """See :class:`Engine`. Raises EnvironmentFailure without Dask, or when no scheduler answers at the address."""
        try:
            import dask
            import distributed
        except ImportError:
            raise EnvironmentFailure("--engine dask needs Dask: pip install 'feitian-sim[dask]'") from None
        if self._executor is None:
            # As locally, a run is given up when its second worker dies.
            self._stack.enter_context(dask.config.set({"distributed.scheduler.allowed-failures": _DEATHS - 1}))
            client = self._connect(distributed)
            if client.cluster is not None:
                self._stack.callback(client.cluster.close)
            self._stack.callback(client.close)
            threads = client.nthreads()
            if idle_count := sum(threads.values()) - len(threads):
                print_note(
                    f"a Dask worker runs one simulation at a time, which leaves {idle_count} of {sum(threads.values())} "
                    "threads idle: start workers with `--nworkers N --nthreads 1`"
                )
            self._executor = client.get_executor(pure=False)
        yield from self._run_on_executor(self._executor, tasks)

    def _connect(self, distributed: Any) -> Any:
        if self.address is None:
            return distributed.Client(start_dask_cluster(self.jobs))
        try:
            return distributed.Client(self.address, timeout=_DASK_TIMEOUT_S)
        except (OSError, ValueError) as error:
            raise EnvironmentFailure(
                f"no Dask scheduler answers at {self.address} ({error}): start one with `dask scheduler`, or leave the "
                "address out for workers on this machine"
            ) from None

    def _run_on_executor[R](self, executor: Executor, tasks: Mapping[int, Job[R]]) -> Iterator[tuple[int, R | str]]:
        code = compute_source_hash()
        running: dict[Future[R | str], int] = {
            executor.submit(run_task_on_worker, code, task, len(tasks) - started): number
            for started, (number, task) in enumerate(tasks.items(), 1)
        }
        try:
            while running:
                done = wait_for_any(running)
                for future in sorted(done, key=lambda finished: running[finished]):
                    number = running.pop(future)
                    yield number, _require_visible_folder(tasks[number], _read_dask_outcome(future))
        finally:
            for future in running:
                future.cancel()


def start_dask_cluster(jobs: int) -> Any:
    """Return a Dask cluster of ``jobs`` workers on this machine, which do not import this process's ``__main__``."""

    class _Nanny(Nanny):
        # Dask also calls this to replace a worker that was killed.
        async def instantiate(self) -> Status:
            with hide_main_module():
                return await super().instantiate()

    return LocalCluster(  # type: ignore[no-untyped-call]
        n_workers=jobs, threads_per_worker=1, worker_class=_Nanny, dashboard_address=None, silence_logs=50
    )


def create_engine(name: str, jobs: int, address: str | None = None) -> Engine:
    """Return the engine for the ``--engine``, ``--jobs`` and ``--scheduler`` options; an address implies Dask."""
    if name == "dask" or address is not None:
        return DaskEngine(address, jobs)
    return InProcessEngine() if jobs == 1 else LocalEngine(jobs)


class _Worker(ForkServerProcess):
    """A worker process that does not import its parent's ``__main__`` module."""

    @staticmethod
    def _Popen(process_obj: BaseProcess) -> Any:
        with hide_main_module():
            return ForkServerProcess._Popen(process_obj)


class _Context(ForkServerContext):
    """Starts workers from a single-threaded fork server: forking this multithreaded process might deadlock."""

    Process = _Worker


class SingleProcessPool(ProcessPoolExecutor):
    """A pool with one process, which ends when this process ends.

    The first pool starts the fork server, which imports ``worker_modules`` once for all workers.
    """

    def __init__(self, worker_modules: Sequence[str] = ()) -> None:
        context = _Context()
        context.set_forkserver_preload([*worker_modules, *_WORKER_MODULES])
        with pass_modules_to_children():
            forkserver.ensure_running()
        self._worker = next(_worker_numbers)
        _, sender = _open_report_pipe()
        arguments = self._worker, sender, gc.get_threshold()
        super().__init__(max_workers=1, mp_context=context, initializer=_start_worker, initargs=arguments)

    def kill_workers(self) -> None:
        """Kill the process at once."""
        super().kill_workers()
        # A killed worker does not report the end of its compilation.
        _receive_reports()
        _compiling_workers.discard(self._worker)
        report_compilation(bool(_compiling_workers))


@dataclass
class _Call[R]:
    """Work for one process."""

    number: int
    function: Callable[[], R]
    #: How many more times it is started again if its process is killed.
    retries: int = 0


def _feed_pools[R](
    pools: list[SingleProcessPool],
    jobs: int,
    choose_call: Callable[[int], _Call[R] | None],
    worker_modules: Sequence[str] = (),
) -> Generator[tuple[int, Future[R]]]:
    """Keep ``jobs`` processes busy, and yield the number and the future of each call as it finishes.

    ``choose_call(slot)`` returns the next call for ``pools[slot]``, or None once there are no more. Pools are added as
    needed, and a killed one is replaced. If the generator ends while calls are running, it kills all pools.
    """
    running: dict[Future[R], tuple[int, _Call[R]]] = {}

    def replace_pool(slot: int) -> None:
        pools[slot].kill_workers()
        pools[slot] = SingleProcessPool(worker_modules)

    def start(slot: int, call: _Call[R] | None) -> None:
        if call is None:
            return
        if slot == len(pools):
            pools.append(SingleProcessPool(worker_modules))
        try:
            future = pools[slot].submit(call.function)
        except BrokenProcessPool:
            # The process died between two calls.
            replace_pool(slot)
            future = pools[slot].submit(call.function)
        running[future] = slot, call

    try:
        for slot in range(jobs):
            start(slot, choose_call(slot))
        while running:
            for future in sorted(wait_for_any(running), key=lambda finished: running[finished][0]):
                slot, call = running.pop(future)
                if isinstance(future.exception(), BrokenProcessPool):
                    replace_pool(slot)
                    if call.retries:
                        call.retries -= 1
                        start(slot, call)
                        continue
                start(slot, choose_call(slot))
                yield call.number, future
    finally:
        if running:
            _kill_pools(pools)


def _kill_pools(pools: list[SingleProcessPool]) -> None:
    while pools:
        pools.pop().kill_workers()


def map_in_workers[T, R](
    function: Callable[[T], R], items: Iterable[T], jobs: int, *, fail_fast: bool = False
) -> Generator[R]:
    """Yield ``function(item)`` for each item, in order, computed in ``jobs`` processes. Close it to end them.

    An item is taken only when a process is free. An error is raised in the turn of its item, or at once with
    ``fail_fast``; it is EnvironmentFailure if the process was killed.
    """
    calls = (_Call(number, partial(function, item)) for number, item in enumerate(items))
    pools: list[SingleProcessPool] = []
    finished: dict[int, Future[R]] = {}
    turn = 0
    try:
        for number, future in _feed_pools(pools, jobs, lambda _: next(calls, None)):
            if fail_fast:
                future.result()
            finished[number] = future
            while turn in finished:
                yield finished.pop(turn).result()
                turn += 1
    except BrokenProcessPool:
        raise EnvironmentFailure("a worker process was killed: out of memory? Use fewer processes with -j") from None
    finally:
        _kill_pools(pools)


def _start_worker(worker: int, reports: Connection, gc_thresholds: tuple[int, int, int]) -> None:
    """Ignore Ctrl-C, which the parent handles, report to the parent, and end when the parent ends."""
    gc.set_threshold(*gc_thresholds)
    set_compilation_listener(lambda is_active: reports.send((worker, is_active)))
    # All workers share the pipe, and only a short write is atomic.
    ACTIVITY.relay = lambda step: reports.send(step[:_MAX_STEP_CHARACTERS])
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    parent = multiprocessing.parent_process()
    if parent is not None:
        threading.Thread(target=_end_with, args=(parent.sentinel,), daemon=True).start()


def _end_with(sentinel: int) -> None:
    wait_for([sentinel])
    os._exit(1)


def _read_local_outcome[R](future: Future[R | str]) -> R | str:
    """Return the outcome of a local worker's task. An error of the simulator is raised, as it is without workers."""
    try:
        return future.result()
    except BrokenProcessPool:
        return f"its process was killed {_DEATHS} times: out of memory? See `feitian estimate`"
    except ScenarioError as error:
        return describe_task_failure(error)


def _read_dask_outcome[R](future: Future[R | str]) -> R | str:
    """Return a Dask task's outcome.

    Raises EnvironmentFailure if the worker does not have this package or has a different version.
    """
    try:
        return future.result()
    except (ImportError, AttributeError) as error:
        # Tasks catch their own errors, so this one means that the worker could not even read the task.
        raise EnvironmentFailure(describe_code_mismatch(f"{type(error).__name__}: {error}")) from None
    except Exception as error:
        return describe_task_failure(error)


def _require_visible_folder[R](task: Job[R], outcome: R | str) -> R | str:
    if isinstance(outcome, str) or task.folder.is_dir():
        return outcome
    return f"{task.folder} was written by the worker but is not visible here: choose a shared folder with -o DIR"
