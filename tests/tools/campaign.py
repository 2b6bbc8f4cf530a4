"""Runs the numbered random cases of a campaign in worker processes, resumably.

``make fuzz``, ``accuracy``, ``bottlenecks`` and ``comparisons`` share this runner and its
options. The name of a log has the seed and the hash of the code, so a command resumes only from results that the same
code computed.
"""

import argparse
import itertools
import json
import os
import resource
import traceback
from collections.abc import Callable, Sequence
from concurrent.futures import FIRST_COMPLETED, Future, ProcessPoolExecutor, wait
from concurrent.futures.process import BrokenProcessPool
from multiprocessing import get_context
from operator import itemgetter
from pathlib import Path
from typing import Any

from tests.support.stored_results import hash_code

#: The result of one case, as JSON. ``cause`` is empty if it passed. The runner adds ``number`` and ``cpu_s``.
Record = dict[str, Any]
#: The ``cause`` of a case that raised an exception or killed its process.
CRASH = "crash"

#: A worker is replaced after this many cases, before what they leave behind fills its address space.
_CASES_PER_WORKER = 100


def read_cpu_s() -> float:
    """Return the CPU time of this process and of its finished children."""
    usages = map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
    return sum(usage.ru_utime + usage.ru_stime for usage in usages)


def parse_count(text: str) -> int:
    """Convert an option's value to a positive integer. Raises ArgumentTypeError."""
    if not text.isdigit() or not int(text):
        raise argparse.ArgumentTypeError(f"{text} is not a whole number of 1 or more")
    return int(text)


def create_parser(name: str, description: str | None, *, default_count: int) -> argparse.ArgumentParser:
    """Return a parser with the shared options, for the campaign in the module ``tests.tools.<name>``."""
    parser = argparse.ArgumentParser(prog=f"python -m tests.tools.{name}", description=description)
    parser.set_defaults(default_count=default_count)
    add = parser.add_argument
    add("-n", "--count", type=parse_count, help=f"number of cases; default {default_count}, or no limit with --minutes")
    add("--minutes", type=parse_count, help="start no case after this many CPU minutes, resumed cases included")
    add("--seed", type=parse_count, default=1, help="another seed gives other cases; default 1")
    add("-j", "--jobs", type=parse_count, default=1, help="number of processes; default 1")
    add("-o", "--output", type=Path, default=Path("results", *name.split(".")), help="default %(default)s")
    add("-v", "--verbose", action="store_true", help="also print the details of the cases that pass")
    return parser


def start_pool(jobs: int) -> ProcessPoolExecutor:
    """Return a pool of child processes. :func:`read_cpu_s` would not see the workers of Python's default fork server."""
    return ProcessPoolExecutor(jobs, get_context("spawn"))


def start_worker() -> ProcessPoolExecutor:
    """Return a pool of one process, so that its death affects one case."""
    # Threads of numeric libraries reserve address space and spin.
    os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
    return ProcessPoolExecutor(1, get_context("spawn"), max_tasks_per_child=_CASES_PER_WORKER)


def locate_log(output: Path, seed: int, selection: Sequence[str] = ()) -> Path:
    """Return the path of the log for the current code."""
    return output / f"{'-'.join(['seed', str(seed), *selection, hash_code()])}.jsonl"


def _read_log(log: Path) -> list[Record]:
    """Return the records of a log, and remove a last line that an interruption has left incomplete."""
    if not log.exists():
        return []
    content = log.read_bytes()
    length = content.rfind(b"\n") + 1
    os.truncate(log, length)
    return [json.loads(line) for line in content[:length].splitlines()]


def _record_crash(_number: int, detail: str) -> Record:
    return {"cause": CRASH, "detail": detail}


def _run_timed(run_case: Callable[[int], Record], record_crash: Callable[[int, str], Record], number: int) -> Record:
    start_s = read_cpu_s()
    try:
        record = run_case(number)
    except Exception:
        record = record_crash(number, traceback.format_exc(-3))
    return record | {"number": number, "cpu_s": read_cpu_s() - start_s}


def run_campaign(
    options: argparse.Namespace,
    run_case: Callable[[int], Record],
    *,
    selection: Sequence[str] = (),
    record_crash: Callable[[int, str], Record] = _record_crash,
) -> list[Record]:
    """Call ``run_case(number)`` for each case that is not in the log, and return the records of all, by number.

    ``options`` comes from :func:`create_parser`. ``selection`` has the values of the campaign's own options that change
    its cases; each selection has its own log. ``record_crash(number, detail)`` makes the record of a case that raises an
    exception or kills its process. Both functions must be picklable.
    """
    count = options.count or (None if options.minutes else options.default_count)
    log = locate_log(options.output, options.seed, selection)
    log.parent.mkdir(parents=True, exist_ok=True)
    records = [record for record in _read_log(log) if count is None or record["number"] < count]
    finished = {record["number"] for record in records}
    numbers = (number for number in itertools.islice(itertools.count(), count) if number not in finished)
    idle = [start_worker() for _ in range(options.jobs)]
    running: dict[Future[Record], tuple[ProcessPoolExecutor, int]] = {}
    while True:
        has_time = options.minutes is None or sum_cpu_minutes(records) < options.minutes
        while idle and has_time and (number := next(numbers, None)) is not None:
            worker = idle.pop()
            running[worker.submit(_run_timed, run_case, record_crash, number)] = worker, number
        if not running:
            break
        for future in wait(running, return_when=FIRST_COMPLETED).done:
            worker, number = running.pop(future)
            try:
                record = future.result()
            except BrokenProcessPool:
                worker = start_worker()
                record = record_crash(number, "the case killed its process") | {"number": number, "cpu_s": 0}
            idle.append(worker)
            if record["cause"] and all(record["cause"] != earlier["cause"] for earlier in records):
                print(f"case {number}: {record['cause']}", flush=True)
            records.append(record)
            with log.open("a", encoding="utf-8") as stream:
                stream.write(json.dumps(record) + "\n")
    for worker in idle:
        worker.shutdown()
    return sorted(records, key=itemgetter("number"))


def sum_cpu_minutes(records: Sequence[Record]) -> float:
    """Return the CPU time of the cases."""
    return float(sum(record["cpu_s"] for record in records) / 60)


def has_crash(records: Sequence[Record]) -> bool:
    """Return whether a case crashed. That fails even a campaign that tolerates some misses."""
    return any(record["cause"] == CRASH for record in records)


def print_cases(records: Sequence[Record], *, verbose: bool) -> None:
    """Print the ``detail`` of the failed cases, or of all."""
    for record in records:
        if record["cause"] or verbose:
            print(f"{record['number']} ({record['cause'] or 'passed'}) {record['detail']}")
