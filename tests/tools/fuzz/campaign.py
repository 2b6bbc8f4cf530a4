"""Runs many random scenarios, and writes one shrunk scenario for each cause of failure: ``make fuzz``.

The exit code is 1 if there are findings.
"""

import io
import os
import re
import resource
import shlex
from collections import Counter
from concurrent.futures.process import BrokenProcessPool
from dataclasses import asdict
from functools import partial
from pathlib import Path
from time import process_time

from ruamel.yaml import YAML

from tests.tools.campaign import Record, create_parser, print_cases, run_campaign, start_worker, sum_cpu_minutes
from tests.tools.fuzz.cases import DATA, Case, case_of, reachable, settled
from tests.tools.fuzz.oracles import Verdict, evaluate
from tests.tools.fuzz.shrinking import shrink

#: A worker's address space, so that a huge allocation is a MemoryError.
_MEMORY_BYTES = 4 << 30
#: A worker is killed after this much CPU time for one case; signal handlers cannot interrupt compiled code.
_KILL_CPU_S = 150


def write_finding(file: Path, case: Case, verdict: Verdict) -> None:
    """Write a scenario with its cause and its command as comments."""
    command = shlex.join(
        ["feitian", case.command, os.path.relpath(file), *case.arguments, "--data", os.path.relpath(DATA)]
    )
    lines = [f"Cause: {verdict.cause}", f"Command: {command}", *verdict.detail.splitlines()]
    yaml, text = YAML(typ="safe", pure=True), io.StringIO()
    yaml.sort_base_mapping_type_on_output = False  # type: ignore[assignment]
    yaml.width = 120
    yaml.dump(case.scenario, text)
    file.write_text("".join(f"# {line}\n" for line in lines) + text.getvalue(), encoding="utf-8")


def read_finding(file: Path) -> Case:
    """The case of a file that :func:`write_finding` wrote. Any other scenario is given to ``run``."""
    text = file.read_text(encoding="utf-8")
    scenario = YAML(typ="safe", pure=True).load(text)
    if command := re.search(r"^# Command: (.*) --data .*$", text, re.MULTILINE):
        _, name, _, *arguments = shlex.split(command[1])
        return Case(scenario, name, tuple(arguments))
    return Case(scenario, "run", ("--no-figures",))


def _limit_resources() -> None:
    for limit, value in ((resource.RLIMIT_AS, _MEMORY_BYTES), (resource.RLIMIT_CPU, int(process_time()) + _KILL_CPU_S)):
        resource.setrlimit(limit, (value, resource.getrlimit(limit)[1]))


def _file_of(folder: Path, cause: str) -> Path:
    return folder / f"{re.sub(r'[^a-z0-9]+', '-', cause.lower()).strip('-')[:90]}.yaml"


def _fuzz(seed: int, number: int, folder: Path, shrink_cpu_s: float) -> Record:
    """Run one case in a worker. The first finding of a cause is shrunk and written."""
    _limit_resources()
    start_s = process_time()
    case = case_of(seed, number)
    case = settled(case)
    verdict = evaluate(case)
    record = {**asdict(verdict), "reached": case.reached(), "case_cpu_s": process_time() - start_s}
    if verdict.status == "finding" and not (file := _file_of(folder, verdict.cause)).exists():
        write_finding(file, case, verdict)
        write_finding(file, *shrink(case, verdict, shrink_cpu_s))
    return record


def _replay(file: Path) -> Verdict:
    _limit_resources()
    return evaluate(read_finding(file))


def _record_crash(seed: int, number: int, detail: str, folder: Path) -> Record:
    verdict = Verdict("finding", f"case {number} of seed {seed} crashed", detail)
    write_finding(_file_of(folder, verdict.cause), settled(case_of(seed, number)), verdict)
    return {**asdict(verdict), "reached": [], "case_cpu_s": 0}


def _report(records: list[Record], folder: Path) -> None:
    statuses, total = Counter(record["status"] for record in records), max(1, len(records))
    print(
        f"{len(records)} scenarios: {statuses['accepted']} passed ({statuses['accepted'] / total:.0%}; "
        f"{sum(record['capped'] for record in records)} ended at the event cap), {statuses['rejected']} rejected, "
        f"{statuses['abandoned']} abandoned as too slow, {statuses['finding']} with findings; "
        f"{sum(record['case_cpu_s'] for record in records) / total:.2f} CPU-s each, "
        f"{sum_cpu_minutes(records):.1f} CPU minutes with shrinking"
    )
    reached = {name for record in records if record["status"] != "rejected" for name in record["reached"]}
    for group in dict.fromkeys(name.partition(":")[0] for name in reachable()):
        names = [name for name in reachable() if name.startswith(f"{group}:")]
        missing = [name.partition(":")[2] for name in names if name not in reached]
        print(
            f"  {group}: {len(names) - len(missing)} of {len(names)} ran" + f"; not {', '.join(missing)}" * bool(missing)
        )
    for cause, cases in Counter(record["cause"] for record in records if record["cause"]).most_common():
        print(f"{cases:4} x {cause}\n       {_file_of(folder, cause)}")


def _replay_all(path: Path) -> int:
    files = [path] if path.is_file() else sorted(path.glob("*.yaml"))
    worker, failing = start_worker(), 0
    for file in files:
        try:
            verdict = worker.submit(_replay, file).result()
        except BrokenProcessPool:
            worker, verdict = start_worker(), Verdict("finding", "it killed its process")
        failing += verdict.status == "finding"
        print(f"{verdict.status:10}{file.name}  {verdict.cause or verdict.detail.partition(chr(10))[0]}", flush=True)
    worker.shutdown()
    print(f"{failing} of {len(files)} still fail")
    return int(failing > 0)


def main(arguments: list[str] | None = None) -> int:
    """Run a campaign or replay its findings; returns the exit code."""
    parser = create_parser("fuzz", __doc__, default_count=250)
    parser.add_argument("--shrink-seconds", type=float, default=8, help="CPU seconds to shrink each cause; default 8")
    parser.add_argument("--replay", type=Path, metavar="PATH", help="run a finding, or a folder of them, again")
    options = parser.parse_args(arguments)
    if options.replay is not None:
        if not options.replay.exists():
            parser.error(f"--replay: {options.replay} does not exist")
        return _replay_all(options.replay)
    run = partial(_fuzz, options.seed, folder=options.output, shrink_cpu_s=options.shrink_seconds)
    records = run_campaign(options, run, record_crash=partial(_record_crash, options.seed, folder=options.output))
    if options.verbose:
        print_cases(records, verbose=True)
    _report(records, options.output)
    return int(any(record["cause"] for record in records))
