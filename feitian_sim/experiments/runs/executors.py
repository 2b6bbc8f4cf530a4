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
from collections import Counter, deque
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import FIRST_COMPLETED, Executor, Future, ProcessPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from contextlib import ExitStack
from functools import cache
from itertools import chain
from multiprocessing import forkserver
from multiprocessing.connection import Connection
from multiprocessing.connection import wait as wait_for
from multiprocessing.context import ForkServerContext, ForkServerProcess
from multiprocessing.process import BaseProcess
from typing import Any, Protocol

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
#: The process ids of the local workers that are compiling a loop.
_compiling_workers: set[int] = set()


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
        #: See :func:`create_single_process_pool`.
        self.worker_modules: Sequence[str] = ()
        self._pools: list[ProcessPoolExecutor] = []

    def close(self) -> None:
        """See :class:`Engine`."""
        while self._pools:
            _kill(self._pools.pop())

    def run_tasks[R](self, tasks: Mapping[int, Job[R]]) -> Iterator[tuple[int, R | str]]:
        """See :class:`Engine`; a task whose process dies is started again in another."""
        waiting = deque(tasks)
        deaths: Counter[int] = Counter()
        pools = self._pools
        pools += [
            create_single_process_pool(self.worker_modules) for _ in range(min(self.jobs, len(waiting)) - len(pools))
        ]
        running: dict[Future[R | str], tuple[int, int]] = {}
        last_keys = [""] * len(pools)

        def replace_process(slot: int) -> None:
            _kill(pools[slot])
            pools[slot] = create_single_process_pool()

        def start(slot: int) -> None:
            if waiting:
                number = choose_next_task(tasks, waiting, last_keys, slot)
                waiting.remove(number)
                last_keys[slot] = tasks[number].layout_key
                try:
                    future = pools[slot].submit(execute_task, tasks[number], len(waiting))
                except BrokenProcessPool:
                    # The process died between two tasks.
                    replace_process(slot)
                    future = pools[slot].submit(execute_task, tasks[number], len(waiting))
                running[future] = (slot, number)

        try:
            for slot in range(len(pools)):
                start(slot)
            while running:
                done = wait_for_any(running)
                for future in sorted(done, key=lambda finished: running[finished]):
                    slot, number = running.pop(future)
                    outcome: R | str | None
                    try:
                        outcome = _read_local_outcome(future)
                    except BrokenProcessPool:
                        replace_process(slot)
                        outcome = _requeue_or_fail(number, deaths, waiting)
                    start(slot)
                    if outcome is not None:
                        yield number, outcome
        finally:
            if running:
                self.close()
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
        process_id, is_active = report
        if is_active:
            _compiling_workers.add(process_id)
        else:
            _compiling_workers.discard(process_id)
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
    from distributed import LocalCluster, Nanny, Status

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


def create_single_process_pool(worker_modules: Sequence[str] = ()) -> ProcessPoolExecutor:
    """A pool with one process, which ends when this process ends.

    The first call starts the fork server, which imports ``worker_modules`` once for all workers.
    """
    context = _Context()
    context.set_forkserver_preload([*worker_modules, *_WORKER_MODULES])
    with pass_modules_to_children():
        forkserver.ensure_running()
    _, sender = _open_report_pipe()
    arguments = sender, gc.get_threshold()
    return ProcessPoolExecutor(max_workers=1, mp_context=context, initializer=_start_worker, initargs=arguments)


def map_in_workers[T, R](function: Callable[[T], R], items: Sequence[T], jobs: int) -> Generator[R]:
    """Yield ``function(item)`` for each item, in order, computed in ``jobs`` processes. Close it to end them.

    An error is raised in the turn of its item; it is EnvironmentFailure if the process was killed.
    """
    pools = [create_single_process_pool() for _ in range(min(jobs, len(items)))]
    idle = list(pools)
    waiting = deque(items)
    running: dict[Future[R], ProcessPoolExecutor] = {}
    in_order: deque[Future[R]] = deque()
    try:
        while waiting or running:
            while waiting and idle:
                pool = idle.pop()
                in_order.append(pool.submit(function, waiting.popleft()))
                running[in_order[-1]] = pool
            idle += [running.pop(future) for future in wait_for_any(running)]
            while in_order and in_order[0] not in running:
                yield in_order.popleft().result()
    except BrokenProcessPool:
        raise EnvironmentFailure("a worker process was killed: out of memory? Use fewer processes with -j") from None
    finally:
        for pool in pools:
            _kill(pool)


def _start_worker(reports: Connection, gc_thresholds: tuple[int, int, int]) -> None:
    """Ignore Ctrl-C, which the parent handles, report to the parent, and end when the parent ends."""
    gc.set_threshold(*gc_thresholds)
    set_compilation_listener(lambda is_active: reports.send((os.getpid(), is_active)))
    # All workers share the pipe, and only a short write is atomic.
    ACTIVITY.relay = lambda step: reports.send(step[:_MAX_STEP_CHARACTERS])
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    parent = multiprocessing.parent_process()
    if parent is not None:
        threading.Thread(target=_end_with, args=(parent.sentinel,), daemon=True).start()


def _end_with(sentinel: int) -> None:
    wait_for([sentinel])
    os._exit(1)


def _kill(pool: ProcessPoolExecutor) -> None:
    """Kill the process of a pool at once."""
    processes = list((getattr(pool, "_processes", None) or {}).values())
    pool.shutdown(wait=False, cancel_futures=True)
    for process in processes:
        process.kill()
    # A killed worker does not report the end of its compilation.
    _receive_reports()
    _compiling_workers.difference_update(process.pid for process in processes)
    report_compilation(bool(_compiling_workers))


def _requeue_or_fail[R](number: int, deaths: Counter[int], waiting: deque[int]) -> R | str | None:
    """Requeue a run whose process was killed; after the second kill, return a failure reason instead."""
    deaths[number] += 1
    if deaths[number] < _DEATHS:
        waiting.appendleft(number)
        return None
    return f"its process was killed {_DEATHS} times: out of memory? See `feitian estimate`"


def _read_local_outcome[R](future: Future[R | str]) -> R | str:
    """Return the outcome of a local worker's task. An error of the simulator is raised, as it is without workers."""
    try:
        return future.result()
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
